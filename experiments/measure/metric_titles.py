"""The one name by which all screens and pages call a metric, and its value in few digits.

Files, options and JSON use identifiers such as `writes_lost`; `splitbrain explain` translates in both directions.
"""

from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.metrics.phases import PHASES, STEADY
from splitbrain.experiments.text.amounts import amount_text

TITLES = {
    "throughput_ops_s": "throughput",
    "latency_p50_ms": "latency p50",
    "latency_p99_ms": "latency p99",
    "delivery_max_ms": "slowest delivery",
    "recovery_max_ms": "slowest recovery",
    "leaderless_ms": "time without a leader",
    "stale_reads_share": "stale reads",
    "stale_age_max_ms": "age of stale reads",
    "writes_lost": "lost writes",
    "writes_overwritten": "overwritten writes",
    "writes_lagging": "writes that some servers lack",
    "items_lagging": "items that some servers lack",
    "messages_lagging": "messages that some servers lack",
    "orders_lagging": "orders that some servers lack",
    "events_lagging": "events that some servers lack",
    "orders_lost": "lost orders",
    "records_lost": "lost records",
    "writes_missing": "missing writes",
    "client_wait_max_ms": "wait for a client",
    "client_wait_mean_ms": "mean wait for a client",
    "latency_mean_ms": "mean latency",
    "latency_p99_9_ms": "latency p99.9",
    "latency_max_ms": "max latency",
    "no_answers_ms": "total outage",
    "unknown_outcomes": "unknown",
    "calls_made": "calls",
    "ok_fraction": "fraction ok",
    "in_flight_max": "in flight",
    "in_flight_mean": "mean in flight",
    "leader_overlap_ms": "time with two leaders",
    "leaders_per_term_max": "most leaders in a term",
    "first_leader_ms": "time to the first leader",
    "siblings_false": "false siblings",
    "siblings_max": "most siblings",
    "converged_ms": "time to converge",
    "anti_entropy_keys": "anti-entropy keys",
    "anti_entropy_bytes": "anti-entropy bytes",
    "rebalancing_ms": "time to rebalance",
    "deaths_false": "false deaths",
    "keys_moved_share": "fraction of keys moved",
    "stale_share": "reads missing the last write",
    "pbs_stale_share": "predicted stale reads",
    "abort_share": "abort rate",
    "nonrepeatable_reads": "non-repeatable reads",
    "blocked_max_ms": "longest time blocked",
    "events_lost": "lost events",
    "events_phantom": "phantom events",
    "events_doubled": "duplicated events",
    "doubled_messages": "duplicated messages",
    "stale_answers_share": "stale responses",
    "host_lag_p99_ms": "scheduling delay p99",
    "items_lost": "lost items",
    "items_returned": "returned items",
    "resurrected": "resurrected values",
    "oversold": "oversold items",
    "overdrawn": "overdrafts",
    "confirmed_lost": "lost confirmed writes",
    "rpo_ms": "RPO",
    "rto_ms": "RTO",
    "detection_ms": "time to detect",
}
"""Any other metric is called by the words of its identifier, without the unit."""

_UNIT_SUFFIXES = ("_ops_s", "_ms", "_s", "_share", "_bytes")


def title_of(name: str) -> str:
    """A metric's name for people, with its labels: `availability, read from eu-west-1 during crash`."""
    metric, labels = MetricName.parse(name)
    suffix = next((suffix for suffix in _UNIT_SUFFIXES if metric.endswith(suffix)), "")
    title = TITLES.get(metric) or metric.removesuffix(suffix).replace("_", " ")
    return f"{title}, {_labels_text(labels)}" if labels else title


def title_with_unit(name: str) -> str:
    """A metric's title above values that are shown without a unit: `latency p50 (ms)`."""
    unit = metric_definition(name).unit
    return title_of(name) if unit in ("count", "") else f"{title_of(name)} ({unit})"


def labels_text(labels: str) -> str:
    """Labels such as `region=eu-west-1,op=read,during=crash` in words: `read from eu-west-1 during crash`."""
    return _labels_text(MetricName.parse(f"[{labels}]").labels)


def _labels_text(labels: tuple[tuple[str, str], ...]) -> str:
    return " ".join(_label_text(*part) for part in sorted(labels, key=lambda part: part[0] != "op"))


def _label_text(label: str, value: str) -> str:
    if (label, value) == STEADY:
        return "in steady state"
    if label == "workload":
        return value
    if label in PHASES or label not in ("op", "region", "service", "fault"):
        return f"{label} {value}".strip()
    return {"op": value, "region": f"from {value}", "service": f"at {value}", "fault": f"after {value}"}[label]


def short_value(name: str, value: float) -> str:
    """A metric's value with its unit, in two or three digits."""
    return amount_text(value, metric_definition(name).unit)
