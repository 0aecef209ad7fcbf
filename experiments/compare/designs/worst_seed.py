"""Decides whether a design's worst seed is shown beside its median, which would hide a minority of broken runs."""

from collections.abc import Iterable

from splitbrain.experiments.compare.metrics.classification import LEAST_SHARE
from splitbrain.experiments.compare.sides.pairing import is_closed_loop
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.results.overview.readings import THROUGHPUT
from splitbrain.experiments.results.store import StoredRun


def is_set_by_arrivals(metric: str, runs: Iterable[StoredRun]) -> bool:
    """Whether a metric is the throughput of open loops. Its worst seed may just have drawn the fewest requests."""
    return metric == THROUGHPUT and not any(map(is_closed_loop, runs))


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
