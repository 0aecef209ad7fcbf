"""A table in words, for a terminal: a column for each design if they fit, or else a line for each."""

import re
from collections.abc import Iterator, Sequence

from rich.cells import cell_len
from rich.text import Text

from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.views.tables.layout import (
    GAP,
    filled,
    packed,
    side_by_side,
    text_lines,
    total_width,
    wrapped,
)
from splitbrain.experiments.views.tables.table import HarmRow, HarmTable

# The colour of a statement, by its aspect. Those that tell of nothing wrong have none.
STYLES = {
    "check": "red",
    "lost": "red",
    "doubled": "red",
    "failed": "red",
    "refused": "red",
    "stale": "yellow",
    "slow": "yellow",
    "exit": "yellow",
    "unknown": "magenta",
    "untested": "magenta",
    "undone": "magenta",
}
LEAST_TITLE, MOST_TITLE = 15, 24  # characters for the titles of rows; beside one design, up to a third of the width
LEAST_CELL = 26  # characters; narrower columns would break most phrases
MOST_NAMES = 22  # characters for the names of designs, where each has a line


class Footnotes:
    """The footnotes of a table, numbered as they are met."""

    def __init__(self) -> None:
        self._numbers: dict[str, int] = {}

    def marked(self, statement: Statement) -> str:
        """A statement's text with the number of its note."""
        if not statement.note:
            return statement.text
        number = self._numbers.setdefault(statement.note, len(self._numbers) + 1)
        return f"{statement.text} [{number}]"

    @property
    def texts(self) -> list[str]:
        return [f"[{number}] {note}" for note, number in self._numbers.items()]


def table_lines(table: HarmTable, width: int, heads: Sequence[str] = ()) -> list[Text]:
    """The whole table in words, with its notes.

    Args:
        heads: the titles of the columns, if they say more than the designs' names.
    """
    heads = heads or table.designs
    notes = Footnotes()
    widths = _column_widths(table, width)
    if widths is not None:
        lines = list(_lines_in_columns(table, heads, widths, notes))
    else:
        lines = []
        if tuple(heads) != table.designs:
            lines += text_lines(", ".join(heads), width, "bold")
        for row in table.all_rows:
            lines += text_lines(row.title, width, "bold")
            lines += lines_by_design(row, table.designs, width, notes)
    return [*lines, *foot_lines(table, width, notes)]


def foot_lines(table: HarmTable, width: int, notes: Footnotes) -> Iterator[Text]:
    """What stands below a table: its harmless places, its summary, and its notes."""
    for text in (*table.harmless, table.summary):
        yield from text_lines(text, width)
    for text in notes.texts:
        yield from text_lines(text, width, "dim", " " * 4)


def _column_widths(table: HarmTable, width: int) -> list[int] | None:
    """The widths of the titles and of each design; None if the designs don't fit side by side."""
    design_count = len(table.designs)
    wanted = max(LEAST_TITLE, *(cell_len(row.title) for row in table.all_rows))
    allowed = MOST_TITLE if design_count > 1 else width // 3
    left_by_cells = width - design_count * (LEAST_CELL + GAP)
    title_width = min(wanted, allowed, left_by_cells)
    if title_width < LEAST_TITLE:
        return None
    cell_width = (width - title_width) // design_count - GAP
    return [title_width] + [cell_width] * design_count


def _lines_in_columns(
    table: HarmTable, heads: Sequence[str], widths: Sequence[int], notes: Footnotes
) -> Iterator[Text]:
    """The table with a column for each design."""
    title_width, *cell_widths = widths
    if len(heads) > 1 or tuple(heads) != table.designs:
        yield from side_by_side(([], *(text_lines(head, cell_widths[0], "bold") for head in heads)), widths)
    for row in table.all_rows:
        cells = row_cells(row, cell_widths[0], total_width(cell_widths), notes)
        yield from side_by_side((text_lines(row.title, title_width), *cells), widths)


def row_cells(row: HarmRow, cell_width: int, joint_width: int, notes: Footnotes) -> list[list[Text]]:
    """The lines of each design's cell. A long text that all designs share is written once, across them."""
    cells = [cell_lines(cell.statements, cell_width, notes) for cell in row.cells]
    are_all_same = len(cells) > 1 and len({cell.statements for cell in row.cells}) == 1
    if are_all_same and len(cells[0]) > 1:
        return [cell_lines(row.cells[0].statements, joint_width, notes, "both:" if len(cells) == 2 else "each:")]
    return cells


def lines_by_design(row: HarmRow, designs: Sequence[str], width: int, notes: Footnotes) -> Iterator[Text]:
    """An indented line for each set of designs whose cells say the same."""
    designs_by_statements: dict[tuple[Statement, ...], list[str]] = {}
    for design, cell in zip(designs, row.cells, strict=True):
        if cell.statements:
            designs_by_statements.setdefault(cell.statements, []).append(design)
    names_width = min(MOST_NAMES, max(*(cell_len(f"{name},") for name in designs), LEAST_TITLE - GAP))
    for statements, names in designs_by_statements.items():
        who = "every design" if len(names) == len(designs) > 1 else ", ".join(names)
        lines = cell_lines(statements, width - names_width - 2 * GAP, notes)
        name_lines = text_lines(who, names_width, indent="")
        # Many names take fewer lines above the text, at full width, than in their narrow column beside it.
        names_above = text_lines(who, width - GAP, indent="")
        if len(names_above) + len(lines) < len(name_lines):
            name_lines = names_above
            lines = [Text()] * len(names_above) + lines
        yield from side_by_side(([], name_lines, lines), (0, names_width, width))


def cell_lines(statements: Sequence[Statement], width: int, notes: Footnotes, start: str = "") -> list[Text]:
    """The lines of a cell, after `start`. A statement begins a new line unless all of it fits on the last."""
    phrases = [Text(start)] if start else []
    for number, statement in enumerate(statements, 1):
        separator = ";" if number < len(statements) else ""
        phrases.append(Text(notes.marked(statement) + separator, STYLES.get(statement.aspect, "")))
    return filled(phrases, width, _wrapped_at_clauses)


def _wrapped_at_clauses(phrase: Text, width: int) -> list[Text]:
    """Lines that end after a comma or before a bracket if that takes no more of them."""
    by_words = wrapped(phrase.plain, width, " ")
    by_clauses = packed(re.split(r"(?<=[,:])(?= )|(?= \()", phrase.plain), width, " ")
    fits = len(by_clauses) <= len(by_words) and all(cell_len(line) <= width for line in by_clauses)
    return [Text(line, phrase.style) for line in (by_clauses if fits else by_words)]
