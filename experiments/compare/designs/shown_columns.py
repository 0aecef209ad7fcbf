"""Chooses the columns of the table of designs that people see. The blocks above it have the harms of each step."""

from collections.abc import Iterator, Sequence
from functools import partial

from splitbrain.experiments.compare.designs.best import with_best
from splitbrain.experiments.compare.designs.case_values import failed_value, time_served_value
from splitbrain.experiments.compare.designs.columns import metric_column, runs_in
from splitbrain.experiments.compare.designs.rows import DesignRow
from splitbrain.experiments.compare.designs.time_served import time_served_share
from splitbrain.experiments.compare.designs.values import NO_ANSWERS, SLOW, DesignColumn, Value
from splitbrain.experiments.compare.designs.worst_case import worst_case_column
from splitbrain.experiments.compare.metrics.anomalies import anomaly_of_metric
from splitbrain.experiments.compare.metrics.shown_metrics import judged_metrics
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.results.harms.blocks.failures import FAILED
from splitbrain.experiments.results.overview.readings import ANSWERED, LOST, P99, STALE, as_in_cells

TIME_SERVED = "time_served_share"
ONLY_IN_BLOCKS = (SLOW, "lowest_ops_s")
IN_BLOCKS_OF_SCENARIOS = (NO_ANSWERS, "refused_share", STALE)  # their worst values would be of different scenarios


def shown_columns(
    rows: Sequence[DesignRow], columns: Sequence[DesignColumn], requested: Sequence[str]
) -> list[DesignColumn]:
    """Those of the `columns` for programs that people need too, with the losses and other anomalies first."""
    if requested:
        return [_with_short_title(column) for column in columns]
    named = judged_metrics(runs_in(rows))
    has_scenarios = any(row.has_failures for row in rows)
    like_cells = as_in_cells((column.name for column in columns), (run.summary for run in runs_in(rows)))
    shown: list[DesignColumn] = []
    for column in columns:
        if column.name == ANSWERED:
            shown += _availabilities(column, rows, is_named=ANSWERED in named)
            if "failed" not in named:  # that metric has the same title
                shown += _failed_in_all(rows)
        elif column.name in named:
            shown.append(column._replace(is_named=True))
        elif column.name == P99 and has_scenarios:
            shown.append(with_best(metric_column(P99, rows, is_cost=True), rows))
        elif column.name in like_cells and not _is_needless(column, has_scenarios=has_scenarios):
            shown.append(column)
    return sorted(map(_with_short_title, shown), key=lambda column: not _counts_anomalies(column))


def _with_short_title(column: DesignColumn) -> DesignColumn:
    """Every percentile of the latency is titled as `p99` is. The JSON keeps the titles of releases."""
    if not column.name.startswith("latency_p"):
        return column
    return column._replace(title=column.title.removeprefix("latency "), subject=column.subject.removeprefix("latency "))


def _counts_anomalies(column: DesignColumn) -> bool:
    return column.metric == LOST or anomaly_of_metric(column.name) is not None


def _failed_in_all(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """The failed requests of a whole run, if a reader would otherwise have to add those of several blocks."""
    if any(row.has_failures for row in rows):
        return
    if any(_count_cells_with_failed_requests(row) > 1 for row in rows):
        values = tuple(failed_value(row.cases[0]) for row in rows)
        yield with_best(DesignColumn(FAILED, "failed", values, better="lower"), rows)


def _count_cells_with_failed_requests(row: DesignRow) -> int:
    return sum(1 for cell in row.cases[0].cells if cell.on("failed"))


def _is_needless(column: DesignColumn, *, has_scenarios: bool) -> bool:
    if column.name in ONLY_IN_BLOCKS or (has_scenarios and column.name in IN_BLOCKS_OF_SCENARIOS):
        return True
    return column.name == NO_ANSWERS and not column.occurs


def _availabilities(available: DesignColumn, rows: Sequence[DesignRow], *, is_named: bool) -> Iterator[DesignColumn]:
    """The share of answered requests for open loops, and the share of time served for closed ones."""
    has_scenarios = any(row.has_failures for row in rows)
    shares_by_run = {run.origin.run: time_served_share(run) for run in runs_in(rows)}
    title = "lowest time served" if has_scenarios else "time served"
    value_of = partial(time_served_value, shares_by_run)
    served = worst_case_column(TIME_SERVED, title, rows, value_of, better="higher", metric=ANSWERED)
    if any(value.text for value in served.values):
        yield with_best(served, rows)

    values = []
    for row, value in zip(rows, available.values, strict=True):
        has_open_loop = any(workload.is_open for workload in workloads_of(row.runs[0].plan))
        values.append(value if has_open_loop or is_named else Value())
    if any(value.text for value in values):
        title = "lowest availability" if has_scenarios else available.title
        yield available._replace(title=title, values=tuple(values))
