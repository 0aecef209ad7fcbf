"""The edges between transactions that follow from reads of registers."""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from itertools import accumulate
from typing import Any

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import NEVER_NS
from splitbrain.experiments.measure.checkers.transactions.forcing import forced_edges
from splitbrain.experiments.measure.checkers.transactions.gaps import gap_edges
from splitbrain.experiments.measure.checkers.transactions.graph import (
    DATA,
    RANGES,
    RW,
    TIME,
    WR,
    WW,
    Edges,
    edges,
    together,
)
from splitbrain.experiments.measure.checkers.transactions.group_edges import Group, Sources, to_all_others
from splitbrain.experiments.measure.checkers.transactions.registers import INITIAL, Read, Registers, Write


def read_edges(registers: Registers) -> tuple[Edges, int]:
    """Only the write-read and write-write edges of `register_edges`, which decide read-committed."""
    from_writers = [(read.writer, read.node, read.row) for read in registers.reads if read.writer != INITIAL]
    return together([_edges(from_writers, WR), _installed(registers)]), registers.nodes


def _installed(registers: Registers) -> Edges:
    """The write-write edges to the transactions that read a value and then wrote its key."""
    wrote = {(write.key, write.node): write for write in registers.writes}
    triples = [
        (read.writer, read.node, write.row)
        for read in registers.reads
        if (write := wrote.get((read.key, read.node))) is not None and write.row > read.row
        if (read.key, read.writer) in wrote and wrote[read.key, read.writer].value == read.value
    ]
    return _edges(triples, WW)


def register_edges(registers: Registers, clock_bound_ns: int = 0) -> tuple[Edges, int]:
    """The write-read edges, the certain write-write and read-write edges, and the forced edges.

    The initial value comes before all writes. A transaction that reads a value and then writes overwrites it. A write
    that began after another one had ended is the later one; edges that follow from this are marked TIME.

    Returns: the edges, and the number of nodes (transactions, unknown writers and auxiliary nodes).
    """
    reads, writes = registers.reads, registers.writes
    parts = [_edges([(read.writer, read.node, read.row) for read in reads if read.writer != INITIAL], WR)]
    again = [(read, registers.overwritten.get((read.key, read.value, read.writer))) for read in reads]
    parts.append(_edges([(read.node, write.node, write.row) for read, write in again if write is not None], RW))
    parts.append(_edges(_later_writes(registers, clock_bound_ns), RW, rests_on=TIME))
    parts.append(forced_edges(registers, clock_bound_ns))
    first = [(read, read.key) for read in reads if read.writer == INITIAL]
    at_first, nodes = _before_all(first, writes, registers.nodes)
    versions: dict[tuple[int, Any, int], int] = {}
    groups = [(read, versions.setdefault((read.key, read.value, read.writer), len(versions))) for read in reads]
    wrote = {(write.key, write.node): write for write in writes}
    updates = [
        (read, write._replace(key=group))
        for read, group in groups
        if (write := wrote.get((read.key, read.node))) is not None and write.row > read.row
    ]
    overwritten, nodes = _before_all(groups, [write for _, write in updates], nodes)
    lacked, nodes = gap_edges(registers.gaps, writes, nodes)
    return together([*parts, at_first, overwritten, lacked, _installed(registers)]), nodes


def _edges(triples: Sequence[tuple[int, int, int]], kind: int, rests_on: int = 0) -> Edges:
    source, target, row = np.array(triples, np.int64).reshape(-1, 3).T
    return edges(source, target, kind, row, rests_on)


def _before_all(reads: Sequence[tuple[Read, int]], writes: Iterable[Write], nodes: int) -> tuple[Edges, int]:
    """Read-write edges from each reader of a group to all its writers, marked RANGES if a range lacked the key."""
    columns = [(read.node, group, read.lacked) for read, group in reads]
    node, group, lacked = np.array(columns, np.int64).reshape(-1, 3).T
    sources = Sources(group, node, np.full(len(node), RW, np.int8), np.where(lacked, RANGES, DATA).astype(np.int8))
    group, node, row = np.array([(write.key, write.node, write.row) for write in writes], np.int64).reshape(-1, 3).T
    return to_all_others(sources, Group(group, node, row), nodes)


def _later_writes(registers: Registers, clock_bound_ns: int) -> list[tuple[int, int, int]]:
    """For each read, an edge to the earliest-ending write among those that began after the read's writer had ended."""
    history = registers.acts.history
    began, ended = history.invoke_ns.tolist(), history.return_ns.tolist()
    by_key: Mapping[int, list[Write]] = defaultdict(list)
    for write in sorted(registers.writes, key=lambda write: began[write.node]):
        by_key[write.key].append(write)
    begins = {key: [began[write.node] for write in writes] for key, writes in by_key.items()}

    def sooner(one: Write, other: Write) -> Write:
        return other if ended[other.node] < ended[one.node] else one

    first = {key: list(accumulate(reversed(writes), sooner)) for key, writes in by_key.items()}
    triples = []
    for read in registers.reads:
        if 0 <= read.writer < len(history) and ended[read.writer] != NEVER_NS and read.key in begins:
            later = len(begins[read.key]) - bisect_right(begins[read.key], ended[read.writer] + 2 * clock_bound_ns)
            if later:
                write = first[read.key][later - 1]
                triples.append((read.node, write.node, write.row))
    return triples
