"""The order in which transactions were begun and ended: within each process, and over all of them."""

from __future__ import annotations

from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.columns import OK, Columns
from splitbrain.experiments.checkers.transactions.graph import (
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
    """From the last answered transaction of a process to its next ones.

    A transaction of unknown outcome may take effect at any time, so it precedes no other.
    """
    order = np.lexsort((np.arange(len(history)), history.process))
    process, answered = history.process[order], history.outcome[order] == OK
    begins = np.concatenate(([True], process[1:] != process[:-1])) if len(order) else np.empty(0, np.bool_)
    rows = np.arange(len(order))
    last = np.maximum.accumulate(np.where(answered, rows, -1)) if len(order) else rows
    before = np.concatenate(([-1], last[:-1])) if len(order) else rows
    first = np.maximum.accumulate(np.where(begins, rows, 0)) if len(order) else rows
    follows = before >= first
    return edges(order[before[follows]], order[follows], PROCESS, rests_on=SESSIONS)


def realtime_order(history: Columns, nodes: int, clock_bound_ns: int = 0) -> tuple[Edges, int]:
    """From each transaction to those that began after it had ended, through passages.

    Args:
        nodes: how many there are so far.
        clock_bound_ns: clocks of two hosts may differ by twice that much.

    Returns: the edges, and how many nodes there are now.
    """
    rows = np.flatnonzero(history.outcome == OK)
    rows = rows[np.argsort(history.return_ns[rows], kind="stable")]
    ended = np.searchsorted(history.return_ns[rows] + 2 * clock_bound_ns, history.invoke_ns, side="left")
    moments = np.unique(ended[ended > 0])  # how many had ended at moments at which others began
    late = np.flatnonzero(ended > 0)
    passage = nodes + np.searchsorted(moments, ended[late])
    next_moment = np.searchsorted(moments, np.arange(len(rows)), side="right")
    followed = next_moment < len(moments)
    chain = nodes + np.arange(len(moments))
    found = together(
        (
            edges(rows[followed], nodes + next_moment[followed], REALTIME, rests_on=TIME),
            edges(chain[:-1], chain[1:], THROUGH),
            edges(passage, late, THROUGH),
        )
    )
    return found, nodes + len(moments)
