"""Prepares the sides for a comparison: measures all runs by one release, and against runs without faults."""

from collections.abc import Sequence

from msgspec.structs import replace

from splitbrain.experiments.compare.sides.pairing import ComparableSide, Runs, ready
from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.results.calm_runs import measured_together
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.other_releases import measured_anew, release_of, this_release


def prepare(requested_sides: Sequence[Runs]) -> tuple[list[ComparableSide], list[str]]:
    """The sides with all runs measured alike, and notes on those of other releases. Raises as `compare_sides`.

    A run's harms are measured against a calm run, one without faults: its own side's, or else that of any side.
    """
    sides, release_notes = _measured_by_one_release(ready(requested_sides))
    runs_without_faults: list[StoredRun] = []
    for _, runs in sides:
        runs_without_faults += [run for run in runs if not scenario_of(run.plan) and not run.plan.chaos]
    return [ComparableSide(side, _measured_runs(runs, runs_without_faults)) for side, runs in sides], release_notes


def _measured_by_one_release(sides: Sequence[ComparableSide]) -> tuple[list[ComparableSide], list[str]]:
    """If several releases recorded the runs, recompute the metrics of other releases, whose definitions may differ.

    Returns: the sides, and notes on what was done. Raises: StoreError if a run can't be read.
    """
    releases = {release_of(run) for _, runs in sides for run in runs}
    if len(releases) < 2:
        return list(sides), []
    current = this_release()
    measured = []
    for side, runs in sides:
        measured_runs = [run if release_of(run) == current else _measured_anew(run) for run in runs]
        measured.append(ComparableSide(side, measured_runs))
    other_versions = {version or "another release" for version, _ in releases - {current}}
    versions = ", ".join(sorted(other_versions))
    note = f"runs recorded by splitbrain {versions} were measured again, so that the values are comparable"
    return measured, [note]


def _measured_anew(run: StoredRun) -> StoredRun:
    assert run.stored_summary is not None, "a complete run has one"
    return replace(run, summary=measured_anew(run.path, run.stored_summary))


def _measured_runs(side_runs: Sequence[StoredRun], references: Sequence[StoredRun]) -> list[StoredRun]:
    """One side's runs, each with its harms measured against a calm run among them or among the `references`."""
    return measured_together([*side_runs, *references])[: len(side_runs)]
