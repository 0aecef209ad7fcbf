"""Counts the error budget of an objective in one run, under the headings that its periods have on the screen."""

from pathlib import Path

from splitbrain.experiments.measure import expect
from splitbrain.experiments.results.decision.budget import Budget, PeriodCount, allowed_share
from splitbrain.experiments.results.decision.objectives import limit_of
from splitbrain.experiments.results.decision.spending import spending_of
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.periods.table import period_table
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.views.periods.headings import time_of, title_of


def budget_of(line: expect.Expectation, run: Run) -> Budget | None:
    """None if the objective has no budget, or if the run's requests can't be read."""
    limit, share = limit_of(line), allowed_share(line)
    if limit is None or share is None:
        return None
    table = period_table({"": [run]})
    rows = [row for row in table.rows if row.all_periods]  # a step that was not tested has a row without time
    periods = [row.all_periods[0] for row in rows]
    if not periods:
        return None
    try:
        unit, counts = spending_of(limit, open_run(Path(run.summary.dir)), periods)
    except StoreError:
        return None
    period_counts = []
    for row, period, count in zip(rows, periods, counts, strict=True):
        spans_ms = [span.in_ms for span in period.spans]
        period_counts.append(PeriodCount(time_of([period]), title_of(table, row), spans_ms, count))
    return Budget(share, unit, period_counts, periods[0].run.is_approximate)
