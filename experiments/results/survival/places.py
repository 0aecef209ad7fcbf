"""The table of harms with a row for each place: none is joined or left out."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.results.harms.cells.design_cell import Result
from splitbrain.experiments.results.harms.table.harm_table import HarmRow, HarmTable, cell_of, usual_cell
from splitbrain.experiments.results.survival.table import Scenario, Survival


def table_by_place(table: Survival, harms: HarmTable, *, is_whole: bool = False) -> HarmTable:
    """`harms` with a row for each place of `table`, in the file's order. With `is_whole`, cells have all harms."""
    usual_results = [cell.result for cell in harms.usual.cells if cell.result]
    has_calm = table.calm is not None
    usual_cells = tuple(usual_cell(result, with_checks=has_calm, is_whole=is_whole) for result in usual_results)
    rows: list[HarmRow] = []
    for scenario in table.failures:
        rows += _rows(scenario, usual_results, is_whole=is_whole)
    return harms._replace(usual=harms.usual._replace(cells=usual_cells), rows=tuple(rows))


def _rows(scenario: Scenario, usual_results: Sequence[Result], *, is_whole: bool) -> Iterator[HarmRow]:
    """A row for each place at which any design had this scenario."""
    columns = [outcome.results_by_place for outcome in scenario.cells]
    for place in dict.fromkeys(place for results in columns for place in results):
        cells = []
        for results, usual, outcome in zip(columns, usual_results, scenario.cells, strict=True):
            cells.append(cell_of(results.get(place), usual, is_whole=is_whole, why_not=outcome.why_not))
        at_place = f"at {place}" if place else ""
        yield HarmRow((scenario.title,), tuple(cells), (scenario.name,), (place,), at_place)
