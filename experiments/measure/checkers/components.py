"""Cycles in graphs: topological order, and strongly connected components (Tarjan, SIAM J. Computing 1(2), 1972)."""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Mapping, Sequence
from heapq import heapify, heappop, heappush
from typing import TypeVar

from splitbrain.experiments.measure.recording.intervals import Intervals

Node = TypeVar("Node", bound=Hashable)


def components(graph: Mapping[Node, Iterable[Node]]) -> dict[Node, int]:
    """Map each node that lies on a cycle of more than one node to the number of its component."""
    index: dict[Node, int] = {}
    low: dict[Node, int] = {}
    stack: list[Node] = []
    on_stack: set[Node] = set()
    component_of: dict[Node, int] = {}
    count = 0
    for root in graph:
        if root in index:
            continue
        index[root] = low[root] = len(index)
        stack.append(root)
        on_stack.add(root)
        work = [(root, iter(graph.get(root, ())))]
        while work:
            node, successors = work[-1]
            advanced = False
            for other in successors:
                if other not in index:
                    index[other] = low[other] = len(index)
                    stack.append(other)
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
                    member = stack.pop()
                    on_stack.discard(member)
                    members.append(member)
                    if member == node:
                        break
                if len(members) > 1:
                    component_of.update(dict.fromkeys(members, count))
                    count += 1
    return component_of


def in_order(pairs: Iterable[tuple[int, int]], priority: Sequence[int]) -> list[int] | None:
    """A topological order of the nodes 0 to len(priority), low priorities first; None if the edges have a cycle."""
    successors: list[list[int]] = [[] for _ in priority]
    in_degree = [0] * len(priority)
    for source, target in pairs:
        successors[source].append(target)
        in_degree[target] += 1
    ready = [(priority[node], node) for node, count in enumerate(in_degree) if not count]
    heapify(ready)
    order = []
    while ready:
        _, node = heappop(ready)
        order.append(node)
        for target in successors[node]:
            in_degree[target] -= 1
            if not in_degree[target]:
                heappush(ready, (priority[target], target))
    return order if len(order) == len(priority) else None


def has_cycle_with(
    graph: Mapping[Node, Iterable[Node]], more: Sequence[tuple[Node, Node]], rank: Mapping[Node, int]
) -> bool:
    """Whether the edges `more` close a cycle in a graph whose edges all lead to a higher rank.

    Each node of such a cycle ranks between the ends of an edge to a lower rank, so only those nodes are visited.

    Args:
        rank: must cover both ends of each edge in `more`, and each node from which such an end can be reached.
    """
    back_edges = [(source, target) for source, target in more if rank[source] > rank[target]]
    spanned = Intervals(back_edges, lambda edge: (rank[edge[1]], rank[edge[0]]))
    added: dict[Node, list[Node]] = defaultdict(list)
    for source, target in more:
        added[source].append(target)
    subgraph: dict[Node, list[Node]] = {}
    waiting = [target for _, target in back_edges]
    while waiting:
        if (node := waiting.pop()) not in subgraph:
            following = (successor for successor in (*graph.get(node, ()), *added[node]) if successor in rank)
            subgraph[node] = [successor for successor in following if spanned.overlap(rank[successor], rank[successor])]
            waiting += subgraph[node]
    return bool(components(subgraph))
