"""Withdraws the changes between two sides that the machine's lag explains, by the rule of `harms/machine_lag.py`.

The lag is taken out of the side that fared worse, and most of a change must then remain. Checks and anomalies always
count. So do stale reads on one side alone, which have their own allowance for lag in `one_sided.py`.
"""

from collections.abc import Mapping, Sequence
from math import inf
from statistics import fmean

from msgspec.structs import replace

from splitbrain.experiments.compare.cells import CellKey, Cells
from splitbrain.experiments.compare.comparison import CHANGES, Comparison, JudgedRow, MetricRow
from splitbrain.experiments.compare.measures import FAILOVER, STALE, THROUGHPUT
from splitbrain.experiments.compare.one_sided import Counts
from splitbrain.experiments.compare.rows import is_about_staleness
from splitbrain.experiments.compare.seeds import values_of
from splitbrain.experiments.compare.sides import Matched
from splitbrain.experiments.compare.user_changes import CellChange
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.results.harms.late_runs import EXPLAINS, has_lag, is_unmet_by_lag, metrics_without_lag
from splitbrain.experiments.results.store import StoredRun

MAY_BE_LAG = "may be due to the machine's lag"


class CellLag:
    """The cells of users as they were, and the `best` that they could have been without lag."""

    def __init__(self, cells: Cells, best: Cells) -> None:
        self._cells, self._best = cells, best

    def unexplained(self, changes: Mapping[CellKey, CellChange], matched: Matched) -> dict[CellKey, CellChange]:
        """A side's changes without the confirmed ones that are due to lag. The others fail no gate anyway."""
        return {
            place: change
            for place, change in changes.items()
            if not (change.mark and self._is_explained(place, change, matched))
        }

    def _is_explained(self, place: CellKey, change: CellChange, matched: Matched) -> bool:
        ((worse, better),) = _worse_and_better(change.word, matched)
        if not _has_lag(worse):
            return False
        values, others = self._cells.values(place, worse), self._cells.values(place, better)
        if place.measure is STALE and not any(others):
            return False
        return _explains(values, others, without_lag=[self._best_value(place, run) for run in worse])

    def _best_value(self, place: CellKey, run: StoredRun) -> float | None:
        """None if the run has no value, or if its lag has an unknown effect on it."""
        (value,) = self._best.values(place, [run])
        if value is None or run.summary is None:
            return value
        if place.measure in (STALE, FAILOVER) and run.summary.was_late:
            return None
        if place.measure is THROUGHPUT:  # by Little's law
            return value * self._cells.waited_ms(place, run) / self._best.waited_ms(place, run)
        return value


def _explains(worse: Counts, better: Counts, *, without_lag: Counts) -> bool:
    """Whether lag accounts for enough of the difference between the runs of two sides."""
    worse_mean, better_mean, mean_without_lag = _mean(worse), _mean(better), _mean(without_lag)
    if worse_mean is None or better_mean is None or worse_mean == better_mean:
        return False
    if mean_without_lag is None:  # the effect of the lag is unknown, so it may be all of the difference
        return True
    explained_share = (worse_mean - mean_without_lag) / (worse_mean - better_mean)
    return explained_share >= EXPLAINS


def _mean(values: Counts) -> float | None:
    known = [value for value in values if value is not None and value != inf]
    return fmean(known) if known else None


def without_lag_changes(part: Comparison, matched: Mapping[str, Matched]) -> Comparison:
    """The part in which metrics and expectations are unknown if lag explains their change."""
    withdrawn: set[str] = set()
    metrics, judged = [], []
    for row in part.metrics:
        if row.shown and _is_metric_due_to_lag(row, matched[row.of]):
            metrics.append(replace(row, word="unknown", looks=None, note=MAY_BE_LAG))
            if row.votes:
                withdrawn.add(row.of)
        else:
            metrics.append(row)
    for verdicts in part.judged:
        if _is_expectation_due_to_lag(verdicts, matched[verdicts.of]):
            judged.append(replace(verdicts, word="unknown", note=MAY_BE_LAG))
            withdrawn.add(verdicts.of)
        else:
            judged.append(verdicts)
    return replace(part, metrics=tuple(metrics), judged=tuple(judged), due_to_lag=part.due_to_lag | withdrawn)


def _is_metric_due_to_lag(row: MetricRow, matched: Matched) -> bool:
    metric = metric_definition(row.name)
    word = row.looks or row.word
    if word not in CHANGES or metric.is_anomaly:
        return False
    if is_about_staleness(metric) and not (row.a and row.b):
        return False
    for worse, better in _worse_and_better(word, matched):
        if not _has_lag(worse):
            continue
        best = [metrics_without_lag(run.summary).get(row.name) for run in worse if run.summary]
        if _explains(values_of(row.name, worse), values_of(row.name, better), without_lag=best):
            return True
    return False


def _is_expectation_due_to_lag(row: JudgedRow, matched: Matched) -> bool:
    if row.kind != "expect" or row.word not in CHANGES:
        return False
    ((worse, _),) = _worse_and_better(row.word, matched)
    for summary in (run.summary for run in worse if run.summary):
        for line in summary.expect:
            if line.text == row.name and line.holds is False and not is_unmet_by_lag(summary, line):
                return False
    return True


def _worse_and_better(word: str, matched: Matched) -> list[tuple[Sequence[StoredRun], Sequence[StoredRun]]]:
    """The runs of the worse side and of the better one. A metric without a better direction gives both orders."""
    if word == "worse":
        return [(matched.b, matched.a)]
    if word == "better":
        return [(matched.a, matched.b)]
    return [(matched.b, matched.a), (matched.a, matched.b)]


def _has_lag(runs: Sequence[StoredRun]) -> bool:
    return any(has_lag(run.summary) for run in runs if run.summary)
