"""Upper limits on latency percentiles, such as `latency_p99_ms < 300ms`.

A percentile describes the answers. A limit on it is about all requests, and one without an answer is too slow.
"""

from collections.abc import Mapping
from math import inf
from typing import NamedTuple

from splitbrain.experiments.measure.expect.grammar import Reference
from splitbrain.experiments.measure.metric_name import OF_ALL_REQUESTS


class Requests(NamedTuple):
    """The requests that a percentile's labels select in a run, of which some got no answer."""

    failed: int
    due: int


def with_failures(percentile: Reference, metrics: Mapping[str, float | None]) -> Requests | None:
    """None if all these requests were answered.

    So it is for the metrics that an earlier release stored, by which its groups keep their results. They lack the
    values of all requests, and their `failed` counts answers too, such as a compare that found another value.
    """
    failed = metrics.get(f"failed{percentile.labels}")
    due = metrics.get(_of_all_requests(f"operations{percentile.labels}"))
    return Requests(round(failed), round(due)) if failed and due else None


def range_of_all_ms(
    percentile: Reference, metrics: Mapping[str, float | None], without_lag: Mapping[str, float]
) -> tuple[float, float] | None:
    """The least and the most that a percentile of all requests can be; None if all were answered.

    It is infinite if it falls on a request without an answer.
    """
    if with_failures(percentile, metrics) is None:
        return None
    of_answers = percentile.name + percentile.labels
    of_all = _of_all_requests(of_answers)
    measured_ms = metrics.get(of_all)
    most_ms = inf if measured_ms is None else measured_ms
    lag_may_have_failed_some = f"availability{percentile.labels}" in without_lag
    if lag_may_have_failed_some:
        return without_lag.get(of_answers, metrics.get(of_answers) or 0), most_ms
    return without_lag.get(of_all, most_ms), most_ms


def _of_all_requests(name: str) -> str:
    return f"{name[:-1]},{OF_ALL_REQUESTS}]" if name.endswith("]") else f"{name}[{OF_ALL_REQUESTS}]"
