"""Edges from range reads: a transaction precedes all writers of a key that its range did not return.

A gap lies between two keys that a range returned. It is stored by its ends, so a range over a thousand keys that do not
exist yet costs no more than an empty one.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.transactions.graph import RANGES, RW, THROUGH, Edges, edges, together
from splitbrain.experiments.measure.checkers.transactions.store import Ints

if TYPE_CHECKING:
    from splitbrain.experiments.measure.checkers.transactions.registers import Write


class Gap(NamedTuple):
    """A part of a range in which a transaction found nothing."""

    node: int
    first: int  # the rank of its first key
    end: int  # the rank of the first key after it


class Gaps(NamedTuple):
    """All gaps of a history, in the order of its transactions."""

    rank: Mapping[int, int]  # code of a written key -> its index in key order
    found: Sequence[Gap]


NO_GAPS = Gaps({}, ())


def gap_edges(gaps: Gaps, writes: Sequence[Write], nodes: int) -> tuple[Edges, int]:
    """Read-write edges from each transaction to all others that wrote a key in one of its gaps.

    The writes, sorted by key, are the leaves of a segment tree of auxiliary nodes, so a few tree nodes cover a gap. The
    transaction's own writes split the gap.

    Args:
        nodes: the number of nodes in the graph so far.

    Returns: the edges, and the new number of nodes.
    """
    ranked = sorted((gaps.rank[write.key], write.node, write.row) for write in writes if write.key in gaps.rank)
    if not gaps.found or not ranked:
        return edges(np.empty(0, np.int64), np.empty(0, np.int64), RW), nodes
    spans = np.array(list(_without_own(gaps.found, ranked)), np.int64).reshape(-1, 3)
    size = 1 << (len(ranked) - 1).bit_length()
    source, entry = _covered(spans, size)
    _, writer, row = np.array(ranked, np.int64).T
    inner = np.arange(2, 2 * size)  # node 1 is the root; the children of node n are 2n and 2n + 1
    tree = (
        edges(source, nodes + entry, RW, rests_on=RANGES),
        edges(nodes + inner // 2, nodes + inner, THROUGH),
        edges(nodes + size + np.arange(len(ranked)), writer, THROUGH, row),
    )
    return together(tree), nodes + 2 * size


def _without_own(gaps: Sequence[Gap], ranked: Sequence[tuple[int, int, int]]) -> Iterator[tuple[int, int, int]]:
    """Yield (transaction, first, end) spans of `ranked` that cover each gap, skipping the transaction's own writes."""
    own: dict[int, list[int]] = defaultdict(list)
    for index, (_, node, _) in enumerate(ranked):
        own[node].append(index)
    for gap in gaps:
        begin, end = (bisect_left(ranked, (rank,)) for rank in (gap.first, gap.end))
        mine = own.get(gap.node, [])
        for index in (*mine[bisect_left(mine, begin) : bisect_left(mine, end)], end):
            if begin < index:
                yield gap.node, begin, index
            begin = index + 1


def _covered(spans: Ints, size: int) -> tuple[Ints, Ints]:
    """Cover each span with segment tree nodes, bottom up. Returns the transactions and their tree nodes."""
    node, low, high = spans[:, 0], spans[:, 1] + size, spans[:, 2] + size
    sources, entries = [], []
    while len(node):
        for odd, entry in ((low & 1 == 1, low), (high & 1 == 1, high - 1)):
            sources.append(node[odd])
            entries.append(entry[odd])
        low, high = (low + 1) // 2, high // 2
        left = low < high
        node, low, high = node[left], low[left], high[left]
    return np.concatenate((*sources, node)), np.concatenate((*entries, low))


def readers_of(gaps: Gaps, writes: Sequence[Write], begin: int, end: int) -> dict[int, dict[int, None]]:
    """For each written key's code, the transactions from `begin` to before `end` that have the key in a gap."""
    code = {gaps.rank[write.key]: write.key for write in writes if write.key in gaps.rank}
    ranks = sorted(code)
    readers: dict[int, dict[int, None]] = defaultdict(dict)
    first = bisect_left(gaps.found, (begin,))
    for gap in gaps.found[first : bisect_left(gaps.found, (end,), first)]:
        for rank in ranks[bisect_left(ranks, gap.first) : bisect_left(ranks, gap.end)]:
            readers[code[rank]][gap.node] = None
    return readers


def gaps_between(node: int, first: int, end: int, shown: Sequence[Any]) -> Iterator[Gap]:
    """The gaps of a range read over the ranks from `first` to before `end` that returned the ranks in `shown`."""
    for rank in (*sorted(shown), end):
        if first < rank:
            yield Gap(node, first, rank)
        first = rank + 1
