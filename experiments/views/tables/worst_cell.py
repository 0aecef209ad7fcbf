"""Sums up a design's column of a table in one cell.

For example: `check linearizable fails; 5-14 s: n1 killed: outage for 9 s (540 failed); repair: not finished`.
"""

from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.severity import GRAVE
from splitbrain.experiments.views.tables.table import NO_HARM, HarmCell, HarmTable

_OF_USERS = ("failed", "stale", "slow", "waits", "throughput")
_DOUBTS = ("exit", "unknown")


def worst_cell(table: HarmTable, column: int) -> HarmCell:
    """A design's failed checks, its lost writes, its worst statement, and its first step not tested or not done."""
    statements = []
    if table.checks:
        statements += [statement for statement in table.checks.cells[column].statements if statement.aspect != "fine"]
    candidates = []
    for row in filter(None, (table.usual, *table.rows)):
        if worst := _worst_statement(row.cells[column], is_usual=row.is_usual):
            titled = worst._replace(text=f"{row.title}: {worst.text}")
            candidates.append((worst.aspect in GRAVE, row.cells[column].severity, titled))
    if candidates:
        _, _, worst = max(candidates, key=lambda candidate: candidate[:2])
        statements.append(worst)
    if unfinished := _first_unfinished_step(table, column):
        statements.append(unfinished)
    return HarmCell(tuple(statements) or (NO_HARM,))


def _worst_statement(cell: HarmCell, *, is_usual: bool) -> Statement | None:
    """A cell states the worst first. Without a fault, its latencies and rates are no harm."""
    of_users = ("failed", "stale") if is_usual else _OF_USERS
    for aspects in (GRAVE, of_users, _DOUBTS):
        for statement in cell.statements:
            if statement.aspect in aspects:
                return statement
    return None


def _first_unfinished_step(table: HarmTable, column: int) -> Statement | None:
    """What the first cell says whose step was not tested or not done, with its row's title and note in the text."""
    for row in table.rows:
        for statement in row.cells[column].statements:
            if statement.aspect == "untested":
                return statement._replace(text=f"{row.title}: {statement.text} ({statement.note})")
            if statement.aspect == "undone":
                return statement._replace(text=f"{row.title}: {statement.text}")
    return None
