"""The reads-from relation, in one form for lists and registers: the input of `visibility.py` and `snapshots.py`."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import OK
from splitbrain.experiments.measure.checkers.components import components, in_order
from splitbrain.experiments.measure.checkers.transactions.gaps import readers_of
from splitbrain.experiments.measure.checkers.transactions.lists import Lists
from splitbrain.experiments.measure.checkers.transactions.micro_ops import MicroOps
from splitbrain.experiments.measure.checkers.transactions.registers import INITIAL, Registers

STEPS, SORTS = 150_000, 4  # budget of `without_order`: total edges sorted, but at least this many sorts
NAMED = 6  # transactions named in a sentence at most
Pair = tuple[int, int]


class OutOfBudget(Exception):
    """A search has used up its budget of steps."""


class Observation(NamedTuple):
    """A read of a version that another transaction wrote, or of the initial value."""

    node: int
    key: int
    writer: int  # INITIAL for the initial value
    seen: Sequence[int]  # all transactions whose writes it observes; for a list, the writer of each element
    lacked: bool = False  # whether it is a key that a range did not return


class Observed(NamedTuple):
    """The reads and writes of a history without aborted or intermediate reads."""

    acts: MicroOps
    reads: Sequence[Observation]  # a transaction's reads are in program order
    writes: Mapping[int, Mapping[int, int]]  # key -> transaction -> a micro-operation that wrote it
    following: Mapping[Pair, Sequence[int]]  # key and writer, or INITIAL -> writers that are known to come next
    clock_bound_ns: int

    def dependencies(self) -> Iterator[Pair]:
        """The write-read and the known write-write edges."""
        yield from ((read.writer, read.node) for read in self.reads if read.writer != INITIAL)
        for (_, writer), later in self.following.items():
            yield from ((writer, other) for other in later if writer != INITIAL)

    def ends(self) -> list[int]:
        """When each transaction ended, or began if it did not succeed. Sorting by this approximates commit order."""
        history = self.acts.history
        times: list[int] = np.where(history.outcome == OK, history.return_ns, history.invoke_ns).tolist()
        return times


def of_lists(lists: Lists, clock_bound_ns: int) -> Observed:
    """The observations of lists whose reads are all prefixes of one order."""
    versions, reads, appends = lists.versions, lists.reads, lists.appends
    writers = np.where((versions.row < 0) | versions.passed, INITIAL, versions.writer).tolist()
    first = versions.first.tolist()
    observations = []
    for node, key, length in zip(reads.node.tolist(), reads.key.tolist(), reads.length.tolist(), strict=True):
        seen = [item for item in writers[first[key] : first[key] + length] if item not in (node, INITIAL)]
        observations.append(Observation(node, key, seen[-1] if seen else INITIAL, seen))
    writes: dict[int, dict[int, int]] = defaultdict(dict)
    once = ~appends.twice
    for key, node, row in zip(*(item[once].tolist() for item in (appends.key, appends.node, appends.row)), strict=True):
        writes[key][node] = row
    following: dict[Pair, Sequence[int]] = {}
    for key, nodes in writes.items():
        known = dict.fromkeys((INITIAL, *writers[first[key] : first[key + 1]]))
        following |= {(key, item): (other,) for item, other in pairwise(known)}
        following[key, next(reversed(known))] = [node for node in nodes if node not in known]
    return Observed(lists.acts, observations, writes, following, clock_bound_ns)


def of_registers(registers: Registers, clock_bound_ns: int, *, gaps: bool) -> Observed:
    """The observations of registers.

    Args:
        gaps: treat each written key in the gap of a range as a read of its initial value.
    """
    writes: dict[int, dict[int, int]] = defaultdict(dict)
    for write in registers.writes:
        writes[write.key][write.node] = write.row
    observations, count = [], len(registers.acts.history)
    following: dict[Pair, list[int]] = defaultdict(list)
    for read in registers.reads:
        if read.writer < count:
            seen = () if read.writer == INITIAL else (read.writer,)
            observations.append(Observation(read.node, read.key, read.writer, seen, read.lacked))
            if writes[read.key].get(read.node, -1) > read.row:
                following[read.key, read.writer].append(read.node)
    if gaps:
        for key, nodes in readers_of(registers.gaps, registers.writes, 0, count).items():
            observations += (Observation(node, key, INITIAL, (), lacked=True) for node in nodes)
    return Observed(registers.acts, observations, writes, following, clock_bound_ns)


def without_order(
    known: Sequence[Pair], priority: Sequence[int], repairs: Callable[[list[int]], Sequence[Pair] | None]
) -> set[int] | None:
    """Search by backtracking for a topological order without a conflict. Raises OutOfBudget.

    Args:
        repairs: given an order, returns alternative edges (likeliest last), one of which is needed to resolve one of
            its conflicts; or None if it has no conflict.

    Returns: None if there is such an order; else the nodes of the cycles that the search ran into.
    """
    untried: list[tuple[Pair, ...]] = [()]
    involved: set[int] = set()
    for _ in range(max(SORTS, STEPS // (len(known) + len(priority)))):
        chosen = untried.pop()
        order = in_order((*known, *chosen), priority)
        if order is None:
            involved.update(a_cycle([*known, *chosen]))
        elif (options := repairs(order)) is None:
            return None
        else:
            untried += [(*chosen, option) for option in options]
        if not untried:
            return involved
    raise OutOfBudget


def listed(nodes: Iterable[int]) -> str:
    """Join the names of transactions for a sentence."""
    names = [f"txn {node}" for node in sorted(nodes)]
    return ", ".join(names[:NAMED]) + (", ..." if len(names) > NAMED else "")


def path(following: Mapping[int, Iterable[int]], start: int, goal: int) -> list[int]:
    """The nodes of a shortest path of at least one edge, including both ends. The path must exist."""
    parents: dict[int, int] = {}
    queue = [start]
    for node in queue:  # grows during iteration
        for other in following.get(node, ()):
            if other not in parents:
                parents[other] = node
                queue.append(other)
        if goal in parents:
            break
    nodes = [goal, parents[goal]]
    while nodes[-1] != start:
        nodes.append(parents[nodes[-1]])
    return nodes[::-1]


def a_cycle(pairs: Sequence[Pair]) -> list[int]:
    """A shortest cycle through the last edge that lies on a cycle, with its first node repeated. A cycle must exist."""
    following: dict[int, list[int]] = defaultdict(list)
    for source, target in pairs:
        following[source].append(target)
    component = components(following)
    source, target = next(pair for pair in reversed(pairs) if component.get(pair[0], -1) == component.get(pair[1], -2))
    return [source, *path(following, target, source)]
