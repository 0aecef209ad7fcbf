"""Notes beside figures: what each one leaves out."""

from collections.abc import Iterator, Mapping, Sequence

from splitbrain.actors.workload import Workload
from splitbrain.experiments.metrics import METRICS, SERVICE, Recovery
from splitbrain.experiments.recording.fault_hits import Hit
from splitbrain.experiments.report.words import duration, references
from splitbrain.experiments.store.summary import Effects

SERVED = ("availability", "uptime", "throughput_ops_s", "ok", "unanswered")
"""Metrics in which too few clients look like a cluster that does not answer."""
NAMED = 4  # metrics in a line


def caveats(text: str, metrics: Mapping[str, float | None]) -> Iterator[str]:
    """Notes on the figures that an expectation names, given all metrics of the run."""
    for one in references(text):
        if one.name not in METRICS:
            continue
        unsent = metrics.get(f"unsent{one.labels}") or metrics.get("unsent")
        if one.name in SERVED and unsent:
            yield (
                f"{unsent:,.0f} operations were never sent, as all clients were busy: "
                "with more `clients` they might have been answered"
            )
        lost = metrics.get(f"unanswered{one.labels}")
        if one.name.startswith("latency_") and lost:
            yield f"{lost:,.0f} operations that got no answer or an error are left out"
        unrecovered = metrics.get(f"unrecovered{one.labels}")
        if one.name.startswith("recovery_") and unrecovered:
            yield f"after {unrecovered:,.0f} of the faults operations did not go well again before the end"


def of_latencies(metrics: Mapping[str, float | None], effects: Effects | None = None) -> str:
    """A note on the operations that the latencies of a run leave out; empty if there are none."""
    lost, every = metrics.get("unanswered"), (metrics.get("operations") or 0) + (metrics.get("unsent") or 0)
    if not lost:
        return ""
    note, errors = f"latencies leave out {lost:,.0f} of {every:,.0f} operations", effects.errors if effects else None
    if not errors:
        return f"{note}, which got no answer{' or an error' if errors is None else ''}"
    parts = [f"{count:,} ended with {error}" for error, count in errors.items()]
    silent = lost - sum(errors.values())
    return f"{note}: {', '.join(parts)}" + (f", {silent:,.0f} got no answer" if silent > 0 else "")


def of_missing_values(no_value: Mapping[str, str], *, labelled: bool = False) -> list[str]:
    """A line for each reason why metrics have no value, with their names.

    Args:
        labelled: name all labelled forms, not only those of a whole service; but none with its metric's own reason.
    """
    by_reason: dict[str, list[str]] = {}
    for name, reason in no_value.items():
        metric, _, labels = name.partition("[")
        is_shown = labelled or (labels.startswith(f"{SERVICE}=") and "," not in labels)
        if name == metric or (is_shown and no_value.get(metric) != reason):
            by_reason.setdefault(reason, []).append(name)
    return [f"no value for {_first_of(names)}: {reason}" for reason, names in by_reason.items()]


def _first_of(names: Sequence[str]) -> str:
    return (
        ", ".join(names)
        if len(names) <= NAMED
        else f"{', '.join(names[: NAMED - 1])} and {len(names) - NAMED + 1} more"
    )


def of_recoveries(workloads: Sequence[Workload], recoveries: Sequence[Recovery], hits: Sequence[Hit]) -> str:
    """A note that recoveries include the time for which clients stay with a server that is down; empty if none do."""
    patience_ns = min((_patience_ns(one) for one in workloads), default=0)
    felled = zip(recoveries, hits, strict=True)
    nearly_ns = patience_ns * 0.9  # the wait began with the request, which may have been sent before the fault
    if not any(row.recovery_ns >= nearly_ns and hit.nodes and not row.open for row, hit in felled):
        return ""
    return (
        f"recovery counts the wait for a silent server, which clients leave after {duration(patience_ns)} "
        "(`timeout` and `retry` of the workload)"
    )


def _patience_ns(workload: Workload) -> int:
    """How long a client waits for one server."""
    return workload.retry.after_ns if workload.retry.attempts > 1 else workload.timeout_ns
