"""Metrics of services: calls to others, waiting and working times."""

from collections.abc import Iterable

from splitbrain.actors.history import CallBegan
from splitbrain.actors.service_engine import Worked
from splitbrain.experiments.measure.metrics.operations import P99_NEEDS
from splitbrain.experiments.measure.metrics.sample import Metric, in_ms
from splitbrain.experiments.measure.percentiles import percentile, sorted_ns


def _p99_ms(times_ns: Iterable[int]) -> float | None:
    return in_ms(percentile(sorted_ns(times_ns), 990, at_least=P99_NEEDS))


WORKERS = "by the server's clock, after the warm-up; needs `workers` and 100 requests"
SERVICES = (
    Metric(
        "calls_made",
        "count",
        "requests that services sent to others",
        lambda sample: sample.counts.calls_made,
        events=(CallBegan,),
    ),
    Metric(
        "queue_p99_ms",
        "ms",
        f"99th percentile of the time that requests waited for a worker, {WORKERS}",
        lambda sample: _p99_ms(sample.counts.waited_ns),
        "lower",
        0.1,
        events=(Worked,),
    ),
    Metric(
        "work_p99_ms",
        "ms",
        f"99th percentile of the time that a worker took for a request, {WORKERS}",
        lambda sample: _p99_ms(sample.counts.worked_ns),
        "lower",
        0.1,
        events=(Worked,),
    ),
)
