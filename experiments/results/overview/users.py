"""Takes from the table of what users saw the few values that a summary keeps, so that a screen needs no history."""

from __future__ import annotations

import re
from itertools import pairwise
from typing import TYPE_CHECKING

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.store.timeline import (
    FULL,
    NO_REQUESTS,
    STEPS,
    PoolSteps,
    UserGroup,
    UserTimeline,
)

if TYPE_CHECKING:  # it imports numpy
    from splitbrain.experiments.measure.users.table import Pool, Table

CALM = ("before", "after")
_GAP = re.compile(re.escape(NO_REQUESTS) + "+")
# At a low rate many steps have no request. A gap that is this short, in steps or in time, counts as served.
SHORT_GAP = 5
SHORT_GAP_NS = 1_000_000_000


def users_of(table: Table) -> UserTimeline:
    """The pools over time, and the throughput of closed loops."""
    return UserTimeline(
        pools=tuple(_pool_steps(table, pool) for pool in table.pools),
        closed_loops=tuple(sorted(table.closed_loops)),
        fault_throughputs_ops_s=_throughputs_ops_s(table, ("during",)),
        calm_throughputs_ops_s=_throughputs_ops_s(table, CALM),
    )


def _throughputs_ops_s(table: Table, stages: tuple[str, ...]) -> dict[str, float]:
    """The throughput of each closed loop that has one in the windows of these stages."""
    spans = [window.span for window in table.windows if window.stage in stages]
    if not spans:
        return {}
    throughputs_ops_s = {}
    for workload in sorted(table.closed_loops):
        cell = table.cell(table.groups(workload=workload), spans)
        if cell.throughput_ops_s is not None:
            throughputs_ops_s[workload] = cell.throughput_ops_s
    return throughputs_ops_s


def divided(span: Span, count: int) -> list[Span]:
    """Equal parts of a span."""
    edges_ns = (span.begin_ns + (span.end_ns - span.begin_ns) * part // count for part in range(count + 1))
    return [Span(*pair) for pair in pairwise(edges_ns)]


def steps_of(part: Span, whole: Span) -> range:
    """The steps of a part of the measured time: at least one."""
    first, stop = (round((at_ns - whole.begin_ns) * STEPS / (whole.end_ns - whole.begin_ns)) for at_ns in part)
    first = min(max(first, 0), STEPS - 1)
    return range(first, min(max(stop, first + 1), STEPS))


def _pool_steps(table: Table, pool: Pool) -> PoolSteps:
    """Users who fared alike, in STEPS equal times. A digit counts the tenths in which they were served, at most 9."""
    digits = ""
    for step in divided(table.span, STEPS):
        down_share = pool.downtime.share(step)
        if down_share or any(table.cell([group], [step]).requests for group in pool.groups):
            digits += str(min(int(10 - 10 * down_share), 9))
        else:
            digits += NO_REQUESTS
    groups = tuple(UserGroup(*group) for group in pool.groups)
    downtime_ms = table.downtime_ms(pool.groups) or 0.0
    return PoolSteps(groups, _without_short_gaps(digits, table.span), downtime_ms, bool(pool.lasts_to_end))


def _without_short_gaps(digits: str, span: Span) -> str:
    most_steps = max(SHORT_GAP, STEPS * SHORT_GAP_NS / max(1, span.end_ns - span.begin_ns))

    def filled_if_short(match: re.Match[str]) -> str:
        gap = match.group()
        return FULL * len(gap) if len(gap) <= most_steps else gap

    return _GAP.sub(filled_if_short, digits)
