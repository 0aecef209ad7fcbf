"""Continues the scenarios that an interrupt has left incomplete."""

from collections.abc import Collection, Sequence
from operator import attrgetter
from pathlib import Path

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.programs import with_clock
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.groups import ID, has_finished, sweep_of
from splitbrain.experiments.results.store.index import Entry, entries
from splitbrain.experiments.results.store.input_files import Snapshot
from splitbrain.experiments.results.store.inputs import OF_OTHER_RELEASE, Build, Standing, outdated_since, standing
from splitbrain.experiments.run.beginning import Begun
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.run.stored_sweeps import PlanIndex


def continued(
    new: Begun, plans: Sequence[Plan], store: Path, *, inputs: Snapshot | None, running: Collection[str]
) -> Begun:
    """The interrupted group if its runs stand, or else the new one. Raises StoreError."""
    complete = _of_latest_group(plans, store)
    if not complete or complete[0].group in running:
        return new
    group = complete[0].group
    if inputs and (outdated := outdated_since(store, group, inputs)):
        return new._replace(notes=outdated.notes(f"group {group}"))
    if has_finished(store, complete):
        return new
    if is_of_other_release(open_run(store / complete[0].folder)):
        return new._replace(notes=OF_OTHER_RELEASE.notes(f"group {group}"))
    runs = PlanIndex(plans).complete_runs(group, store)
    if len(runs) < len(complete):
        return new._replace(notes=(f"group {group} is not continued: its settings changed",))
    stored = standing_of(runs.values(), inputs)
    if not stored.stands:
        return new._replace(notes=stored.notes(f"group {group}"))
    finished = {
        index: Finished(
            path=run.path, plan=with_clock(plans[index], "virtual"), summary=run.summary, recording=None, is_reused=True
        )
        for index, run in runs.items()
        if run.summary is not None
    }
    continuing = f"continuing group {group}, which has {len(runs)} of {len(plans)} runs"
    return Begun(group, finished, (continuing,))


def _of_latest_group(plans: Sequence[Plan], store: Path) -> list[Entry]:
    """The complete runs of the latest group of this experiment and size that is no sweep."""
    wanted = (plans[0].experiment, len(plans))
    of_run = (entry for entry in entries(store) if ID.fullmatch(entry.group) and not sweep_of(entry.group))
    similar = [entry for entry in of_run if (entry.experiment, entry.group_size) == wanted]
    if not similar:
        return []
    group = max(similar, key=attrgetter("created_ns")).group
    return [entry for entry in similar if entry.group == group and entry.state == "complete"]


def is_of_other_release(run: StoredRun) -> bool:
    """Whether another release or revision made a run, so that its group must not get runs of this one."""
    return run.plan.revision != REVISION or _build_of(run).is_other_release


def standing_of(runs: Collection[StoredRun], inputs: Snapshot | None) -> Standing:
    """`standing` for one or more runs of an interrupted group."""
    if any(map(is_of_other_release, runs)):
        return OF_OTHER_RELEASE
    first = next(iter(runs))
    return standing(first.path.parent, first.origin.group, inputs, builds=map(_build_of, runs), is_finished=False)


def _build_of(run: StoredRun) -> Build:
    return Build(run.origin.versions.get("splitbrain"), run.origin.sources)
