"""Completes the summaries of stored runs, in memory, so that views know only today's form.

with_users         adds what an earlier release did not store, by reading the run's history and its events.
measured_together  measures the harms of a group's runs against their *calm* run, that of the same design and seed
                   without faults. A stored summary has them against the time before its faults instead, since a run
                   knows no other run.
measured_in_group  does so for one run, whose calm run it looks up in the store.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, TypeVar

from msgspec.structs import replace

from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.define.scenario import PLACE
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.results.harms.runs import HasSummary, runs_with_summaries
from splitbrain.experiments.results.impact.runs import against_calm, with_harms
from splitbrain.experiments.results.overview.readings import DOWNTIME
from splitbrain.experiments.results.store import StoredRun, StoreError, Summary, open_run
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.summary import Effects

if TYPE_CHECKING:  # it imports numpy
    from splitbrain.experiments.measure.users.table import Table

_Run = TypeVar("_Run", bound=HasSummary)


def with_users(run: StoredRun) -> StoredRun:
    """The run with `users`, downtime, steps, commands and harms; without those for which it can't be read."""
    if (summary := run.summary) is None:
        return run
    for complete in (_with_table, _with_steps, _with_commands):
        with suppress(StoreError):
            summary = complete(run, summary)
            run = replace(run, summary=summary)
    return with_harms(run)


def _with_table(run: StoredRun, summary: Summary) -> Summary:
    """The summary with `users` in its effects, and with the downtimes among its metrics."""
    if summary.users and (DOWNTIME in summary.metrics or not summary.users.pools):
        return summary
    from splitbrain.experiments.results.overview.users import users_of  # lazy: only old runs need them
    from splitbrain.experiments.results.store.users import load_table

    table = load_table(run)
    effects = replace(summary.effects or Effects(), users=users_of(table))
    return replace(summary, effects=effects, metrics=_with_downtimes(summary.metrics, table))


def _with_downtimes(stored_metrics: Mapping[str, float], table: Table) -> dict[str, float]:
    """The metrics with the downtimes that they lack: of all users, by region, and by workload if there are several."""
    groups = table.groups()
    has_several_workloads = len({group.workload for group in groups}) > 1
    selections: set[tuple[str | None, str | None]] = set()  # a region and a workload; None selects all
    for group in groups:
        selections |= {(None, None), (group.region, None)}
        if has_several_workloads:
            selections |= {(None, group.workload), (group.region, group.workload)}
    metrics = dict(stored_metrics)
    for region, workload in sorted(selections, key=str):
        name = MetricName(DOWNTIME).with_labels(region=region, workload=workload)
        if str(name) in metrics:
            continue
        selected = table.groups(region, workload)
        downtime_ms = table.downtime_ms(selected)
        if downtime_ms is not None:
            metrics[str(name)] = downtime_ms
            if table.is_lower_bound(selected):
                metrics[str(name._replace(metric="downtime_is_bound"))] = 1
    return metrics


def _with_steps(run: StoredRun, summary: Summary) -> Summary:
    """The summary with a record of each step that was skipped."""
    effects = summary.effects
    if effects is None or effects.steps is not None or not run.plan.chaos:
        return summary
    if effects.injected and not effects.remarks:  # each skipped step left a remark, so most runs need not be read
        return summary
    from splitbrain.experiments.results.judge.released_steps import released_records  # lazy: only old runs need them
    from splitbrain.experiments.results.store.recorded import recording_of

    return replace(summary, effects=replace(effects, steps=released_records(run.plan, recording_of(run))))


def _with_commands(run: StoredRun, summary: Summary) -> Summary:
    """The summary with the outcomes of the operator's commands, and with their titles and bars in its timeline."""
    effects = summary.effects
    if effects is None or effects.commands is not None or not run.plan.chaos:
        return summary
    from splitbrain.experiments.define.plan.fault_traits import gives_commands  # lazy: only old runs need it

    if not gives_commands(run.plan):
        return summary
    from splitbrain.experiments.measure.recording.fault_hits import hits  # lazy: as above
    from splitbrain.experiments.measure.recording.final_phase import before_final_wait
    from splitbrain.experiments.results.overview.command_records import command_records
    from splitbrain.experiments.results.overview.fault_bars import with_faults
    from splitbrain.experiments.results.store.recorded import recording_of

    recording = recording_of(run)
    effects = replace(effects, commands=command_records(run.plan, recording))
    if effects.timeline is not None:
        measured = before_final_wait(recording)
        effects = replace(effects, timeline=with_faults(effects.timeline, measured, list(hits(measured))))
    return replace(summary, effects=effects)


def measured_together(runs: Sequence[_Run]) -> list[_Run]:
    """The runs of a group, each with its harms against its calm run. A command calls this once for all its tables."""
    summaries = (summary for _, summary in against_calm(runs_with_summaries(runs)))
    return [replace(run, summary=next(summaries)) if run.summary else run for run in runs]  # type: ignore[type-var]


def group_with_harms(runs: Sequence[StoredRun]) -> list[StoredRun]:
    """`measured_together` for runs of any release. In this order, the record of an old run is read only once."""
    return list(map(with_harms, measured_together(runs)))


def measured_in_group(run: StoredRun) -> StoredRun:
    """A run of any release with its harms. Without a calm run in its store, they are against the time before."""
    measured_run, *_ = measured_together([run, *calm_runs_of(run)])
    return with_harms(measured_run)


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
