"""Chooses the columns of the table of designs. Screens, the JSON, sheets and data frames all have these.

A measured column has the name of a metric, and its median over the seeds.

A row is one design. It has a *case* for each failure that it ran under (`cases.py`), and shows the value of its
worst case. A *calm* case has no fault. Clients in a *closed loop* wait for each answer before they send again; those
in an *open loop* send at a fixed rate.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial

from splitbrain.experiments.compare.designs import case_values
from splitbrain.experiments.compare.designs.best import with_best
from splitbrain.experiments.compare.designs.by_users import by_users
from splitbrain.experiments.compare.designs.cases import Case
from splitbrain.experiments.compare.designs.fewer_answers import CLEAR_FACTOR
from splitbrain.experiments.compare.designs.loss_columns import loss_columns
from splitbrain.experiments.compare.designs.rows import DesignRow, has_blocks, has_scenarios, runs_in
from splitbrain.experiments.compare.designs.values import (
    NO_ANSWERS,
    REFUSED,
    SLOWEST,
    SLOWEST_DELIVERY,
    DesignColumn,
    Value,
)
from splitbrain.experiments.compare.designs.worst_case import worst_case_column
from splitbrain.experiments.compare.metrics.anomalies import anomaly_of_metric
from splitbrain.experiments.compare.metrics.shown_metrics import judged_metrics
from splitbrain.experiments.compare.sides.pairing import is_closed_loop
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.results.overview.check_results import other_expectations
from splitbrain.experiments.results.overview.expectations import expectation_words
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.readings import ANSWERED, ELECTIONS, LOST, P50, P99, STALE, THROUGHPUT
from splitbrain.experiments.results.overview.results import TWO_LEADERS
from splitbrain.experiments.results.store import StoredRun, Summary

SHORT_TITLES = {ANSWERED: "available", P50: "p50", P99: "p99", SLOWEST: "max latency"}
SLOWEST_FACTOR = 2  # the p99 hides an answer that took more than this many times as long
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
    """The anomalies, then the metrics that the experiment's file names, then what the users got. None comes twice."""
    named_metrics = judged_metrics(runs_in(rows))
    named_columns = [metric_column(name, rows) for name in named_metrics]
    columns = list(named_columns)
    columns += [column for column in _columns_of_users(rows) if column.name not in named_metrics]
    # Two metrics may count the same anomaly, such as `writes_lost` and `writes_missing`, so numbers are compared.
    shown_counts = [column.numbers for column in named_columns if anomaly_of_metric(column.name)]
    losses = (column for column in loss_columns(rows) if column.name not in named_metrics)
    columns += [column for column in losses if column.numbers not in shown_counts]
    return sorted(columns, key=lambda column: not _counts_anomalies(column))


def _counts_anomalies(column: DesignColumn) -> bool:
    return column.metric == LOST or anomaly_of_metric(column.name) is not None


def _columns_of_users(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """The availability, the latency, each kind of harm that some run has, and under faults the time without answers."""
    yield metric_column(ANSWERED, rows)
    for name in ("failed", REFUSED, NO_ANSWERS, STALE):
        column = metric_column(name, rows)
        if column.occurs or (name == NO_ANSWERS and has_blocks(rows)):
            yield column
    yield metric_column(P50, rows)
    yield metric_column(P99, rows)
    if has_blocks(rows) and any(map(_p99_hides_slow_answers, _summaries_in(rows))):
        yield metric_column(SLOWEST, rows)
    if any(SLOWEST_DELIVERY in summary.metrics for summary in _summaries_in(rows)):
        yield metric_column(SLOWEST_DELIVERY, rows)
    has_closed_loop = any(is_closed_loop(row.runs[0]) for row in rows)
    if has_closed_loop or _rates_differ(rows):
        yield metric_column(THROUGHPUT, rows)
    yield from _two_leaders_column(rows)
    yield from _elections_column(rows)
    if not has_blocks(rows):
        yield from _grouped("latency without faults", by_users(P50, rows), rows)
        if has_closed_loop:
            yield from _grouped("throughput without faults", by_users(THROUGHPUT, rows, labels=("workload",)), rows)


def _p99_hides_slow_answers(summary: Summary) -> bool:
    """It does if they are fewer than 1% of the run's, as under a short fault, or in a closed loop that stalls."""
    return summary.metrics.get(SLOWEST, 0) > SLOWEST_FACTOR * summary.metrics.get(P99, 0)


def _two_leaders_column(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """The time in which two servers believed that they led, if most seeds of some design have any."""
    column = metric_column(TWO_LEADERS, rows)
    if any(column.numbers):
        yield column._replace(title="two leaders", values=tuple(value._replace(worst=None) for value in column.values))


def _elections_column(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """The elections, if all designs have some, and not equally many."""
    column = metric_column(ELECTIONS, rows)
    if all(column.numbers) and len(set(column.numbers)) > 1:
        yield column


def _grouped(title: str, heads_by_name: Mapping[str, str], rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    for name, head in heads_by_name.items():
        yield metric_column(name, rows)._replace(group=title, users=head)


def metric_column(name: str, rows: Sequence[DesignRow]) -> DesignColumn:
    """A metric in each row's worst case, or in its calm case if it says what a design costs when nothing fails.

    The metrics in OF_CALM_RUN are such costs. If some row has no calm case, a cost is of the worst case too.
    """
    title = _title(name, rows)
    if metric_definition(name).needs_final_reads:
        for column in loss_columns(rows):
            if column.name == name:
                return column
    better = metric_definition(name).better
    value_of = partial(case_values.metric_value, name)
    # A metric that is better in neither direction has no worst case.
    prefers_calm = not better or MetricName.parse(name).metric in OF_CALM_RUN
    if prefers_calm and has_scenarios(rows) and all(_calm_or_first_case(row).is_calm for row in rows):
        calm_rows = [row._replace(cases=[_calm_or_first_case(row)]) for row in rows]
        column = worst_case_column(name, f"{title} without a fault", calm_rows, value_of, better=better, metric=name)
        if column.has_text:
            return column._replace(is_calm=True, subject=title)
    return worst_case_column(name, title, rows, value_of, better=better, metric=name)


def _title(name: str, rows: Sequence[DesignRow]) -> str:
    plans = [run.plan for run in runs_in(rows)]
    if name == ANSWERED and has_scenarios(rows):
        return "lowest availability"
    if name == ANSWERED and has_only_closed_loops(plans):
        return "availability"
    if name in SHORT_TITLES:
        return SHORT_TITLES[name]
    whole_title = with_margin(title_of(name), name, plans)
    return whole_title.removeprefix("latency ") if name.startswith("latency_p") else whole_title


def has_only_closed_loops(plans: Iterable[Plan]) -> bool:
    """Whether the availability of some runs is a share of their time, and not of their requests."""
    return not any(workload.is_open for plan in plans for workload in workloads_of(plan))


def _rates_differ(rows: Sequence[DesignRow]) -> bool:
    """Whether the throughputs of open loops differ enough to deserve a column."""
    if len({_load_of(row.runs[0]) for row in rows}) == 1:
        return False  # the throughput would only repeat the availability, with the noise of arrivals
    values = [case_values.metric_value(THROUGHPUT, _calm_or_first_case(row)) for row in rows]
    rates_ops_s = [value.number for value in values if value.number is not None]
    return bool(rates_ops_s) and max(rates_ops_s) > CLEAR_FACTOR * min(rates_ops_s)


def _load_of(run: StoredRun) -> str:
    """The rates that a run's workloads ask for, as a text that a set can hold."""
    return repr([(workload.settings.get("rate"), workload.settings.get("phases")) for workload in run.plan.workloads])


def _calm_or_first_case(row: DesignRow) -> Case:
    return next((case for case in row.cases if case.is_calm), row.cases[0])


def _columns_of_checks(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """The checks that don't pass in all runs, the expectations that fail in some, and the untested steps."""
    summaries = _summaries_in(rows)
    passed = passed_checks(rows)
    checks = dict.fromkeys(check for summary in summaries for check in summary.verdicts)
    for check in checks:
        if check not in passed:
            value_of = partial(case_values.check_value, check)
            column = worst_case_column(failure_column_name(check), f"check {check}", rows, value_of)
            yield column._replace(kind="check", subject=check)
    for text in _failed_expectations(summaries):
        value_of = partial(case_values.expectation_value, text)
        column = worst_case_column(failure_column_name(text), expectation_words(text), rows, value_of)
        yield column._replace(kind="expectation", subject=column.title)
    if any(summary.untested_steps for summary in summaries):
        yield worst_case_column("not tested", _untested_title(summaries), rows, case_values.untested_value)


def failure_column_name(check_or_expectation: str) -> str:
    """The column's number is the share of runs that fail, so its name says so."""
    return f"fails {check_or_expectation}"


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
