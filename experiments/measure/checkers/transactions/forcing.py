"""Infers the order of two writes where the opposite order would make a cycle.

Two transactions write a key, and a third one reads what the first wrote. If the first comes before the second, so does
the reader; if the second comes before the reader, it also comes before the first. Both rules add edges, and they are
applied until a fixed point (after Papadimitriou's polygraphs, J. ACM 26(4), 1979).

Long histories are searched in overlapping windows. Every inferred edge holds for the whole history, but some are
missed.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple, TypeVar

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import Columns
from splitbrain.experiments.measure.checkers.transactions.gaps import readers_of
from splitbrain.experiments.measure.checkers.transactions.graph import (
    DATA,
    FORCED,
    RANGES,
    RW,
    SESSIONS,
    THROUGH,
    TIME,
    WR,
    WW,
    Edges,
    edges,
    together,
)
from splitbrain.experiments.measure.checkers.transactions.registers import INITIAL, Read, Registers, Write
from splitbrain.experiments.measure.checkers.transactions.time_order import process_order, realtime_order

FIRST_PASSAGE = INITIAL - 1  # auxiliary nodes, two per key, are numbered from here downwards
WINDOW, STEP = 1_000, 700  # transactions per window, and between the starts of two windows
STAGES = tuple((rests_on, everything) for rests_on in (DATA, RANGES, SESSIONS, TIME) for everything in (False, True))
"""(highest `rests_on` of the edges used, whether a total order is required, as for serializability).

Without a total order, only transactions that saw one another are ordered, which also holds under snapshot isolation.
"""


class Edge(NamedTuple):
    """An edge between transactions of a window."""

    source: int
    target: int
    kind: int
    rests_on: int
    row: int = -1


def forced_edges(registers: Registers, clock_bound_ns: int = 0) -> Edges:
    """The forced edges of every window in which they lead to a cycle."""
    count = len(registers.acts.history)
    forced: list[Edge] = []
    for begin in range(0, max(1, count - WINDOW + STEP), STEP):
        window = Window(registers, begin, min(count, begin + WINDOW), clock_bound_ns)
        if window.is_cyclic():
            forced += window.forced()
    parts = [edges(np.empty(0, np.int64), np.empty(0, np.int64), RW)]
    for edge in dict.fromkeys(forced):
        source, target, row = (np.array([value]) for value in (edge.source, edge.target, edge.row))
        # The opposite order of the two writes would give a cycle with a read-write edge, so count this edge as one.
        parts.append(edges(source, target, RW if edge.kind == WW else edge.kind, row, edge.rests_on))
    return together(parts)


class Window:
    """A run of consecutive transactions, and the unknown writers that they read from."""

    def __init__(self, registers: Registers, begin: int, end: int, clock_bound_ns: int) -> None:
        reads = _between(registers.reads, begin, end)
        self._writes = _between(registers.writes, begin, end)
        nodes = len(registers.acts.history)
        self._reads = [
            read for read in reads if read.writer == INITIAL or read.writer >= nodes or begin <= read.writer < end
        ]
        self._edges = [
            Edge(read.writer, read.node, WR, DATA, read.row) for read in self._reads if read.writer != INITIAL
        ]
        self._edges += self._of_initial_values()
        lacked = list(self._of_gaps(registers, begin, end))
        self._has_gaps = bool(lacked) or any(read.lacked for read in self._reads)
        self._edges += lacked
        self._edges += _in_time(registers.acts.history, begin, end, registers.nodes, clock_bound_ns)

    def _of_initial_values(self) -> Iterator[Edge]:
        """A reader of the initial value precedes all writers of that key."""
        readers: dict[int, dict[int, None]] = defaultdict(dict)
        for read in self._reads:
            if read.writer == INITIAL and not read.lacked:
                readers[read.key][read.node] = None
        return self._before_writes(readers, FIRST_PASSAGE, DATA)

    def _of_gaps(self, registers: Registers, begin: int, end: int) -> Iterator[Edge]:
        """A transaction whose range read did not return a key precedes all writers of that key."""
        readers = readers_of(registers.gaps, self._writes, begin, end)
        for read in self._reads:
            if read.writer == INITIAL and read.lacked:
                readers.setdefault(read.key, {})[read.node] = None
        return self._before_writes(readers, FIRST_PASSAGE - registers.acts.keys, RANGES)

    def _before_writes(self, readers: Mapping[int, Mapping[int, None]], first: int, rests_on: int) -> Iterator[Edge]:
        """Edges from each key's readers to all its writers, through one auxiliary node per key instead of pairwise.

        Args:
            first: the auxiliary node of key 0; that of key k is `first - k`.
        """
        writes = [write for write in self._writes if write.key in readers]
        # A transaction that both read and wrote the key follows all other readers and precedes all other writers.
        both = {write.key: write.node for write in writes if write.node in readers[write.key]}
        for key, nodes in readers.items():
            auxiliary = first - key
            middle = both.get(key, auxiliary)
            yield from (Edge(node, middle, RW, rests_on) for node in nodes if node != middle)
            if middle != auxiliary:
                yield Edge(middle, auxiliary, RW, rests_on)
        for write in writes:
            if write.node != both.get(write.key):
                yield Edge(first - write.key, write.node, RW, rests_on, write.row)

    def is_cyclic(self) -> bool:
        """Whether the forced edges rule out every total order that respects real time."""
        return self._forced(TIME, True)[1]

    def forced(self) -> list[Edge]:
        """All forced edges, each derived under the weakest assumptions that imply it."""
        forced: list[Edge] = []
        cyclic: set[tuple[int, bool]] = set()
        for rests_on, everything in STAGES:
            if any(weaker <= rests_on and (everything or not is_total) for weaker, is_total in cyclic):
                continue
            if rests_on == RANGES and not self._has_gaps:
                continue
            new, is_cyclic = self._forced(rests_on, everything)
            forced += new
            self._edges += new
            if is_cyclic:
                cyclic.add((rests_on, everything))
        return forced

    def _forced(self, rests_on: int, everything: bool) -> tuple[list[Edge], bool]:
        """The new edges of a stage, and whether they lead to a cycle."""
        known = {edge for edge in self._edges if edge.rests_on <= rests_on}
        forced: list[Edge] = []
        left_out = () if everything else (RW, FORCED)
        order = Order([edge for edge in self._edges if edge.rests_on <= rests_on and edge.kind not in left_out])
        count = -1
        while len(forced) > count and not order.is_cyclic:
            count = len(forced)
            for edge in self._new(order, everything, rests_on):
                if edge not in known:
                    known.add(edge)
                    forced.append(edge)
                    if everything or edge.kind == WW:
                        order.add(edge.source, edge.target)
        return forced, order.is_cyclic

    def _new(self, order: Order, everything: bool, rests_on: int) -> Iterator[Edge]:
        """Edges that the order implies: to the next write after a read, and from the last write before it."""
        position, before, after = order.place, order.before, order.after
        writers: dict[int, int] = defaultdict(int)
        rows = {}
        for write in self._writes:
            if write.node in position:
                writers[write.key] |= 1 << position[write.node]
                rows[write.key, position[write.node]] = write
        for read in self._reads:
            if read.writer == INITIAL or read.node not in position or read.writer not in position:
                continue
            if read.lacked and rests_on == DATA:
                continue
            reader, writer = position[read.node], position[read.writer]
            others = writers[read.key] & ~(1 << reader | 1 << writer)
            later = others & after[writer] & ~after[reader]
            while later:
                bit = (later & -later).bit_length() - 1
                later &= ~(after[bit] | 1 << bit)
                write = rows[read.key, bit]
                yield Edge(read.node, write.node, FORCED if everything else RW, rests_on, write.row)
            earlier = others & before[reader] & ~before[writer]
            while earlier:
                bit = earlier.bit_length() - 1
                earlier &= ~(before[bit] | 1 << bit)
                yield Edge(rows[read.key, bit].node, read.writer, FORCED if everything else WW, rests_on, read.row)


class Order:
    """A transitive closure, as bit sets. Bit positions follow one topological order."""

    def __init__(self, found: Sequence[Edge]) -> None:
        following: dict[int, list[int]] = defaultdict(list)
        waits: dict[int, int] = defaultdict(int)
        for edge in found:
            following[edge.source].append(edge.target)
            waits[edge.target] += 1
        order = [node for node in following if not waits[node]]
        for node in order:  # grows during iteration
            for other in following.get(node, ()):
                waits[other] -= 1
                if not waits[other]:
                    order.append(other)
        self.place = {node: bit for bit, node in enumerate(order)}
        self.is_cyclic = len(order) < len(waits.keys() | following.keys())
        self.before, self.after = [0] * len(order), [0] * len(order)
        if self.is_cyclic:
            return
        behind = [[self.place[other] for other in following.get(node, ())] for node in order]
        for bit, others in enumerate(behind):
            reached = self.before[bit] | 1 << bit
            for other in others:
                self.before[other] |= reached
        for bit in range(len(order) - 1, -1, -1):
            reached = 0
            for other in behind[bit]:
                reached |= self.after[other] | 1 << other
            self.after[bit] = reached

    def add(self, source: int, target: int) -> None:
        """Put one node, with its predecessors, before another node and its successors."""
        source_bit, target_bit = self.place[source], self.place[target]
        if self.after[source_bit] >> target_bit & 1:
            return
        ahead, behind = self.before[source_bit] | 1 << source_bit, self.after[target_bit] | 1 << target_bit
        self.is_cyclic = self.is_cyclic or bool(ahead & behind)
        for bit in _bits(ahead & ~self.before[target_bit]):
            self.after[bit] |= behind
        for bit in _bits(behind & ~self.after[source_bit]):
            self.before[bit] |= ahead


def _bits(number: int) -> Iterator[int]:
    """The positions of the set bits."""
    while number:
        yield (number & -number).bit_length() - 1
        number &= number - 1


Step = TypeVar("Step", Read, Write)


def _between(steps: Sequence[Step], begin: int, end: int) -> list[Step]:
    """The steps of the transactions from `begin` to before `end`. The steps are sorted by transaction."""
    first = bisect_left(steps, begin, key=_node)
    return list(steps[first : bisect_left(steps, end, first, key=_node)])


def _node(step: Read | Write) -> int:
    return step.node


def _in_time(history: Columns, begin: int, end: int, nodes: int, clock_bound_ns: int) -> Iterator[Edge]:
    """The process and real-time edges within a window. Auxiliary nodes are numbered from `nodes` upwards."""
    window = history.take(np.arange(begin, end))
    in_time, _ = realtime_order(window, end - begin, clock_bound_ns)
    order = together((process_order(window), in_time))
    source, target = (
        np.where(column < end - begin, column + begin, column + nodes) for column in (order.source, order.target)
    )
    rests_on = np.where(order.kind == THROUGH, TIME, order.rests_on)
    return map(Edge, source.tolist(), target.tolist(), order.kind.tolist(), rests_on.tolist())
