"""Counts a change between two sides only if it is there both as measured and without the machine's lag.

*Lag* is the delay that a busy machine adds to a run in real time. A run's *best* value is what it could have been
without that. A change that lag explains becomes *unknown*: it is neither a gain nor a loss. One rule, `is_due_to_lag`,
decides that for the cells of users (`unexplained_changes`) and for metrics (`without_lag_changes`).

Checks and anomalies always count. So do stale reads on one side alone, which have their own allowance for lag in
`one_sided.py`.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from statistics import fmean
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.compare.comparison import CHANGES, Comparison, JudgedRow, MetricRow, UnknownChange
from splitbrain.experiments.compare.metrics.measuring import is_about_staleness
from splitbrain.experiments.compare.metrics.one_sided import Counts
from splitbrain.experiments.compare.metrics.seeds import values_of
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cell_values import Cell
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.measures import (
    ALL_LATENCIES,
    ANSWERED,
    FAILOVER,
    LARGE,
    MEDIAN,
    STALE,
    THROUGHPUT,
    Measure,
)
from splitbrain.experiments.compare.users.user_changes import CellChange
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.users.constants import EXPLAINS
from splitbrain.experiments.measure.users.requests import Requests
from splitbrain.experiments.results.overview.expectations import expectation_words
from splitbrain.experiments.results.store import StoredRun, Summary
from splitbrain.experiments.results.store.lag import (
    HOST_LAG,
    best_value,
    has_lag,
    is_unmet_by_lag,
    lag_of,
    lag_range,
    with_lag_bound,
)

MAY_BE_LAG = "may be due to scheduling delay"
LEAST_KEPT = 0.25  # the share of a difference that must remain beside its ratio; values near 0 can have any ratio
EQUAL_LAG_FACTOR = 2  # the factor within which the handlers of two sides count as equally late


class Means(NamedTuple):
    """The mean value of the side that was measured worse, and of the other. None: it is not known."""

    worse: float | None
    better: float | None


class _Sides(NamedTuple):
    """The runs of the side that was measured worse, and of the other."""

    worse: Sequence[StoredRun]
    better: Sequence[StoredRun]

    def means(self, values_in: Callable[[Sequence[StoredRun]], Counts]) -> Means:
        return Means(_mean(values_in(self.worse)), _mean(values_in(self.better)))

    @property
    def has_equal_lag(self) -> bool:
        """Whether the handlers of the worse side ran not much later than those of the other."""
        lag_ms = self.means(partial(values_of, HOST_LAG))
        return (lag_ms.worse or 0) <= EQUAL_LAG_FACTOR * (lag_ms.better or 0)


def _mean(values: Counts) -> float | None:
    known = [value for value in values if value is not None]
    return fmean(known) if known else None


def is_due_to_lag(measured: Means, best: Means, *, has_equal_lag: bool) -> bool:
    """Whether lag explains a measured change. Take a latency that was measured as 100 ms against 20 ms.

    The change counts if lag makes less than half (EXPLAINS) of the difference: the best value is above 60 ms.

    The lag's estimate is an upper bound that grows with a wait, so it takes more from the slower side. Therefore a
    change between sides with equal lag also counts if it `_keeps_ratio`, as with best values of 50 ms and 10 ms.
    """
    worse, better = measured
    if worse is None or better is None or worse == better:
        return False
    if best.worse is None:
        return True
    explained_share = (worse - best.worse) / (worse - better)
    if explained_share < EXPLAINS:
        return False
    if not has_equal_lag or best.better is None or min(worse, better, best.worse) <= 0:
        return True
    if worse > better:
        return not _keeps_ratio(worse, better, best_worse=best.worse, best_better=best.better)
    # The worse value is the lower one, so this is a rate. Its inverse is a wait.
    best_rate = best.better or worse  # 0 has no inverse
    return not _keeps_ratio(1 / worse, 1 / better, best_worse=1 / best.worse, best_better=1 / best_rate)


def _keeps_ratio(worse: float, better: float, *, best_worse: float, best_better: float) -> bool:
    """Whether two waits keep, without lag, half of their ratio on a log scale and LEAST_KEPT of their difference."""
    keeps_difference = best_worse - best_better >= LEAST_KEPT * (worse - better)
    least_ratio: float = (worse / better) ** (1 - EXPLAINS)
    return keeps_difference and best_worse >= best_better * least_ratio


def unexplained_changes(changes: Mapping[Cell, CellChange], cells: Cells, matched: Matched) -> dict[Cell, CellChange]:
    """A side's changes without the confirmed ones that are due to lag. The others fail no gate anyway."""
    return {
        cell: change
        for cell, change in changes.items()
        if not (change.is_confirmed and _is_cell_due_to_lag(cell, change.word, cells, matched))
    }


def _is_cell_due_to_lag(cell: Cell, word: str, cells: Cells, matched: Matched) -> bool:
    best_cells = cells.without_lag
    (sides,) = _worse_and_better(word, matched)
    if best_cells is None or not _has_lag(sides.worse):
        return False
    if cell.measure is STALE and not any(cells.values(cell, sides.better)):
        return False

    def value_without_lag(run: StoredRun) -> float | None:
        """None if the run has no value, or if its lag has an unknown effect on it."""
        (value,) = best_cells.judged_values(cell, [run], matched)
        if value is None or run.summary is None or cell.measure in ALL_LATENCIES:
            return value
        lag = lag_of(run.summary)
        if lag.hides_answers or (lag.is_large and cell.measure in (STALE, FAILOVER)):
            return None
        if cell.measure is THROUGHPUT:  # by Little's law, it grows by the factor by which the waits shrink
            return value * _waited_ns(cells.requests(cell, [run])) / _waited_ns(best_cells.requests(cell, [run]))
        return value

    measured = sides.means(partial(cells.judged_values, cell, pair=matched))
    best = sides.means(lambda runs: [value_without_lag(run) for run in runs])
    return is_due_to_lag(measured, best, has_equal_lag=sides.has_equal_lag)


def _waited_ns(requests: Requests) -> int:
    """How long some requests waited, all together; never 0."""
    return max(1, int((requests.ended_ns - requests.due_ns) @ requests.sizes))


def unknown_changes(
    letter: str, matched: Matched, *, measured: Mapping[Cell, CellChange], counted: Mapping[Cell, CellChange]
) -> Iterator[UnknownChange]:
    """The changes for a side's users that lag may have made, and the large ones that it may have hidden.

    Args:
        measured: all changes of the side's cells.
        counted: those of them that are `unexplained_changes`.
    """
    confirmed = {(cell.measure, change.word) for cell, change in counted.items() if change.is_confirmed}
    for cell, change in measured.items():
        if cell not in counted and (cell.measure, change.word) not in confirmed:
            yield UnknownChange(letter, change.word, cell.measure.title, is_large=abs(change.levels) >= LARGE)
    decided = {measure for measure, _ in confirmed}
    for measure in (MEDIAN, ANSWERED, THROUGHPUT):
        if measure not in decided:
            if _may_be_far_better(measure, matched.b, than=matched.a):
                yield UnknownChange(letter, "better", measure.title)
            if _may_be_far_better(measure, matched.a, than=matched.b):
                yield UnknownChange(letter, "worse", measure.title)


def _may_be_far_better(measure: Measure, runs: Sequence[StoredRun], *, than: Sequence[StoredRun]) -> bool:
    """Whether the value of some runs is only a bound, which leaves room for a large change against other runs."""
    bounded, other = lag_range(measure.metric, _summaries(runs)), lag_range(measure.metric, _summaries(than))
    if bounded is None or other is None or not bounded.bound:
        return False
    return measure.level(other.measured) - measure.level(bounded.best) >= LARGE


def without_lag_changes(part: Comparison, matched: Mapping[str, Matched]) -> Comparison:
    """The part in which metrics and expectations are unknown if lag explains their change."""
    if not any(_has_lag((*pair.a, *pair.b)) for pair in matched.values()):
        return part
    unknown = list(part.due_to_lag)
    metrics, judged = [], []
    for as_measured in part.metrics:
        row = _with_lag_bounds(as_measured, matched[as_measured.of])
        if row.shown and _is_metric_due_to_lag(row, matched[row.of]):
            metrics.append(replace(row, word="unknown", looks=None, note=MAY_BE_LAG))
            if row.votes:
                unknown.append(UnknownChange(row.of, row.likely_word, title_of(row.name)))
        else:
            metrics.append(row)
    for result in part.judged:
        if _is_expectation_due_to_lag(result, matched[result.of]):
            judged.append(replace(result, word="unknown", note=MAY_BE_LAG))
            unknown.append(UnknownChange(result.of, result.word, f'"{expectation_words(result.name)}"'))
        else:
            judged.append(result)
    return replace(part, metrics=tuple(metrics), judged=tuple(judged), due_to_lag=tuple(unknown))


def _with_lag_bounds(row: MetricRow, matched: Matched) -> MetricRow:
    return replace(
        row,
        spread_a=with_lag_bound(row.spread_a, row.name, _summaries(matched.a)),
        spread_b=with_lag_bound(row.spread_b, row.name, _summaries(matched.b)),
    )


def _is_metric_due_to_lag(row: MetricRow, matched: Matched) -> bool:
    metric = metric_definition(row.name)
    if row.likely_word not in CHANGES or metric.is_anomaly:
        return False
    if is_about_staleness(metric) and not (row.a and row.b):
        return False
    tested = matched.for_performance() if metric.of_performance else matched
    for sides in _worse_and_better(row.likely_word, tested):
        measured = sides.means(partial(values_of, row.name))
        best = sides.means(lambda runs: [best_value(row.name, summary) for summary in _summaries(runs)])
        if _has_lag(sides.worse) and is_due_to_lag(measured, best, has_equal_lag=sides.has_equal_lag):
            return True
    return False


def _is_expectation_due_to_lag(row: JudgedRow, matched: Matched) -> bool:
    """Whether an expectation changed, and lag explains each of its failures on the worse side."""
    if row.kind != "expect" or row.word not in CHANGES:
        return False
    (sides,) = _worse_and_better(row.word, matched)
    for summary in _summaries(sides.worse):
        for line in summary.expect:
            if line.text == row.name and line.holds is False and not is_unmet_by_lag(summary, line):
                return False
    return True


def _worse_and_better(word: str, matched: Matched) -> list[_Sides]:
    """Which side is the worse one. For a metric without a better direction, either may be."""
    side_is_worse = _Sides(worse=matched.b, better=matched.a)
    baseline_is_worse = _Sides(worse=matched.a, better=matched.b)
    if word == "worse":
        return [side_is_worse]
    if word == "better":
        return [baseline_is_worse]
    return [side_is_worse, baseline_is_worse]


def _summaries(runs: Sequence[StoredRun]) -> list[Summary]:
    return [run.summary for run in runs if run.summary]


def _has_lag(runs: Sequence[StoredRun]) -> bool:
    return any(map(has_lag, _summaries(runs)))
