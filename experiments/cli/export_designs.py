"""The table that `splitbrain export --table designs` writes: that of `compare` for the same arguments."""

from collections.abc import Sequence
from pathlib import Path

from splitbrain.experiments.cli.last_group import last_group
from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.designs.notes import filtered_line
from splitbrain.experiments.compare.designs.of_group import table_of_sides
from splitbrain.experiments.compare.designs.table import DesignTable, design_table
from splitbrain.experiments.compare.sides.named import select_sides
from splitbrain.experiments.results.store.filters import NO_FILTER, RunFilter
from splitbrain.experiments.text.lists import listed
from splitbrain.experiments.views.designs.order import sorted_table


def selected_designs(
    store: Path,
    names: Sequence[str],
    filters: RunFilter,
    *,
    baseline: str | None,
    metrics: Sequence[str],
    sort: Sequence[str],
) -> tuple[DesignTable, list[str]]:
    """The table, and lines on the runs that it lacks. Raises as `select_sides`, and BadRequest for a key of `sort`."""
    if not names and filters == NO_FILTER:
        names = [last_group(store)]
    sides, lost = select_sides(store, names, filters, baseline=baseline)
    if len(sides) == 1:
        table = table_of_sides(sides, metrics)
    else:
        comparison = compare_sides(sides, metrics=metrics, with_shift=False)
        table = design_table(comparison.with_lost(lost), with_outcomes=True)
        if comparison.unpartnered:
            lost = [*lost, f"left out, with nothing to compare with: {listed(comparison.unpartnered)}"]
    if sort:
        table = sorted_table(table, sort)
    if line := filtered_line(table.rows):
        return table, [*lost, line]
    return table, lost
