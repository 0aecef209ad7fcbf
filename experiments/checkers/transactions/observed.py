"""Who read from whom, in one form for lists and registers: the input of `visibility.py` and `snapshots.py`."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.columns import OK
from splitbrain.experiments.checkers.components import components, in_order
from splitbrain.experiments.checkers.transactions.acts import Acts
from splitbrain.experiments.checkers.transactions.gaps import readers_of
from splitbrain.experiments.checkers.transactions.lists import Lists
from splitbrain.experiments.checkers.transactions.registers import AT_FIRST, Registers

STEPS, SORTS = 150_000, 4  # the budget of `without_order`: so many edges of all sorts together, or so many sorts
NAMED = 6  # transactions in a sentence
Pair = tuple[int, int]


class OutOfBudget(Exception):
    """A search has taken all the steps that it may."""


class Observation(NamedTuple):
    """A read of what other transactions left in a key."""

    node: int
    key: int
    writer: int  # of the version; AT_FIRST: none
    seen: Sequence[int]  # all transactions whose writes it shows: of a list, the writer of each element
    lacked: bool = False  # whether it is a key that a range did not return


class Observed(NamedTuple):
    """The reads and writes of a history without aborted or intermediate reads."""

    acts: Acts
    reads: Sequence[Observation]  # those of a transaction in its order
    writes: Mapping[int, Mapping[int, int]]  # key -> transaction -> a micro-operation that wrote it
    following: Mapping[Pair, Sequence[int]]  # key and writer, or AT_FIRST -> writers that are known to come next
    clock_bound_ns: int

    def dependencies(self) -> Iterator[Pair]:
        """The write-read and the known write-write edges."""
        yield from ((one.writer, one.node) for one in self.reads if one.writer != AT_FIRST)
        for (_, writer), later in self.following.items():
            yield from ((writer, other) for other in later if writer != AT_FIRST)

    def ends(self) -> list[int]:
        """When each transaction ended, or else began: an order by these is close to that of the commits."""
        history = self.acts.history
        found: list[int] = np.where(history.outcome == OK, history.return_ns, history.invoke_ns).tolist()
        return found


def of_lists(lists: Lists, clock_bound_ns: int) -> Observed:
    """The observations of lists whose reads are all prefixes of one order."""
    versions, reads, appends = lists.versions, lists.reads, lists.appends
    writers = np.where((versions.row < 0) | versions.passed, AT_FIRST, versions.writer).tolist()
    first = versions.first.tolist()
    found = []
    for node, key, length in zip(reads.node.tolist(), reads.key.tolist(), reads.length.tolist(), strict=True):
        seen = [one for one in writers[first[key] : first[key] + length] if one not in (node, AT_FIRST)]
        found.append(Observation(node, key, seen[-1] if seen else AT_FIRST, seen))
    writes: dict[int, dict[int, int]] = defaultdict(dict)
    once = ~appends.twice
    for key, node, row in zip(*(one[once].tolist() for one in (appends.key, appends.node, appends.row)), strict=True):
        writes[key][node] = row
    following: dict[Pair, Sequence[int]] = {}
    for key, nodes in writes.items():
        known = dict.fromkeys((AT_FIRST, *writers[first[key] : first[key + 1]]))
        following |= {(key, one): (other,) for one, other in pairwise(known)}
        following[key, next(reversed(known))] = [node for node in nodes if node not in known]
    return Observed(lists.acts, found, writes, following, clock_bound_ns)


def of_registers(registers: Registers, clock_bound_ns: int, *, gaps: bool) -> Observed:
    """The observations of registers.

    Args:
        gaps: whether each written key in the gap of a range is a read of its initial value.
    """
    writes: dict[int, dict[int, int]] = defaultdict(dict)
    for write in registers.writes:
        writes[write.key][write.node] = write.row
    found, count = [], len(registers.acts.history)
    following: dict[Pair, list[int]] = defaultdict(list)
    for read in registers.reads:
        if read.writer < count:
            seen = () if read.writer == AT_FIRST else (read.writer,)
            found.append(Observation(read.node, read.key, read.writer, seen, read.lacked))
            if writes[read.key].get(read.node, -1) > read.row:
                following[read.key, read.writer].append(read.node)
    for key, nodes in readers_of(registers.gaps, registers.writes, 0, count).items() if gaps else ():
        found += (Observation(node, key, AT_FIRST, (), lacked=True) for node in nodes)
    return Observed(registers.acts, found, writes, following, clock_bound_ns)


def without_order(
    known: Sequence[Pair], priority: Sequence[int], repairs: Callable[[list[int]], Sequence[Pair] | None]
) -> set[int] | None:
    """Search for a topological order without a flaw. Raises OutOfBudget.

    Args:
        repairs: gives the edges of which one is needed to remove some flaw of an order, the likeliest last; None if it
            has no flaw.

    Returns: None if there is such an order; else the nodes of the cycles that the search met.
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
    """Some transactions in a sentence."""
    names = [f"txn {node}" for node in sorted(nodes)]
    return ", ".join(names[:NAMED]) + (", ..." if len(names) > NAMED else "")


def path(following: Mapping[int, Iterable[int]], start: int, goal: int) -> list[int]:
    """The nodes of a shortest path of one edge or more, with both ends. It must exist."""
    came: dict[int, int] = {}
    queue = [start]
    for node in queue:  # it grows while it is read
        for other in following.get(node, ()):
            if other not in came:
                came[other] = node
                queue.append(other)
        if goal in came:
            break
    found = [goal, came[goal]]
    while found[-1] != start:
        found.append(came[found[-1]])
    return found[::-1]


def a_cycle(pairs: Sequence[Pair]) -> list[int]:
    """A shortest cycle through the last edge that lies on one; its first node is its last too. It must exist."""
    following: dict[int, list[int]] = defaultdict(list)
    for one, other in pairs:
        following[one].append(other)
    found = components(following)
    one, other = next(pair for pair in reversed(pairs) if found.get(pair[0], -1) == found.get(pair[1], -2))
    return [one, *path(following, other, one)]
