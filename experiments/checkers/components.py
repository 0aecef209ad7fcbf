"""Cycles in graphs: topological order, and strongly connected components (Tarjan, SIAM J. Computing 1(2), 1972)."""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Mapping, Sequence
from heapq import heapify, heappop, heappush
from typing import TypeVar

from splitbrain.experiments.recording.intervals import Intervals

Node = TypeVar("Node", bound=Hashable)


def components(graph: Mapping[Node, Iterable[Node]]) -> dict[Node, int]:
    """The component in which each node lies, by number, for nodes that are on a cycle of more than one node."""
    index: dict[Node, int] = {}
    low: dict[Node, int] = {}
    waiting: list[Node] = []
    on_stack: set[Node] = set()
    found: dict[Node, int] = {}
    count = 0
    for root in graph:
        if root in index:
            continue
        index[root] = low[root] = len(index)
        waiting.append(root)
        on_stack.add(root)
        work = [(root, iter(graph.get(root, ())))]
        while work:
            node, following = work[-1]
            advanced = False
            for other in following:
                if other not in index:
                    index[other] = low[other] = len(index)
                    waiting.append(other)
                    on_stack.add(other)
                    work.append((other, iter(graph.get(other, ()))))
                    advanced = True
                    break
                if other in on_stack:
                    low[node] = min(low[node], index[other])
            if advanced:
                continue
            work.pop()
            if work:
                parent = work[-1][0]
                low[parent] = min(low[parent], low[node])
            if low[node] == index[node]:
                members = []
                while True:
                    member = waiting.pop()
                    on_stack.discard(member)
                    members.append(member)
                    if member == node:
                        break
                if len(members) > 1:
                    found.update(dict.fromkeys(members, count))
                    count += 1
    return found


def in_order(pairs: Iterable[tuple[int, int]], priority: Sequence[int]) -> list[int] | None:
    """A topological order of the nodes 0 to len(priority), low priorities first; None if the edges have a cycle."""
    following: list[list[int]] = [[] for _ in priority]
    waits = [0] * len(priority)
    for one, other in pairs:
        following[one].append(other)
        waits[other] += 1
    ready = [(priority[node], node) for node, count in enumerate(waits) if not count]
    heapify(ready)
    order = []
    while ready:
        _, node = heappop(ready)
        order.append(node)
        for other in following[node]:
            waits[other] -= 1
            if not waits[other]:
                heappush(ready, (priority[other], other))
    return order if len(order) == len(priority) else None


def has_cycle_with(
    graph: Mapping[Node, Iterable[Node]], more: Sequence[tuple[Node, Node]], rank: Mapping[Node, int]
) -> bool:
    """Whether more edges close a cycle, in a graph whose own edges lead to a higher rank.

    Each node of such a cycle lies between the ends of an edge that leads down, so only those nodes are visited.

    Args:
        rank: of all ends of `more`, and of each node from which one of them can be reached.
    """
    down = [(source, target) for source, target in more if rank[source] > rank[target]]
    spanned = Intervals(down, lambda edge: (rank[edge[1]], rank[edge[0]]))
    added: dict[Node, list[Node]] = defaultdict(list)
    for source, target in more:
        added[source].append(target)
    part: dict[Node, list[Node]] = {}
    waiting = [target for _, target in down]
    while waiting:
        if (node := waiting.pop()) not in part:
            following = (one for one in (*graph.get(node, ()), *added[node]) if one in rank)
            part[node] = [one for one in following if spanned.overlap(rank[one], rank[one])]
            waiting += part[node]
    return bool(components(part))
