"""Counts the table of designs under scenarios, and the series for its strips and its charts."""

from collections.abc import Sequence

from splitbrain.experiments.pipeline.cached_cells import remembered_rows
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell, before_faults, without_faults
from splitbrain.experiments.results.survival.table import Survival
from splitbrain.experiments.views.scenarios.table import CellsOfDesign, scenario_table
from splitbrain.experiments.views.tables.table import HarmRow, HarmTable


def harm_table(table: Survival, *, with_measures: bool = False) -> HarmTable:
    """What each design's users get under each failure, and without any. `with_measures` adds what blocks need."""
    columns = [_column(table, column, with_measures=with_measures) for column in range(len(table.designs))]
    return scenario_table(table, columns)


def _column(table: Survival, column: int, *, with_measures: bool) -> CellsOfDesign:
    """One without a calm scenario has as its usual cell the time before its first failure."""
    first_row = next(row for row in table.rows if row.cells[column].places)
    usual_runs, has_calm = first_row.cells[column].places[0].runs, first_row is table.calm
    places = {(row.name, place.name): place for row in table.failures for place in row.cells[column].places}

    def counted() -> list[HarmRow]:
        from splitbrain.experiments.pipeline.design_cells import DesignCells  # lazy: it imports numpy

        design = DesignCells(table.runs_of(column), with_measures=with_measures)
        usual = design.calm(usual_runs, with_checks=True) if has_calm else design.before_faults(usual_runs)
        return [HarmRow((), (usual, *(design.under_faults(place.runs) for place in places.values())))]

    inputs = "scenarios", has_calm, [(key, len(place.runs)) for key, place in places.items()]
    (row,) = counted() if with_measures else remembered_rows(table.runs_of(column), inputs, counted)
    usual, *under_faults = row.cells
    by_place = {}
    for (key, place), cell in zip(places.items(), under_faults, strict=True):
        by_place[key] = cell._replace(design_cell=place.design_cell)
    usual_harms = without_faults(usual_runs) if has_calm else before_faults(usual_runs)
    return CellsOfDesign(usual._replace(design_cell=usual_harms), by_place)


def with_strip_series(table: HarmTable) -> HarmTable:
    """A table of scenarios with its `strips`, which a terminal draws if the words are too long."""
    from splitbrain.experiments.results.survival.strips import strip_series  # lazy: they import numpy
    from splitbrain.experiments.views.scenarios.strip_layout import STEPS, with_rows_of_strips

    return table._replace(strips=strip_series(_design_cells(with_rows_of_strips(table).rows), STEPS))


def with_chart_series(table: HarmTable) -> HarmTable:
    """A table whose cells have their `chart` for a page. Only one of scenarios has any."""
    if table.usual is None:
        return table
    from splitbrain.experiments.results.survival.charts import chart_series  # lazy: it imports numpy

    rows = [table.usual, *table.rows]
    scale, series_by_row = chart_series(_design_cells(rows))
    charted = []
    for row, row_series in zip(rows, series_by_row, strict=True):
        cells = (cell._replace(chart=series) for cell, series in zip(row.cells, row_series, strict=True))
        charted.append(row._replace(cells=tuple(cells)))
    usual, *failures = charted
    return table._replace(usual=usual, rows=tuple(failures), chart_scale=scale)


def _design_cells(rows: Sequence[HarmRow]) -> list[list[DesignCell | None]]:
    return [[cell.design_cell for cell in row.cells] for row in rows]
