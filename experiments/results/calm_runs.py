"""Measures the harms of runs against their *calm* run, that of the same design and seed without faults.

A stored summary has them against the time before its faults instead, since a run knows no other run.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.define.scenario import PLACE
from splitbrain.experiments.results.harms.runs import HasSummary, runs_with_summaries
from splitbrain.experiments.results.impact.runs import against_calm
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun, StoreError, Summary
from splitbrain.experiments.results.store.index import entries


def measured_together[R: HasSummary](runs: Sequence[R]) -> list[R]:
    """The runs of a group, each with its harms against its calm run. A command calls this once for all its tables."""
    summaries = (summary for _, summary in against_calm(runs_with_summaries(runs)))
    return [replace(run, summary=next(summaries)) if run.summary else run for run in runs]  # type: ignore[type-var]


def measured_in_group(run: StoredRun) -> StoredRun:
    """A run with its harms against the calm run in its store. Without one, they stay against the time before."""
    measured_run, *_ = measured_together([run, *calm_runs_of(run)])
    return measured_run


def with_harms_of(run: StoredRun, measured: Summary | None) -> StoredRun:
    """A run as it was opened, except that it has the harms of a summary that was measured against the calm run."""
    if run.stored_summary is None or measured is None:
        return run
    return replace(run, summary=replace(run.stored_summary, impact=measured.impact))


def calm_runs_of(run: StoredRun) -> list[StoredRun]:
    """The runs without faults that have a run's group, variant and seed; none if its store can't be read."""
    if not scenario_of(run.plan) or not run.origin.group:
        return []
    store = run.path.parent
    wanted = (run.origin.group, run.plan.variant, run.plan.seed)
    candidates = []
    try:
        for entry in entries(store):
            if (entry.group, entry.variant, entry.seed) == wanted and PLACE not in entry.matrix:
                candidates.append(open_run(store / entry.folder))
    except StoreError:
        return []
    return [other for other in candidates if scenario_of(other.plan) and not other.plan.chaos]
