"""Sums up a design's column of the table of harms in one cell.

For example: `check linearizable fails; kill leader: no answers for 9 s (540 failed); repair: not finished`.
"""

from typing import NamedTuple

from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.statements import untested_statement
from splitbrain.experiments.results.harms.measure.severity import GRAVE
from splitbrain.experiments.results.harms.table.harm_table import NO_HARM, HarmCell, HarmTable
from splitbrain.experiments.results.harms.table.layout import STYLES

# All aspects that have a colour, except those of a step that was not tested or not done, which is stated apart.
_HARMFUL_ASPECTS = STYLES.keys() - {"untested", "undone"}


def worst_cell(table: HarmTable, column: int, *, names_row: bool = False) -> HarmCell:
    """A design's failed checks, its lost writes, its worst statement, and its first step not tested or not done.

    Args:
        names_row: name the row of the worst statement even if the table has only one failure.
    """
    statements = []
    if table.checks:
        statements += [statement for statement in table.checks.cells[column].statements if statement.aspect != "fine"]
    # Under scenarios, checks and losses have no row of their own, and so are sought in all rows.
    if worst := _worst_of_column(table, column, prefers_grave=not statements):
        statement = worst.statement
        is_usual_beside_failures = worst.row_title == table.usual.title and bool(table.rows)
        if names_row or len(table.rows) > 1 or is_usual_beside_failures:
            statement = statement._replace(text=f"{worst.row_title}: {statement.text}")
        statements.append(statement)
    if unfinished := _first_unfinished_step(table, column):
        statements.append(unfinished)
    return HarmCell(None, tuple(statements) or (NO_HARM,))


class _Candidate(NamedTuple):
    """The worst statement of one row. Candidates are compared field by field, and the greatest is stated."""

    is_preferred: bool
    severity: float
    row_title: str
    statement: Statement


def _worst_of_column(table: HarmTable, column: int, *, prefers_grave: bool) -> _Candidate | None:
    """The worst statement of a design's most severe row. With `prefers_grave`, a check or a loss comes first."""
    candidates = []
    for row in (table.usual, *table.rows):
        cell = row.cells[column]
        if cell.design_cell and (statement := _worst_statement(cell, cell.design_cell)):
            is_preferred = prefers_grave and statement.aspect in GRAVE
            candidates.append(_Candidate(is_preferred, cell.design_cell.typical.severity, row.title, statement))
    return max(candidates, default=None)


def _first_unfinished_step(table: HarmTable, column: int) -> Statement | None:
    """What the first cell says whose step was not tested or not done, with its row's title and note in the text."""
    for row in table.rows:
        design_cell = row.cells[column].design_cell
        if design_cell and (untested := untested_statement(design_cell)):
            return untested._replace(text=f"{row.title}: {untested.text} ({untested.note})")
        for statement in row.cells[column].statements:
            if statement.aspect == "undone":
                return statement._replace(text=f"{row.title}: {statement.text}")
    return None


def _worst_statement(cell: HarmCell, design_cell: DesignCell) -> Statement | None:
    """The cell's first statement of the kind of its worst harm, or else of any harm; None if it states no harm."""
    worst_first = design_cell.worst_first
    worst_kind = worst_first[0].harm.kind if worst_first else None
    harmful = [statement for statement in cell.statements if statement.aspect in _HARMFUL_ASPECTS]
    of_worst_kind = [statement for statement in harmful if statement.aspect == worst_kind]
    return next(iter(of_worst_kind or harmful), None)
