"""What a run's summary would say without the machine's lag. `machine_lag.py` has measured that lag."""

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.results.store.summary import Expected, Summary

EXPLAINS = 0.5  # lag explains a wait, a harm or a change if it can account for this share of it


def has_lag(summary: Summary) -> bool:
    """Whether the machine's lag may have delayed any request."""
    return summary.was_late or (summary.impact is not None and bool(summary.impact.lag_factors))


def lost_throughput_to_lag(summary: Summary) -> bool:
    """Whether lag explains the time of a closed loop's clients, however short each of their waits was."""
    factors = summary.impact.lag_factors if summary.impact else {}
    return 1 - factors.get("throughput_ops_s", 1) >= EXPLAINS


def metrics_without_lag(summary: Summary) -> dict[str, float]:
    """The best that the metrics could have been. A late run lacks those on which its lag has an unknown effect."""
    factors = summary.impact.lag_factors if summary.impact else {}
    metrics = {}
    for name, value in summary.metrics.items():
        if factor := factors.get(MetricName.parse(name).metric):
            metrics[name] = value / factor
        elif not summary.was_late or metric_definition(name).is_anomaly:
            metrics[name] = value
    return metrics


def is_unmet_by_lag(summary: Summary, line: Expected) -> bool:
    """Whether an expectation fails, and might hold without the lag."""
    if line.holds is not False or not has_lag(summary):
        return False
    holds, _ = expect.judge(expect.parse(line.text), metrics_without_lag(summary), summary.verdicts)
    return holds is not False
