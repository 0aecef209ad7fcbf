"""Compares the proven counts of anomalies. On one side alone they count as a failed check does."""

from collections.abc import Iterator, Mapping

from msgspec.structs import replace

from splitbrain.experiments.compare.anomalies import Anomaly, anomalies_in, counts_of
from splitbrain.experiments.compare.comparison import AnomalyRow
from splitbrain.experiments.compare.one_sided import Counts, is_in_most
from splitbrain.experiments.compare.rows import Measured, classified_rows, is_identical, measured_values
from splitbrain.experiments.compare.seeds import BySeed
from splitbrain.experiments.compare.sides import Matched
from splitbrain.experiments.metrics import Metric


def anomaly_rows(sides: Mapping[str, Matched], *, other_tests: int) -> list[AnomalyRow]:
    """A row for each anomaly that a side or the baseline has.

    Args:
        sides: letter -> its runs matched with those of side a.
        other_tests: the number of metrics and verdicts that are tested in the same family.
    """
    found = [pair for letter, matched in sides.items() for pair in _all_measured(letter, matched)]
    rows = classified_rows([measured for _, measured in found], other_tests=other_tests)
    return [AnomalyRow(anomaly, row) for (anomaly, _), row in zip(found, rows, strict=True)]


def _all_measured(letter: str, matched: Matched) -> Iterator[tuple[Anomaly, Measured]]:
    for anomaly in () if is_identical(matched) else anomalies_in((*matched.a, *matched.b)):
        metric = Metric(anomaly.name, "count", anomaly.title, lambda _: None, "lower", is_anomaly=True)
        a, b = counts_of(anomaly, matched)
        measured = measured_values(metric, letter, matched, BySeed(matched), a, b)
        if (_is_mostly_unknown(a) or _is_mostly_unknown(b)) and not measured.is_counterexample:
            measured = Measured(
                replace(measured.row, word="unknown", note="most runs of a side can't show it"), None, 0
            )
        yield anomaly, measured


def _is_mostly_unknown(counts: Counts) -> bool:
    return is_in_most([count is None for count in counts])
