"""Continues the scenarios that an interrupt has left incomplete."""

from collections.abc import Collection, Iterator, Sequence
from operator import attrgetter
from pathlib import Path

import msgspec

from splitbrain.cluster.user_class import is_current
from splitbrain.experiments.define import defaults
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.programs import with_clock
from splitbrain.experiments.define.spec.document import read_tree
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.results.store import StoredRun, StoreError, open_run
from splitbrain.experiments.results.store.folder import EXPERIMENT
from splitbrain.experiments.results.store.groups import ID, has_finished, sweep_of
from splitbrain.experiments.results.store.index import Entry, entries
from splitbrain.experiments.results.store.input_files import Snapshot
from splitbrain.experiments.results.store.inputs import Build, Standing, outdated_by, outdated_since, standing
from splitbrain.experiments.results.store.user_code import kept_code
from splitbrain.experiments.run.beginning import Begun
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.run.request import Changes, RunRequest, load_changed
from splitbrain.experiments.run.stored_sweeps import PlanIndex


def continued(new: Begun, changes: Changes, store: Path, *, inputs: Snapshot | None, running: Collection[str]) -> Begun:
    """The interrupted group if its runs stand, or else the new one. Raises StoreError, InvalidFile or BadRequest."""
    complete = _of_latest_group(new.request.plans, store)
    if not complete or complete[0].group in running:
        return new
    group = complete[0].group
    if inputs and (outdated := outdated_since(store, group, inputs)):
        return new._replace(notes=outdated.notes(f"group {group}"))
    if has_finished(store, complete):
        return new
    plans = _plans_as_begun(new.request, changes, open_run(store / complete[0].folder))
    runs = PlanIndex(plans).complete_runs(group, store)
    if len(runs) < len(complete) or len(plans) != len(new.request.plans):
        return new._replace(notes=(f"group {group} is not continued: its settings changed",))
    stored = standing_of(runs.values(), inputs)
    notes = stored.notes(f"group {group}")
    if not stored.stands:
        return new._replace(notes=notes)
    if plans is not new.request.plans:
        notes += (f"the group keeps defaults {plans[0].revision}, with which it began",)
    finished = {
        index: Finished(
            path=run.path, plan=with_clock(plans[index], "virtual"), summary=run.summary, recording=None, is_reused=True
        )
        for index, run in runs.items()
        if run.summary is not None
    }
    continuing = f"continuing group {group}, which has {len(runs)} of {len(plans)} runs"
    return Begun(group, new.request._replace(plans=plans), finished, (continuing, *notes))


def _of_latest_group(plans: Sequence[Plan], store: Path) -> list[Entry]:
    """The complete runs of the latest group of this experiment and size that is no sweep."""
    wanted = (plans[0].experiment, len(plans))
    of_run = (entry for entry in entries(store) if ID.fullmatch(entry.group) and not sweep_of(entry.group))
    similar = [entry for entry in of_run if (entry.experiment, entry.group_size) == wanted]
    if not similar:
        return []
    group = max(similar, key=attrgetter("created_ns")).group
    return [entry for entry in similar if entry.group == group and entry.state == "complete"]


def _plans_as_begun(request: RunRequest, changes: Changes, run: StoredRun) -> list[Plan]:
    """The plans with the defaults of a run from before an upgrade, unless the user chose some, then or now."""
    first, number = request.plans[0], run.plan.revision
    if request.file is None or number == first.revision or not _build_of(run).is_other_release:
        return request.plans
    if defaults.KEY in (*first.params, *read_extended(request.file).keys, *read_tree(run.path / EXPERIMENT).keys):
        return request.plans
    pinned = msgspec.structs.replace(changes, sets=(*changes.sets, f"{defaults.KEY}={number}"))
    return [
        msgspec.structs.replace(plan, params={key: value for key, value in plan.params.items() if key != defaults.KEY})
        for plan in load_changed(request.file, pinned)[1]
    ]


def standing_of(runs: Collection[StoredRun], inputs: Snapshot | None) -> Standing:
    """`standing` for one or more runs of an interrupted group. Raises StoreError if one is damaged."""
    if changed := {Path(path).name for run in runs if not run.origin.sources for path in _changed_code(run)}:
        return outdated_by(sorted(changed))
    first = next(iter(runs))
    return standing(first.path.parent, first.origin.group, inputs, builds=map(_build_of, runs), is_finished=False)


def _build_of(run: StoredRun) -> Build:
    return Build(run.origin.versions.get("splitbrain"), run.origin.sources)


def _changed_code(run: StoredRun) -> Iterator[str]:
    """The changed files among the few that earlier releases recorded: Python files and programs."""
    from splitbrain.experiments.run.program_hashes import changed_programs  # lazy: only after an upgrade

    try:
        code = kept_code(run.path)
    except (OSError, msgspec.DecodeError, UnicodeDecodeError) as error:
        raise StoreError(f"{run.path} is damaged: {error}") from error
    if code is not None:
        yield from (source.path for source in (*code.files, *code.modules.values()) if not is_current(source))
    yield from changed_programs(run.path)
