"""Edges from each of some transactions to all others of a group, without one for each pair."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.transactions.graph import DATA, THROUGH, Edges, edges, together
from splitbrain.experiments.checkers.transactions.store import Ints

if TYPE_CHECKING:
    from numpy.typing import NDArray


class Sources(NamedTuple):
    """Transactions that come before all of a group."""

    group: Ints
    node: Ints
    kind: NDArray[np.int8]  # of their edges
    rests_on: NDArray[np.int8] | None = None  # of their edges; None: on data


class Group(NamedTuple):
    """Transactions that come after others, by the groups that they belong to."""

    group: Ints
    node: Ints
    row: Ints  # the micro-operation that shows it


def to_all_others(sources: Sources, targets: Group, nodes: int) -> tuple[Edges, int]:
    """From each source to all transactions of its group but itself.

    Each group has two chains of passages, one to its members from a place on and one to those before it: a source that
    belongs to the group goes around itself.

    Args:
        nodes: how many there are so far.

    Returns: the edges, and how many nodes there are now.
    """
    pair = targets.group * nodes + targets.node
    pair, first_of = np.unique(pair, return_index=True)
    group, target, row = (column[first_of] for column in targets)
    count = len(pair)
    on, back = nodes + np.arange(count), nodes + count + np.arange(count)
    same = np.diff(group) == 0
    sought = sources.group * nodes + sources.node
    own = np.searchsorted(pair, sought)
    is_own = np.append(pair, -1)[own] == sought
    first, end = np.searchsorted(group, sources.group), np.searchsorted(group, sources.group, side="right")
    begin = np.where(is_own, own + 1, first)
    later, earlier = np.flatnonzero(begin < end), np.flatnonzero(is_own & (own > first))
    rests_on = np.full(len(sought), DATA, np.int8) if sources.rests_on is None else sources.rests_on
    parts = (
        edges(on, target, THROUGH, row),
        edges(back, target, THROUGH, row),
        edges(on[:-1][same], on[1:][same], THROUGH),
        edges(back[1:][same], back[:-1][same], THROUGH),
        edges(sources.node[later], nodes + begin[later], sources.kind[later], rests_on=rests_on[later]),
        edges(
            sources.node[earlier], nodes + count + own[earlier] - 1, sources.kind[earlier], rests_on=rests_on[earlier]
        ),
    )
    return together(parts), nodes + 2 * count
