"""Takes from the table of what users saw the few values that a summary keeps, so that a screen needs no history."""

from __future__ import annotations

import re
from itertools import pairwise
from typing import TYPE_CHECKING

from splitbrain.experiments.recording.span import Span
from splitbrain.experiments.store.timeline import (
    FULL,
    NO_REQUESTS,
    STEPS,
    PoolSteps,
    UserGroup,
    UserTimeline,
)

if TYPE_CHECKING:  # it imports numpy
    from splitbrain.experiments.users.table import Pool, Table

CALM = ("before", "after")
_GAP = re.compile(re.escape(NO_REQUESTS) + "+")
SHORT_GAP, SHORT_GAP_NS = 5, 1_000_000_000  # in steps and in time; at a low rate, many steps have no request


def users_of(table: Table) -> UserTimeline:
    """The pools over time, and the throughput of closed loops."""
    return UserTimeline(
        pools=tuple(_pool_steps(table, pool) for pool in table.pools),
        closed_loops=tuple(sorted(table.closed_loops)),
        fault_throughputs_ops_s=_throughputs_ops_s(table, _spans(table, ("during",))),
        calm_throughputs_ops_s=_throughputs_ops_s(table, _spans(table, CALM)),
    )


def _spans(table: Table, stages: tuple[str, ...]) -> list[Span]:
    return [window.span for window in table.windows if window.stage in stages]


def _throughputs_ops_s(table: Table, spans: list[Span]) -> dict[str, float]:
    cells = {name: table.cell(table.groups(workload=name), spans) for name in sorted(table.closed_loops) if spans}
    return {name: cell.throughput_ops_s for name, cell in cells.items() if cell.throughput_ops_s is not None}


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
    tenths = ""
    for step in divided(table.span, STEPS):
        down = pool.downtime.share(step)
        is_used = down or any(table.cell([group], [step]).requests for group in pool.groups)
        tenths += str(min(int(10 - 10 * down), 9)) if is_used else NO_REQUESTS
    short = max(SHORT_GAP, STEPS * SHORT_GAP_NS / max(1, table.span.end_ns - table.span.begin_ns))
    tenths = _GAP.sub(lambda gap: gap[0] if len(gap[0]) > short else FULL * len(gap[0]), tenths)
    groups = tuple(UserGroup(*group) for group in pool.groups)
    return PoolSteps(groups, tenths, table.downtime_ms(pool.groups) or 0.0, bool(pool.lasts_to_end))
