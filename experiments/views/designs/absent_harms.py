"""Names the harms that no design has.

Such a harm has no column, so without this line a reader could think that it was not measured.
"""

from collections.abc import Iterator, Sequence
from itertools import chain

from splitbrain.experiments.results.overview.readings import ANSWERED, STALE
from splitbrain.experiments.results.store.harms import Topic
from splitbrain.experiments.views.designs.blocks import DesignHarms
from splitbrain.experiments.views.tables.table import HarmCell

TITLES: dict[Topic, str] = {
    "failed": "no failed request",
    "outage": "no time without answers",
    "slow": "no slowdown",
    "stale": "no stale read",
}


def absent_harms_line(all_harms: Sequence[DesignHarms]) -> str:
    """`in every run: no time without answers, no stale read`; empty if each harm occurs, or if some runs can't tell."""
    runs = [run for harms in all_harms for row in harms.rows for run in row.case_runs]
    if any(run.impact.machine_late or ANSWERED not in run.summary.metrics for run in runs):
        return ""
    occurring: set[Topic] = set()
    for row in chain.from_iterable(harms.table.all_rows for harms in all_harms):
        for cell in row.cells:
            if any(statement.aspect == "unknown" for statement in cell.statements):
                return ""
            occurring.update(_topics_of(cell, is_usual=row.is_usual))
    if any(run.summary.metrics[ANSWERED] < 1 for run in runs):
        occurring.add("failed")
    if any(run.summary.metrics.get(STALE) != 0 for run in runs):  # one without the metric may have had stale reads
        occurring.add("stale")
    titles = [title for topic, title in TITLES.items() if topic not in occurring]
    return f"in every run: {', '.join(titles)}" if titles else ""


def _topics_of(cell: HarmCell, *, is_usual: bool) -> Iterator[Topic]:
    """Without a fault, a cell's latencies and rates are no slowdown."""
    runs = cell.measures.failures if cell.measures else ()
    if any(run.gap(run.users) or run.short_outages_ms(run.users) for run in runs):
        yield "outage"
        yield "slow"  # those who waited for its end got slow answers
    slow_aspects = ("slow",) if is_usual else ("slow", "waits", "throughput")
    if any(statement.aspect in slow_aspects for statement in cell.statements):
        yield "slow"
