"""The values that a comparison shows: medians over the seeds, as in every other view."""

from collections.abc import Sequence

from msgspec.structs import replace

from splitbrain.experiments.compare.comparison import MetricRow
from splitbrain.experiments.measure.metrics.reading import is_lower_bound, may_be_bound
from splitbrain.experiments.measure.over_seeds import OverSeeds
from splitbrain.experiments.results.store import StoredRun


def bounds_of(name: str, runs: Sequence[StoredRun]) -> list[bool]:
    """For each run, whether its value of a metric is only a lower bound."""
    if not may_be_bound(name):
        return [False] * len(runs)
    return [run.summary is not None and is_lower_bound(name, run.summary.metrics) for run in runs]


def with_medians(row: MetricRow, a: OverSeeds | None, b: OverSeeds | None) -> MetricRow:
    """The row with both sides' medians, and the change between them unless one is a bound."""
    row = replace(row, a=a.median if a else None, b=b.median if b else None, spread_a=a, spread_b=b)
    if a is None or b is None or not row.method:
        return row
    if a.median_is_bound or b.median_is_bound:
        return replace(row, low=None, high=None, difference_low=None, difference_high=None)
    difference = b.median - a.median if row.method == "differences" else None
    return replace(row, ratio=b.median / a.median if a.median > 0 else None, difference=difference)
