"""The terminal's table of metrics: a column for each variant, or from four variants on a row for each.

A table that is too wide is cut into bands: sets of columns that stand below each other, each with the same labels.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from textwrap import wrap
from typing import TypeAlias

from rich.cells import cell_len
from rich.text import Text

from splitbrain.experiments.results.overview.cell import Row, VariantCell
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.views.tables.text_table import GAP

MOST_COLUMNS = 3  # with more variants, each gets a row instead
HEAD_LINES = 3  # the most lines of a column's head
NARROWEST = 16  # the least width to which a cell is wrapped
STYLES = {"ok": "green", "bad": "red", "expected": "yellow", "unsure": "yellow"}
_Column: TypeAlias = list[tuple[Sequence[str], str]]  # the lines and the style of its head, and of each cell


def grid(corner: str, variants: Sequence[str], rows: Sequence[Row], width: int) -> list[Text]:
    """The lines of a table of at most `width` characters. `corner` is the text above the titles of the rows."""
    if len(variants) <= MOST_COLUMNS:
        return by_column(corner, variants, rows, width)
    lines = by_row({"": variants}, rows, width)
    if corner:
        lines.insert(0, Text(corner, "bold"))
    return lines


def _shared_lines(rows: Sequence[Row], width: int) -> list[Text]:
    """The results that are the same in all variants: `in all: availability 100%; stale reads 0%`."""
    lines = [Text("in all:")]
    for number, row in enumerate(rows, 1):
        cell = row.cells[0]
        separator = ";" if number < len(rows) else ""
        text = Text(printable(f"{row.title} {cell.text}") + separator, STYLES.get(cell.mark, ""))
        if lines[-1].cell_len + 1 + text.cell_len > width:
            lines.append(Text(" "))
        lines[-1].append(" ").append_text(text)
    return lines


def by_column(corner: str, heads: Sequence[str], rows: Sequence[Row], width: int) -> list[Text]:
    """A table with a column for each head, whose longest texts wrap until it fits. A row without cells is a heading."""
    filled_rows = [row for row in rows if row.cells]
    title_cells = [VariantCell(row.title) for row in filled_rows]
    for cell_width in (max(width, NARROWEST), *range(width // 2, NARROWEST - 1, -2)):
        titles = _column(corner, title_cells, cell_width + NARROWEST // 2)
        columns = []
        for index, head in enumerate(heads):
            columns.append(_column(head, [row.cells[index] for row in filled_rows], cell_width))
        if _width([titles, *columns]) <= width:
            break
    lines: list[Text] = []
    for band in _bands([titles], columns, width):
        head_lines = next(band)
        lines += [Text(), *head_lines]
        for row in rows:
            lines += next(band) if row.cells else [Text(row.title)]
    return lines[1:]  # blank lines stand only between bands


def by_row(
    labels: Mapping[str, Sequence[str]], rows: Sequence[Row], width: int, *, label_width: int = 0, cell_width: int = 0
) -> list[Text]:
    """A table with a row for each variant, and a column for each of `rows`.

    If it is too wide, the results that are the same in all variants go into a line below it. If it still is, the heads
    are wrapped.

    Args:
        labels: the columns on the left that name the variants: head -> a text for each variant.
        label_width: the width to which the labels are wrapped; by default half of `width`.
        cell_width: the width to which the cells are wrapped; by default `width`.
    """
    label_columns = [_label_column(head, texts, label_width or width // 2) for head, texts in labels.items()]
    columns = {row: _column(row.title, row.cells, cell_width or width) for row in rows}
    same_in_all = []
    if _width([*label_columns, *columns.values()]) > width:
        same_in_all = [row for row in rows if len(set(row.cells)) == 1]
        columns = {row: column for row, column in columns.items() if row not in same_in_all}
    if _width([*label_columns, *columns.values()]) > width:
        columns = {row: _narrowed(row.title, column) for row, column in columns.items()}
    lines: list[Text] = []
    for band in _bands(label_columns, list(columns.values()), width):
        lines.append(Text())
        for row_lines in band:
            lines += row_lines
    if same_in_all:
        lines += _shared_lines(same_in_all, width)
    return lines[1:]  # blank lines stand only between bands


def _label_column(head: str, texts: Sequence[str], width: int) -> _Column:
    """A column of labels. One that wraps is indented, so that its second line is not read as another row."""
    column: _Column = [(_wrapped((head,), width), "bold")]
    for text in texts:
        lines = wrap(printable(text), width, subsequent_indent=" ", break_long_words=False, break_on_hyphens=False)
        column.append((lines, ""))
    return column


def _narrowed(head: str, column: _Column) -> _Column:
    """A column whose head wraps to the width of its cells, as far as a few lines allow."""
    cells = column[1:]
    width = max(1, _width([cells]), *map(len, head.split()))
    return [(folded_head(head, width), "bold"), *cells]


def folded_head(head: str, width: int, *, at_hyphens: bool = False) -> Sequence[str]:
    """The lines of a column's head. They are longer than `width` only if they would be too many, or for a long word."""
    while True:
        lines = wrap(printable(head), width, break_long_words=False, break_on_hyphens=at_hyphens)
        if len(lines) <= HEAD_LINES:
            return lines
        width += 1


def _column(head: str, cells: Sequence[VariantCell], width: int) -> _Column:
    texts = [(_wrapped(cell.parts, width), STYLES.get(cell.mark, "")) for cell in cells]
    return [(_wrapped((head,), width), "bold"), *texts]


def _wrapped(parts: Sequence[str], width: int) -> Sequence[str]:
    """Lines that break between the parts if they can, and never within a word."""
    lines: list[str] = []
    for part in [printable(text) for text in parts if text]:
        if lines and len(lines[-1]) + len(part) < width:
            lines[-1] += f" {part}"
        else:
            indent = part.removesuffix(part.lstrip())
            lines += wrap(part, width, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)
    return lines


def _width(columns: Sequence[_Column]) -> int:
    """The width of these columns side by side."""
    return sum(map(_column_width, columns)) + GAP * (len(columns) - 1)


def _column_width(column: _Column) -> int:
    return max((cell_len(line) for lines, _ in column for line in lines), default=0)


def _bands(labels: list[_Column], columns: Sequence[_Column], width: int) -> Iterator[Iterator[list[Text]]]:
    """The `_rows` of each band. The columns that don't fit continue in the next band, with the same labels."""
    band: list[_Column] = []
    for column in columns:
        if band and _width([*labels, *band, column]) > width:
            yield _rows([*labels, *band])
            band = []
        band.append(column)
    yield _rows([*labels, *band])


def _rows(columns: Sequence[_Column]) -> Iterator[list[Text]]:
    """The lines of the head, and then those of each row. Heads are aligned at the bottom, and cells at the top."""
    widths = [_column_width(column) for column in columns]
    for index, cells in enumerate(zip(*columns, strict=True)):
        is_head = index == 0
        height = max(len(lines) for lines, _ in cells)
        filled_cells = []
        for lines, style in cells:
            blanks = [""] * (height - len(lines))
            filled = [*blanks, *lines] if is_head else [*lines, *blanks]
            filled_cells.append([Text(line, style) for line in filled])
        yield [padded_line(texts, widths) for texts in zip(*filled_cells, strict=True)]


def padded_line(texts: Iterable[Text], widths: Sequence[int], gap: int = GAP) -> Text:
    """A line of a table whose columns have these widths."""
    line = Text()
    for text, width in zip(texts, widths, strict=True):
        line.append_text(text).append(" " * (width + gap - text.cell_len))
    line.rstrip()
    return line
