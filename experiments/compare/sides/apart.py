"""Keeps different designs apart, since no client saw a mean over them.

A side may have several designs, such as the variants of one group. It stays whole if each of them is compared at a
point of its own, or has no partner and is left out. Otherwise each design becomes a side.
"""

from collections.abc import Hashable, Sequence
from pathlib import Path

from msgspec.structs import replace

from splitbrain.experiments.compare.sides.all_pairs import AllPairs, pair_sides
from splitbrain.experiments.compare.sides.pairing import (
    ComparableSide,
    NewestRuns,
    Runs,
    as_in_file,
    by_letter,
    ready,
    runs_by,
)
from splitbrain.experiments.compare.sides.settings import differing_settings
from splitbrain.experiments.compare.sides.setups import setup_of_design, setups_of
from splitbrain.experiments.define.plan.scenarios import design_of, has_fault_variants, scenario_of
from splitbrain.experiments.define.plan.seed_axis import without_seed_axis
from splitbrain.experiments.results.store import StoredRun


def designs_in(runs: Sequence[StoredRun]) -> list[list[StoredRun]]:
    """The runs of each design, in the order of their file."""
    named_alike = runs_by(as_in_file(runs), lambda run: (run.plan.experiment, run.plan.fabric, _name_of(run)))
    designs: list[list[StoredRun]] = []
    for alike in named_alike.values():
        designs += _by_settings(alike)
    return designs


def _name_of(run: StoredRun) -> str:
    return design_of(without_seed_axis(run.plan))


def _by_settings(runs: list[StoredRun]) -> list[list[StoredRun]]:
    """Split runs whose designs have one name. Between two commands, the file or the code may have changed."""
    groups = runs_by(runs, lambda run: run.origin.group).values()
    if len(groups) == 1:
        return [runs]
    by_settings: dict[Hashable, list[StoredRun]] = {}
    for group in groups:
        settings = frozenset(setup_of_design(group).settings.items())
        by_settings.setdefault(settings, []).extend(group)
    return list(by_settings.values())


def _has_namesakes(designs: Sequence[Sequence[StoredRun]]) -> bool:
    """Whether some of the designs have the same variant and matrix point, by which views tell a side's runs apart."""
    return len({_name_of(runs[0]) for runs in designs}) < len(designs)


def with_distinct_names(runs: Sequence[StoredRun]) -> list[StoredRun]:
    """The runs of a tag, as if one sweep had made the designs that have the same name.

    Their plans get an axis for each thing in which such designs differ, so that views give each design its own column.
    """
    renamed: dict[Path, StoredRun] = {}
    for namesakes in runs_by(runs, _name_of).values():
        designs = designs_in(namesakes)
        if len(designs) > 1:
            for design, axes in zip(designs, _differences(designs), strict=True):
                for run in design:
                    renamed[run.path] = replace(run, plan=replace(run.plan, matrix=run.plan.matrix | axes))
    return [renamed.get(run.path, run) for run in runs]


def _differences(designs: Sequence[Sequence[StoredRun]]) -> list[dict[str, str]]:
    """For each of some designs with one name, its values by their paths, as far as they differ."""
    values_by_path: dict[str, Sequence[str]] = {
        "experiment": [runs[0].plan.experiment for runs in designs],
        "fabric": [runs[0].plan.fabric for runs in designs],
    }
    values_by_path |= {setting.path: setting.values for setting in differing_settings(list(map(setups_of, designs)))}
    differing = {path: values for path, values in values_by_path.items() if len(set(values)) > 1}
    return [{path: values[index] for path, values in differing.items()} for index in range(len(designs))]


def with_designs_apart(sides: Sequence[Runs]) -> list[list[Runs]]:
    """For each side, the sides that take its place: itself, or else its designs. Raises as `ready`."""
    comparable = ready(sides)
    designs_by_side = [designs_in(runs) for _, runs in comparable]
    if not _would_be_mixed(comparable, designs_by_side):
        return [[side] for side in sides]
    replacements = []
    for given, (side, _), designs in zip(sides, comparable, designs_by_side, strict=True):
        if len(designs) == 1:
            replacements.append([given])
        else:
            apart: list[Runs] = []
            for runs in designs:
                filtered_out = given.runs.filtered_out_of(runs) if isinstance(given.runs, NewestRuns) else 0
                reasons = () if apart else side.left_out
                apart.append(Runs(_name_of(runs[0]), NewestRuns(runs, reasons, filtered_out=filtered_out)))
            replacements.append(apart)
    return replacements


def _would_be_mixed(sides: Sequence[ComparableSide], designs_by_side: Sequence[Sequence[list[StoredRun]]]) -> bool:
    """Whether some side would have runs of several designs at one point, or in one column of its scenarios."""
    if all(len(designs) == 1 for designs in designs_by_side):
        return False
    design_by_path: dict[Path, int] = {}
    for designs in designs_by_side:
        if _has_namesakes([runs for runs in designs if scenario_of(runs[0].plan)]):
            return True
        for index, runs in enumerate(designs):
            design_by_path |= {run.path: index for run in runs}
    for pairs in pair_sides(sides, {}, pooled=False).judged_points.values():
        for runs in by_letter(pairs).values():
            if len({design_by_path[run.path] for run in runs}) > 1:
                return True
    return False


def partnered_designs(sides: Sequence[ComparableSide], all_pairs: AllPairs) -> dict[str, list[StoredRun]]:
    """By letter, the runs of the designs that have a partner, also at the seeds and scenarios where they have none."""
    partnered = by_letter(all_pairs.whole)
    # Variants that differ only in their faults are the failures of one design, whose row names those that it lacks.
    variants_are_failures = has_fault_variants([run.plan for _, runs in sides for run in runs])
    runs_by_letter = {}
    for side, runs in sides:
        kept_paths = {run.path for run in partnered[side.letter]}
        kept_paths |= {run.path for run in runs if run.origin.run in all_pairs.in_shared_cells}
        for design in [runs] if variants_are_failures else designs_in(runs):
            paths = {run.path for run in design}
            if not paths.isdisjoint(kept_paths):
                kept_paths |= paths
        runs_by_letter[side.letter] = [run for run in runs if run.path in kept_paths]
    return runs_by_letter
