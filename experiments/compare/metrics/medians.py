"""The values that a comparison shows: medians over the seeds, as in every other view."""

from collections import Counter
from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from splitbrain.experiments.compare.comparison import MetricRow, WorstOutage
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.reading import is_lower_bound, may_be_bound
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.results.overview.readings import OUTAGE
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


def outage_of(runs: Sequence[StoredRun]) -> WorstOutage | None:
    """`longest_outage_ms` over the seeds, and the regions that had it, the most frequent first."""
    measured = [run.summary.metrics if run.summary else {} for run in runs]
    spread = over_seeds(metrics.get(OUTAGE) for metrics in measured)
    counts = Counter(filter(None, map(_region_of_outage, measured)))
    return WorstOutage(regions=tuple(region for region, _ in counts.most_common()), spread=spread) if spread else None


def _region_of_outage(metrics: Mapping[str, float]) -> str | None:
    """None unless a run had an outage, and clients in several regions."""
    by_region = {}
    for name, length_ms in metrics.items():
        metric, labels = MetricName.parse(name)
        if metric == OUTAGE and [label for label, _ in labels] == ["region"]:
            by_region[dict(labels)["region"]] = length_ms
    if len(by_region) < 2 or not metrics.get(OUTAGE):
        return None
    return max(by_region, key=by_region.__getitem__)
