"""Counts the anomalies that one acknowledged transaction, or a pair of them, shows by itself.

A history has values, not versions. Where a count depends on which of two equal values was read, there is no count.

Source: Berenson et al., "A critique of ANSI SQL isolation levels", SIGMOD 1995, for the names P1 to P4, A5A and A5B.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property
from graphlib import CycleError, TopologicalSorter
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.actors.services.transactions.micro_operations import Step, is_tuple_of, recorded
from splitbrain.experiments.metrics.sample import NoValue

WRITES = ("w", "append")
_UNREAD = object()  # in place of the value that a write replaces, if its transaction had not read the key


class Seen(NamedTuple):
    """A read of a key by a transaction that had not written it."""

    key: str
    value: Any


class _Write(NamedTuple):
    """A write of a transaction that was committed, or may have been."""

    replaced: Any
    invoke_ns: int
    is_last: bool  # of its transaction's writes of the key


def steps_of(one: Operation) -> tuple[Step, ...]:
    """The micro-operations of a transaction, or of a write outside one. Without an answer: its planned writes."""
    value: Any = one.value
    if one.function == "step":  # of another service's interactive transaction, after its number
        return _planned([value[1:]]) if is_tuple_of(4, value) else ()
    if one.function != "txn":
        return _planned([("w" if one.function == "write" else one.function, one.key, value)])
    done: Any = one.result
    if not isinstance(done, tuple):
        return _planned(value)
    if any(f in ("lock", "add") for f, _, _ in done):  # the store's own answer to a whole transaction
        return tuple(micro for step in done for micro in recorded(step, step[2]))
    return done


def _planned(steps: Any) -> tuple[Step, ...]:
    """The writes among some steps."""
    given = steps if isinstance(steps, tuple | list) else ()
    return tuple(step for step in given if is_tuple_of(3, step) and step[0] in WRITES)


def _first_reads(steps: Iterable[Step]) -> Iterator[Seen]:
    """Every read by a transaction of a key that it had not written itself. A range counts for the keys that it has."""
    own: set[Any] = set()
    for f, key, value in steps:
        if f in WRITES:
            own.add(key)
        elif f == "r" and key not in own:
            yield Seen(key, value)
        elif f == "range":
            yield from (Seen(at, found) for at, found in value or () if at not in own)


def _replacements(steps: Iterable[Step]) -> Iterator[tuple[str, Any, Any]]:
    """(key, the value that it replaces as far as the transaction knows, the new value) of each write of a register."""
    known: dict[str, Any] = {}
    for f, key, value in steps:
        if f == "w":
            yield key, known.get(key, _UNREAD), value
        if f in ("r", "w"):
            known[key] = value
        elif f == "range":
            known |= dict(value or ())


class Anomalies:
    """The anomalies at one store. Transactions of the warm-up are evidence, but are not counted.

    Args:
        transactions: in order of invocation.
        other_writes: gives the other requests that may have written there. It is called only to confirm a finding.
    """

    def __init__(
        self, transactions: Sequence[Operation], other_writes: Callable[[], Iterable[Operation]], *, since_ns: int
    ) -> None:
        self._transactions = transactions
        self._other_writes = other_writes
        self._committed = [(one, steps_of(one)) for one in transactions if one.outcome == "ok"]
        self._since_ns = since_ns

    def counted(self) -> Iterator[tuple[Operation, tuple[Step, ...]]]:
        """The acknowledged transactions after the warm-up, each with its steps."""
        return ((one, steps) for one, steps in self._committed if one.intended_ns >= self._since_ns)

    def dirty_reads(self) -> int:
        """Transactions that read a value which was rolled back, or which its writer replaced before it committed."""
        never: dict[Seen, int] = {}  # -> when its first writer began
        for one in self._transactions:
            for seen in _uncommitted(one):
                never.setdefault(seen, one.invoke_ns)
        deleted = sorted(seen.key for seen in never if seen.value is None)
        count = 0
        for one, steps in self.counted() if never else ():
            end_ns = one.return_ns or 0
            suspects = [seen for seen in _items_read(steps, deleted) if never.get(seen, end_ns) < end_ns]
            if suspects and all(self._was_committed(seen, end_ns) for seen in suspects):
                raise NoValue(f"{_named(suspects[0])} both as a committed and as an uncommitted value")
            count += bool(suspects)
        return count

    def nonrepeatable_reads(self) -> int:
        """Transactions that read a key twice and got different values, or found it deleted."""
        return sum(_has_changed(steps) for _, steps in self.counted())

    def phantom_reads(self) -> int:
        """Transactions that read a range twice and got different keys."""
        return sum(_has_phantom(steps) for _, steps in self.counted())

    def lost_updates(self) -> int:
        """Updates that read and replaced the same value as an earlier one: at most one of them lasts."""
        count = 0
        for seen, places in self._updates.items():
            later = sum(self._is_counted(place) for place in places[1:])
            if later:
                self._require_no_return(seen)
            count += later
        return count

    def write_skews(self) -> int:
        """Pairs that each read a value which the other read and replaced, and that write no key in common."""
        written = [{key for f, key, _ in steps if f in WRITES} for _, steps in self._committed]
        self._require_reads_before_writes(written)
        before = {
            (place, other): seen
            for place, (_, steps) in enumerate(self._committed)
            if written[place]
            for seen in _first_reads(steps)
            if seen.key not in written[place]
            for other in self._updates.get(seen, ())
            if written[place].isdisjoint(written[other])
        }
        pairs = [pair for pair in before if pair[::-1] in before and self._is_counted(max(pair))]
        for pair in pairs:
            self._require_no_return(before[pair])
        return len(pairs) // 2

    def _is_counted(self, place: int) -> bool:
        return self._committed[place][0].intended_ns >= self._since_ns

    @cached_property
    def _updates(self) -> dict[Seen, list[int]]:
        """The indexes of the acknowledged transactions that read a value and then replaced it."""
        found: dict[Seen, list[int]] = defaultdict(list)
        for place, (_, steps) in enumerate(self._committed):
            for seen in dict.fromkeys(Seen(key, replaced) for key, replaced, _ in _replacements(steps)):
                if seen.value is not _UNREAD:
                    found[seen].append(place)
        return dict(found)

    @cached_property
    def _writes(self) -> dict[Seen, list[_Write]]:
        """The writes of each value or list item, by transactions that may have committed."""
        found: dict[Seen, list[_Write]] = defaultdict(list)
        for one in (*self._transactions, *self._other_writes()):
            steps = steps_of(one) if one.outcome != "fail" else ()
            last = {key: value for f, key, value in steps if f == "w"}
            appended = [(key, _UNREAD, item) for f, key, item in steps if f == "append"]
            for key, replaced, value in (*_replacements(steps), *appended):
                found[Seen(key, value)].append(_Write(replaced, one.invoke_ns, last.get(key, value) == value))
        return dict(found)

    def _was_committed(self, seen: Seen, before_ns: int) -> bool:
        writes = self._writes.get(seen, ())
        return seen.value is None or any(write.is_last and write.invoke_ns < before_ns for write in writes)

    @cached_property
    def _returning_keys(self) -> set[str]:
        """The keys that could hold a value twice even if transactions ran one at a time."""
        steps: dict[str, dict[Any, set[Any]]] = defaultdict(dict)
        for seen, writes in self._writes.items():
            steps[seen.key][seen.value] = {write.replaced for write in writes}
        return {key for key, replaced in steps.items() if _may_return(replaced)}

    def _require_no_return(self, seen: Seen) -> None:
        """Raise NoValue if a key may have held this value twice in a serial execution. Every key begins as None."""
        versions = len(self._writes.get(seen, ())) + (seen.value is None)
        if versions > 1 and seen.key in self._returning_keys:
            raise NoValue(f"{_named(seen)} more than once")

    def _require_reads_before_writes(self, written: Sequence[set[str]]) -> None:
        """Raise NoValue if a transaction writes a key unread, and one that writes other keys reads that key."""
        unread: set[str] = set()
        for _, steps in self._committed:
            unread.update(key for key, replaced, _ in _replacements(steps) if replaced is _UNREAD)
            unread.update(key for f, key, _ in steps if f == "append")
        keys = sorted(unread)
        for own, (_, steps) in zip(written, self._committed, strict=True):
            for f, at, _ in steps if own and unread else ():
                read = _between(keys, *at) if f == "range" else [at] if f == "r" and at in unread else []
                if read and (f == "range" or at not in own):
                    raise NoValue(
                        f"the key {read[0]} is appended to, or written without being read, so the history hides "
                        "which value a write replaced; use a checker of transactions"
                    )


def _named(seen: Seen) -> str:
    held = "was empty" if seen.value is None else f"held {seen.value!r}"
    return f"equal values can't be told apart: the key {seen.key} {held}"


def _may_return(replaced: dict[Any, set[Any]]) -> bool:
    """Whether a series of these writes can repeat a value. `replaced`: value -> those that its writes had read."""
    if any(_UNREAD in values for values in replaced.values()):
        return True
    try:
        TopologicalSorter(replaced).prepare()
    except CycleError:
        return True
    return False


def _between(keys: Sequence[str], low: str, high: str) -> Sequence[str]:
    return keys[bisect_left(keys, low) : bisect_left(keys, high)]


def _uncommitted(one: Operation) -> Iterator[Seen]:
    """The values and list items that a transaction wrote, or was about to write, and certainly did not commit."""
    if one.outcome == "fail":
        yield from (Seen(key, value) for _, key, value in (*_planned(steps_of(one)), *_planned(one.value)))
        return
    last: dict[str, Any] = {}
    for f, key, value in steps_of(one):
        if f == "w":
            if key in last:
                yield Seen(key, last[key])
            last[key] = value


def _items_read(steps: Sequence[Step], deleted: Sequence[str]) -> Iterator[Seen]:
    """The values and list items that a transaction read, and those of some sorted keys that its ranges lacked."""
    for seen in _first_reads(steps):
        yield seen
        if isinstance(seen.value, tuple):
            yield from (Seen(seen.key, item) for item in seen.value)
    for f, at, found in steps if deleted else ():
        if f == "range":
            there = dict(found or ())
            yield from (Seen(key, None) for key in _between(deleted, *at) if key not in there)


def _has_changed(steps: Iterable[Step]) -> bool:
    read: dict[str, Any] = {}  # of the keys that it has not written
    own: set[str] = set()
    for f, at, value in steps:
        if f in WRITES:
            own.add(at)
            continue
        found = {key: None for key in read if at[0] <= key < at[1]} | dict(value or ()) if f == "range" else {at: value}
        if any(key not in own and read.setdefault(key, now) != now for key, now in found.items()):
            return True
    return False


def _has_phantom(steps: Iterable[Step]) -> bool:
    own: set[Any] = set()
    found: dict[Any, set[Any]] = {}
    for f, key, value in steps:
        if f in WRITES:
            own.add(key)
        elif f == "range":
            here = {at for at, _ in value or ()}
            if found.setdefault(key, here) - own != here - own:
                return True
    return False
