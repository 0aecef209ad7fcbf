"""The terminal's table of metrics: a column for each variant, or from four variants on a row for each."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import zip_longest
from textwrap import wrap
from typing import TypeAlias

from rich.cells import cell_len
from rich.text import Text

from splitbrain.experiments.overview.cell import Row, VariantCell
from splitbrain.experiments.printable import printable
from splitbrain.experiments.text_table import GAP

MOST_COLUMNS = 3  # variants
HEAD_LINES = 3
NARROWEST = 16  # to which a cell is wrapped
STYLES = {"ok": "green", "bad": "red", "expected": "yellow", "unsure": "yellow"}
_Column: TypeAlias = list[tuple[Sequence[str], str]]  # the lines and the style of its head, and of each cell


def grid(corner: str, variants: Sequence[str], rows: Sequence[Row], width: int) -> list[Text]:
    """The lines of a table."""
    if len(variants) <= MOST_COLUMNS:
        return by_column(corner, variants, rows, width)
    lines = by_row({"": variants}, rows, width)
    if corner:
        lines.insert(0, Text(corner, "bold"))
    return lines


def _shared_lines(rows: Sequence[Row], width: int) -> list[Text]:
    """`in all: availability 100%; stale reads 0%`."""
    lines = [Text("in all:")]
    for number, row in enumerate(rows, 1):
        cell = row.cells[0]
        text = Text(
            printable(f"{row.title} {cell.text}") + (";" if number < len(rows) else ""), STYLES.get(cell.mark, "")
        )
        if lines[-1].cell_len + 1 + text.cell_len > width:
            lines.append(Text(" "))
        lines[-1].append(" ").append_text(text)
    return lines


def by_column(corner: str, heads: Sequence[str], rows: Sequence[Row], width: int) -> list[Text]:
    """A table whose longest texts wrap until it fits. A row without cells is a heading."""
    filled = [row for row in rows if row.cells]
    cells = [[row.cells[index] for row in filled] for index in range(len(heads))]
    for longest in (max(width, NARROWEST), *range(width // 2, NARROWEST - 1, -2)):
        titles = _column(corner, [VariantCell(row.title) for row in filled], longest + NARROWEST // 2)
        columns = [_column(head, own, longest) for head, own in zip(heads, cells, strict=True)]
        if _width([titles, *columns]) <= width:
            break
    lines = []
    for band in _bands([titles], columns, width):
        lines += [Text(), *next(band)]
        lines += [line for row in rows for line in (next(band) if row.cells else [Text(row.title)])]
    return lines[1:]


def by_row(
    labels: Mapping[str, Sequence[str]], rows: Sequence[Row], width: int, *, label_width: int = 0, cell_width: int = 0
) -> list[Text]:
    """A table with a column for each of `rows`. If it is too wide, those with one value go into a line below it.

    Args:
        label_width: to which the labels are wrapped; by default half of `width`.
        cell_width: to which the cells are; by default `width`.
    """
    names = [_label_column(head, texts, label_width or width // 2) for head, texts in labels.items()]
    columns = {row: _column(row.title, row.cells, cell_width or width) for row in rows}
    same = []
    if _width([*names, *columns.values()]) > width:
        same = [row for row in rows if len(set(row.cells)) == 1]
        columns = {row: column for row, column in columns.items() if row not in same}
    if _width([*names, *columns.values()]) > width:
        columns = {row: _narrowed(row.title, column) for row, column in columns.items()}
    lines = []
    for band in _bands(names, list(columns.values()), width):
        lines += [Text(), *(line for row in band for line in row)]
    return lines[1:] + (_shared_lines(same, width) if same else [])


def _label_column(head: str, texts: Sequence[str], width: int) -> _Column:
    """A label that wraps is indented, so that its second line is not read as another row."""
    labels = (
        wrap(printable(text), width, subsequent_indent=" ", break_long_words=False, break_on_hyphens=False)
        for text in texts
    )
    return [(_wrapped((head,), width), "bold"), *((lines, "") for lines in labels)]


def _narrowed(head: str, column: _Column) -> _Column:
    """A column whose head wraps to the width of its cells, as far as a few lines allow."""
    width = max(1, _width([column[1:]]), *map(len, head.split()))
    return [(folded_head(head, width), "bold"), *column[1:]]


def folded_head(head: str, width: int, *, at_hyphens: bool = False) -> Sequence[str]:
    """The lines of a column's head. They are longer than `width` only if they would be too many, or for a long word."""
    while len(lines := wrap(printable(head), width, break_long_words=False, break_on_hyphens=at_hyphens)) > HEAD_LINES:
        width += 1
    return lines


def _column(head: str, cells: Sequence[VariantCell], width: int) -> _Column:
    texts = [(_wrapped(cell.parts, width), STYLES.get(cell.mark, "")) for cell in cells]
    return [(_wrapped((head,), width), "bold"), *texts]


def _wrapped(parts: Sequence[str], width: int) -> Sequence[str]:
    """Lines that break between the parts if they can, and never within a word."""
    lines: list[str] = []
    for part in map(printable, filter(None, parts)):
        if lines and len(lines[-1]) + len(part) < width:
            lines[-1] += f" {part}"
        else:
            indent = part.removesuffix(part.lstrip())
            lines += wrap(part, width, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)
    return lines


def _width(columns: Sequence[_Column]) -> int:
    widths = (max((cell_len(line) for lines, _ in column for line in lines), default=0) for column in columns)
    return sum(widths) + GAP * (len(columns) - 1)


def _bands(labels: list[_Column], columns: Sequence[_Column], width: int) -> Iterator[Iterator[list[Text]]]:
    """The columns that don't fit continue below the others, with the same labels."""
    band: list[_Column] = []
    for column in columns:
        if band and _width([*labels, *band, column]) > width:
            yield _rows([*labels, *band])
            band = []
        band.append(column)
    yield _rows([*labels, *band])


def _rows(columns: Sequence[_Column]) -> Iterator[list[Text]]:
    """The lines of the head, which end together, and then those of each row."""
    widths = [_width([column]) for column in columns]
    for index, cells in enumerate(zip(*columns, strict=True)):
        order, lines = 1 if index else -1, []
        for texts in zip_longest(*(own[::order] for own, _ in cells), fillvalue=""):
            lines.append(padded_line(map(Text, texts, (style for _, style in cells)), widths))
        yield lines[::order]


def padded_line(texts: Iterable[Text], widths: Sequence[int], gap: int = GAP) -> Text:
    """A line of a table whose columns have these widths."""
    line = Text()
    for text, width in zip(texts, widths, strict=True):
        line.append_text(text).append(" " * (width + gap - text.cell_len))
    line.rstrip()
    return line
