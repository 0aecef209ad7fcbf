"""Metrics of transactions: aborts, retries, and the anomalies that reads show directly.

Each anomaly is counted by the committed transactions that it affects, using unique values. No order is inferred beyond
what the history shows, so a count is a lower bound.

Source: Berenson et al., "A critique of ANSI SQL isolation levels", SIGMOD 1995, for the names P1 to P4, A5A and A5B.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Any, NamedTuple

from splitbrain.actors.events.transactions import TriedAgain
from splitbrain.actors.history import Operation
from splitbrain.actors.services.transactions.counter import ORDER, SOLD
from splitbrain.experiments.metrics.percentiles import percentile, sorted_ns
from splitbrain.experiments.metrics.sample import Metric, Sample, in_ms
from splitbrain.experiments.recording import of_kinds

ABORTED = "refused: "
ROLLED_BACK = "refused: rolled back"
WRITES = ("w", "append")
BY = ("workload",)


class Seen(NamedTuple):
    """A read of a key by a transaction that had not written it."""

    key: str
    value: Any


def _done(one: Operation) -> tuple[Any, ...]:
    """The micro-operations of a transaction."""
    done: Any = one.result if isinstance(one.result, tuple) else one.value
    return done if isinstance(done, tuple) else ()


def _first_reads(one: Operation) -> Iterator[Seen]:
    """Every read by a transaction of a key that it had not written itself."""
    own: set[Any] = set()
    for f, key, value in _done(one):
        if f in WRITES:
            own.add(key)
        elif f == "r" and key not in own:
            yield Seen(key, value)
        elif f == "range":
            yield from (Seen(at, found) for at, found in value or () if at not in own)


def _aborts(sample: Sample) -> int:
    """Aborts by the store; rollbacks that a client asked for do not count."""
    ends = (one.error or "" for one in sample.calls_of("txn") if one.outcome == "fail")
    return sum(error.startswith(ABORTED) and error != ROLLED_BACK for error in ends)


def _abort_share(sample: Sample) -> float | None:
    begun = sum(1 for _ in sample.calls_of("txn"))
    return _aborts(sample) / begun if begun else None


def _retries(sample: Sample) -> int:
    since_ns = sample.recording.warm_up_ns
    return sum(seen.time_ns >= since_ns for seen in of_kinds(sample.recording.events, TriedAgain))


def _dirty_reads(operations: Iterable[Operation]) -> int:
    """Transactions that read a value which was rolled back, or which its writer replaced before it committed."""
    never: set[tuple[Any, Any]] = set()
    ended = list(operations)
    for one in ended:
        last: dict[Any, Any] = {}
        for f, key, value in _done(one):
            if f == "w":
                if key in last:
                    never.add((key, last[key]))
                last[key] = value
            elif f == "append" and one.outcome == "fail":
                never.add((key, value))
        if one.outcome == "fail":
            never |= set(last.items())
    committed = (one for one in ended if one.outcome == "ok")
    return sum(
        any((seen.key, item) in never for seen in _first_reads(one) for item in _items(seen)) for one in committed
    )


def _items(seen: Seen) -> tuple[Any, ...]:
    return seen.value if isinstance(seen.value, tuple) else (seen.value,)


def _nonrepeatable_reads(operations: Iterable[Operation]) -> int:
    """Transactions that read an existing key twice and got different values."""

    def changed(one: Operation) -> bool:
        found: dict[Any, Any] = {}
        reads = (seen for seen in _first_reads(one) if seen.value is not None)
        return any(found.setdefault(seen.key, seen.value) != seen.value for seen in reads)

    return sum(one.outcome == "ok" and changed(one) for one in operations)


def _phantoms(operations: Iterable[Operation]) -> int:
    """Transactions that read a range twice and got different keys."""

    def has_phantom(one: Operation) -> bool:
        own: set[Any] = set()
        found: dict[Any, set[Any]] = {}
        for f, key, value in _done(one):
            if f in WRITES:
                own.add(key)
            elif f == "range":
                here = {at for at, _ in value or ()}
                if found.setdefault(key, here) - own != here - own:
                    return True
        return False

    return sum(one.outcome == "ok" and has_phantom(one) for one in operations)


def _updates(operations: Iterable[Operation]) -> dict[Seen, list[int]]:
    """The committed transactions that have read a version and then replaced it, by their places."""
    found: dict[Seen, list[int]] = defaultdict(list)
    for place, one in enumerate(operations):
        if one.outcome == "ok":
            latest: dict[Any, Seen] = {}
            for f, key, value in _done(one):
                if f == "r":
                    latest[key] = Seen(key, value)
                elif f == "w" and key in latest:
                    found[latest.pop(key)].append(place)
    return found


def _lost_updates(operations: Iterable[Operation]) -> int:
    """Updates of a version that another update had already replaced: all but one for each version."""
    return sum(len(places) - 1 for places in _updates(operations).values())


def _write_skews(operations: Iterable[Operation]) -> int:
    """Pairs that each read what the other replaces, and write no key in common."""
    ended = list(operations)
    replaced = _updates(ended)
    written = [{key for f, key, _ in _done(one) if f in WRITES} for one in ended]
    after = {
        (place, other)
        for place, one in enumerate(ended)
        if one.outcome == "ok" and written[place]
        for seen in _first_reads(one)
        for other in replaced.get(seen, ())
        if not written[place] & written[other]
    }
    return sum(place < other and (other, place) in after for place, other in after)


def _oversold(sample: Sample) -> int | None:
    """Orders of an item that was already sold, by a transaction or by a `buy` from a counter."""
    orders = [
        (key.split("/")[1], item)
        for one in sample.calls_of("txn")
        if one.outcome == "ok"
        for f, key, item in _done(one)
        if f == "w" and key.startswith(ORDER)
    ]
    orders += [(one.key, one.result) for one in sample.calls_of("buy") if one.outcome == "ok"]
    return len(orders) - len(set(orders))


def _sale_latency_p50_ms(sample: Sample) -> float | None:
    ordered = (
        one for one in sample.calls_of("txn") if any(f == "w" and key.startswith(ORDER) for f, key, _ in _done(one))
    )
    sales = (one for one in (*ordered, *sample.calls_of("buy")) if one.outcome == "ok")
    return in_ms(percentile(sorted_ns((one.return_ns or 0) - one.intended_ns for one in sales), 500))


def _wrong_totals(operations: Iterable[Operation]) -> int:
    """Reports in which the number of orders differs from the number of items sold."""

    def is_wrong(one: Operation) -> bool:
        ranges = {key[0]: value or () for f, key, value in _done(one) if f == "range"}
        sold = sum(count for _, count in ranges.get(SOLD, ()))
        return SOLD in ranges and ORDER in ranges and sold != len(ranges[ORDER])

    return sum(one.outcome == "ok" and is_wrong(one) for one in operations)


def _counted(count: Callable[[Iterable[Operation]], int]) -> Callable[[Sample], float | None]:
    """A measure that counts an anomaly; it returns None for a run without transactions."""

    def measure(sample: Sample) -> float | None:
        operations = list(sample.calls_of("txn"))
        return count(operations) if operations else None

    return measure


_row = partial(Metric, better="lower", events=(TriedAgain,))

TRANSACTIONS = (
    _row("aborts", "count", "transactions that the store aborted; each try counts", _aborts),
    _row("abort_share", "share", "transactions that the store aborted / those that were begun", _abort_share),
    _row("transaction_retries", "count", "transactions restarted after an abort", _retries),
    _row(
        "dirty_reads",
        "count",
        "committed transactions that read what was rolled back, or replaced by its own writer (P1)",
        _counted(_dirty_reads),
    ),
    _row(
        "nonrepeatable_reads",
        "count",
        "committed transactions that read a key twice and got different values (P2)",
        _counted(_nonrepeatable_reads),
    ),
    _row(
        "phantom_reads",
        "count",
        "committed transactions that read a range twice and got different keys (P3)",
        _counted(_phantoms),
    ),
    _row(
        "lost_updates",
        "count",
        "committed updates of a version that another committed one had replaced (P4)",
        _counted(_lost_updates),
    ),
    _row(
        "write_skews",
        "count",
        "pairs of committed transactions that each read what the other replaced, and wrote no key in common (A5B)",
        _counted(_write_skews),
    ),
    _row("oversold", "count", "orders of an item that was already sold", _oversold, labels=BY),
    _row(
        "sale_latency_p50_ms",
        "ms",
        "median latency of buyers who got an item, from the intended start to the return, all tries included",
        _sale_latency_p50_ms,
        least=0.05,
        labels=BY,
    ),
    _row(
        "wrong_totals",
        "count",
        "reports in which the number of orders differs from the number of items sold",
        _counted(_wrong_totals),
    ),
)
