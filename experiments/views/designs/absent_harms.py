"""Names the harms that no design has.

Such a harm has no column, so without this line a reader could think that it was not measured.
"""

from collections.abc import Sequence
from itertools import chain

from splitbrain.experiments.compare.designs.values import NO_ANSWERS
from splitbrain.experiments.results.overview.readings import ANSWERED, DOWNTIME, STALE, Metrics
from splitbrain.experiments.views.designs.blocks import DesignHarms
from splitbrain.experiments.views.tables.table import HarmRow


def absent_harms_line(all_harms: Sequence[DesignHarms]) -> str:
    """`in every run: no outage, no stale read`; empty if each harm occurs, or if some runs can't tell."""
    runs = [run for harms in all_harms for row in harms.rows for run in row.case_runs]
    if any(run.impact.machine_late or ANSWERED not in run.summary.metrics for run in runs):
        return ""
    rows = list(chain.from_iterable(harms.table.all_rows for harms in all_harms))
    if any("unknown" in _aspects_in(row) for row in rows):
        return ""
    measured = [run.summary.metrics for run in runs]
    is_absent_by_title = {
        "no failed request": _is_always_zero("failed", measured),
        "no outage": _is_always_zero(NO_ANSWERS, measured),
        "no slowdown": not any(map(_states_slowdown, rows)) and not any(map(_has_late_answers, measured)),
        "no stale read": _is_always_zero(STALE, measured),
    }
    titles = [title for title, is_absent in is_absent_by_title.items() if is_absent]
    return f"in every run: {', '.join(titles)}" if titles else ""


def _is_always_zero(name: str, runs: Sequence[Metrics]) -> bool:
    """A run without the metric may have had the harm."""
    return all(metrics.get(name) == 0 for metrics in runs)


def _has_late_answers(metrics: Metrics) -> bool:
    """Whether some users waited for the end of an outage, or have a downtime that no failed request explains."""
    return bool(metrics.get(NO_ANSWERS) or (metrics.get(DOWNTIME) and not metrics.get("failed")))


def _states_slowdown(row: HarmRow) -> bool:
    """Without a fault, a cell's latencies and rates are no slowdown."""
    slow_aspects = {"slow"} if row.is_usual else {"slow", "waits", "throughput"}
    return not slow_aspects.isdisjoint(_aspects_in(row))


def _aspects_in(row: HarmRow) -> set[str]:
    return {statement.aspect for cell in row.cells for statement in cell.statements}
