"""Process order and real-time order of transactions, as edges."""

from __future__ import annotations

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import OK, Columns
from splitbrain.experiments.measure.checkers.transactions.graph import (
    PROCESS,
    REALTIME,
    SESSIONS,
    THROUGH,
    TIME,
    Edges,
    edges,
    together,
)


def process_order(history: Columns) -> Edges:
    """Edges to each transaction from the last successful one before it in the same process.

    A transaction of unknown outcome may take effect at any time, so it precedes no other.
    """
    order = np.lexsort((np.arange(len(history)), history.process))
    process, succeeded = history.process[order], history.outcome[order] == OK
    begins = np.concatenate(([True], process[1:] != process[:-1])) if len(order) else np.empty(0, np.bool_)
    rows = np.arange(len(order))
    last = np.maximum.accumulate(np.where(succeeded, rows, -1)) if len(order) else rows
    before = np.concatenate(([-1], last[:-1])) if len(order) else rows
    first = np.maximum.accumulate(np.where(begins, rows, 0)) if len(order) else rows
    follows = before >= first
    return edges(order[before[follows]], order[follows], PROCESS, rests_on=SESSIONS)


def realtime_order(history: Columns, nodes: int, clock_bound_ns: int = 0) -> tuple[Edges, int]:
    """Edges from each transaction to those that began after it had ended, through auxiliary nodes.

    Args:
        nodes: the number of nodes in the graph so far.
        clock_bound_ns: clocks of two hosts may differ by twice that much.

    Returns: the edges, and the new number of nodes.
    """
    rows = np.flatnonzero(history.outcome == OK)
    rows = rows[np.argsort(history.return_ns[rows], kind="stable")]
    ended = np.searchsorted(history.return_ns[rows] + 2 * clock_bound_ns, history.invoke_ns, side="left")
    moments = np.unique(ended[ended > 0])  # the distinct counts of ended transactions at the times when others began
    late = np.flatnonzero(ended > 0)
    auxiliary = nodes + np.searchsorted(moments, ended[late])
    next_moment = np.searchsorted(moments, np.arange(len(rows)), side="right")
    followed = next_moment < len(moments)
    chain = nodes + np.arange(len(moments))
    order = together(
        (
            edges(rows[followed], nodes + next_moment[followed], REALTIME, rests_on=TIME),
            edges(chain[:-1], chain[1:], THROUGH),
            edges(auxiliary, late, THROUGH),
        )
    )
    return order, nodes + len(moments)
