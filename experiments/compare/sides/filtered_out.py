"""Tells each side which of its runs the filters left out.

A filter on a result, such as `--ok`, keeps only the seeds and scenarios that went one way, which biases the values.

A side misses only runs of its own designs. Within a group (the runs of one command), those have the same variant and
matrix point, under any scenario. In another group the same names may mean something else, so there they must have the
same *setup* (`Entry.setup`): equal settings and code. That is narrower, since a design has a setup for each scenario.
"""

from collections.abc import Collection, Sequence
from pathlib import Path

from splitbrain.experiments.compare.sides.pairing import NewestRuns, Runs, seeds_text
from splitbrain.experiments.define.plan.scenarios import has_fault_variants
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.filters import RunFilter, dropped_by_results
from splitbrain.experiments.results.store.index import Entry, entries
from splitbrain.experiments.results.store.naming import some
from splitbrain.experiments.results.store.whole_designs import design_in_group
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted


def refuse_dropped(store: Path, sides: Sequence[Runs], filters: RunFilter) -> None:
    """Raise BadRequest if the filters on results leave out a run of a gate's sides, which were found without them."""
    dropped = {entry.folder for entry in dropped_by_results(store, filters)}
    if ids := [run.origin.run for side in sides for run in side.runs if run.path.name in dropped]:
        raise BadRequest(
            f"a filter on results leaves out {counted(len(ids), 'run')} ({some(ids)}), and a gate needs them all; "
            "filter only by names, variants and settings, or leave out --fail-on"
        )


def with_filtered_out(
    store: Path, sides: Sequence[Runs], selected: Sequence[StoredRun], *, in_scope: Collection[str] = ()
) -> list[Runs]:
    """The sides, each with the number of its designs' runs that are not selected, and a note on them.

    Args:
        in_scope: the folders that would be selected whatever their results. A side loses those that are not, and
            disappears if it has no others. It also misses those of its setups in other groups.

    Raises: BadRequest if no side is left.
    """
    stored = {entry.folder: entry for entry in entries(store)}
    selected_folders = {run.path.name for run in selected}
    dropped_folders = set(in_scope) - selected_folders
    taken_folders = selected_folders | {run.path.name for side in sides for run in side.runs}
    elsewhere = [entry for entry in stored.values() if entry.folder not in taken_folders]

    noted_sides = []
    for side in sides:
        runs = [run for run in side.runs if run.path.name not in dropped_folders]
        if not runs:
            continue
        entries_of_side = [stored[run.path.name] for run in side.runs if run.path.name in stored]
        kept = [entry for entry in entries_of_side if entry.folder not in dropped_folders]
        dropped = [entry for entry in entries_of_side if entry.folder in dropped_folders]
        # Variants that differ only in their faults are the scenarios of one design.
        is_one_design = bool(dropped) and has_fault_variants([run.plan for run in side.runs])
        designs = {_design(entry) for entry in kept}
        of_kept_designs = [entry for entry in dropped if is_one_design or _design(entry) in designs]
        missed = _without_repeats([*of_kept_designs, *_of_same_designs(kept, elsewhere, dropped_folders)], kept)

        notes = [*side.runs.left_out] if isinstance(side.runs, NewestRuns) else []
        if of_others := len(dropped) - len(of_kept_designs):
            notes.append(f"{counted(of_others, 'run')} of other designs, by the filters")
        if missed:
            notes.append(_note(missed, kept))
        missed_beside = _missed_beside(kept, missed)
        noted_sides.append(Runs(side.name, NewestRuns(runs, notes, filtered_out=len(missed), beside=missed_beside)))
    if not noted_sides:
        raise BadRequest("none of the runs to compare matches the filters")
    return noted_sides


def _design(entry: Entry) -> tuple[object, ...]:
    """What the runs of one design have in common among the groups of a side."""
    _, *names = design_in_group(entry)
    return tuple(names)


def _of_same_designs(kept: Sequence[Entry], others: Sequence[Entry], dropped_folders: Collection[str]) -> list[Entry]:
    """Those of the other runs that belong with the kept ones. A group's unfinished runs are lost, not filtered out."""
    designs_in_groups = {design_in_group(entry) for entry in kept}
    setups = {entry.setup for entry in kept}
    alike = []
    for entry in others:
        is_of_own_group = entry.state == "complete" and design_in_group(entry) in designs_in_groups
        is_of_other_group = entry.folder in dropped_folders and entry.setup in setups
        if is_of_own_group or is_of_other_group:
            alike.append(entry)
    return alike


def _without_repeats(missed: Sequence[Entry], kept: Sequence[Entry]) -> list[Entry]:
    """Identical runs count once, and an unfinished one not at all if its seed ran again.

    The same seed does not make runs identical: in real time, or after a change of splitbrain, one may be worse.
    """
    seeds = {(entry.setup, entry.seed) for entry in kept}
    digests = {(entry.setup, entry.seed, entry.digest) for entry in kept}
    distinct = []
    for entry in missed:
        if entry.state != "complete":
            is_repeat = (entry.setup, entry.seed) in seeds
        else:
            is_repeat = entry.digest is not None and (entry.setup, entry.seed, entry.digest) in digests
            digests.add((entry.setup, entry.seed, entry.digest))
        if not is_repeat:
            distinct.append(entry)
    return distinct


def _missed_beside(kept: Sequence[Entry], missed: Sequence[Entry]) -> dict[str, int]:
    """For the folder of each kept run, how many runs of its design are missed."""
    designs_and_setups = [(_design(entry), entry.setup) for entry in missed]
    counts = {}
    for entry in kept:
        its_design, its_setup = _design(entry), entry.setup
        counts[entry.folder] = sum(design == its_design or setup == its_setup for design, setup in designs_and_setups)
    return counts


def _note(missed: Sequence[Entry], kept: Sequence[Entry]) -> str:
    seeds = [entry.seed for entry in missed]
    if {entry.seed for entry in kept}.intersection(seeds):
        return f"{counted(len(missed), 'run')}, by the filters; its values are those of the other runs"
    return f"{seeds_text(seeds)}, by the filters; its values are those of the other seeds"
