"""The terminal's table of cells: a column for each variant, or from four variants on a row for each."""

from collections.abc import Sequence

from rich.text import Text

from splitbrain.experiments.results.overview.cell import Row, VariantCell, transposed
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.views.tables import layout
from splitbrain.experiments.views.tables.layout import Column, column_lines, packed

MOST_COLUMNS = 3  # with more variants, each gets a row instead
NARROWEST_CELL, NARROWEST_TITLE = 16, 24  # the least widths to which they are wrapped
STYLES = {"worse": "red", "better": "green", "changed": "cyan", "too few runs to say": "yellow", "unknown": "yellow"}


def grid(corner: str, variants: Sequence[str], rows: Sequence[Row], width: int) -> list[Text]:
    """The lines of a table of at most `width` characters. `corner` is the text above the titles of the rows.

    With a row for each variant, the results that are the same in all stand below: `in all: availability 100%`.
    """
    if len(variants) <= MOST_COLUMNS:
        return by_column(corner, variants, rows, width)
    lines = [Text(corner, "bold")]
    if differing := [row for row in rows if len(set(row.cells)) > 1]:
        lines += by_column("", *transposed(variants, differing), width, wraps_to=width // 2)
    if same_in_all := [f"{row.title} {row.cells[0].text}" for row in rows if row not in differing]:
        *first, last = map(printable, same_in_all)
        lines += map(Text, packed(["in all:", *(f" {text};" for text in first), f" {last}"], width, "  "))
    return lines


def by_column(
    corner: str, heads: Sequence[str], rows: Sequence[Row], width: int, *, wraps_to: int = NARROWEST_CELL
) -> list[Text]:
    """A table with a column for each head. A row without cells is a heading, below which the others are indented."""
    indent = "" if all(row.cells for row in rows) else "  "
    titles = [[Text(indent + row.title)] if row.cells else [] for row in rows]
    columns = [Column(Text(corner, "bold"), titles, wraps_to=max(NARROWEST_TITLE, wraps_to), indent=" ")]
    for index, head in enumerate(heads):
        cells = [_phrases(row.cells[index]) if row.cells else [] for row in rows]
        columns.append(Column(Text(head, "bold"), cells, wraps_to=wraps_to))
    kinds = [layout.Row() if row.cells else layout.Row(STYLES.get(row.title, ""), row.title) for row in rows]
    return column_lines(columns, kinds, width)


def _phrases(cell: VariantCell) -> list[Text]:
    """A cell with its mark, in the colour of the mark's last word: `probably worse` looks like `worse`."""
    _, _, word = cell.mark.rpartition(" ")
    return [Text(part, STYLES.get(word, "")) for part in (*cell.parts, cell.mark) if part]
