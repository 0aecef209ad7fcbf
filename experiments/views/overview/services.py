"""Which services and which metrics a table by service shows."""

from collections.abc import Mapping

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of

QUEUE, CALLS = "queue_p99_ms", "calls_made"
_OUTCOMES = ("operations", "ok", "failed")
_LATENCIES = ("latency_p50_ms", "latency_p99_ms")
SERVICE_METRICS = (*_OUTCOMES, *_LATENCIES, QUEUE, "in_flight_max", "retries", CALLS)
CALLER_METRICS = ("operations", "throughput_ops_s", "failed", *_LATENCIES)


def shown_services(plan: Plan) -> list[str]:
    """The names of all services. If their messages can't be read, only of those that clients call."""
    names = [part.name for part in plan.parts]
    if kind_of(plan).can("read_messages"):
        return names
    called = {workload.service or names[0] for workload in plan.workloads}
    return [name for name in names if name in called]


def shown_metrics(plan: Plan, metrics: Mapping[str, float]) -> list[str]:
    """Those of SERVICE_METRICS that a run can have. Only a service with workers has a queue."""
    names = list(SERVICE_METRICS)
    if not kind_of(plan).can("read_messages"):
        names.remove(CALLS)
    if not any(f"{QUEUE}[service={service}]" in metrics for service in shown_services(plan)):
        names.remove(QUEUE)
    return names
