"""Keeps cells in the cache of their runs' store, since counting them reads every request."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.derived import remembered_of_summaries
from splitbrain.experiments.views.tables.table import HarmCell, HarmRow, InShort


class _Cell(NamedTuple):
    statements: tuple[Statement, ...]
    severity: tuple[float, ...]
    in_short: InShort


class _Row(NamedTuple):
    titles: tuple[str, ...]
    cells: list[_Cell]
    is_usual: bool


def remembered_rows(runs: Sequence[Run], inputs: object, compute: Callable[[], Sequence[HarmRow]]) -> list[HarmRow]:
    """The titles and the cells of some rows, without their `design_cell` and their `measures`.

    Args:
        inputs: the name of the result, and all that it depends on beside the runs.
    """

    def plain_rows() -> list[_Row]:
        rows = []
        for row in compute():
            cells = [_Cell(cell.statements, cell.severity, cell.in_short) for cell in row.cells]
            rows.append(_Row(row.titles, cells, row.is_usual))
        return rows

    rows = []
    for titles, cells, is_usual in remembered_of_summaries(
        runs, inputs, list[_Row], plain_rows, is_lasting=_is_certain
    ):
        harm_cells = (HarmCell(cell.statements, severity=cell.severity, in_short=cell.in_short) for cell in cells)
        rows.append(HarmRow(titles, tuple(harm_cells), is_usual))
    return rows


def _is_certain(rows: Sequence[_Row]) -> bool:
    """Requests that could not be read may be readable the next time."""
    return not any(statement.aspect == "unknown" for row in rows for cell in row.cells for statement in cell.statements)
