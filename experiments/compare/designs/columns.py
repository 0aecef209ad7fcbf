"""Chooses the columns of the table of designs that the JSON and data frames have.

A row is one design. It has a *case* for each failure that it ran under (`cases.py`), and shows the value of its
worst case. A *calm* case has no fault. Clients in a *closed loop* wait for each answer before they send again; those
in an *open loop* send at a fixed rate.
"""

from collections.abc import Iterator, Sequence
from functools import partial

from splitbrain.experiments.compare.designs import case_values
from splitbrain.experiments.compare.designs.best import with_best
from splitbrain.experiments.compare.designs.cases import Case
from splitbrain.experiments.compare.designs.fewer_answers import CLEAR_FACTOR
from splitbrain.experiments.compare.designs.rows import DesignRow, has_scenarios, runs_in
from splitbrain.experiments.compare.designs.values import NO_ANSWERS, SLOW, DesignColumn, Value
from splitbrain.experiments.compare.designs.worst_case import worst_case_column
from splitbrain.experiments.compare.metrics.anomalies import ItemHarm, anomalies_in, anomaly_of_metric
from splitbrain.experiments.compare.metrics.shown_metrics import judged_metrics
from splitbrain.experiments.compare.sides.pairing import is_closed_loop
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.results.overview.check_results import other_expectations
from splitbrain.experiments.results.overview.expectations import expectation_words
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.readings import ANSWERED, LOST, OUTAGE, P50, P99, STALE, THROUGHPUT
from splitbrain.experiments.results.store import StoredRun, Summary

SHORT_TITLES = {ANSWERED: "available", P50: "p50", P99: "p99"}
RELEASED_TITLES = {"failed": "failed", LOST: "lost writes"}  # only the JSON keeps them
LEAST_SIDES_FOR_SLOWNESS = 5  # with fewer, the JSON has no columns on slowness, which scripts rely on
OF_CALM_RUN = (P50, THROUGHPUT)  # under scenarios, they say what a design costs when nothing fails


def columns_of(rows: Sequence[DesignRow], requested: Sequence[str]) -> list[DesignColumn]:
    """The columns for the metrics that the user `requested`, or else the usual ones that have a value.

    Checks count in every verdict, so one that fails always has a column.
    """
    requested_columns = [metric_column(name, rows) for name in requested]
    columns = [with_best(column, rows) for column in requested_columns or _usual_columns(rows)]
    if len({row.seeds for row in rows}) > 1:
        seed_counts = tuple(Value(f"{row.seeds:,}", row.seeds) for row in rows)
        columns.insert(0, DesignColumn("seeds", "seeds", seed_counts))
    columns += _columns_of_checks(rows)
    return [column for column in columns if column.name in requested or column.has_text]


def passed_checks(rows: Sequence[DesignRow]) -> list[str]:
    """The names of the checks that every run passes."""
    summaries = _summaries_in(rows)
    return [check for check in summaries[0].verdicts if _passes_in_all(check, summaries)]


def _passes_in_all(check: str, summaries: Sequence[Summary]) -> bool:
    return all(check in summary.verdicts and summary.verdicts[check].valid is True for summary in summaries)


def _summaries_in(rows: Sequence[DesignRow]) -> list[Summary]:
    return [run.summary for run in runs_in(rows) if run.summary]


def _usual_columns(rows: Sequence[DesignRow]) -> list[DesignColumn]:
    """The metrics that the experiment's file names, then what the users got, then the anomalies. None comes twice."""
    named_metrics = judged_metrics(runs_in(rows))
    named_columns = [metric_column(name, rows) for name in named_metrics]
    columns = list(named_columns)
    columns += [column for column in _columns_of_users(rows) if column.name not in named_metrics]
    # A metric and a loss may count the same anomaly under different names, so their numbers are compared.
    shown_counts = [column.numbers for column in named_columns if anomaly_of_metric(column.name)]
    columns += [column for column in anomaly_columns(rows) if column.numbers not in shown_counts]
    return columns


def _columns_of_users(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """What the users got: availability, outages and latency, and further columns where they tell something.

    The argument `metric` only lends a column its unit, and the smallest change that matters.
    """
    yield metric_column(ANSWERED, rows)
    refused = worst_case_column("refused_share", "refused", rows, case_values.refused_value, metric=ANSWERED)
    if refused.occurs:
        yield refused
    yield worst_case_column(NO_ANSWERS, "no answers", rows, case_values.outage_value, metric=OUTAGE)
    yield metric_column(P50, rows)
    yield metric_column(P99, rows)
    if _throughputs_differ(rows):
        yield metric_column(THROUGHPUT, rows)
    if len({row.letter for row in rows}) >= LEAST_SIDES_FOR_SLOWNESS:
        yield from _slowness_columns(rows)
    stale = metric_column(STALE, rows)
    if stale.differs:
        yield stale


def _slowness_columns(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """Slowness under faults, for programs; screens have it in their blocks. A whole run's percentiles can hide it."""
    slow = worst_case_column(SLOW, "slow", rows, case_values.slow_value, metric=ANSWERED)
    if slow.occurs:
        yield slow
    impacts = [summary.impact for summary in _summaries_in(rows) if summary.impact]
    if any(harm.throughput_ops_s is not None for impact in impacts for harm in impact.harms):
        value_of = case_values.lowest_rate_value
        yield worst_case_column("lowest_ops_s", "lowest throughput", rows, value_of, better="higher", metric=THROUGHPUT)


def metric_column(name: str, rows: Sequence[DesignRow], *, is_cost: bool = False) -> DesignColumn:
    """A metric in each row's worst case, or in its calm case if it says what a design costs when nothing fails.

    The metrics in OF_CALM_RUN are always such costs, and `is_cost` makes another one. If there are no calm cases to
    read a cost from, it has the worst case too.
    """
    plans = [run.plan for run in runs_in(rows)]
    title = SHORT_TITLES.get(name) or RELEASED_TITLES.get(name) or with_margin(title_of(name), name, plans)
    better = metric_definition(name).better
    value_of = partial(case_values.metric_value, name)
    # A metric that is better in neither direction has no worst case.
    prefers_calm = is_cost or not better or MetricName.parse(name).metric in OF_CALM_RUN
    if prefers_calm and has_scenarios(rows) and all(_calm_or_first_case(row).is_calm for row in rows):
        calm_rows = [row._replace(cases=[_calm_or_first_case(row)]) for row in rows]
        column = worst_case_column(name, f"{title} without a fault", calm_rows, value_of, better=better, metric=name)
        if column.has_text:
            return column._replace(is_calm=True, subject=title)
    return worst_case_column(name, title, rows, value_of, better=better, metric=name)


def _throughputs_differ(rows: Sequence[DesignRow]) -> bool:
    """Whether the rows' throughputs differ enough to deserve a column."""
    first_runs = [row.runs[0] for row in rows]
    has_one_load = len({_load_of(run) for run in first_runs}) == 1
    if has_one_load and not any(is_closed_loop(run) for run in first_runs):
        return False  # the throughput would only repeat the availability, with the noise of arrivals
    values = [case_values.metric_value(THROUGHPUT, _calm_or_first_case(row)) for row in rows]
    rates_ops_s = [value.number for value in values if value.number is not None]
    return bool(rates_ops_s) and max(rates_ops_s) > CLEAR_FACTOR * min(rates_ops_s)


def _load_of(run: StoredRun) -> str:
    """The rates that a run's workloads ask for, as a text that a set can hold."""
    return repr([(workload.settings.get("rate"), workload.settings.get("phases")) for workload in run.plan.workloads])


def _calm_or_first_case(row: DesignRow) -> Case:
    return next((case for case in row.cases if case.is_calm), row.cases[0])


def losses_of(rows: Sequence[DesignRow]) -> list[ItemHarm]:
    """Each kind of loss or doubling that some row has, or may have."""
    cases = [case for row in rows for case in row.cases]
    return list(dict.fromkeys(loss for case in cases for loss in case_values.losses_in(case)))


def anomaly_columns(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """A column for each kind of loss or doubling, such as `writes lost`, and then for each other anomaly."""
    for loss in losses_of(rows):
        title = f"{loss.item}s {loss.fate}"
        yield worst_case_column(title, title, rows, partial(case_values.loss_value, loss), metric=LOST)
    for anomaly in anomalies_in(runs_in(rows)):
        if not anomaly.item_harm:
            yield metric_column(anomaly.name, rows)


def _columns_of_checks(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """The checks that don't pass in all runs, the expectations that fail in some, and the untested steps."""
    summaries = _summaries_in(rows)
    passed = passed_checks(rows)
    checks = dict.fromkeys(check for summary in summaries for check in summary.verdicts)
    for check in checks:
        if check not in passed:
            title = f"check {check}"
            column = worst_case_column(title, title, rows, partial(case_values.check_value, check))
            yield column._replace(kind="check", subject=check)
    for text in _failed_expectations(summaries):
        value_of = partial(case_values.expectation_value, text)
        column = worst_case_column(f"expect {text}", expectation_words(text), rows, value_of)
        yield column._replace(kind="expectation", subject=column.title)
    if any(summary.untested_steps for summary in summaries):
        yield worst_case_column("not tested", _untested_title(summaries), rows, case_values.untested_value)


def _untested_title(summaries: Sequence[Summary]) -> str:
    """A step whose command was refused, or did not finish, is `not done`."""
    titles = []
    if any(summary.steps_called_untested for summary in summaries):
        titles.append("not tested")
    if any(summary.steps_called_untested != summary.untested_steps for summary in summaries):
        titles.append("not done")
    return " or ".join(titles)


def _failed_expectations(summaries: Sequence[Summary]) -> list[str]:
    """The text of each expectation that fails in some run."""
    texts = []
    for summary in summaries:
        for expectation in other_expectations(summary.verdicts, summary.expect):
            if expectation.holds is False and expectation.text not in texts:
                texts.append(expectation.text)
    return texts
