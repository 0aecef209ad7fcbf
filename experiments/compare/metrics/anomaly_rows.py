"""Compares the counts of anomalies, such as lost writes. One that only one side has counts like a failed check."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from statistics import fmean

from msgspec.structs import replace

from splitbrain.experiments.compare.comparison import AnomalyRow, Comparison, MetricRow
from splitbrain.experiments.compare.metrics.anomalies import (
    AnomalyKind,
    anomalies_in,
    anomaly_of_metric,
    counts_of,
    unproven_count,
)
from splitbrain.experiments.compare.metrics.classification import MeasuredMetric, classified_rows
from splitbrain.experiments.compare.metrics.measuring import measured_values
from splitbrain.experiments.compare.metrics.one_sided import is_in_most
from splitbrain.experiments.compare.metrics.seeds import BySeed
from splitbrain.experiments.compare.sides.pairing import Matched, is_identical
from splitbrain.experiments.compare.sides.points import split_by_point
from splitbrain.experiments.measure.metrics import Metric
from splitbrain.experiments.results.store import StoredRun


def anomaly_rows(sides: Mapping[str, Matched], *, other_tests: int) -> Iterator[AnomalyRow]:
    """A row for each anomaly that a side or the baseline has.

    Args:
        sides: letter -> its runs matched with those of the baseline.
        other_tests: the number of metrics and verdicts that are tested in the same family.
    """
    anomalies: list[AnomalyKind] = []
    family: list[MeasuredMetric] = []
    for letter, matched in sides.items():
        if is_identical(matched):
            continue
        for anomaly in anomalies_in((*matched.a, *matched.b)):
            anomalies.append(anomaly)
            family.append(_measured_at_worst_point(anomaly, letter, matched))
    for anomaly, row in zip(anomalies, classified_rows(family, other_tests=other_tests), strict=True):
        if row.likely_word != "worse" and _is_in_doubt(anomaly, sides[row.of]):
            yield AnomalyRow(anomaly, replace(row, word="unknown", looks=None, note="some runs can't show it"))
        else:
            yield AnomalyRow(anomaly, row)


def with_anomalies(part: Comparison, anomalies: Iterable[AnomalyRow]) -> Comparison:
    """Let the anomalies enter the verdict in place of their metrics. A metric with the same values gets their row."""
    anomalies = tuple(anomalies)
    rows_by_values = {_name_and_values(row): row for _, row in anomalies}

    def in_place_of(row: MetricRow) -> MetricRow:
        if not anomaly_of_metric(row.name):
            return row
        if anomaly_row := rows_by_values.get(_name_and_values(row)):
            return anomaly_row
        if any(spread.high for spread in (row.spread_a, row.spread_b) if spread):
            return replace(row, votes=False, note="")
        return replace(row, votes=True)  # it is 0 in every run, so it can't contradict its anomaly

    return replace(part, anomalies=anomalies, metrics=tuple(map(in_place_of, part.metrics)))


def _name_and_values(row: MetricRow) -> tuple[object, ...]:
    return row.name, row.of, row.spread_a, row.spread_b


def _measured_at_worst_point(anomaly: AnomalyKind, letter: str, matched: Matched) -> MeasuredMetric:
    """If several variants are pooled, one in which the anomaly is new stands for all, since a mean could hide it."""
    points = split_by_point(matched.a, matched)
    if len(points) > 1:
        for point_runs in points.values():
            measured = _measured(anomaly, letter, point_runs)
            if measured.is_counterexample and measured.found and measured.found.change > 0:
                return measured
    return _measured(anomaly, letter, matched)


def _measured(anomaly: AnomalyKind, letter: str, matched: Matched) -> MeasuredMetric:
    metric = Metric(anomaly.name, "count", anomaly.title, lambda _: None, better="lower", is_anomaly=True)
    return measured_values(metric, letter, BySeed(matched), *counts_of(anomaly, matched))


def _is_in_doubt(anomaly: AnomalyKind, matched: Matched) -> bool:
    """Whether most runs of either side can't show the anomaly, or the side has more unproven cases than side a."""

    def unproven(runs: Sequence[StoredRun]) -> float:
        return fmean(unproven_count(anomaly, run) for run in runs)

    for side_counts in counts_of(anomaly, matched):
        if is_in_most([count is None for count in side_counts]):
            return True
    return unproven(matched.b) > unproven(matched.a)
