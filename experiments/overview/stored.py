"""Gives the summary of an earlier release's run what users saw, from its history."""

from itertools import product

from msgspec.structs import replace

from splitbrain.experiments.harms.runs import with_harms
from splitbrain.experiments.metric_name import MetricName
from splitbrain.experiments.overview.readings import DOWNTIME
from splitbrain.experiments.store import StoredRun, StoreError
from splitbrain.experiments.store.summary import Effects


def with_users(run: StoredRun) -> StoredRun:
    """The run with `users`, downtime, steps and harms in its summary; unchanged if it has them, or can't be read."""
    return with_harms(_with_steps(_with_table(run)))


def _with_steps(run: StoredRun) -> StoredRun:
    """Add the skipped steps. Each left a remark, so most runs need not be read."""
    summary = run.summary
    if summary is None or (effects := summary.effects) is None or effects.steps is not None:
        return run
    if not run.plan.chaos or (effects.injected and not effects.remarks):
        return run
    from splitbrain.experiments.judge.step_records import released_records  # lazy: only old runs need them
    from splitbrain.experiments.store.recorded import recording_of

    try:
        steps = released_records(run.plan, recording_of(run))
    except StoreError:
        return run
    return replace(run, summary=replace(summary, effects=replace(effects, steps=steps)))


def _with_table(run: StoredRun) -> StoredRun:
    summary = run.summary
    users = summary.users if summary else None
    if summary is None or (users and (not users.pools or DOWNTIME in summary.metrics)):
        return run
    from splitbrain.experiments.overview.users import users_of  # lazy: only old runs need them
    from splitbrain.experiments.store.users import load_table

    try:
        table = load_table(run)
    except StoreError:
        return run
    groups = table.groups()
    is_apart = len({group.workload for group in groups}) > 1
    places = {
        place for one in groups for place in product((None, one.region), (None, one.workload if is_apart else None))
    }
    metrics = dict(summary.metrics)
    for region, workload in sorted(places, key=str):
        name, own = MetricName(DOWNTIME).with_labels(region=region, workload=workload), table.groups(region, workload)
        if str(name) not in metrics and (time_ms := table.downtime_ms(own)) is not None:
            metrics[str(name)] = time_ms
            if table.is_lower_bound(own):
                metrics[str(name._replace(metric="downtime_is_bound"))] = 1
    effects = replace(summary.effects or Effects(), users=users_of(table))
    return replace(run, summary=replace(summary, effects=effects, metrics=metrics))
