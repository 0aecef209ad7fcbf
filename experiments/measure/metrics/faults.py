"""Metrics of faults: recovery times."""

from collections.abc import Callable

from splitbrain.experiments.measure.metrics.sample import Metric, Sample, in_ms
from splitbrain.experiments.measure.percentiles import percentile

BY = ("fault",)
RECOVERY = (
    "time from a fault's injection until clients get responses again. At least one operation scheduled after the "
    "injection must be answered, and each client node must get a response after the point at which its uptime is "
    "furthest behind 90% of its steady-state uptime"
)
UNRECOVERED = "faults whose recovery time is only a lower bound, because the run ended too soon"
CUT_SHORT = "those of `unrecovered` during whose recovery another fault began"


def _recovery_ms(per_mille: int) -> Callable[[Sample], float | None]:
    return lambda sample: in_ms(percentile(sample.recoveries_ns, per_mille))


def _unrecovered(sample: Sample) -> int | None:
    return sum(row.open for row in sample.recoveries) if sample.recoveries else None


def _cut_short(sample: Sample) -> int | None:
    if not sample.recoveries:
        return None
    last_ns = max(fault.injected_ns for fault in sample.recording.faults)
    return sum(row.open and row.injected_ns < last_ns for row in sample.recoveries)


def _injected(sample: Sample) -> int:
    return sum(sample.fault in (None, fault.fault) for fault in sample.recording.faults)


FAULTS = (
    Metric(
        "recovery_p50_ms",
        "ms",
        "median recovery time over the faults; see `recovery_max_ms`",
        _recovery_ms(500),
        "lower",
        0.1,
        labels=BY,
    ),
    Metric(
        "recovery_p99_ms",
        "ms",
        "99th percentile of the recovery times; see `recovery_max_ms`",
        _recovery_ms(990),
        "lower",
        0.1,
        labels=BY,
    ),
    Metric(
        "recovery_max_ms",
        "ms",
        f"longest {RECOVERY}",
        _recovery_ms(1000),
        "lower",
        0.2,
        labels=BY,
        more="A recovery counts once ten responses, or a second, have followed it. If the next fault interrupts it, it "
        "ends with the recovery from that fault. It includes the wait for the next operation and a client's `timeout`; "
        "`reelection_max_ms` measures an election alone.",
    ),
    Metric("unrecovered", "count", UNRECOVERED, _unrecovered, "lower", labels=BY),
    Metric("recoveries_cut_short", "count", CUT_SHORT, _cut_short, "lower", labels=BY),
    Metric("faults_injected", "count", "injections", _injected, labels=BY, of_run=True),
)
