"""The table of harms with a row for each place: none is joined or left out."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.table.harm_cells import cell_of, usual_cell
from splitbrain.experiments.results.harms.table.harm_table import HarmRow, HarmTable
from splitbrain.experiments.results.survival.table import Scenario, Survival


def table_by_place(table: Survival, harms: HarmTable, *, lists_each_harm: bool = False) -> HarmTable:
    """`harms` with a row for each place of `table`, in the file's order."""
    usual_design_cells = [cell.design_cell for cell in harms.usual.cells if cell.design_cell]
    has_calm = table.calm is not None
    usual_cells = tuple(
        usual_cell(design_cell, with_checks=has_calm, lists_each_harm=lists_each_harm)
        for design_cell in usual_design_cells
    )
    rows: list[HarmRow] = []
    for scenario in table.failures:
        rows += _rows(scenario, usual_design_cells, lists_each_harm=lists_each_harm)
    return harms._replace(usual=harms.usual._replace(cells=usual_cells), rows=tuple(rows))


def _rows(scenario: Scenario, usual_cells: Sequence[DesignCell], *, lists_each_harm: bool) -> Iterator[HarmRow]:
    """A row for each place at which any design had this scenario."""
    columns = [outcome.results_by_place for outcome in scenario.cells]
    for place in dict.fromkeys(place for design_cells in columns for place in design_cells):
        cells = []
        for design_cells, usual, outcome in zip(columns, usual_cells, scenario.cells, strict=True):
            cells.append(
                cell_of(design_cells.get(place), usual, lists_each_harm=lists_each_harm, why_not=outcome.why_not)
            )
        at_place = f"at {place}" if place else ""
        yield HarmRow((scenario.title,), tuple(cells), (scenario.name,), (place,), at_place)
