"""Compares the designs of one group of runs, such as those of one `run` or `sweep`, for commands and pages."""

from collections.abc import Sequence
from typing import Any

from msgspec.structs import replace

from splitbrain.experiments.compare.builder import compare_sides
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.table import DesignTable, design_table
from splitbrain.experiments.compare.sides.pairing import Runs, by_design, sides_by
from splitbrain.experiments.compare.sides.titles import name_sides
from splitbrain.experiments.define.plan.plan import matrix_label
from splitbrain.experiments.define.plan.scenarios import has_fault_variants
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.lost import lost_runs


def compare_designs(runs: Sequence[StoredRun], metrics: Sequence[str] = ()) -> Comparison:
    """Compare each design with the file's first, as `splitbrain compare GROUP` does.

    Raises:
        BadRequest: there are too few or too many designs, one has no complete run, or no run has one of `metrics`.
        StoreError: a run can't be read.
    """
    comparison = compare_sides(designs_of(runs), metrics=metrics, with_shift=False, with_identical=False)
    return comparison.with_lost(lost_runs(runs))


def table_of_sides(
    sides: Sequence[Runs], metrics: Sequence[str] = (), *, usual: Sequence[str] | None = None
) -> DesignTable:
    """The table of designs, even of a single one. Raises as `compare_sides`.

    Args:
        usual: the values that the sides' names leave out, if the caller has named them among more designs.
    """
    # Only a comparison has a table, so a single design is compared with itself, and the second row is dropped.
    comparison = compare_sides(sides if len(sides) > 1 else [sides[0], sides[0]], metrics=metrics, with_shift=False)
    if usual is not None and comparison.names:
        comparison = replace(comparison, names=comparison.names._replace(usual=tuple(usual)))
    table = design_table(comparison)
    if len(sides) > 1:
        return table
    only_row = table.rows[0]._replace(title=name_sides(sides).titles[0])
    return table.with_rows([0])._replace(rows=(only_row,))


def no_verdict(error: Exception) -> dict[str, list[Any]]:
    """The record of designs that can't be compared."""
    return {"sentences": [f"No verdict: {error}."], "outcomes": []}


def designs_of(runs: Sequence[StoredRun]) -> list[Runs]:
    """A side for each design of a group.

    Variants that differ only in their faults are no designs. Then each point of the matrix is one, with all variants.
    """
    if not has_fault_variants([run.plan for run in runs]):
        return by_design(runs)
    return sides_by(runs, lambda plan: matrix_label(plan.matrix))
