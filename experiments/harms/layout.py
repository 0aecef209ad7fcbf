"""The table of harms as lines of a terminal: a column for each design if they fit, or else a line for each."""

import re
import textwrap
from collections.abc import Iterator, Sequence
from itertools import zip_longest

from rich.cells import cell_len
from rich.text import Text

from splitbrain.experiments.harms.result import Statement
from splitbrain.experiments.harms.table import Cell, HarmTable, Row
from splitbrain.experiments.plurals import counted

STYLES = {
    "check": "red",
    "lost": "red",
    "failed": "red",
    "stale": "yellow",
    "slow": "yellow",
    "exit": "yellow",
    "unknown": "magenta",
}
NO_BREAK = "\N{NO-BREAK SPACE}"
GAP = 2
LEAST_TITLE, MOST_TITLE, TITLE_STEP = 15, 24, 3  # characters
LEAST_CELL = 26  # narrower columns would break most phrases
MOST_NAMES = 22
MOST_LEFT_OUT = 2  # rows that are named
NARROWED = 1.25  # other widths of the columns save no more lines than this factor


class Notes:
    """The footnotes of a table, numbered as they are met."""

    def __init__(self) -> None:
        self._numbers: dict[str, int] = {}

    def marked(self, statement: Statement) -> str:
        """A statement's text with the number of its note."""
        if not statement.note:
            return statement.text
        return f"{statement.text} [{self._numbers.setdefault(statement.note, len(self._numbers) + 1)}]"

    @property
    def texts(self) -> list[str]:
        return [f"[{number}] {note}" for note, number in self._numbers.items()]


def table_lines(table: HarmTable, width: int, most: int | None = None, heads: Sequence[str] = ()) -> list[Text]:
    """The table with its notes.

    Args:
        most: lines. To keep to it, minor statements are left out, and then the mildest rows, which are counted.
        heads: the titles of the columns, if they say more than the designs' names.
    """
    heads = heads or table.designs
    for shorter, left_out in _ever_shorter(table):
        forms = (list(_lines(shorter, width, heads, each, left_out)) for each in _widths(shorter, width))
        lines = next(forms)
        if most is not None and most < len(lines) <= NARROWED * most:
            lines = min([lines, *forms], key=len)
        if most is None or len(lines) <= most:
            break
    return lines


def _ever_shorter(table: HarmTable) -> Iterator[tuple[HarmTable, list[Row]]]:
    """The table, then without its minor statements, and then with ever fewer rows, each with those left out."""
    yield table, []
    rows = [row._replace(cells=tuple(map(without_minor, row.cells))) for row in table.rows]
    # A failure's worse place stays as long as its others, or these would seem to be all that it does.
    ranks = [(row, row.rank) for row in rows]
    own = [max(rank for other, rank in ranks if other is row or _is_milder_place(other, row)) for row in rows]
    mildest = sorted(range(len(rows)), key=lambda at: (own[at], rows[at].gravity))
    for count in range(len(rows)):
        kept = tuple(row for at, row in enumerate(rows) if at not in mildest[:count])
        yield table._replace(rows=kept), [rows[at] for at in reversed(mildest[:count])]


def _is_milder_place(row: Row, other: Row) -> bool:
    return not set(row.names).isdisjoint(other.names) and row.gravity < other.gravity


def without_minor(cell: Cell) -> Cell:
    return cell._replace(statements=tuple(one for one in cell.statements if not one.is_minor))


def _widths(table: HarmTable, width: int) -> list[Sequence[int]]:
    """The widths of the titles and of each design that are worth trying, the evenest first; () for no columns."""
    count, longest = len(table.designs), max(LEAST_TITLE, *(cell_len(row.title) for row in table.all_rows))
    widest = min(longest, MOST_TITLE if count > 1 else width // 3, width - count * (LEAST_CELL + GAP))
    found: list[Sequence[int]] = []
    word = max((cell_len(word) + GAP for row in table.all_rows for word in row.title.split()), default=0)
    for title in range(widest, max(LEAST_TITLE, min(word, widest)) - 1, -TITLE_STEP):
        cell = (width - title) // count - GAP
        found += (
            [(title, cell + more, cell - more) for more in (0, 3, -3)] if count == 2 else [(title, *[cell] * count)]
        )
    return found or [()]


def wrapped(text: str, width: int, indent: str = "  ") -> list[str]:
    return textwrap.wrap(text, max(width, len(indent) + 1), subsequent_indent=indent, break_on_hyphens=False)


def _lines(
    table: HarmTable, width: int, heads: Sequence[str], widths: Sequence[int], left_out: Sequence[Row]
) -> Iterator[Text]:
    notes = Notes()
    if widths:
        yield from _columns(table, heads, widths, notes)
    else:
        yield from (Text(line, "bold") for line in wrapped(", ".join(heads) * (tuple(heads) != table.designs), width))
        yield from (line for row in table.all_rows for line in _listed(row, table.designs, width, notes))
    yield from map(Text, wrapped(f"{_left_out_text(left_out)} {table.summary}".strip(), width))
    yield from (Text(line, "dim") for text in notes.texts for line in wrapped(text, width, " " * 4))


def _left_out_text(rows: Sequence[Row]) -> str:
    """Counts the rows that are not shown, and names those that say most."""
    titles = [" ".join(filter(None, (row.titles[0], row.where))) for row in rows[:MOST_LEFT_OUT]]
    start = f"And {counted(len(rows), 'more row')}{', such as' if len(rows) > MOST_LEFT_OUT else ':'}"
    return f"{start} {'; '.join(titles)}." * bool(rows)


def _columns(table: HarmTable, heads: Sequence[str], widths: Sequence[int], notes: Notes) -> Iterator[Text]:
    title_width, *own = widths
    if len(heads) > 1 or tuple(heads) != table.designs:
        titles = ([Text(line, "bold") for line in wrapped(*pair)] for pair in zip(heads, own, strict=True))
        yield from _side_by_side(([], *titles), widths)
    for row in table.all_rows:
        cells = [_cell_lines(cell, width, notes) for cell, width in zip(row.cells, own, strict=True)]
        if len(cells) > 1 and len(cells[0]) > 1 and len({cell.statements for cell in row.cells}) == 1:
            start = "both:" if len(cells) == 2 else "each:"
            cells = [_cell_lines(row.cells[0], sum(own) + GAP * (len(own) - 1), notes, start)]
        yield from _side_by_side((list(map(Text, wrapped(row.title, title_width))), *cells), widths)


def _side_by_side(columns: Sequence[Sequence[Text]], widths: Sequence[int]) -> Iterator[Text]:
    for texts in zip_longest(*columns, fillvalue=Text()):
        line = Text()
        for text, width in zip(texts, widths, strict=False):
            line.append(text).append(" " * (max(0, width - text.cell_len) + GAP))
        line.rstrip()
        yield line


def _listed(row: Row, designs: Sequence[str], width: int, notes: Notes) -> Iterator[Text]:
    """The title, and below it a line for each set of alike designs, the best first."""
    sets: list[tuple[Cell, list[str]]] = []
    for design, cell in zip(designs, row.cells, strict=True):
        if names := next((own for first, own in sets if first.is_like(cell)), None):
            names.append(design)
        elif cell.statements:
            sets.append((cell, [design]))
    yield from (Text(line, "bold") for line in wrapped(row.title, width))
    names_width = min(MOST_NAMES, max(*(cell_len(f"{name},") for name in designs), LEAST_TITLE - GAP))
    for cell, names in sets:
        title = wrapped("every design" if len(names) == len(designs) else ", ".join(names), names_width, "")
        cells = _cell_lines(cell, width - names_width - 2 * GAP, notes)
        yield from _side_by_side(([], list(map(Text, title)), cells), (0, names_width, width))


def _cell_lines(cell: Cell, width: int, notes: Notes, start: str = "") -> list[Text]:
    """A statement begins a new line unless all of it fits on the last."""
    lines = [Text(start)] * bool(start)
    for number, statement in enumerate(cell.statements, 1):
        text, style = notes.marked(statement) + ";" * (number < len(cell.statements)), STYLES.get(statement.aspect, "")
        if lines and lines[-1].cell_len + 1 + cell_len(text) <= width:
            lines[-1].append(f" {text}", style)
        else:
            lines += (Text.assemble((line, style)) for line in wrapped(_with_whole_values(text), width, " "))
    return list(map(_spaced, lines))


def _with_whole_values(text: str) -> str:
    """No line breaks between a number and its unit."""
    return re.sub(r"(?<=\d) (?=m?s\b)", NO_BREAK, text)


def _spaced(line: Text) -> Text:
    line.plain = line.plain.replace(NO_BREAK, " ")
    return line
