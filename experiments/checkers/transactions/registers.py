"""The registers of a history: the writer and the readers of each value, and the initial values.

A value that is written to a register once identifies its writer, but the order of writes is mostly unknown. A value
with several writers, as "nothing" has where keys are deleted, comes from one that began before its reader ended.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Container, Mapping, Sequence
from functools import cached_property
from typing import Any, NamedTuple

from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.columns import FAIL, OK
from splitbrain.experiments.checkers.linearizable.explanation import show
from splitbrain.experiments.checkers.linearizable.models import BadOperation
from splitbrain.experiments.checkers.transactions.acts import Acts
from splitbrain.experiments.checkers.transactions.descriptions import Case, case
from splitbrain.experiments.checkers.transactions.gaps import NO_GAPS, Gaps
from splitbrain.experiments.checkers.transactions.initial import INFERRED, by_key
from splitbrain.experiments.checkers.transactions.store import NOTHING, READ

NOWHERE = "nowhere"  # in place of the code of a value that the history does not have
AT_FIRST = -1
"""In place of a writer: the value that a register had before all writes."""


class Read(NamedTuple):
    """A read of a transaction that succeeded, of something that it had not written itself."""

    row: int
    node: int
    key: int
    value: Any  # a code; None: nothing
    writer: int  # a transaction, AT_FIRST, or a node that stands for an unknown one
    lacked: bool = False  # whether it is a key that a range did not return


class Write(NamedTuple):
    """A write, but for those of transactions that failed."""

    row: int
    node: int
    key: int
    value: Any


class Ambiguous(NamedTuple):
    """The reads of one value by one transaction, where the value has several possible sources."""

    reads: list[Read]  # their `writer` means nothing
    writers: Sequence[int]  # all transactions that left this value in the key, in the order of the history
    begun: int  # how many of them count
    at_first: bool  # whether it is the initial value too

    def sources(self) -> list[int]:
        """The transactions that may have been read from, or AT_FIRST, in the order of the history."""
        own = self.reads[0].node
        return [AT_FIRST] * self.at_first + [node for node in self.writers[: self.begun] if node != own]


class Registers(NamedTuple):
    """All that a history shows of its registers."""

    acts: Acts
    reads: list[Read]
    writes: list[Write]  # the last of each transaction to each key
    overwritten: dict[tuple[int, Any, int], Write]  # key, value and writer -> the next write of the same transaction
    nodes: int  # transactions, and unknown ones
    wrong: Mapping[str, list[Case]]  # anomalies other than cycles
    gaps: Gaps = NO_GAPS  # in the ranges that were read
    ambiguous: Sequence[Ambiguous] = ()  # these are not among `reads`
    at_first: Mapping[int, Any] = {}  # key -> the code of its initial value, if it has one


class _Step(NamedTuple):
    row: int
    node: int
    outcome: int
    is_read: bool
    key: int
    value: Any


def registers_of(
    acts: Acts, initial: Any = INFERRED, *, clock_bound_ns: int = 0, lacked: Container[int] | None = None
) -> Registers:
    """The registers of a history. Raises BadOperation if one holds a list.

    Args:
        initial: the initial value of all registers, or a map of such by key; None: they start empty.
        lacked: the rows that stand for a key that a range did not return; None: the model has no ranges.
    """
    return _Reading(acts, clock_bound_ns, lacked).registers(initial)


def _steps(acts: Acts) -> list[_Step]:
    lists = (acts.length >= 0).nonzero()[0]
    if len(lists):
        message = f"{acts.step(lists[0])!r} holds a list; list-append may know it"
        raise BadOperation(message, place=int(acts.node[lists[0]]))
    values = acts.values[np.minimum(acts.begin, len(acts.values) - 1)].tolist() if len(acts.values) else None
    columns = zip(
        range(len(acts.node)),
        acts.node.tolist(),
        acts.outcome.tolist(),
        (acts.kind == READ).tolist(),
        acts.key.tolist(),
        values or [None] * len(acts.node),
        (acts.length == NOTHING).tolist(),
        strict=True,
    )
    return [
        _Step(row, node, outcome, is_read, key, None if nothing else value)
        for row, node, outcome, is_read, key, value, nothing in columns
    ]


class _Reading:
    """Goes through the micro-operations in order."""

    def __init__(self, acts: Acts, clock_bound_ns: int, lacked: Container[int] | None) -> None:
        self.acts, self.steps, self.clock_bound_ns = acts, _steps(acts), clock_bound_ns
        self.has_ranges, self.lacked = lacked is not None, lacked or ()
        self.writers: dict[tuple[int, Any], list[_Step]] = defaultdict(list)
        self.failed: dict[tuple[int, Any], _Step] = {}
        self.writes: dict[tuple[int, int], Write] = {}  # the last, by key and transaction
        self.overwritten: dict[tuple[int, Any, int], Write] = {}
        for step in self.steps:
            if not step.is_read:
                self._write(step)
        self.wrong: dict[str, list[Case]] = defaultdict(list)
        self.nodes = len(acts.history)
        self.unknown: dict[tuple[int, Any], int] = {}
        self.ambiguous: dict[tuple[int, Any, int], Ambiguous] = {}
        self.at_first: dict[int, Any] = {}

    def _write(self, one: _Step) -> None:
        if one.outcome == FAIL:
            self.failed.setdefault((one.key, one.value), one)
            return
        self.writers[one.key, one.value].append(one)
        write, before = Write(one.row, one.node, one.key, one.value), self.writes.get((one.key, one.node))
        if before is not None:
            self.overwritten[one.key, before.value, one.node] = write
            self.overwritten.pop((one.key, one.value, one.node), None)
        self.writes[one.key, one.node] = write

    @cached_property
    def _last_begun(self) -> list[int]:
        """For each transaction the last one that may have begun before it ended; it can't have read from later ones."""
        history = self.acts.history
        began = history.invoke_ns - 2 * self.clock_bound_ns
        found: list[int] = (np.searchsorted(began, history.return_ns, side="right") - 1).tolist()
        return found

    @cached_property
    def _left(self) -> dict[tuple[int, Any], list[int]]:
        """Key and value -> the transactions whose last write to the key it is."""
        found: dict[tuple[int, Any], list[int]] = defaultdict(list)
        for write in self.writes.values():
            found[write.key, write.value].append(write.node)
        return found

    def _given(self, initial: Any) -> dict[int, Any]:
        """The code of the initial value of each key that has one."""
        given, decode = by_key(initial), self.acts.store.values.decode_one
        codes = {decode(code): code for code in {one.value for one in self.steps} if code is not None}
        rows = {one.key: one.row for one in self.steps}
        values = {key: initial if given is None else given.get(str(self.acts.step(rows[key])[1])) for key in rows}
        return {key: codes.get(value, NOWHERE) for key, value in values.items() if value is not None}

    def _inferred(self) -> dict[int, Any]:
        """The initial value of each key that has one: its only value that was read and that no write explains.

        A value that had been written to another register is none if some register starts empty: it is more likely
        misplaced. With ranges that says nothing, since a table always lacks some keys.
        """
        found: dict[int, dict[Any, int]] = defaultdict(dict)  # key -> value -> its first reader
        for one in self.steps:
            if one.is_read and one.outcome == OK:
                written = self.writers.get((one.key, one.value))
                if written and (one.value is not None or written[0].node <= self._last_begun[one.node]):
                    continue
                if one.value is None or (one.key, one.value) not in self.failed:
                    found[one.key].setdefault(one.value, one.node)
        for key, values in found.items():
            aborted = self.failed.get((key, None))
            if len(values) == 2 and None in values and aborted and aborted.node <= self._last_begun[values[None]]:
                del values[None]
        alone = {key: next(iter(values.items())) for key, values in found.items() if len(values) == 1}
        alone = {key: pair for key, pair in alone.items() if pair[0] is not None}
        if alone and not self.has_ranges and any(None in values for values in found.values()):
            first = {one.value: one.node for one in reversed(self.steps) if not one.is_read}
            alone = {
                key: pair for key, pair in alone.items() if first.get(pair[0], self.nodes) > self._last_begun[pair[1]]
            }
        return {key: value for key, (value, _) in alone.items()}

    def registers(self, initial: Any) -> Registers:
        """All that is known."""
        self.at_first = self._inferred() if initial is INFERRED else self._given(initial)
        reads: list[Read] = []
        seen: dict[int, Any] = {}  # of this transaction: key -> the value that it must find
        own: dict[int, Any] = {}  # key -> the value that it wrote last
        node = -1
        for one in self.steps:
            if one.outcome != OK:
                continue
            if one.node != node:
                node, seen, own = one.node, {}, {}
            if one.is_read and seen.get(one.key, one.value) != one.value:
                self._add("internal", one, f"but had itself read or written {self._shown(seen[one.key])}")
            seen[one.key] = one.value
            if not one.is_read:
                own[one.key] = one.value
            elif one.key not in own:
                reads += self._read(one)
            elif own[one.key] != one.value:
                self._add("own-write-unseen", one, f"after it had written {self._shown(own[one.key])}")
                reads += self._read(one)
        writes, ambiguous = list(self.writes.values()), list(self.ambiguous.values())
        return Registers(
            self.acts, reads, writes, self.overwritten, self.nodes, self.wrong, NO_GAPS, ambiguous, self.at_first
        )

    def _read(self, one: _Step) -> list[Read]:
        """The read with its writer; empty if the transaction wrote the value itself, or the writer is ambiguous."""
        pair = one.key, one.value
        written, at_first = self.writers.get(pair, ()), one.value == self.at_first.get(one.key)
        if not written:
            writer: int | None = AT_FIRST if at_first else self._unknown_writer(one)
        elif len(written) == 1 and not at_first and pair not in self.failed:
            writer = written[0].node
        else:
            writer = self._one_of_several(one, at_first)
        if writer == one.node and all(step.row > one.row for step in written if step.node == writer):
            self._add("future-read", one, "before it wrote that")
        if writer is None or writer == one.node:
            return []
        return [Read(one.row, one.node, one.key, one.value, writer, one.row in self.lacked)]

    def _unknown_writer(self, one: _Step) -> int:
        """Report a read that only a failed write explains, or none. Returns the node that stands for its writer."""
        pair = one.key, one.value
        if pair in self.failed:
            self._add("G1a", one, f"from txn {self.failed[pair].node}, which failed", self.failed[pair].node)
        else:
            self._add("unwritten-read", one, "which nobody wrote")
        if pair not in self.unknown:
            self.unknown[pair] = self.nodes
            self.nodes += 1
        return self.unknown[pair]

    def _one_of_several(self, one: _Step, at_first: bool) -> int | None:
        """The writer of a value that has several; None if more than one remains, and the read is noted as ambiguous.

        Intermediate, failed and future writes count only if nothing else explains the read.
        """
        pair, last = (one.key, one.value), self._last_begun[one.node]
        left = self._left.get(pair, [])
        found = Ambiguous([], left, bisect_right(left, last), at_first)
        if not at_first and all(node == one.node for node in left[: min(2, found.begun)]):
            others = [step.node for step in self.writers[pair] if step.node != one.node]
            if others and others[0] <= last:
                return others[0]
            if pair in self.failed and self.failed[pair].node <= last:
                return self._unknown_writer(one)
            if all(node == one.node for node in left[:2]):
                return others[0] if others else one.node
            found = found._replace(begun=len(left))
        sources = [AT_FIRST] * at_first + [node for node in left[: min(3, found.begun)] if node != one.node]
        if len(sources) == 1:
            return sources[0]
        read = Read(one.row, one.node, one.key, one.value, AT_FIRST, one.row in self.lacked)
        self.ambiguous.setdefault((*pair, one.node), found).reads.append(read)
        return None

    def _add(self, kind: str, one: _Step, what: str, *others: int) -> None:
        _, key, value = self.acts.step(one.row)
        message = f"txn {one.node} read {show(value)} in {show(key)}{'' if what.startswith('from') else ','} {what}"
        self.wrong[kind].append(case(message, one.node, *others, keys=[key]))

    def _shown(self, code: Any) -> str:
        return show(None if code is None else self.acts.store.values.decode_one(code))
