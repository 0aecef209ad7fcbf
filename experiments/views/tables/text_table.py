"""A borderless table that never truncates a word or a number, however narrow the terminal is."""

from collections.abc import Sequence
from copy import copy

from rich.console import Console, ConsoleOptions, RenderResult
from rich.measure import Measurement, measure_renderables
from rich.table import Column, Table

GAP, SMALL_GAP = 2, 1  # spaces between columns: normally, and if the table would not fit otherwise
ANY_WIDTH = 10_000


class TextTable(Table):
    """Columns are as wide as their texts. If they don't fit, sentences wrap; numbers never do.

    If even single words don't fit, the right half of the columns is printed below the left half.
    """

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
        ranges = _ranges(console, self)
        gaps = len(self.columns) - 1
        if gaps > 1 and sum(bounds.minimum for bounds in ranges) + SMALL_GAP * gaps > options.max_width:
            middle = 1 + gaps // 2
            return [self._part(self.columns[1:middle]), "", self._part(self.columns[middle:])]
        gap = _gap(ranges, options.max_width)
        widths = fitted(ranges, options.max_width - gap * gaps)
        self.padding = (0, gap, 0, 0)
        for column, width in zip(self.columns, widths, strict=True):
            column.width = width
        return super().__rich_console__(console, options.update(width=max(options.max_width, sum(widths) + gap * gaps)))

    def _part(self, columns: Sequence[Column]) -> "TextTable":
        """A table of the first column, followed by `columns`."""
        part = copy(self)
        copies = [copy(column) for column in (self.columns[0], *columns)]
        part.columns = Table(*copies).columns  # a new table numbers its columns anew
        return part


def natural_width(console: Console, table: TextTable) -> int:
    """The width of a table in characters, if nothing limits it."""
    return sum(bounds.maximum for bounds in _ranges(console, table)) + GAP * (len(table.columns) - 1)


def _gap(ranges: Sequence[Measurement], width: int) -> int:
    """The spaces between columns: fewer only if that avoids wrapping, or if single words would not fit."""
    gaps, longest, shortest = (
        len(ranges) - 1,
        sum(bounds.maximum for bounds in ranges),
        sum(bounds.minimum for bounds in ranges),
    )
    if longest + GAP * gaps <= width:
        return GAP
    return SMALL_GAP if longest + SMALL_GAP * gaps <= width or shortest + GAP * gaps > width else GAP


def fitted(ranges: Sequence[Measurement], room: int) -> list[int]:
    """The width of each column: its longest text, narrowed to fit `room`, but never below its longest word."""
    widths = [bounds.maximum for bounds in ranges]
    while sum(widths) > room:
        shrinkable = [index for index, bounds in enumerate(ranges) if widths[index] > bounds.minimum]
        if not shrinkable:
            break
        widths[max(shrinkable, key=lambda index: widths[index])] -= 1
    return widths


def _ranges(console: Console, table: TextTable) -> list[Measurement]:
    """For each column the width of its longest word, and of its longest text."""
    options = console.options.update(width=ANY_WIDTH)
    ranges = []
    for column in table.columns:
        header = [column.header] if table.show_header else []
        word, text = measure_renderables(console, options, [*header, *column.cells])
        ranges.append(Measurement(text if column.no_wrap else word, text))
    return ranges
