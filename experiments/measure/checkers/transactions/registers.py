"""The registers of a history: the writer and the readers of each value, and the initial values.

A value that is written to a register once identifies its writer, but the order of writes is mostly unknown. A value may
have several writers, as None has where keys are deleted. It then comes from one that began before the reader ended.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Container, Mapping, Sequence
from functools import cached_property
from typing import Any, NamedTuple

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import FAIL, OK
from splitbrain.experiments.measure.checkers.linearizable.explanation import show
from splitbrain.experiments.measure.checkers.linearizable.models import BadOperation
from splitbrain.experiments.measure.checkers.transactions.descriptions import Case, case, show_key
from splitbrain.experiments.measure.checkers.transactions.gaps import NO_GAPS, Gaps
from splitbrain.experiments.measure.checkers.transactions.initial import by_key
from splitbrain.experiments.measure.checkers.transactions.micro_ops import MicroOps
from splitbrain.experiments.measure.checkers.transactions.store import NOTHING, READ

NOWHERE = "nowhere"  # used as the code of a value that does not occur in the history
INITIAL = -1
"""The pseudo-writer of a register's initial value."""


class Read(NamedTuple):
    """An external read: a successful transaction read a value that it had not written itself."""

    row: int
    node: int
    key: int
    value: Any  # a code, or None for an empty register
    writer: int  # a transaction, INITIAL, or a placeholder node for an unknown writer
    lacked: bool = False  # whether it is a key that a range did not return


class Write(NamedTuple):
    """A write of a transaction that did not fail."""

    row: int
    node: int
    key: int
    value: Any


class Ambiguous(NamedTuple):
    """The reads of one value by one transaction, where the value has several possible sources."""

    reads: list[Read]  # their `writer` is not meaningful
    writers: Sequence[int]  # all transactions that left this value in the key, in the order of the history
    begun: int  # how many of the first `writers` are candidates
    at_first: bool  # whether it is the initial value too

    def sources(self) -> list[int]:
        """The transactions that may have been read from, or INITIAL, in the order of the history."""
        own = self.reads[0].node
        return [INITIAL] * self.at_first + [node for node in self.writers[: self.begun] if node != own]


class Registers(NamedTuple):
    """All that a history shows of its registers."""

    acts: MicroOps
    reads: list[Read]
    writes: list[Write]  # each transaction's last write to each key
    overwritten: dict[tuple[int, Any, int], Write]  # key, value and writer -> the next write of the same transaction
    nodes: int  # number of transactions and unknown writers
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
    acts: MicroOps,
    initial: Any = None,
    *,
    clock_bound_ns: int = 0,
    lacked: Container[int] = (),
    dirty_writes: bool = False,
) -> Registers:
    """The registers of a history. Raises BadOperation if one holds a list.

    Args:
        initial: the initial value of all registers, or a map from key to value; None: they start empty.
        lacked: the rows that represent a key that a range did not return.
        dirty_writes: whether another transaction's write may hide one's own, which is then no `own-write-unseen`.
    """
    return _RegistersBuilder(acts, clock_bound_ns, lacked).registers(initial, dirty_writes)


def _steps(acts: MicroOps) -> list[_Step]:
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


class _RegistersBuilder:
    """Builds `Registers` by scanning the micro-operations in order."""

    def __init__(self, acts: MicroOps, clock_bound_ns: int, lacked: Container[int]) -> None:
        self.acts, self.steps, self.clock_bound_ns = acts, _steps(acts), clock_bound_ns
        self.lacked = lacked
        self.writers: dict[tuple[int, Any], list[_Step]] = defaultdict(list)
        self.failed: dict[tuple[int, Any], _Step] = {}
        self.writes: dict[tuple[int, int], Write] = {}  # (key, transaction) -> its last write
        self.overwritten: dict[tuple[int, Any, int], Write] = {}
        for step in self.steps:
            if not step.is_read:
                self._write(step)
        self.wrong: dict[str, list[Case]] = defaultdict(list)
        self.nodes = len(acts.history)
        self.unknown: dict[tuple[int, Any], int] = {}
        self.ambiguous: dict[tuple[int, Any, int], Ambiguous] = {}
        self.at_first: dict[int, Any] = {}

    def _write(self, step: _Step) -> None:
        if step.outcome == FAIL:
            self.failed.setdefault((step.key, step.value), step)
            return
        self.writers[step.key, step.value].append(step)
        write, before = Write(step.row, step.node, step.key, step.value), self.writes.get((step.key, step.node))
        if before is not None:
            self.overwritten[step.key, before.value, step.node] = write
            self.overwritten.pop((step.key, step.value, step.node), None)
        self.writes[step.key, step.node] = write

    @cached_property
    def _last_begun(self) -> list[int]:
        """For each transaction the last one that may have begun before it ended; it can't have read from later ones."""
        history = self.acts.history
        began = history.invoke_ns - 2 * self.clock_bound_ns
        last: list[int] = (np.searchsorted(began, history.return_ns, side="right") - 1).tolist()
        return last

    @cached_property
    def _left(self) -> dict[tuple[int, Any], list[int]]:
        """(key, value) -> the transactions whose last write to the key wrote that value."""
        writers: dict[tuple[int, Any], list[int]] = defaultdict(list)
        for write in self.writes.values():
            writers[write.key, write.value].append(write.node)
        return writers

    def _given(self, initial: Any) -> dict[int, Any]:
        """The code of the initial value of each key that has one."""
        if initial is None:
            return {}
        given, decode = by_key(initial), self.acts.store.values.decode_one
        codes = {decode(code): code for code in {step.value for step in self.steps} if code is not None}
        rows = {step.key: step.row for step in self.steps}
        values = {key: initial if given is None else given.get(str(self.acts.step(rows[key])[1])) for key in rows}
        return {key: codes.get(value, NOWHERE) for key, value in values.items() if value is not None}

    def registers(self, initial: Any, dirty_writes: bool) -> Registers:
        """Resolve the writer of every read, and collect the anomalies found on the way."""
        self.at_first = self._given(initial)
        reads: list[Read] = []
        seen: dict[int, Any] = {}  # within this transaction: key -> the value that the next read must return
        own: dict[int, Any] = {}  # key -> the value that it wrote last
        node = -1
        for step in self.steps:
            if step.outcome != OK:
                continue
            if step.node != node:
                node, seen, own = step.node, {}, {}
            if step.is_read and seen.get(step.key, step.value) != step.value:
                self._add("internal", step, f"but had itself read or written {self._shown(seen[step.key])}")
            seen[step.key] = step.value
            if not step.is_read:
                own[step.key] = step.value
            elif step.key not in own:
                reads += self._read(step)
            elif own[step.key] != step.value:
                writers = self.writers.get((step.key, step.value), ())
                if not (dirty_writes and any(writer.node != node for writer in writers)):
                    self._add("own-write-unseen", step, f"after it had written {self._shown(own[step.key])}")
                reads += self._read(step)
        writes, ambiguous = list(self.writes.values()), list(self.ambiguous.values())
        return Registers(
            self.acts, reads, writes, self.overwritten, self.nodes, self.wrong, NO_GAPS, ambiguous, self.at_first
        )

    def _read(self, read: _Step) -> list[Read]:
        """The read with its writer; empty if the transaction wrote the value itself, or the writer is ambiguous."""
        pair = read.key, read.value
        written, at_first = self.writers.get(pair, ()), read.value == self.at_first.get(read.key)
        if not written:
            writer: int | None = INITIAL if at_first else self._unknown_writer(read)
        elif len(written) == 1 and not at_first and pair not in self.failed:
            writer = written[0].node
        else:
            writer = self._one_of_several(read, at_first)
        if writer == read.node and all(step.row > read.row for step in written if step.node == writer):
            self._add("future-read", read, "before it wrote that")
        if writer is None or writer == read.node:
            return []
        return [Read(read.row, read.node, read.key, read.value, writer, read.row in self.lacked)]

    def _unknown_writer(self, read: _Step) -> int:
        """Report a read of a failed write or of a value never written. Returns a placeholder node for its writer."""
        pair = read.key, read.value
        if pair in self.failed:
            self._add("G1a", read, f"from txn {self.failed[pair].node}, which failed", self.failed[pair].node)
        else:
            self._add("unwritten-read", read, "which nobody wrote")
        if pair not in self.unknown:
            self.unknown[pair] = self.nodes
            self.nodes += 1
        return self.unknown[pair]

    def _one_of_several(self, read_step: _Step, at_first: bool) -> int | None:
        """Choose among several writers of a value. If more than one remains, mark the read ambiguous and return None.

        Intermediate, failed and future writes count only if nothing else explains the read.
        """
        pair, last = (read_step.key, read_step.value), self._last_begun[read_step.node]
        left = self._left.get(pair, [])
        ambiguous = Ambiguous([], left, bisect_right(left, last), at_first)
        if not at_first and all(node == read_step.node for node in left[: min(2, ambiguous.begun)]):
            others = [step.node for step in self.writers[pair] if step.node != read_step.node]
            if others and others[0] <= last:
                return others[0]
            if pair in self.failed and self.failed[pair].node <= last:
                return self._unknown_writer(read_step)
            if all(node == read_step.node for node in left[:2]):
                return others[0] if others else read_step.node
            ambiguous = ambiguous._replace(begun=len(left))
        sources = [INITIAL] * at_first + [node for node in left[: min(3, ambiguous.begun)] if node != read_step.node]
        if len(sources) == 1:
            return sources[0]
        read = Read(
            read_step.row, read_step.node, read_step.key, read_step.value, INITIAL, read_step.row in self.lacked
        )
        self.ambiguous.setdefault((*pair, read_step.node), ambiguous).reads.append(read)
        return None

    def _add(self, kind: str, step: _Step, detail: str, *others: int) -> None:
        _, key, value = self.acts.step(step.row)
        message = (
            f"txn {step.node} read {show(value)} in {show_key(key)}{'' if detail.startswith('from') else ','} {detail}"
        )
        self.wrong[kind].append(case(message, step.node, *others, keys=[key]))

    def _shown(self, code: Any) -> str:
        return show(None if code is None else self.acts.store.values.decode_one(code))
