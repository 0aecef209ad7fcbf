"""The dependency graph of transactions, after Adya (1999), figure 4-1."""

from __future__ import annotations

from array import array
from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.transactions.store import Ints

if TYPE_CHECKING:
    from numpy.typing import NDArray

WW, WR, RW, FORCED, PROCESS, REALTIME, THROUGH = range(7)
"""Kinds of edges.

WW: the target overwrites the source. WR: it reads from the source. RW: it overwrites what the source read. FORCED: no
total order exists without this edge. PROCESS: the target comes later in the same process. REALTIME: it began after the
source ended.

A THROUGH edge leaves an *auxiliary node*: a node that is not a transaction, and replaces the edges from each of its
predecessors to each of its successors.
"""
DATA, RANGES, SESSIONS, TIME = range(4)
"""Values of `rests_on`, the evidence that an edge needs. Each includes the ones before it.

DATA: reads and writes of keys. RANGES: keys missing from range reads. SESSIONS: process order. TIME: real time.
"""


class Edges(NamedTuple):
    """Edges as columns."""

    source: Ints
    target: Ints
    kind: NDArray[np.int8]
    rests_on: NDArray[np.int8]
    row: Ints  # the micro-operation that witnesses the edge (the read for WR, else the write), or -1


def edges(
    source: Ints,
    target: Ints,
    kind: int | NDArray[np.int8],
    row: Ints | None = None,
    rests_on: int | NDArray[np.int8] = DATA,
) -> Edges:
    """Build edges, dropping self-loops."""
    count = len(source)
    built = Edges(
        source,
        target,
        np.full(count, kind, np.int8) if isinstance(kind, int) else kind,
        np.full(count, rests_on, np.int8) if isinstance(rests_on, int) else rests_on,
        np.full(count, -1) if row is None else row,
    )
    return only(built, source != target)


def together(parts: Sequence[Edges]) -> Edges:
    """Concatenate several sets of edges."""
    columns = [np.concatenate(column) for column in zip(*parts, strict=True)]
    return Edges(columns[0], columns[1], columns[2], columns[3], columns[4])


def only(all_edges: Edges, kept: NDArray[np.bool_] | Ints) -> Edges:
    """Select edges by a mask or by an array of indices."""
    source, target, kind, rests_on, row = all_edges
    return Edges(source[kept], target[kept], kind[kept], rests_on[kept], row[kept])


def on_cycles(graph: Edges, nodes: int) -> NDArray[np.bool_]:
    """Which nodes may lie on a cycle: those left after repeatedly removing nodes without predecessor or successor.

    A node on a path between two cycles is left too, although it is on no cycle.
    """
    left = np.ones(nodes, np.bool_)
    for source, target in ((graph.source, graph.target), (graph.target, graph.source)):
        kept = left[source] & left[target]
        _peel(source[kept], target[kept], left)
        if not left.any():
            break
    return left


def _peel(source: Ints, target: Ints, left: NDArray[np.bool_]) -> None:
    """Repeatedly remove from `left` the nodes without incoming edges (Kahn, CACM 5(11), 1962)."""
    nodes = len(left)
    in_degree = np.bincount(target, minlength=nodes)
    begin = np.concatenate(([0], np.cumsum(np.bincount(source, minlength=nodes)))).astype(np.int32).data
    # Lists of numbers would take several times the memory.
    following = target[np.argsort(source, kind="stable")].astype(np.int32).data
    free = array("i", np.flatnonzero(left & (in_degree == 0)).astype(np.int32).tobytes())
    count = in_degree.tolist()
    for node in free:  # grows during iteration
        for other in following[begin[node] : begin[node + 1]]:
            count[other] -= 1
            if not count[other]:
                free.append(other)
    left[np.frombuffer(free, np.int32)] = False


def components(graph: Edges, nodes: int) -> Ints:
    """The strongly connected component of each node, by number; -1 for a node that is on no cycle.

    Source: Tarjan, SIAM J. Computing 1(2), 1972, without recursion.
    """
    left = on_cycles(graph, nodes)
    component = np.full(nodes, -1)
    if not left.any():
        return component
    kept = left[graph.source] & left[graph.target]
    names = np.flatnonzero(left)
    number = np.cumsum(left) - 1
    source, target = number[graph.source[kept]], number[graph.target[kept]]
    order = np.argsort(source, kind="stable")
    begin = np.concatenate(([0], np.cumsum(np.bincount(source, minlength=len(names))))).tolist()
    component[names] = _tarjan(begin, target[order].tolist())
    return component


def _tarjan(begin: list[int], following: list[int]) -> list[int]:
    """The component of each node, or -1 if it is alone in one. Node n's edges are begin[n] to before begin[n + 1]."""
    nodes = len(begin) - 1
    index, low, component = [-1] * nodes, [0] * nodes, [-2] * nodes  # -2: not finished
    next_edge = begin[:-1]
    stack: list[int] = []
    seen = count = 0
    for root in range(nodes):
        if index[root] >= 0:
            continue
        path = [root]
        while path:
            node = path[-1]
            if index[node] < 0:
                index[node] = low[node] = seen
                seen += 1
                stack.append(node)
            end = begin[node + 1]
            while next_edge[node] < end:
                other = following[next_edge[node]]
                next_edge[node] += 1
                if index[other] < 0:
                    path.append(other)
                    break
                if component[other] == -2 and index[other] < low[node]:
                    low[node] = index[other]
            else:
                path.pop()
                if path and low[node] < low[path[-1]]:
                    low[path[-1]] = low[node]
                if low[node] == index[node]:
                    root_index = len(stack) - 1
                    while stack[root_index] != node:
                        root_index -= 1
                    single = root_index == len(stack) - 1
                    for member in stack[root_index:]:
                        component[member] = -1 if single else count
                    del stack[root_index:]
                    count += not single
    return component
