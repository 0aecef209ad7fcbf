"""Sets: whether the last read has all added elements, and how long each was missed. Each key is a set of its own."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.functions import READS, elements_of, refuse_unknown
from splitbrain.experiments.measure.checkers.verdict import Verdict

KINDS = ("lost", "stale", "never-read", "recovered", "unexpected", "duplicated")
ADDS = ("add", "insert", "append", "broadcast")
BEFORE_ALL_NS = -(1 << 63)

Found = dict[str, list[Any]]
"""kind -> cases"""


class OneSet(NamedTuple):
    """The operations on one key."""

    key: str
    adds: list[Operation]
    reads: list[tuple[int, Operation]]  # (history index, read) of successful reads, in order of invocation
    initial: Sequence[Any]
    added_at: Mapping[Any, int] = {}  # element -> the index of its last add

    def case(self, item: Any, what: str, read: int | None = None) -> dict[str, Any]:
        """A case of an anomaly; `read` is the index of the operation that shows it."""
        indexes = [index for index in (self.added_at.get(item), read) if index is not None]
        about = {"operations": indexes, "values": (item,)}
        return {"element": item, "what": f"{self.key}: {what}" if self.key else what, "about": about}


def final_set(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """The last read has every element that was certainly added before it, and none that can't have been added by then.

    Sound and complete for the last read that was answered (the one that began last). Elements whose add was never
    answered count as `recovered` if they are there. (Jepsen's set checker, which however accepts an element whose add
    failed.)

    Corner cases:

    Each key is a separate set. `remove` is not supported; the model `linearizable-set` has it. Of a history file only
    the last read counts, even if several are marked as final.
    """
    sets, unknown = sets_in(history, initial, "set")
    anomalies: Found = {kind: [] for kind in ("lost", "unexpected", "duplicated", "recovered")}
    tested = False
    for key_set in sets:
        if not key_set.reads:
            unknown = unknown or f"nobody read the set {key_set.key}".strip()
            continue
        index, last = key_set.reads[-1]
        present = set(items_of(last))
        certain = dict.fromkeys((*key_set.initial, *(add.value for add in key_set.adds if _precedes(add, last))))
        tested = tested or bool(certain or present)
        lost = [item for item in certain if item not in present]
        anomalies["lost"] += [
            key_set.case(item, f"{item!r} was added, but the last read (operation {index}) lacks it", index)
            for item in lost
        ]
        _judge_items(key_set, key_set.reads[-1:], anomalies)
    unknown = unknown or (
        "" if tested else "no read began after an element was added" if sets else "nobody read the set"
    )
    method = f"the last read ({sets[0].reads[-1][0]})" if len(sets) == 1 and sets[0].reads else "the last read"
    checked = sum(len(key_set.adds) for key_set in sets)
    return verdict_of(
        anomalies,
        history=history,
        checked=checked,
        method=method,
        unknown=unknown,
        harmless=("recovered",),
        keys=len(sets),
    )


def set_full(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """An element whose add was confirmed, or that was read once, is never lost.

    An element is `lost` if the last read that began after it was known lacks it, `stale` if an earlier one did and a
    later one has it again, `never-read` if no read began after it was known, `recovered` if its add was never
    answered and a read has it. Lost, unexpected and duplicated ones make the history invalid; stale ones are reported
    with the time for which they were missed. Sound and complete in that sense. (Jepsen's set-full checker.)
    """
    # Lazy: the metrics of every run import this module.
    from splitbrain.experiments.measure.checkers.history.staleness import quantiles

    sets, unknown = sets_in(history, initial, "set-full")
    anomalies: Found = {kind: [] for kind in KINDS}
    latencies: list[float] = []
    known = 0
    for key_set in sets:
        _judge_items(key_set, key_set.reads, anomalies)
        known_ns = _known(key_set)
        known += len(known_ns)
        latencies += _follow(key_set, known_ns, anomalies)
    tested = known > len(anomalies["never-read"]) or any(
        items_of(read) for key_set in sets for _, read in key_set.reads
    )
    return verdict_of(
        anomalies,
        history=history,
        checked=sum(len(key_set.adds) for key_set in sets),
        method="each element from when it was known",
        unknown=unknown or ("" if tested else "no read began after an element was added"),
        harmless=("stale", "never-read", "recovered"),
        keys=len(sets),
        stale_ms=quantiles(latencies),
    )


def sets_in(history: Sequence[Operation], initial: Any, checker: str) -> tuple[list[OneSet], str]:
    """Split the history by key. Also returns a reason for unknown if a read returned no list. Raises UnusableModel."""
    refuse_unknown(history, (ADDS, READS), checker, instead="linearizable-set")
    first, unknown = list(elements_of(initial, checker)), ""
    sets: dict[str, OneSet] = {}
    added_at: dict[str, dict[Any, int]] = defaultdict(dict)
    for index, operation in enumerate(history):
        if operation.key not in sets:
            sets[operation.key] = OneSet(operation.key, [], [], first, added_at[operation.key])
        if operation.function in ADDS:
            sets[operation.key].adds.append(operation)
            added_at[operation.key][operation.value] = index
        elif operation.outcome == "ok" and isinstance(operation.result, tuple | None):
            sets[operation.key].reads.append((index, operation))
        elif operation.outcome == "ok":
            unknown = unknown or f"operation {index} read {operation.result!r}, which is not a list of elements"
    for key_set in sets.values():
        key_set.reads.sort(key=lambda pair: pair[1].invoke_ns)
    return list(sets.values()), unknown


def items_of(read: Operation) -> tuple[Any, ...]:
    """The elements that a read returned."""
    return read.result if isinstance(read.result, tuple) else ()


def _precedes(add: Operation, read: Operation) -> bool:
    """Whether an add was acknowledged before a read began."""
    return add.outcome == "ok" and add.return_ns is not None and add.return_ns < read.invoke_ns


def _judge_items(key_set: OneSet, reads: Iterable[tuple[int, Operation]], anomalies: Found) -> None:
    """Note the unexpected, duplicated and recovered elements of some reads."""
    begun_ns = {add.value: add.invoke_ns for add in reversed(key_set.adds) if add.outcome != "fail"}
    begun_ns |= dict.fromkeys(key_set.initial, BEFORE_ALL_NS)
    failed = {add.value for add in key_set.adds if add.outcome == "fail"}
    seen = set[Any]()
    for index, read in reads:
        seen.update(items_of(read))
        for item, count in Counter(items_of(read)).items():
            if count > 1:
                anomalies["duplicated"].append(
                    key_set.case(item, f"operation {index} read {item!r} {count} times", index)
                )
            if item not in begun_ns:
                why = "whose add failed" if item in failed else "which nobody added"
                anomalies["unexpected"].append(key_set.case(item, f"operation {index} read {item!r}, {why}", index))
            elif begun_ns[item] > (read.return_ns or 0):
                anomalies["unexpected"].append(
                    key_set.case(item, f"operation {index} read {item!r} before its add began", index)
                )
    recovered = dict.fromkeys(add.value for add in key_set.adds if add.outcome == "info" and add.value in seen)
    anomalies["recovered"] += [
        key_set.case(item, f"{item!r} was read, though its add was never answered") for item in recovered
    ]


def _known(key_set: OneSet) -> dict[Any, int]:
    """When each element was first known to be in the set: by an acknowledged add, or by a read."""
    seen_ns: dict[Any, int] = {}
    for _, read in sorted(key_set.reads, key=lambda pair: pair[1].return_ns or 0, reverse=True):
        seen_ns |= dict.fromkeys(items_of(read), read.return_ns or 0)
    times_ns: dict[Any, list[int]] = defaultdict(list)
    for add in key_set.adds:
        if add.value in seen_ns and add.outcome != "fail":
            times_ns[add.value].append(seen_ns[add.value])
        if add.outcome == "ok" and add.return_ns is not None:
            times_ns[add.value].append(add.return_ns)
    start_ns = key_set.reads[0][1].invoke_ns - 1 if key_set.reads else 0
    return {item: min(times) for item, times in times_ns.items()} | dict.fromkeys(key_set.initial, start_ns)


def _follow(key_set: OneSet, known_ns: dict[Any, int], anomalies: Found) -> list[float]:
    """Sort elements into lost, stale and never read. Returns: for how many ms each stale one was missed."""
    waiting = sorted(known_ns, key=lambda item: known_ns[item], reverse=True)
    missed: dict[Any, int] = {}  # element -> the index of the last read, if that lacks it
    missing: dict[Any, int] = {}  # element -> until when it was missed
    judged: set[Any] = set()
    for index, read in key_set.reads:
        while waiting and known_ns[waiting[-1]] < read.invoke_ns:
            judged.add(waiting.pop())
        missed = dict.fromkeys(judged.difference(items_of(read)), index)
        missing |= dict.fromkeys(missed, read.invoke_ns)
    for item, index in sorted(missed.items(), key=lambda pair: repr(pair[0])):
        anomalies["lost"].append(
            key_set.case(item, f"{item!r} was in the set, but the last read (operation {index}) lacks it", index)
        )
    stale = {item: until_ns - known_ns[item] for item, until_ns in missing.items() if item not in missed}
    for item, age_ns in sorted(stale.items(), key=lambda pair: (-pair[1], repr(pair[0]))):
        anomalies["stale"].append(
            key_set.case(item, f"{item!r} was missing from reads for {age_ns / 1e6:.3f} ms after its add")
        )
    anomalies["never-read"] += [
        key_set.case(item, f"no read began after {item!r} was added") for item in reversed(waiting)
    ]
    return [age_ns / 1e6 for age_ns in stale.values()]


SET = Checker(
    "set",
    final_set,
    models=("linearizable-set",),
    bytes_an_operation=400,
    reads_the_end=True,
    needs_final_reads=True,
    finds=("phantom-element",),
)

SET_FULL = Checker(
    "set-full",
    set_full,
    models=("linearizable-set",),
    bytes_an_operation=800,
    reads_the_end=True,
    needs_final_reads=True,
    finds=("lost-write", "phantom-element"),
)
