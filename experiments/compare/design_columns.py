"""Chooses the columns of the table of designs, and marks the best value in each."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from statistics import median
from typing import Literal, NamedTuple

from splitbrain.experiments.compare import design_values as read
from splitbrain.experiments.compare.anomalies import anomalies_in, anomaly_of_metric
from splitbrain.experiments.compare.design_rows import Case, DesignRow, lacks_cells
from splitbrain.experiments.compare.design_values import Value
from splitbrain.experiments.compare.shown_metrics import judged_metrics
from splitbrain.experiments.compare.sides import is_closed_loop
from splitbrain.experiments.metric_name import MetricName
from splitbrain.experiments.metric_titles import title_of
from splitbrain.experiments.metrics import metric_definition
from splitbrain.experiments.overview.check_results import other_expectations
from splitbrain.experiments.overview.expectations import expectation_words
from splitbrain.experiments.overview.margins import with_margin
from splitbrain.experiments.overview.readings import ANSWERED, LOST, OUTAGE, P50, P99, STALE, THROUGHPUT
from splitbrain.experiments.overview.user_rows import refused_share
from splitbrain.experiments.plan.actors import workloads_of
from splitbrain.experiments.store import Summary

NO_ANSWERS, SLOW = "no_answers_ms", "slow_share"
SHORT_TITLES = {ANSWERED: "available", P50: "p50", P99: "p99"}
OF_CALM_RUN = (P50, THROUGHPUT)  # under scenarios, they say what a design costs when nothing fails
FEWER_SHARE = 0.01  # of all requests; a side that answers so many fewer has a p99 without its slowest ones
APART = 1.1  # the factor from which two throughputs or latencies differ


class DesignColumn(NamedTuple):
    """A metric, a harm or a check, with a value for each row."""

    name: str  # in JSON and data frames: a metric's, or else such as `no_answers_ms` or `check linearizable`
    title: str
    values: tuple[Value, ...]
    better: Literal["higher", "lower", ""] = ""
    metric: str = ""  # whose unit its numbers have; empty if they can't be drawn
    has_excluded: bool = False  # a side has a lower latency than the best, but answers fewer requests
    is_calm: bool = False  # under scenarios: whether it has the values of the runs without a fault

    @property
    def numbers(self) -> list[float | None]:
        return [value.number for value in self.values]

    @property
    def differs(self) -> bool:
        return len({value.whole_text for value in self.values if value.text}) > 1


def columns_of(rows: Sequence[DesignRow], requested: Sequence[str]) -> list[DesignColumn]:
    """The columns with a value, for the metrics that the user `requested` or else the usual ones.

    Checks count in every verdict, so one that fails always has a column.
    """
    columns = [_metric_column(name, rows) for name in requested] or list(_usual_columns(rows))
    columns = [_with_best(column, rows) for column in columns]
    if len({row.seeds for row in rows}) > 1:
        columns.insert(0, DesignColumn("seeds", "seeds", tuple(Value(f"{row.seeds:,}", row.seeds) for row in rows)))
    columns += _verdict_columns(rows)
    return [column for column in columns if column.name in requested or any(value.text for value in column.values)]


def passed_checks(rows: Sequence[DesignRow]) -> list[str]:
    """The checks that every run passes."""
    runs = _summaries(rows)
    return [name for name in runs[0].verdicts if all(_is_valid(run, name) for run in runs)]


def _is_valid(run: Summary, check: str) -> bool:
    return check in run.verdicts and run.verdicts[check].valid is True


def _summaries(rows: Sequence[DesignRow]) -> list[Summary]:
    return [run.summary for row in rows for run in row.runs if run.summary]


def _usual_columns(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    named = {name: _metric_column(name, rows) for name in judged_metrics([run for row in rows for run in row.runs])}
    yield from named.values()
    others = [_metric_column(ANSWERED, rows)]
    refused = _column("refused_share", "refused", rows, read.refused_value, metric=ANSWERED)
    if any(value.number for value in refused.values):
        others.append(refused)
    others.append(_column(NO_ANSWERS, "no answers", rows, read.outage_value, metric=OUTAGE))
    others += (_metric_column(P50, rows), _metric_column(P99, rows))
    if _throughputs_differ(rows):
        others.append(_metric_column(THROUGHPUT, rows))
    if lacks_cells(rows):
        others += _slowness_columns(rows)
    if (stale := _metric_column(STALE, rows)).differs:
        others.append(stale)
    yield from (column for column in others if column.name not in named)
    named_anomalies = [column.numbers for name, column in named.items() if anomaly_of_metric(name)]
    yield from (column for column in _anomaly_columns(rows) if column.numbers not in named_anomalies)


def _slowness_columns(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """What the cells would say of slowness under faults. A whole run's percentiles can hide it."""
    slow = _column(SLOW, "slow", rows, read.slow_value, metric=ANSWERED)
    if any(slow.numbers):
        yield slow
    harms = (harm for run in _summaries(rows) if run.impact for harm in run.impact.harms)
    if any(harm.throughput_ops_s is not None for harm in harms):
        value_of = read.lowest_rate_value
        yield _column("lowest_ops_s", "lowest throughput", rows, value_of, better="higher", metric=THROUGHPUT)


def _metric_column(name: str, rows: Sequence[DesignRow]) -> DesignColumn:
    """Under scenarios it has the calm run's value, unless it measures a harm."""
    plans = [run.plan for row in rows for run in row.runs]
    title = SHORT_TITLES.get(name) or with_margin(title_of(name), name, plans)
    better, value_of = metric_definition(name).better, partial(read.metric_value, name)
    if not better or MetricName.parse(name).metric in OF_CALM_RUN:
        calm = [[case for case in row.cases if case.is_calm] for row in rows]
        if all(calm) and any(row.has_failures for row in rows):
            values = tuple(value_of(cases[0]) for cases in calm)
            if any(value.text for value in values):
                return DesignColumn(name, f"{title} without a fault", values, better, name, is_calm=True)
    return _column(name, title, rows, value_of, better=better, metric=name)


def _column(
    name: str,
    title: str,
    rows: Sequence[DesignRow],
    value_of: Callable[[Case], Value],
    *,
    better: Literal["higher", "lower", ""] = "lower",
    metric: str = "",
) -> DesignColumn:
    return DesignColumn(name, title, tuple(_worst(row, value_of, better) for row in rows), better, metric)


def _worst(row: DesignRow, value_of: Callable[[Case], Value], better: str) -> Value:
    """The value of a row's worst case, with the name of its failure unless all cases are alike.

    A loss or a failed check also names the one other failure under which it occurs, or counts several.
    """
    values = [(value, case) for case in row.cases if (value := value_of(case)).text]
    if not values:
        return Value()

    def gravity(pair: tuple[Value, Case]) -> tuple[float, ...]:
        """Among equal numbers, an unknown result is worse, then a rare one; and no failure is blamed for the usual."""
        value, case = pair
        number = -(value.number or 0) if better == "higher" else value.number or 0
        return value.is_bad, number, value.number is None, bool(value.note), case.is_calm

    worst, case = max(values, key=gravity)
    if len({value.whole_text for value, _ in values}) == 1 and len(values) == len(row.cases):
        return worst
    others = [other.failure for value, other in values if value.is_bad and other is not case]
    if not others:
        return worst.noted(case.failure)
    also = others[0] if len(others) == 1 else f"{len(others)} others"
    return worst.noted(f"{case.failure}; also {also}")


def _throughputs_differ(rows: Sequence[DesignRow]) -> bool:
    """In open loops with the same load, the throughput only repeats the availability, with the noise of arrivals."""
    plans = [row.runs[0].plan for row in rows]
    loads = {
        repr([(part.settings.get("rate"), part.settings.get("phases")) for part in plan.workloads]) for plan in plans
    }
    if len(loads) == 1 and not any(is_closed_loop(row.runs[0]) for row in rows):
        return False
    numbers = (read.metric_value(THROUGHPUT, _plainest_case(row)).number for row in rows)
    rates = [number for number in numbers if number is not None]
    return bool(rates) and max(rates) > APART * min(rates)


def _plainest_case(row: DesignRow) -> Case:
    return max(row.cases, key=lambda case: case.is_calm)


def _anomaly_columns(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    for loss in dict.fromkeys(loss for row in rows for case in row.cases for loss in read.losses_in(case)):
        title = f"{loss.item}s {loss.fate}"
        yield _column(title, title, rows, partial(read.loss_value, loss), metric=LOST)
    for anomaly in anomalies_in(run for row in rows for run in row.runs):
        if not anomaly.stated:
            yield _metric_column(anomaly.name, rows)


def _verdict_columns(rows: Sequence[DesignRow]) -> Iterator[DesignColumn]:
    """The checks that don't pass in all runs, the expectations that fail in some, and the untested steps."""
    runs, passed = _summaries(rows), passed_checks(rows)
    for name in dict.fromkeys(name for run in runs for name in run.verdicts if name not in passed):
        yield _column(f"check {name}", f"check {name}", rows, partial(read.check_value, name))
    lines = (line for run in runs for line in other_expectations(run.verdicts, run.expect))
    for text in dict.fromkeys(line.text for line in lines if line.holds is False):
        yield _column(f"expect {text}", expectation_words(text), rows, partial(read.expectation_value, text))
    if any(run.untested_steps for run in runs):
        yield _column("not tested", "not tested", rows, read.untested_value)


def _with_best(column: DesignColumn, rows: Sequence[DesignRow]) -> DesignColumn:
    """Marks the best value of each variant's rows, and those that read the same, unless all do."""
    if not column.better:
        return column
    values, has_excluded = list(column.values), False
    is_latency = column.name == SLOW or MetricName.parse(column.name).metric.startswith("latency_")
    choose = max if column.better == "higher" else min
    for point in dict.fromkeys(row.point for row in rows):
        known = {
            index: value
            for index, value in enumerate(values)
            if rows[index].point == point and value.number is not None
        }
        rivals = {index: value for index, value in known.items() if not value.is_bound}
        eligible = {index: rivals[index] for index in _answering_most(rivals, rows)} if is_latency else rivals
        if not eligible or len({value.whole_text for value in known.values()}) == 1:
            continue
        # A median of 0 with a note has runs above 0, so it loses to a plain 0.
        best = choose(eligible.values(), key=lambda value: (value.number, bool(value.note) and not value.number))
        for index, value in rivals.items():
            if index in eligible and value.text == best.text and (value.number or value.note == best.note):
                values[index] = value._replace(is_best=_is_tested(rows[index], column))
            elif is_latency and (value.text == best.text or (value.number or 0) < (best.number or 0)):
                has_excluded = True
                if APART * (value.number or 0) < (best.number or 0):
                    values[index] = value.noted("answers fewer")
    return column._replace(values=tuple(values), has_excluded=has_excluded)


def _is_tested(row: DesignRow, column: DesignColumn) -> bool:
    """A side wins nothing by a fault that did not happen to it. Nor does a worse value win in its place."""
    if row.not_run and not column.is_calm:
        return False
    return row.verdict is None or not any(finding.word == "better" for finding in row.verdict.unearned)


def _answering_most(values: dict[int, Value], rows: Sequence[DesignRow]) -> list[int]:
    """The rows that don't answer clearly fewer requests than another, in the runs that their latency is of."""
    runs = {index: {point.run.seed: point.run for point in value.points} for index, value in values.items()}
    clients = {index: _clients_of_closed_loops(rows[index]) for index in values}

    def answers_fewer(index: int, other: int) -> bool:
        """Fewer clients send fewer requests, so rates count only between closed loops of one size."""
        by_rate = clients[index] is not None and clients[index] == clients[other]
        return _answers_fewer(runs[index], runs[other], by_rate=by_rate)

    return [index for index in values if not any(answers_fewer(index, other) for other in values)]


def _clients_of_closed_loops(row: DesignRow) -> int | None:
    """None if all its loops are open."""
    counts = [workload.clients for workload in workloads_of(row.runs[0].plan) if not workload.is_open]
    return sum(counts) if counts else None


def _answers_fewer(runs: Mapping[int, Summary], others: Mapping[int, Summary], *, by_rate: bool) -> bool:
    """Given the runs of two rows by their seeds. If they share some, only those count."""
    shared = runs.keys() & others.keys()
    here, there = ([side[seed] for seed in shared or side] for side in (runs, others))
    if median(map(_share_answered, here)) <= median(map(_share_answered, there)) - FEWER_SHARE:
        return True
    rate, other_rate = (median(run.metrics.get(THROUGHPUT, 0) for run in side) for side in (here, there))
    return by_rate and APART * rate < other_rate


def _share_answered(run: Summary) -> float:
    return run.metrics.get(ANSWERED, 1) - refused_share(run)
