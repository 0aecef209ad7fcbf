"""A design's worst cell in a table of harms, and what remains of that table without requests."""

from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.statements import untested_statement
from splitbrain.experiments.results.harms.measure.severity import GRAVE
from splitbrain.experiments.results.harms.table.harm_table import NO_HARM, HarmCell, HarmRow, HarmTable
from splitbrain.experiments.results.harms.table.layout import STYLES

_HARMFUL_ASPECTS = STYLES.keys() - {"untested", "undone"}


def has_requests(table: HarmTable) -> bool:
    """Whether any run of the table had users."""
    design_cells = [cell.design_cell for cell in table.usual.cells if cell.design_cell]
    return any(run_cell.impact.users for design_cell in design_cells for run_cell in design_cell.run_cells)


def worst_cell(table: HarmTable, column: int, *, names_row: bool = False) -> HarmCell:
    """A design's checks that did not pass, its lost writes, its worst phrase, and its first step that fell short.

    Args:
        names_row: name the row of the worst phrase even if the table has only one failure.
    """
    statements = []
    if table.checks:
        statements += [statement for statement in table.checks.cells[column].statements if statement.aspect != "fine"]
    if worst := _worst_of_column(table, column, prefers_grave=not statements):
        title, phrase = worst
        is_usual_beside_failures = title == table.usual.title and bool(table.rows)
        if names_row or len(table.rows) > 1 or is_usual_beside_failures:
            phrase = phrase._replace(text=f"{title}: {phrase.text}")
        statements.append(phrase)
    if shortfall := _first_shortfall(table, column):
        statements.append(shortfall)
    return HarmCell(None, tuple(statements) or (NO_HARM,))


def _worst_of_column(table: HarmTable, column: int, *, prefers_grave: bool) -> tuple[str, Statement] | None:
    """The title of a design's most severe row, and its worst phrase. With `prefers_grave`, a grave one comes first."""
    candidates = []
    for row in (table.usual, *table.rows):
        cell = row.cells[column]
        if not cell.design_cell:
            continue
        if phrase := _worst_phrase(cell, cell.design_cell):
            is_preferred = prefers_grave and phrase.aspect in GRAVE
            candidates.append((is_preferred, cell.design_cell.typical.severity, row.title, phrase))
    if not candidates:
        return None
    _, _, title, phrase = max(candidates)
    return title, phrase


def _first_shortfall(table: HarmTable, column: int) -> Statement | None:
    """What the first cell says whose step was not tested or not done, with its row's title and note in the text."""
    for row in table.rows:
        design_cell = row.cells[column].design_cell
        phrase = untested_statement(design_cell) if design_cell else None
        if phrase:
            return phrase._replace(text=f"{row.title}: {phrase.text} ({phrase.note})")
        for statement in row.cells[column].statements:
            if statement.aspect == "undone":
                return statement._replace(text=f"{row.title}: {statement.text}")
    return None


def _worst_phrase(cell: HarmCell, design_cell: DesignCell) -> Statement | None:
    """The cell's first statement of the kind of its worst harm, or else of any harm; None if it states no harm."""
    worst_first = design_cell.worst_first
    worst_kind = worst_first[0].harm.kind if worst_first else None
    harmful = [statement for statement in cell.statements if statement.aspect in _HARMFUL_ASPECTS]
    return max(harmful, key=lambda statement: statement.aspect == worst_kind, default=None)


def without_users(table: HarmTable) -> HarmTable | None:
    """The table of runs without requests; None if nothing remains of it."""
    rows = [row for row in map(_without_users, table.all_rows) if any(cell.statements for cell in row.cells)]
    return HarmTable(table.designs, rows[0], (), more=tuple(rows[1:])) if rows else None


def _without_users(row: HarmRow) -> HarmRow:
    """Without requests, `no harm` would say nothing. The cluster's own times and the checks remain."""

    def of_cluster(cell: HarmCell) -> HarmCell:
        is_usual = cell.design_cell and cell.design_cell.is_usual
        statements = [statement for statement in cell.statements if statement != NO_HARM]
        if is_usual:
            statements = [statement for statement in statements if statement.aspect != "fine"]
        return cell._replace(statements=tuple(statements))

    return row._replace(cells=tuple(map(of_cluster, row.cells)))
