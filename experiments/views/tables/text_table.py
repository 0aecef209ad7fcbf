"""A borderless table that never truncates a word or a number, however narrow the terminal is."""

from rich.console import Console, ConsoleOptions, RenderableType, RenderResult
from rich.table import Table
from rich.text import Text

from splitbrain.experiments.views.tables.layout import GAP as GAP
from splitbrain.experiments.views.tables.layout import SMALL_GAP as SMALL_GAP
from splitbrain.experiments.views.tables.layout import Column, Row, column_lines, total_width

ANY_WIDTH = 10_000


class TextTable(Table):
    """Collects its cells as a rich table does, and prints them in our layout. Sentences may wrap; numbers never do."""

    def __init__(self, *columns: str, right: int | None = None) -> None:
        """Create an empty table with these column headers.

        Args:
            right: index of the first numeric column; it and all later ones are right-aligned.
        """
        super().__init__(*columns, box=None, pad_edge=False)
        if right is None:
            return
        for column in self.columns[right:]:
            column.justify, column.no_wrap = "right", True

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        if not self.columns or not self.show_header or self.title or self.caption:  # only rich can draw these
            yield from super().__rich_console__(console, options)
            return
        rows = [Row(str(row.style or "")) for row in self.rows]
        lines = column_lines(_columns(console, self), rows, options.max_width, least_gap=SMALL_GAP, evenly=True)
        yield Text("\n", no_wrap=True, overflow="ignore").join(lines)


def natural_width(console: Console, table: TextTable) -> int:
    """The width of a table in characters, if nothing limits it."""
    return total_width([column.most for column in _columns(console, table)])


def _columns(console: Console, table: TextTable) -> list[Column]:
    columns = []
    for column in table.columns:
        head = Text(_text(console, column.header).plain, "bold")
        cells = [[_text(console, cell)] for cell in column.cells]
        columns.append(Column(head, cells, wraps_to=None if column.no_wrap else 0, is_right=column.justify == "right"))
    return columns


def _text(console: Console, cell: RenderableType) -> Text:
    if isinstance(cell, str):
        return console.render_str(cell, highlight=False)
    if isinstance(cell, Text):
        return cell
    lines = console.render_lines(cell, console.options.update(width=ANY_WIDTH), pad=False)
    return Text("\n".join("".join(segment.text for segment in line).rstrip() for line in lines))
