"""Measures a run that was stopped before it was summed up. That happens in memory, each time that it is read."""

from msgspec.structs import replace

from splitbrain.experiments.results.impact.checks_and_doubles import with_doubles
from splitbrain.experiments.results.store import StoredRun, Summary, load_recording

OF_TRAFFIC = ("messages_", "bytes_sent", "host_lag_")
"""How the metrics begin that need the totals which hosts record at their orderly end."""


def with_metrics(run: StoredRun) -> StoredRun:
    """The run with the built-in metrics of its recording, if it was stopped without any. Raises StoreError.

    It keeps its state, and gets no verdicts. Its own code is not executed, even if it is trusted.
    """
    summary = run.stored_summary
    if run.state in ("running", "complete") or (summary is not None and summary.metrics):
        return run
    from splitbrain.experiments.measure.metrics import measure_with_reasons, storable  # lazy: few runs were stopped
    from splitbrain.experiments.measure.recording.services import by_service  # lazy: as above

    recording = load_recording(run.path)
    if not recording.history:
        return run
    measured, no_value = measure_with_reasons(recording, by_service(recording))
    metrics = storable(measured)
    if not recording.traffic.sent:
        metrics = {name: value for name, value in metrics.items() if not name.startswith(OF_TRAFFIC)}
    summary = replace(summary or _unjudged(run), metrics=metrics, no_value=no_value)
    return replace(run, summary=with_doubles(summary))


def _unjudged(run: StoredRun) -> Summary:
    """The summary that a run which was cut off would have got, had it been interrupted before its checks."""
    plan = run.plan
    return Summary(
        run=run.origin.run,
        dir=str(run.path),
        experiment=plan.experiment,
        variant=plan.variant,
        fabric=plan.fabric,
        seed=plan.seed,
        params=plan.params,
        digest=None,
        interrupted=True,
    )
