"""The periods for a terminal: each has a heading, and below it a column for each design."""

from collections.abc import Iterator, Sequence

from rich.cells import cell_len
from rich.text import Text

from splitbrain.experiments.views.tables.layout import GAP, side_by_side, text_lines
from splitbrain.experiments.views.tables.lines import (
    LEAST_CELL,
    Footnotes,
    foot_lines,
    lines_by_design,
    row_cells,
)
from splitbrain.experiments.views.tables.table import ALL_ANSWERED, NO_HARM, HarmRow, HarmTable

WIDEST_CELL = 58  # characters beside another design; a wider one would part the columns too far


def period_lines(table: HarmTable, width: int, heads: Sequence[str] = ()) -> list[Text]:
    """The whole table, with its notes. `heads` are the titles of the columns, if they say more than the names."""
    layout = _Layout(table.designs, width)
    lines = list(layout.heads(heads or table.designs))
    for row in table.rows:
        lines += layout.one_line(row) or layout.under_heading(row)
    if table.checks:
        lines += layout.one_line(table.checks) or layout.under_heading(table.checks)
    title_width = layout.title_width(table.more)
    for row in table.more:
        lines += layout.beside_title(row, title_width) or layout.under_heading(row, style="")
    return [*lines, *foot_lines(table, width, layout.notes)]


class _Layout:
    """The designs stand side by side if the screen is wide enough, and otherwise one below the other."""

    def __init__(self, designs: Sequence[str], width: int) -> None:
        self.notes = Footnotes()
        self._designs = designs
        self._width = width
        self._cell_width = (width - GAP * len(designs)) // len(designs)
        if len(designs) > 1:
            self._cell_width = min(self._cell_width, WIDEST_CELL)
        self._is_stacked = len(designs) > 1 and self._cell_width < LEAST_CELL

    def heads(self, heads: Sequence[str]) -> Iterator[Text]:
        if len(self._designs) == 1 or self._is_stacked:
            if tuple(heads) != tuple(self._designs):
                yield from text_lines(", ".join(heads), self._width, "bold")
            return
        yield from self._columns([text_lines(head, self._cell_width, "bold") for head in heads])

    def one_line(self, row: HarmRow) -> list[Text]:
        """A period without harm: `17-30 s: healed: no impact`. Empty for any other."""
        statements = {statement for cell in row.cells for statement in cell.statements}
        if not all(statement.aspect in ("fine", "usual") for statement in statements):
            return []
        texts = [cell.text for cell in row.cells]
        if len(set(texts)) > 1:
            if any(statement.aspect == "fine" for statement in statements - {NO_HARM, ALL_ANSWERED}):
                return []  # it says how the designs' schedules or checks differ
            texts = [f"{design}: {text}" for design, text in zip(self._designs, texts, strict=True) if text]
        line = Text.assemble((f"{row.title}:", "bold"), " ", "; ".join(dict.fromkeys(texts)))
        return [line] if line.cell_len <= self._width else []

    def under_heading(self, row: HarmRow, *, style: str = "bold") -> list[Text]:
        lines = text_lines(row.title, self._width, style, " " * 4)
        if self._is_stacked:
            return [*lines, *lines_by_design(row, self._designs, self._width, self.notes)]
        return [*lines, *self._columns(row_cells(row, self._cell_width, self._width - GAP, self.notes))]

    def title_width(self, rows: Sequence[HarmRow]) -> int:
        """The width for the titles of rows of numbers that aligns the most of them."""
        widths = sorted({cell_len(row.title) for row in rows})
        return max(widths, key=lambda width: sum(self._fits(row, width) for row in rows), default=0)

    def _fits(self, row: HarmRow, title_width: int) -> bool:
        """Whether a row's title and its first value fit into the first column, and no value needs two lines."""
        first, *others = (cell_len(cell.text) for cell in row.cells)
        has_room = max([title_width + first, *others]) <= self._cell_width
        return has_room and cell_len(row.title) <= title_width and not self._is_stacked

    def beside_title(self, row: HarmRow, title_width: int) -> list[Text]:
        """A row of numbers in one line, with the second value in the column of its design. Empty if it does not fit."""
        if not self._fits(row, title_width):
            title_width = cell_len(row.title)
        if not self._fits(row, title_width):
            return []
        columns = [[Text(text)] for text in (row.title, *(cell.text for cell in row.cells))]
        return side_by_side(columns, [title_width, self._cell_width - title_width, self._cell_width])

    def _columns(self, columns: Sequence[Sequence[Text]]) -> list[Text]:
        """Some cells side by side, indented."""
        return side_by_side([[], *columns], [0, *[self._cell_width] * len(columns)])
