"""Edges from transactions to all others of a group, through auxiliary nodes instead of one edge per pair."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.transactions.graph import DATA, THROUGH, Edges, edges, together
from splitbrain.experiments.measure.checkers.transactions.store import Ints

if TYPE_CHECKING:
    from numpy.typing import NDArray


class Sources(NamedTuple):
    """Transactions that precede all members of a group."""

    group: Ints
    node: Ints
    kind: NDArray[np.int8]  # of their edges
    rests_on: NDArray[np.int8] | None = None  # of their edges; None means DATA


class Group(NamedTuple):
    """The members of each group."""

    group: Ints
    node: Ints
    row: Ints  # the micro-operation that witnesses the edge


def to_all_others(sources: Sources, targets: Group, nodes: int) -> tuple[Edges, int]:
    """Edges from each source to all transactions of its group except itself.

    Each group has two chains of auxiliary nodes: one reaches any suffix of its members, the other any prefix. A source
    that is a member enters both chains and so skips itself.

    Args:
        nodes: the number of nodes in the graph so far.

    Returns: the edges, and the new number of nodes.
    """
    pair = targets.group * nodes + targets.node
    pair, first_of = np.unique(pair, return_index=True)
    group, target, row = (column[first_of] for column in targets)
    count = len(pair)
    forward, backward = nodes + np.arange(count), nodes + count + np.arange(count)
    same = np.diff(group) == 0
    sought = sources.group * nodes + sources.node
    own = np.searchsorted(pair, sought)
    is_own = np.append(pair, -1)[own] == sought
    first, end = np.searchsorted(group, sources.group), np.searchsorted(group, sources.group, side="right")
    begin = np.where(is_own, own + 1, first)
    later, earlier = np.flatnonzero(begin < end), np.flatnonzero(is_own & (own > first))
    rests_on = np.full(len(sought), DATA, np.int8) if sources.rests_on is None else sources.rests_on
    parts = (
        edges(forward, target, THROUGH, row),
        edges(backward, target, THROUGH, row),
        edges(forward[:-1][same], forward[1:][same], THROUGH),
        edges(backward[1:][same], backward[:-1][same], THROUGH),
        edges(sources.node[later], nodes + begin[later], sources.kind[later], rests_on=rests_on[later]),
        edges(
            sources.node[earlier], nodes + count + own[earlier] - 1, sources.kind[earlier], rests_on=rests_on[earlier]
        ),
    )
    return together(parts), nodes + 2 * count
