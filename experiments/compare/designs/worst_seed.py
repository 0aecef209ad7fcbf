"""Decides whether a design's worst seed is shown beside its median, which would hide a minority of broken runs."""

from collections.abc import Iterable

from splitbrain.experiments.compare.metrics.classification import LEAST_SHARE
from splitbrain.experiments.compare.sides.pairing import is_closed_loop
from splitbrain.experiments.measure.metric_titles import short_value
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.over_seeds import OverSeeds, bounded
from splitbrain.experiments.results.overview.readings import THROUGHPUT
from splitbrain.experiments.results.store import StoredRun


def is_set_by_arrivals(metric: str, runs: Iterable[StoredRun]) -> bool:
    """Whether a metric is the throughput of open loops. Its worst seed may just have drawn the fewest requests."""
    return metric == THROUGHPUT and not any(map(is_closed_loop, runs))


def worst_seed_text(name: str, spread: OverSeeds) -> str:
    """A metric's value in a side's worst seed; empty unless it is worse than the median by a change that matters."""
    better = metric_definition(name).better
    worst, is_bound = (spread.low, spread.low_is_bound) if better == "higher" else (spread.high, spread.high_is_bound)
    if not better or not differs_enough(name, spread.median, worst):
        return ""
    return bounded(short_value(name, worst), is_bound=is_bound)


def differs_enough(metric: str, median: float, worst: float) -> bool:
    """Whether two values are apart by the smallest change of a metric that matters. Beside a median of 0, any does.

    The metric's definition gives that change, as an amount or as a share of the median; by default it is LEAST_SHARE.
    """
    if worst == median:
        return False
    if median == 0:
        return True
    definition = metric_definition(metric)
    if definition.least_is == "absolute":
        return abs(worst - median) >= definition.least
    return abs(worst - median) >= (definition.least or LEAST_SHARE) * abs(median)
