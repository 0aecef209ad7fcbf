"""The terminal's table of metrics: a column for each variant, or from four variants on a row for each."""

from collections.abc import Iterable, Sequence

from rich.text import Text

from splitbrain.experiments.results.overview.cell import Row, VariantCell
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.views.tables import layout
from splitbrain.experiments.views.tables.layout import Column, column_lines, packed, total_width

MOST_COLUMNS = 3  # with more variants, each gets a row instead
NARROWEST_CELL, NARROWEST_TITLE = 16, 24  # the least widths to which they are wrapped


def grid(corner: str, variants: Sequence[str], rows: Sequence[Row], width: int) -> list[Text]:
    """The lines of a table of at most `width` characters. `corner` is the text above the titles of the rows."""
    if len(variants) <= MOST_COLUMNS:
        return by_column(corner, variants, rows, width)
    return [Text(corner, "bold"), *_by_row(variants, rows, width)]


def by_column(corner: str, heads: Sequence[str], rows: Sequence[Row], width: int) -> list[Text]:
    """A table with a column for each head. A row without cells is a heading."""
    titles = [[Text(row.title)] if row.cells else [] for row in rows]
    columns = [Column(Text(corner, "bold"), titles, wraps_to=NARROWEST_TITLE)]
    for index, head in enumerate(heads):
        cells = [row.cells[index] if row.cells else VariantCell("") for row in rows]
        columns.append(_column(head, cells, wraps_to=NARROWEST_CELL))
    return column_lines(columns, [layout.Row(heading="" if row.cells else row.title) for row in rows], width)


def _by_row(variants: Sequence[str], rows: Sequence[Row], width: int) -> list[Text]:
    """A table with a row for each variant.

    If it is too wide, the results that are the same in all variants go into a line below it. If it still is, all heads
    are folded alike.
    """
    names = Column(Text(), [[Text(variant)] for variant in variants], wraps_to=width // 2, indent=" ")
    columns = {row: _column(row.title, row.cells, wraps_to=width // 2) for row in rows}

    def is_too_wide() -> bool:
        return total_width([column.most for column in (names, *columns.values())]) > width

    same_in_all = [row for row in columns if len(set(row.cells)) == 1] if is_too_wide() else []
    for row in same_in_all:
        del columns[row]
    if is_too_wide():
        for column in columns.values():
            column.most = column.least
    lines = column_lines([names, *columns.values()], [layout.Row()] * len(variants), width)
    return [*lines, *_shared_lines(same_in_all, width)] if same_in_all else lines


def _shared_lines(rows: Sequence[Row], width: int) -> list[Text]:
    """The results that are the same in all variants: `in all: availability 100%; stale reads 0%`."""
    phrases = [printable(f" {row.title} {row.cells[0].text};") for row in rows]
    phrases[-1] = phrases[-1].removesuffix(";")
    return list(map(Text, packed(["in all:", *phrases], width, "  ")))


def _column(head: str, cells: Iterable[VariantCell], *, wraps_to: int) -> Column:
    return Column(Text(head, "bold"), [list(map(Text, cell.parts)) for cell in cells], wraps_to=wraps_to)
