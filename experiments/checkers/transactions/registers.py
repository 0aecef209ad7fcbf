"""The registers of a history: the writer and the readers of each value, and the initial values.

Each value is written to a register once. So a read identifies its writer, but the order of writes is mostly unknown.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from typing import Any, NamedTuple

from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.columns import FAIL, OK
from splitbrain.experiments.checkers.linearizable.explanation import show
from splitbrain.experiments.checkers.linearizable.models import BadOperation
from splitbrain.experiments.checkers.transactions.acts import Acts
from splitbrain.experiments.checkers.transactions.gaps import NO_GAPS, Gaps
from splitbrain.experiments.checkers.transactions.store import NOTHING, READ
from splitbrain.experiments.checkers.transactions.telling import Case, case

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


class Write(NamedTuple):
    """A write, but for those of transactions that failed."""

    row: int
    node: int
    key: int
    value: int


class Registers(NamedTuple):
    """All that a history shows of its registers."""

    acts: Acts
    reads: list[Read]
    writes: list[Write]  # the last of each transaction to each key
    overwritten: dict[tuple[int, int], Write]  # key and value -> the next write of the same transaction
    nodes: int  # transactions, and unknown ones
    wrong: Mapping[str, list[Case]]  # anomalies other than cycles
    gaps: Gaps = NO_GAPS  # in the ranges that were read


class _Step(NamedTuple):
    row: int
    node: int
    outcome: int
    is_read: bool
    key: int
    value: Any


def registers_of(acts: Acts, initial: Any = None) -> Registers:
    """The registers of a history. Raises BadOperation if one holds a list.

    Args:
        initial: the initial value of registers; None: empty, or the one value that was read and never written.
    """
    steps = _steps(acts)
    writers: dict[tuple[int, int], list[_Step]] = defaultdict(list)
    failed: dict[tuple[int, int], _Step] = {}
    for step in steps:
        if not step.is_read and step.outcome == FAIL:
            failed.setdefault((step.key, step.value), step)
        elif not step.is_read:
            writers[step.key, step.value].append(step)
    return _Reading(acts, steps, writers, failed, initial).registers()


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

    def __init__(
        self,
        acts: Acts,
        steps: list[_Step],
        writers: Mapping[tuple[int, int], list[_Step]],
        failed: Mapping[tuple[int, int], _Step],
        initial: Any,
    ) -> None:
        self.acts, self.steps, self.writers, self.failed = acts, steps, writers, failed
        self.wrong: dict[str, list[Case]] = defaultdict(list)
        self.nodes = len(acts.history)
        self.unknown: dict[tuple[int, Any], int] = {}
        self.at_first = self._at_first(initial)

    def _at_first(self, initial: Any) -> dict[int, Any]:
        """The initial value of each key: `initial`, or else its only value that was read and never written."""
        if initial is not None:
            values = {one.value for one in self.steps if one.value is not None}
            known = next((one for one in values if self.acts.store.values.decode_one(one) == initial), NOWHERE)
            return dict.fromkeys(range(self.acts.keys), known)
        found: dict[int, set[Any]] = defaultdict(set)
        for one in self.steps:
            pair = one.key, one.value
            if one.is_read and one.outcome == OK and pair not in self.writers and pair not in self.failed:
                found[one.key].add(one.value)
        return {key: next(iter(values)) for key, values in found.items() if len(values) == 1}

    def registers(self) -> Registers:
        """All that is known."""
        reads: list[Read] = []
        writes: dict[tuple[int, int], Write] = {}  # by key and transaction
        overwritten: dict[tuple[int, int], Write] = {}
        seen: dict[int, Any] = {}  # of this transaction: key -> the value that it must find
        node = -1
        for one in self.steps:
            if one.node != node:
                node, seen = one.node, {}
            if one.outcome == FAIL:
                continue
            if not one.is_read:
                write = Write(one.row, one.node, one.key, one.value)
                if (one.key, one.node) in writes:
                    before = writes[one.key, one.node]
                    overwritten[one.key, before.value] = write
                writes[one.key, one.node] = write
            elif one.outcome == OK:
                if one.key in seen and seen[one.key] != one.value:
                    self._add("internal", one, f"but had itself read or written {self._shown(seen[one.key])}")
                reads += self._read(one)
            if not one.is_read or one.outcome == OK:
                seen[one.key] = one.value
        return Registers(self.acts, reads, list(writes.values()), overwritten, self.nodes, self.wrong)

    def _read(self, one: _Step) -> list[Read]:
        """The read with its writer; empty if the transaction wrote the value itself, or the writer is ambiguous."""
        pair = one.key, one.value
        if one.value == self.at_first.get(one.key):
            # The initial value may have been written again; then the writer is ambiguous.
            return [] if pair in self.writers else [Read(one.row, one.node, one.key, one.value, AT_FIRST)]
        written = self.writers.get(pair, ())
        if len(written) == 1:
            (writer,) = written
            if writer.node == one.node:
                if writer.row > one.row:
                    self._add("future-read", one, "before it wrote that")
                return []
            return [Read(one.row, one.node, one.key, one.value, writer.node)]
        if not written and pair in self.failed:
            self._add("G1a", one, f"from txn {self.failed[pair].node}, which failed", self.failed[pair].node)
        elif not written:
            self._add("unwritten-read", one, "which nobody wrote")
        if pair not in self.unknown:
            self.unknown[pair] = self.nodes
            self.nodes += 1
        return [Read(one.row, one.node, one.key, one.value, self.unknown[pair])] if not written else []

    def _add(self, kind: str, one: _Step, what: str, *others: int) -> None:
        _, key, value = self.acts.step(one.row)
        message = f"txn {one.node} read {show(value)} in {show(key)}{'' if what.startswith('from') else ','} {what}"
        self.wrong[kind].append(case(message, one.node, *others))

    def _shown(self, code: Any) -> str:
        return show(None if code is None else self.acts.store.values.decode_one(code))
