"""Gives a stored run its metrics, even if it was stopped before it was summed up. Its files stay as they are."""

from msgspec.structs import replace

from splitbrain.experiments.results.impact.checks_and_doubles import with_doubles
from splitbrain.experiments.results.store import StoredRun, Summary


def with_metrics(run: StoredRun) -> StoredRun:
    """The run with today's metrics in its `stored_summary`. That costs less than `summary`, which has the harms too.

    A run that was stopped without any gets those of its recording. It keeps its state, and gets no verdicts. Its own
    code is not executed, even if it is trusted.

    Raises: StoreError if such a run's recording can't be read.
    """
    summary = run.stored_summary
    if summary is not None and summary.has_old_metrics:
        from splitbrain.experiments.results.store.other_releases import corrected  # lazy: few runs are old

        return replace(run, summary=corrected(run.path, summary))
    if run.state in ("running", "complete") or (summary is not None and summary.metrics):
        return run
    from splitbrain.experiments.results.store.other_releases import measured_anew  # lazy: few runs were stopped

    measured = measured_anew(run.path, summary or _unjudged(run))
    return replace(run, summary=with_doubles(measured)) if measured.metrics else run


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
