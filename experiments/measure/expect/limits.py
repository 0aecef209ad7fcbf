"""The latencies of all requests, by which a limit such as `latency_p99_ms < 300ms` is judged.

A metric of latency describes the responses. A limit on it is about all requests, and a failed one is the slowest.
"""

from collections.abc import Mapping
from math import inf
from typing import NamedTuple

from splitbrain.experiments.measure.expect.grammar import Reference
from splitbrain.experiments.measure.metric_name import OF_ALL_REQUESTS
from splitbrain.experiments.measure.metrics.operations import PER_MILLE


class Requests(NamedTuple):
    """All the requests that a latency's labels select in a run."""

    failed: int
    due: int
    has_omitted: bool  # both counts include the requests that a closed loop omitted while it waited


def with_failures(latency: Reference, metrics: Mapping[str, float | None]) -> Requests | None:
    """None if these requests are just the responses.

    So it is for the metrics that an earlier release stored, by which its groups keep their results. They lack the
    values of all requests, and their `failed` counts answers too, such as a compare that found another value.
    """
    due = metrics.get(_of_all_requests(f"operations{latency.labels}"))
    with_omitted = metrics.get(_of_all_requests(f"failed{latency.labels}"))
    failed = metrics.get(f"failed{latency.labels}") if with_omitted is None else with_omitted
    return Requests(round(failed or 0), round(due), has_omitted=with_omitted is not None) if due else None


def range_of_all_ms(
    latency: Reference, metrics: Mapping[str, float | None], without_lag: Mapping[str, float]
) -> tuple[float, float] | None:
    """The least and the most that a latency of all requests can be; None if they are just the responses.

    A percentile is infinite if it falls on a failed request. Of a mean with failed requests only the least is
    known, since nobody knows how long those would have taken.
    """
    if with_failures(latency, metrics) is None:
        return None
    of_answers = latency.name + latency.labels
    of_all = _of_all_requests(of_answers)
    measured_ms = metrics.get(of_all)
    most_ms = inf if measured_ms is None else measured_ms
    lag_may_have_failed_some = f"availability{latency.labels}" in without_lag
    if lag_may_have_failed_some or (measured_ms is None and latency.name not in PER_MILLE):
        return without_lag.get(of_answers, metrics.get(of_answers) or 0), most_ms
    return without_lag.get(of_all, most_ms), most_ms


def _of_all_requests(name: str) -> str:
    return f"{name[:-1]},{OF_ALL_REQUESTS}]" if name.endswith("]") else f"{name}[{OF_ALL_REQUESTS}]"
