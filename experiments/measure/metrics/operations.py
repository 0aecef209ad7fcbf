"""Metrics of operations: outcomes, throughput, latency, availability."""

from collections.abc import Callable

from splitbrain.actors.programs.lines import ProgramFailed
from splitbrain.experiments.measure.metrics.client_waits import CLIENT_WAITS
from splitbrain.experiments.measure.metrics.phases import PHASE_LABELS
from splitbrain.experiments.measure.metrics.sample import MS, SECOND, Metric, Sample, in_ms

P99_NEEDS = 100  # values; with fewer the 99th percentile is the largest, which a latency of operations allows
P99_9_NEEDS = 1_000
P95 = "latency_p95_ms"
BY = ("region", "op", "workload")
IN_PHASES = (*BY, *PHASE_LABELS)
PER_MILLE_IN_PHASES = {"latency_p50_ms": 500, P95: 950, "latency_p99_ms": 990, "latency_max_ms": 1000}
PER_MILLE = PER_MILLE_IN_PHASES | {"latency_p90_ms": 900, "latency_p99_9_ms": 999}
LATENCIES = (*PER_MILLE, "latency_mean_ms", "latency_p99_rebalancing_ms", "sale_latency_p50_ms")
"""The metrics that describe only the responses, so that failed requests could improve them."""
LATENCY = "latency of the answered operations"


def _throughput(sample: Sample) -> float | None:
    seconds = sample.measured_s()
    return sample.timed.oks / seconds if seconds > 0 else None


def _in_flight_mean(sample: Sample) -> float | None:
    seconds = sample.measured_s()
    return sample.of_all.in_flight(sample.region, sample.function).open_ns / SECOND / seconds if seconds > 0 else None


def _latency_mean_ms(sample: Sample) -> float | None:
    mean_ns = sample.counted.latency_mean_ns
    return None if mean_ns is None else mean_ns / MS


def _latency_ms(per_mille: int, at_least: int = 1) -> Callable[[Sample], float | None]:
    return lambda sample: in_ms(sample.counted.latency_ns(per_mille, at_least=at_least))


def scheduled(sample: Sample) -> int:
    """The operations that were due, whether or not a client was free to send them."""
    return sample.counted.total + len(sample.unsent)


def failed(sample: Sample) -> int:
    """Those of them that got no valid response."""
    return scheduled(sample) - sample.counted.answered


def _ok_fraction(sample: Sample) -> float | None:
    is_of_programs = ProgramFailed in (sample.recording.system_events or ())
    return sample.counted.count("ok") / sample.counted.total if is_of_programs and sample.counted.total else None


OPERATIONS = (
    Metric("operations", "count", "scheduled operations, with those that were never sent", scheduled, labels=IN_PHASES),
    Metric(
        "ok",
        "count",
        "operations that got a valid response, and ended with ok",
        lambda sample: sample.counted.succeeded,
        "higher",
        0.05,
        labels=BY,
    ),
    Metric(
        "failed",
        "count",
        "scheduled operations that got no valid response: they timed out, ended with an error, or were never sent. A "
        "failed compare-and-set and a service's own refusal are valid responses",
        failed,
        "lower",
        0.1,
        labels=IN_PHASES,
    ),
    Metric(
        "rejected",
        "count",
        "operations that a server rejected without executing them, as with Busy but not Refused",
        lambda sample: sample.counted.rejected,
        "lower",
        0.1,
        labels=BY,
    ),
    Metric(
        "unknown_outcomes",
        "count",
        "operations that may or may not have taken effect",
        lambda sample: sample.counted.count("info"),
        "lower",
        0.1,
        labels=BY,
    ),
    Metric(
        "unsent",
        "count",
        "operations that were never sent, because all clients were busy until their timeout",
        lambda sample: len(sample.unsent),
        "lower",
        0.1,
        labels=("region", "workload"),
        more="Such an operation has no function yet. Under the label `op` of other metrics, a client node's n-th "
        "unsent operation counts with the function of the n-th operation that the node sent.",
    ),
    *CLIENT_WAITS,
    Metric(
        "retries",
        "count",
        "retries after a missing response, by clients; for a service, by other services too",
        lambda sample: sample.counts.retries,
        "lower",
        0.1,
    ),
    Metric(
        "in_flight_max",
        "count",
        "most operations that were open at once after the warm-up",
        lambda sample: sample.of_all.in_flight(sample.region, sample.function).in_flight_max,
        "lower",
        0.1,
        labels=("workload",),
    ),
    Metric(
        "in_flight_mean",
        "count",
        "mean number of open operations, and so of connections in use, in the measured time",
        _in_flight_mean,
        "lower",
        0.05,
        labels=BY,
    ),
    Metric(
        "throughput_ops_s",
        "ops/s",
        "operations that ended with ok in the measured time or the phase, per second",
        _throughput,
        "higher",
        0.05,
        labels=IN_PHASES,
    ),
    Metric("latency_mean_ms", "ms", f"mean {LATENCY}", _latency_mean_ms, "lower", 0.05, labels=BY),
    Metric("latency_p50_ms", "ms", f"median {LATENCY}", _latency_ms(500), "lower", 0.05, labels=IN_PHASES),
    Metric("latency_p90_ms", "ms", f"90th percentile {LATENCY}", _latency_ms(900), "lower", 0.05, labels=BY),
    Metric(
        P95,
        "ms",
        f"95th percentile {LATENCY}",
        _latency_ms(950),
        "lower",
        0.05,
        labels=IN_PHASES,
    ),
    Metric(
        "latency_p99_ms",
        "ms",
        f"99th percentile {LATENCY}",
        _latency_ms(990),
        "lower",
        0.1,
        labels=IN_PHASES,
    ),
    Metric(
        "latency_p99_9_ms",
        "ms",
        f"99.9th percentile {LATENCY}; needs at least 1,000 of them",
        _latency_ms(999, P99_9_NEEDS),
        "lower",
        0.1,
        labels=BY,
    ),
    Metric("latency_max_ms", "ms", f"highest {LATENCY}", _latency_ms(1000), "lower", 0.2, labels=IN_PHASES),
    Metric(
        "ok_fraction",
        "share",
        "for programs, the fraction of the sent operations that ended with ok",
        _ok_fraction,
        "higher",
        0.005,
    ),
    Metric(
        "uptime",
        "share",
        "fraction of the time in which client nodes were up. A node is up while its most recently scheduled operation "
        "is one that gets a response, except in gaps of a second or more without any response",
        lambda sample: sample.timed.uptime,
        "higher",
        0.005,
        "absolute",
        labels=IN_PHASES,
    ),
)
