"""The rows and columns of a table by service."""

from collections.abc import Mapping

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.measure.metric_titles import title_of

QUEUE = "queue_p99_ms"
_OUTCOMES = ("operations", "ok", "failed", "unknown_outcomes")
_LATENCIES = ("latency_p50_ms", "latency_p99_ms")
BY_SERVICE = {
    title_of(name): name for name in (*_OUTCOMES, *_LATENCIES, QUEUE, "in_flight_max", "retries", "calls_made")
}
BY_CALLER = {title_of(name): name for name in ("operations", "throughput_ops_s", "unanswered", *_LATENCIES)}


def by_service(
    plan: Plan, metrics: Mapping[str, float], columns: Mapping[str, str]
) -> tuple[dict[str, str], dict[str, str]]:
    """What a table by service shows.

    Args:
        columns: head -> metric.

    Returns: service -> the label of its metrics; the columns, without the time in queues where no service has workers.
    """
    names = [part.name for part in plan.parts]
    if not kind_of(plan).can("read_messages"):  # then only the requests of clients are known
        called = {workload.service or names[0] for workload in plan.workloads}
        names = [name for name in names if name in called]
        columns = {head: metric for head, metric in columns.items() if metric != "calls_made"}
    labels = {name: f"[service={name}]" for name in names}
    has_queues = any(f"{QUEUE}{label}" in metrics for label in labels.values())
    return labels, {head: metric for head, metric in columns.items() if metric != QUEUE or has_queues}
