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
from splitbrain.experiments.measure.metrics.sample import NoValue

WRITES = ("w", "append")
_UNREAD = object()  # marks the replaced value of a blind write: the transaction had not read the key


class Reading(NamedTuple):
    """A read of a key by a transaction that had not written it."""

    key: str
    value: Any


class _Write(NamedTuple):
    """A write of a transaction that was committed, or may have been."""

    replaced: Any
    invoke_ns: int
    is_last: bool  # whether it is its transaction's last write of the key


def steps_of(one: Operation) -> tuple[Step, ...]:
    """The micro-operations of a transaction, or of a write outside one. Without an answer: its planned writes."""
    value: Any = one.value
    if one.function == "step":  # one step of another service's interactive transaction, prefixed by its number
        return _planned([value[1:]]) if is_tuple_of(4, value) else ()
    if one.function != "txn":
        return _planned([("w" if one.function == "write" else one.function, one.key, value)])
    done: Any = one.result
    if not isinstance(done, tuple):
        return _planned(value)
    if any(f in ("lock", "add") for f, _, _ in done):  # the store's own result for a whole transaction
        return tuple(micro for step in done for micro in recorded(step, step[2]))
    return done


def _planned(steps: Any) -> tuple[Step, ...]:
    """The writes among `steps`."""
    given = steps if isinstance(steps, tuple | list) else ()
    return tuple(step for step in given if is_tuple_of(3, step) and step[0] in WRITES)


def _first_reads(steps: Iterable[Step]) -> Iterator[Reading]:
    """A transaction's reads of keys that it had not written. A range counts as a read of each key it returned."""
    written: set[Any] = set()
    for f, key, value in steps:
        if f in WRITES:
            written.add(key)
        elif f == "r" and key not in written:
            yield Reading(key, value)
        elif f == "range":
            yield from (Reading(at, item) for at, item in value or () if at not in written)


def _replacements(steps: Iterable[Step]) -> Iterator[tuple[str, Any, Any]]:
    """For each write of a register: (key, the replaced value as far as the transaction knows, the new value)."""
    current: dict[str, Any] = {}
    for f, key, value in steps:
        if f == "w":
            yield key, current.get(key, _UNREAD), value
        if f in ("r", "w"):
            current[key] = value
        elif f == "range":
            current |= dict(value or ())


class Anomalies:
    """The anomalies at one store. Transactions of the warm-up are evidence, but are not counted.

    Args:
        transactions: in order of invocation.
        other_writes: returns other requests that may have written to the store. It is called only to confirm a finding.
    """

    def __init__(
        self, transactions: Sequence[Operation], other_writes: Callable[[], Iterable[Operation]], *, since_ns: int
    ) -> None:
        self._transactions = transactions
        self._other_writes = other_writes
        self._committed = [
            (transaction, steps_of(transaction)) for transaction in transactions if transaction.outcome == "ok"
        ]
        self._since_ns = since_ns

    def counted(self) -> Iterator[tuple[Operation, tuple[Step, ...]]]:
        """The acknowledged transactions after the warm-up, each with its steps."""
        return (
            (transaction, steps) for transaction, steps in self._committed if transaction.intended_ns >= self._since_ns
        )

    def dirty_reads(self) -> int:
        """Transactions that read a value which was rolled back, or which its writer replaced before it committed."""
        uncommitted: dict[Reading, int] = {}  # when the first writer of each value began
        for transaction in self._transactions:
            for read in _uncommitted(transaction):
                uncommitted.setdefault(read, transaction.invoke_ns)
        if not uncommitted:
            return 0
        deleted = sorted(read.key for read in uncommitted if read.value is None)
        count = 0
        for transaction, steps in self.counted():
            end_ns = transaction.return_ns or 0
            suspects = [read for read in _items_read(steps, deleted) if uncommitted.get(read, end_ns) < end_ns]
            if suspects and all(self._was_committed(read, end_ns) for read in suspects):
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
        """Updates that read and replaced the same value as an earlier one: at most one of them survives."""
        count = 0
        for read, indexes in self._updates.items():
            later = sum(self._is_counted(index) for index in indexes[1:])
            if later:
                self._require_no_return(read)
            count += later
        return count

    def write_skews(self) -> int:
        """Pairs that each read a value which the other read and replaced, and that write no key in common."""
        written = [{key for f, key, _ in steps if f in WRITES} for _, steps in self._committed]
        self._require_reads_before_writes(written)
        before = {
            (index, other): read
            for index, (_, steps) in enumerate(self._committed)
            if written[index]
            for read in _first_reads(steps)
            if read.key not in written[index]
            for other in self._updates.get(read, ())
            if written[index].isdisjoint(written[other])
        }
        pairs = [pair for pair in before if pair[::-1] in before and self._is_counted(max(pair))]
        for pair in pairs:
            self._require_no_return(before[pair])
        return len(pairs) // 2

    def _is_counted(self, index: int) -> bool:
        return self._committed[index][0].intended_ns >= self._since_ns

    @cached_property
    def _updates(self) -> dict[Reading, list[int]]:
        """The indexes of the acknowledged transactions that read a value and then replaced it."""
        updates: dict[Reading, list[int]] = defaultdict(list)
        for index, (_, steps) in enumerate(self._committed):
            for read in dict.fromkeys(Reading(key, replaced) for key, replaced, _ in _replacements(steps)):
                if read.value is not _UNREAD:
                    updates[read].append(index)
        return dict(updates)

    @cached_property
    def _writes(self) -> dict[Reading, list[_Write]]:
        """The writes of each value or list item, by transactions that may have committed."""
        writes: dict[Reading, list[_Write]] = defaultdict(list)
        for operation in (*self._transactions, *self._other_writes()):
            steps = steps_of(operation) if operation.outcome != "fail" else ()
            last = {key: value for f, key, value in steps if f == "w"}
            appended = [(key, _UNREAD, item) for f, key, item in steps if f == "append"]
            for key, replaced, value in (*_replacements(steps), *appended):
                writes[Reading(key, value)].append(_Write(replaced, operation.invoke_ns, last.get(key, value) == value))
        return dict(writes)

    def _was_committed(self, read: Reading, before_ns: int) -> bool:
        writes = self._writes.get(read, ())
        return read.value is None or any(write.is_last and write.invoke_ns < before_ns for write in writes)

    @cached_property
    def _returning_keys(self) -> set[str]:
        """The keys that could hold a value twice even if transactions ran one at a time."""
        steps: dict[str, dict[Any, set[Any]]] = defaultdict(dict)
        for item, writes in self._writes.items():
            steps[item.key][item.value] = {write.replaced for write in writes}
        return {key for key, replaced in steps.items() if _may_return(replaced)}

    def _require_no_return(self, read: Reading) -> None:
        """Raise NoValue if a key may have held this value twice in a serial execution. Every key begins as None."""
        versions = len(self._writes.get(read, ())) + (read.value is None)
        if versions > 1 and read.key in self._returning_keys:
            raise NoValue(f"{_named(read)} more than once")

    def _require_reads_before_writes(self, written: Sequence[set[str]]) -> None:
        """Raise NoValue if one transaction writes a key blindly, and another, which writes other keys, reads it."""
        unread: set[str] = set()
        for _, steps in self._committed:
            unread.update(key for key, replaced, _ in _replacements(steps) if replaced is _UNREAD)
            unread.update(key for f, key, _ in steps if f == "append")
        keys = sorted(unread)
        for written_keys, (_, steps) in zip(written, self._committed, strict=True):
            if not written_keys or not unread:
                continue
            for f, at, _ in steps:
                read = _between(keys, *at) if f == "range" else [at] if f == "r" and at in unread else []
                if read and (f == "range" or at not in written_keys):
                    raise NoValue(
                        f"the key {read[0]} is appended to, or written without being read, so the history hides "
                        "which value a write replaced; use a checker of transactions"
                    )


def _named(read: Reading) -> str:
    held = "was empty" if read.value is None else f"held {read.value!r}"
    return f"equal values can't be told apart: the key {read.key} {held}"


def _may_return(replaced: dict[Any, set[Any]]) -> bool:
    """Whether a series of writes can repeat a value. `replaced` maps a value to those that its writes had read."""
    if any(_UNREAD in values for values in replaced.values()):
        return True
    try:
        TopologicalSorter(replaced).prepare()
    except CycleError:
        return True
    return False


def _between(keys: Sequence[str], low: str, high: str) -> Sequence[str]:
    return keys[bisect_left(keys, low) : bisect_left(keys, high)]


def _uncommitted(transaction: Operation) -> Iterator[Reading]:
    """The values and list items that a transaction wrote, or was about to write, and certainly did not commit."""
    if transaction.outcome == "fail":
        yield from (
            Reading(key, value) for _, key, value in (*_planned(steps_of(transaction)), *_planned(transaction.value))
        )
        return
    last: dict[str, Any] = {}
    for f, key, value in steps_of(transaction):
        if f == "w":
            if key in last:
                yield Reading(key, last[key])
            last[key] = value


def _items_read(steps: Sequence[Step], deleted: Sequence[str]) -> Iterator[Reading]:
    """The values and list items that a transaction read, and None for each `deleted` key that a range lacked."""
    for read in _first_reads(steps):
        yield read
        if isinstance(read.value, tuple):
            yield from (Reading(read.key, item) for item in read.value)
    if not deleted:
        return
    for f, at, pairs in steps:
        if f == "range":
            present = dict(pairs or ())
            yield from (Reading(key, None) for key in _between(deleted, *at) if key not in present)


def _has_changed(steps: Iterable[Step]) -> bool:
    read: dict[str, Any] = {}  # first value read, for the keys that the transaction has not written
    written: set[str] = set()
    for f, at, value in steps:
        if f in WRITES:
            written.add(at)
            continue
        returned = (
            {key: None for key in read if at[0] <= key < at[1]} | dict(value or ()) if f == "range" else {at: value}
        )
        if any(key not in written and read.setdefault(key, now) != now for key, now in returned.items()):
            return True
    return False


def _has_phantom(steps: Iterable[Step]) -> bool:
    written: set[Any] = set()
    first_keys: dict[Any, set[Any]] = {}
    for f, key, value in steps:
        if f in WRITES:
            written.add(key)
        elif f == "range":
            keys = {at for at, _ in value or ()}
            if first_keys.setdefault(key, keys) - written != keys - written:
                return True
    return False
