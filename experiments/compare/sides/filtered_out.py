"""Tells each side which of its runs the filters left out.

A filter on a result, such as `--ok`, keeps only the seeds and scenarios that went one way, which biases the values.

A side misses only runs of its own design. Within a group (the runs of one command), those have the same variant and
matrix point, under any scenario. In another group the same names may mean something else, so there they must have the
same *setup* (`Entry.setup`): equal settings and code. That is narrower, since a design has a setup for each scenario.
"""

from collections.abc import Collection, Sequence
from pathlib import Path

from splitbrain.experiments.compare.sides.pairing import NewestRuns, Runs, seeds_text
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.filters import RunFilter, select_entries
from splitbrain.experiments.results.store.index import Entry, entries
from splitbrain.experiments.results.store.whole_designs import design_in_group
from splitbrain.experiments.text.plurals import counted


def folders_in_scope(store: Path, filters: RunFilter, names: Sequence[str]) -> set[str]:
    """The runs that would be selected without `--where` and `--ok`, the filters that can depend on results."""
    wider = filters._replace(where=None, ok=None)
    if not names:
        return {entry.folder for entry in select_entries(store, wider)}
    return {entry.folder for name in names for entry in select_entries(store, wider, name)}


def with_filtered_out(
    store: Path, sides: Sequence[Runs], selected: Sequence[StoredRun], *, in_scope: Collection[str] = ()
) -> list[Runs]:
    """The sides, each with the number of its design's runs that are not selected, and a note on them.

    Those are runs of the side's own groups, and runs of other groups whose folders are `in_scope`.
    """
    stored = {entry.folder: entry for entry in entries(store) if entry.state == "complete"}
    selected_folders = {run.path.name for run in selected}
    unselected = [entry for entry in stored.values() if entry.folder not in selected_folders]

    noted_sides = []
    for side in sides:
        kept = [stored[run.path.name] for run in side.runs if run.path.name in stored]
        dropped_seeds = _dropped_seeds(kept, unselected, in_scope=in_scope)
        noted_sides.append(_with_note(side, dropped_seeds=dropped_seeds))
    return noted_sides


def _dropped_seeds(kept: Sequence[Entry], unselected: Sequence[Entry], *, in_scope: Collection[str]) -> list[int]:
    """The seed of each run that a side misses. A seed that was dropped under two scenarios is there twice."""
    designs_in_groups = {design_in_group(entry) for entry in kept}
    setups = {entry.setup for entry in kept}
    dropped = set()
    for entry in unselected:
        is_of_own_group = design_in_group(entry) in designs_in_groups
        is_of_other_group = entry.folder in in_scope and entry.setup in setups
        if is_of_own_group or is_of_other_group:
            dropped.add((entry.setup, entry.seed))
    dropped -= {(entry.setup, entry.seed) for entry in kept}  # a run that repeats a kept one is not missed
    return [seed for _, seed in dropped]


def _with_note(side: Runs, *, dropped_seeds: Sequence[int]) -> Runs:
    """The side with a note on what was left out. `dropped_seeds` has the seed of each such run."""
    left_out = list(side.runs.left_out) if isinstance(side.runs, NewestRuns) else []
    kept_seeds = {run.plan.seed for run in side.runs}
    if kept_seeds.intersection(dropped_seeds):
        left_out.append(f"{counted(len(dropped_seeds), 'run')}, by the filters; its values are those of the other runs")
    elif dropped_seeds:
        left_out.append(f"{seeds_text(dropped_seeds)}, by the filters; its values are those of the other seeds")
    return Runs(side.name, NewestRuns(side.runs, left_out, filtered_out=len(dropped_seeds)))
