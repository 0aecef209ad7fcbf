"""The table that `splitbrain export --table designs` writes: that of `compare` for the same arguments."""

from collections.abc import Sequence
from pathlib import Path

from splitbrain.experiments.cli.last_group import last_group
from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.design_table import DesignTable, design_table
from splitbrain.experiments.compare.designs import table_of_sides
from splitbrain.experiments.compare.named import select_sides
from splitbrain.experiments.results.store.filters import NO_FILTER, RunFilter


def selected_designs(
    store: Path,
    names: Sequence[str],
    filters: RunFilter,
    *,
    baseline: str | None,
    metrics: Sequence[str],
    sort: Sequence[str],
) -> tuple[DesignTable, list[str]]:
    """The table, and a line for each run that it lacks. Raises BadRequest and StoreError as `select_sides`."""
    if not names and filters == NO_FILTER:
        names = [last_group(store)]
    sides, lost = select_sides(store, names, filters, baseline=baseline)
    if len(sides) == 1:
        return table_of_sides(sides, metrics), lost
    comparison = compare_sides(sides, metrics=metrics, with_shift=False, for_json=True)
    return design_table(comparison.with_lost(lost).with_sort(sort), with_outcomes=True), lost
