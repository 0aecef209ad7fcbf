"""Chooses the columns of the table of designs that people see. The blocks above it have the numbers of each period."""

from collections.abc import Iterator, Sequence
from functools import partial

from splitbrain.experiments.compare.designs.best import with_best
from splitbrain.experiments.compare.designs.case_values import failed_value, lacking_value, time_served_value
from splitbrain.experiments.compare.designs.columns import RELEASED_TITLES, metric_column
from splitbrain.experiments.compare.designs.rows import DesignRow, has_scenarios, runs_in
from splitbrain.experiments.compare.designs.time_served import has_open_loop, time_served_share
from splitbrain.experiments.compare.designs.values import NO_ANSWERS, SLOW, DesignColumn, Value
from splitbrain.experiments.compare.designs.worst_case import worst_case_column
from splitbrain.experiments.compare.metrics.anomalies import anomaly_of_metric
from splitbrain.experiments.compare.metrics.shown_metrics import judged_metrics
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.results.overview.readings import ANSWERED, LOST, P99, STALE, as_in_cells
from splitbrain.experiments.results.overview.results import TWO_LEADERS

FAILED = "failed_requests"  # `failed` is taken by a metric with another meaning
TIME_SERVED = "time_served_share"
ONLY_IN_BLOCKS = (SLOW, "lowest_ops_s")  # the names of columns that the blocks make needless
# These are left to the blocks if there are scenarios, since each row's worst value might be of another one.
IN_BLOCKS_OF_SCENARIOS = (NO_ANSWERS, "refused_share", STALE)


def shown_columns(
    rows: Sequence[DesignRow], columns: Sequence[DesignColumn], requested: Sequence[str]
) -> list[DesignColumn]:
    """The columns for people, made from the `columns` for programs. Losses and other anomalies come first.

    If the user `requested` metrics, all columns stay. Otherwise the metrics that the experiment's file names stay,
    the availability is adapted to the kind of loop, and what the blocks show better is left out.
    """
    if requested:
        return [_with_shown_title(column) for column in columns]
    named = judged_metrics(runs_in(rows))
    # A metric on stale reads is left out if the blocks mean something else by that word.
    agreeing_with_blocks = as_in_cells((column.name for column in columns), (run.summary for run in runs_in(rows)))
    shown: list[DesignColumn] = []
    for column in columns:
        if column.name == ANSWERED:
            shown += _availabilities(column, rows, is_named=ANSWERED in named)
            if not has_scenarios(rows):
                shown += _failed_requests_column(rows)
        elif column.name in named:
            shown.append(column._replace(is_named=True))
        elif column.name == P99 and has_scenarios(rows):  # like the p50 beside it, it is of the run without a fault
            shown.append(with_best(metric_column(P99, rows, is_cost=True), rows))
        elif column.name in agreeing_with_blocks and not _is_needless(column, rows):
            shown.append(column)
    if not has_scenarios(rows):
        if TWO_LEADERS not in named:
            shown += _two_leaders_column(rows)
        shown += _lacking_columns(rows)
    return sorted(map(_with_shown_title, shown), key=lambda column: not _counts_anomalies(column))


def _with_shown_title(column: DesignColumn) -> DesignColumn:
    """The JSON has the full titles. For people, a percentile has no `latency` in its title: `p95`."""
    if released := RELEASED_TITLES.get(column.name):
        title = title_of(column.name)
        return column._replace(title=column.title.replace(released, title), subject=title if column.subject else "")
    if not column.name.startswith("latency_p"):
        return column
    return column._replace(title=column.title.removeprefix("latency "), subject=column.subject.removeprefix("latency "))


def _counts_anomalies(column: DesignColumn) -> bool:
    return column.metric == LOST or anomaly_of_metric(column.name) is not None


def _failed_requests_column(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """The failed requests of whole runs, if there are any. A reader would otherwise add up those of the blocks."""
    values = tuple(failed_value(row.cases[0]) for row in rows)
    if any(seed.number for value in values for seed in value.seed_values):
        yield with_best(DesignColumn(FAILED, "failed", values, better="lower"), rows)


def _lacking_columns(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """What the final reads of only some servers lack. The blocks of scenarios have it in their cells."""
    runs = [run for row in rows for run in row.cases[0].runs]
    for item in dict.fromkeys(lacking.item for run in runs for lacking in run.impact.lacking):
        values = tuple(lacking_value(item, row.cases[0]) for row in rows)
        yield DesignColumn(f"lacking_{item}s", f"{item}s that some servers lack", values, better="lower", metric=LOST)


def _two_leaders_column(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """The time in which two servers believed that they led, if most seeds of some design with a schedule have any."""
    column = metric_column(TWO_LEADERS, rows)
    if any(column.numbers):
        yield column._replace(title="two leaders", values=tuple(value._replace(worst=None) for value in column.values))


def _is_needless(column: DesignColumn, rows: Sequence[DesignRow]) -> bool:
    if column.name in ONLY_IN_BLOCKS or (has_scenarios(rows) and column.name in IN_BLOCKS_OF_SCENARIOS):
        return True
    return column.name == NO_ANSWERS and not column.occurs


def _availabilities(available: DesignColumn, rows: Sequence[DesignRow], *, is_named: bool) -> Iterator[DesignColumn]:
    """Up to two columns: the share of time served for closed loops, and that of answered requests for open ones.

    A closed loop sends little during an outage, so its share of answered requests would flatter it. It shows that share
    only if the experiment's file names the metric (`is_named`).
    """
    shares_by_run = {run.origin.run: time_served_share(run) for run in runs_in(rows)}
    title = "lowest time served" if has_scenarios(rows) else "time served"
    value_of = partial(time_served_value, shares_by_run)
    served = worst_case_column(TIME_SERVED, title, rows, value_of, better="higher", metric=ANSWERED)
    if served.has_text:
        yield with_best(served, rows)

    values = []
    for row, value in zip(rows, available.values, strict=True):
        values.append(value if is_named or has_open_loop(row.runs[0]) else Value())
    if any(value.text for value in values):
        title = "lowest availability" if has_scenarios(rows) else available.title
        yield available._replace(title=title, values=tuple(values))
