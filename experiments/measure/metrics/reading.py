"""What views must know to show a run's metrics: which values are bounds."""

from collections.abc import Mapping

from splitbrain.experiments.measure.metric_name import MetricName

_RECOVERIES = ("recovery_p50_ms", "recovery_p99_ms", "recovery_max_ms")
_BOUND_IF = {
    "downtime_ms": ("downtime_is_bound",),
    **dict.fromkeys(("longest_outage_ms", "no_answers_ms"), ("outage_is_bound",)),
    **dict.fromkeys(_RECOVERIES, ("unrecovered", "recoveries_cut_short")),
}
_HIDDEN_BY_REGISTERS = ("writes_lost", "writes_missing")


def may_be_bound(name: str) -> bool:
    """Whether `why_only_a_bound` can give a reason for a metric."""
    return MetricName.parse(name).metric in (*_BOUND_IF, *_HIDDEN_BY_REGISTERS)


def is_lower_bound(name: str, metrics: Mapping[str, float | None]) -> bool:
    """Whether the true value may be larger: it is the length of an outage or a recovery that had not ended."""
    metric, labels = MetricName.parse(name)
    return any(metrics.get(str(MetricName(count, labels))) for count in _BOUND_IF.get(metric, ()))


def why_only_a_bound(name: str, metrics: Mapping[str, float | None]) -> str:
    """Why an expectation must take a value as a lower bound, with the remedy; empty if it is exact."""
    if is_lower_bound(name, metrics):
        return "users had not recovered when the run ended; raise `duration`, or end the faults earlier"
    metric, labels = MetricName.parse(name)
    if metric in _HIDDEN_BY_REGISTERS and metrics.get(str(MetricName("writes_lost_is_bound", labels))):
        return "a register hides a lost write once it is overwritten; use the workload `set`"
    return ""


def counts_all_losses(metrics: Mapping[str, float | None]) -> bool:
    """Whether a run has a `writes_lost` that is more than a lower bound."""
    return "writes_lost" in metrics and not metrics.get("writes_lost_is_bound")


def may_miss_losses(name: str, metrics: Mapping[str, float | None]) -> bool:
    """Whether a metric is a `writes_lost`, with any labels, that is only a lower bound."""
    metric, labels = MetricName.parse(name)
    return metric == "writes_lost" and bool(metrics.get(str(MetricName("writes_lost_is_bound", labels))))


def may_hide_losses(name: str, metrics: Mapping[str, float | None]) -> bool:
    """Whether a metric is a `writes_lost` of 0 that proves nothing, since it is only a lower bound."""
    return may_miss_losses(name, metrics) and metrics.get(name) == 0


def shows_lost_writes(metrics: Mapping[str, float | None]) -> bool:
    """Whether a run's `writes_lost` is exact, or has losses that `writes_missing` lacks."""
    return counts_all_losses(metrics) or bool(metrics.get("writes_lost") and not metrics.get("writes_missing"))
