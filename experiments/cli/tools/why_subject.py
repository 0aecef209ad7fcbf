"""Finds the cell or the run that `splitbrain why` is asked about, with its harms and its experiment file."""

import os
from collections.abc import Mapping, Sequence
from pathlib import Path

from msgspec.structs import replace

from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.experiments.cli.kept_code import use_kept_code
from splitbrain.experiments.cli.show_group import cell_and_run, gravest_cell_in
from splitbrain.experiments.cli.tools.why_advice import NO_RERUN, Subject
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import require
from splitbrain.experiments.define.plan.repeatable import why_no_changes, why_not_repeatable
from splitbrain.experiments.define.plan.scenarios import design_of, row_title, scenario_of
from splitbrain.experiments.define.scenario import title_at
from splitbrain.experiments.define.selection import only_name
from splitbrain.experiments.define.spec.catalogue import experiment_file
from splitbrain.experiments.pipeline.design_cells import DesignCells
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.folder import EXPERIMENT
from splitbrain.experiments.results.store.naming import some
from splitbrain.experiments.results.survival.builder import table_of
from splitbrain.experiments.results.survival.table import Place, Survival
from splitbrain.experiments.run.kept_code import folder_of
from splitbrain.experiments.run.request import Changes, load_changed, overrides, plans_of
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.debug.advice.design import Plans, design_in, is_calm_for
from splitbrain.experiments.tools.debug.advice.reruns import Reruns
from splitbrain.experiments.tools.debug.advice.trials import measure
from splitbrain.experiments.views.periods.final_state import final_statements
from splitbrain.experiments.views.tables.table import HarmCell


def of_run(plan: Plan, target: str, store: Path, changes: Changes, reruns: Reruns) -> Subject:
    """A plan that the simulator can repeat."""
    folder = folder_of(target, store)
    file = folder / EXPERIMENT if folder else experiment_file(Path(target))
    subject = _subject(plan, HarmCell((Statement(NO_RERUN, "unknown"),)), file, None if folder else overrides(changes))
    plans = subject.design.plans if subject.design else None
    measured = measure(plans or Plans(plan), [plan.seed], reruns, "to find its impact")
    return subject._replace(cell=measured.faulty) if measured else subject


def of_cell(target: str, runs: Sequence[StoredRun], store: Path, changes: Changes, reruns: Reruns) -> Subject:
    """A cell of the target's `stored_runs`, or else of a file's. Raises BadRequest, InvalidFile or StoreError."""
    file = experiment_file(Path(target))
    if not runs and os.path.isfile(file):
        use_kept_code(file, store)  # it may be a stored run's copy
        return _of_file(file, changes, reruns)
    variant, scenario = only_name("--variant", changes.variant), only_name("--scenario", changes.scenario)
    runs = runs or find_runs(store, target)  # which has the error for an unknown name
    if scenario is None:
        variant, scenario = gravest_cell_in(target, runs, variant)
    table, run = cell_and_run(target, runs, variant, scenario)
    place = next(one for row in table.rows for one in row.cells[0].places if one.shown[1].run == run.origin.run)
    if why_no_changes(run.plan) or not (place.design_cell.topics or any(final_statements(place.runs))):
        return _subject(run.plan, _cell(table, place), None, None)._replace(plan=None)
    use_kept_code(run.path, store)
    request = plans_of(str(run.path), store, Changes(fabric=SIMULATOR))
    subject = _subject(request.plans[0], _cell(table, place), run.path / EXPERIMENT, None)
    return subject._replace(originals=request.originals)


def _of_file(file: Path, changes: Changes, reruns: Reruns) -> Subject:
    """Run a scenario at each of its places, and take the worst, as the table does."""
    _, chosen = load_changed(file, changes)
    if len(designs := dict.fromkeys(map(design_of, chosen))) > 1:
        raise BadRequest(f"{file} has several designs: {some(designs)}; choose one with --variant, or --set its matrix")
    require(chosen[0], "repeat", "why", "run the file, and give `why` the group")
    _, every = load_changed(file, replace(changes, scenario=None))
    plans = [one for one in every if one in chosen or is_calm_for(one, chosen[-1])]
    runs = []
    for ended in reruns.of(plans, "the scenario at each of its targets"):
        if isinstance(ended, Exception):
            raise ended
        runs.append(ended)
    table = table_of({design_of(chosen[0]): runs})
    place = table.rows[-1].cells[0].gravest
    assert place  # since the scenario has run
    return _subject(place.shown[0], _cell(table, place), file, overrides(changes))


def _cell(table: Survival, place: Place) -> HarmCell:
    """The table has one design."""
    return DesignCells(table.runs).under_faults(place.runs)


def _subject(plan: Plan, cell: HarmCell, file: Path | None, sets: Mapping[str, str] | None) -> Subject:
    title = design_of(plan)
    if scenario := scenario_of(plan):
        title += f", {title_at(row_title([plan]), scenario.place)}"
        if scenario.places_in_all:
            title += f" (not all of its {scenario.places_in_all:,} targets were tried)"
    if reason := why_no_changes(plan):
        return Subject(title, cell, None, reason, plan=None if why_not_repeatable(plan) else plan)
    # A stored run's copy must not be a link, as in `plans_of`.
    is_readable = file is not None and file.is_file() and (sets is not None or not file.is_symlink())
    return Subject(title, cell, design_in(file, plan, sets) if file and is_readable else None, plan=plan)
