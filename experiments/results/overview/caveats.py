"""Notes shown beside metrics, on what each one leaves out."""

from collections.abc import Iterator, Mapping, Sequence

from splitbrain.actors.workload import Workload
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.measure.metric_name import MetricName, is_shown
from splitbrain.experiments.measure.metrics import METRICS, SERVICE, Recovery
from splitbrain.experiments.measure.recording.fault_hits import Hit
from splitbrain.experiments.results.store.summary import Effects
from splitbrain.experiments.text.lists import joined
from splitbrain.experiments.text.plurals import counted

SERVED = ("availability", "uptime", "throughput_ops_s", "ok", "failed")
"""Metrics in which a shortage of clients looks like an unresponsive cluster."""
NAMED = 3  # the metrics that a line names, of too many
RECOVERY_NOTE = "recovery counts the wait for a silent server"


def caveats(text: str, metrics: Mapping[str, float | None]) -> Iterator[str]:
    """Notes on the metrics that an expectation uses, given all metrics of the run."""
    # Lazy: many runs expect nothing.
    from splitbrain.experiments.measure.expect import limited_percentile
    from splitbrain.experiments.results.overview.expectations import parsed

    line = parsed(text)
    if line is None or limited_percentile(line.claim):  # such a limit leaves nothing out
        return
    for metric in line.references:
        if metric.name not in METRICS:
            continue
        unsent = metrics.get(f"unsent{metric.labels}") or metrics.get("unsent")
        if metric.name in SERVED and unsent:
            yield (
                f"{counted(round(unsent), 'operation')} {'was' if unsent == 1 else 'were'} never sent, "
                "as all clients were busy: with more `clients` they might have been answered"
            )
        failed = metrics.get(f"failed{metric.labels}")
        if metric.name.startswith("latency_") and failed and not metric.of_answers and len(line.references) == 1:
            or_unsent = ", or found no free client" if unsent else ""
            left_out = counted(round(failed), "operation")
            yield f"this leaves out {left_out} that got no response or an error{or_unsent}"


def of_latencies(metrics: Mapping[str, float | None], effects: Effects | None = None) -> str:
    """A note on the operations that the latencies of a run leave out; empty if there are none."""
    failed = metrics.get("failed")
    if not failed:
        return ""
    unsent = metrics.get("unsent") or 0
    total = metrics.get("operations") or 0
    note = f"latencies leave out {failed:,.0f} of {total:,.0f} operations"
    if effects and effects.errors is not None:
        errors = effects.errors
        no_answer = "got no response"
    else:  # the errors were not counted
        errors = {}
        no_answer = "got no response or an error"
    if not errors and not unsent:
        return f"{note}, which {no_answer}"
    clauses = [f"{count:,} ended with {_error_words(error)}" for error, count in errors.items()]
    without_reply = failed - unsent - sum(errors.values())
    if without_reply > 0:
        clauses.append(f"{without_reply:,.0f} {no_answer}")
    if unsent:
        clauses.append(f"{unsent:,.0f} found no free client")
    return f"{note}: {', '.join(clauses)}"


def _error_words(error: str) -> str:
    """An error without the prefix `failed`: the table above counts such operations as unknown, not as failed."""
    kind, _, reason = error.partition(": ")
    return f"{reason} (outcome unknown)" if kind == "failed" else error


def of_missing_values(no_value: Mapping[str, str], *, labelled: bool = False) -> list[str]:
    """A line for each reason why metrics have no value, with their names.

    Args:
        labelled: list all labelled forms, not only those per service. A form is always omitted if its reason
            is the same as that of the unlabelled metric.
    """
    by_reason: dict[str, list[str]] = {}
    for name, reason in no_value.items():
        metric, labels = MetricName.parse(name)
        is_listed = (labelled and is_shown(name)) or [label for label, _ in labels] == [SERVICE]
        if name == metric or (is_listed and no_value.get(metric) != reason):
            by_reason.setdefault(reason, []).append(name)
    return [f"no value for {joined(names, most=NAMED)}: {reason}" for reason, names in by_reason.items()]


def of_recoveries(workloads: Sequence[Workload], recoveries: Sequence[Recovery], hits: Sequence[Hit]) -> str:
    """A note that recovery times include the clients' timeout on a server that is down; empty if none does."""
    timeout_ns = min((_server_timeout_ns(workload) for workload in workloads), default=0)
    pairs = zip(recoveries, hits, strict=True)
    threshold_ns = timeout_ns * 0.9  # the wait began with the request, which may have been sent before the fault
    if not any(recovery.recovery_ns >= threshold_ns and hit.nodes and not recovery.open for recovery, hit in pairs):
        return ""
    timeout = duration_text(timeout_ns)
    return f"{RECOVERY_NOTE}, which clients leave after {timeout} (`timeout` and `retry` of the workload)"


def _server_timeout_ns(workload: Workload) -> int:
    """How long a client waits for one server."""
    return workload.retry.after_ns if workload.retry.attempts > 1 else workload.timeout_ns
