"""A long table of scenarios with one line for each failure.

Each design's cell is then a *strip*, a few characters that chart its harm over time, and a short *caption* beside it:

    since the fault  0----10 s
    kill leader      ██|······ down 3 s [1]
                     2 writes lost
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple, TypeAlias

from rich.cells import cell_len
from rich.text import Text

from splitbrain.experiments.results.harms.cells import cause_words
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.text.amounts import ROUGH, time_text
from splitbrain.experiments.views.periods.commands import OUTCOMES
from splitbrain.experiments.views.scenarios.alike_places import NOT_DRAWN, joined_places, without_harmless_places
from splitbrain.experiments.views.scenarios.row_strips import RowStrips, row_strips
from splitbrain.experiments.views.strips.marks import coloured, legend_lines
from splitbrain.experiments.views.tables.layout import (
    GAP,
    fitted,
    in_bands,
    side_by_side,
    text_lines,
    total_width,
    wrapped,
)
from splitbrain.experiments.views.tables.lines import LEAST_CELL, LEAST_TITLE, Footnotes, cell_lines, foot_lines
from splitbrain.experiments.views.tables.table import HarmCell, HarmRow, HarmTable

STEPS = 8  # the characters of a strip, each for one step of time


class _Entry(NamedTuple):
    """What stands in one column of a row."""

    marks: str = ""  # the strip
    caption: str = ""
    statements: tuple[Statement, ...] = ()  # below the caption
    style: str = ""
    heading: str = ""  # before the caption if both fit, or else on a line above the row

    @property
    def width(self) -> int:
        """The characters that it needs for one line, without its statements."""
        start = self.marks or self.heading
        return cell_len(f"{start} {self.caption.strip()}" if start else self.caption)

    def lines(self, width: int, notes: Footnotes) -> list[Text]:
        """The strip with the caption beside it, and below them the statements."""
        if self.marks:
            strip = f"{self.marks} "
            first, *others = wrapped(self.caption, width - len(strip), indent="") or [""]
            lines = [coloured(strip).append(first, self.style)]
            lines += [Text(" " * len(strip)).append(line, self.style) for line in others]
        else:
            lines = text_lines(self.caption, width, self.style)
        return lines + cell_lines(self.statements, width, notes)


_GridRow: TypeAlias = list[_Entry]  # the title, and then an entry for each design


def with_rows_of_strips(table: HarmTable) -> HarmTable:
    """A table with the rows that get strips: places that are alike share one, and those without harm have none."""
    return without_harmless_places(table._replace(rows=tuple(joined_places(table.rows))))


def lines_with_strips(table: HarmTable, width: int, heads: Sequence[str]) -> Iterator[Text]:
    """The whole table with its legend and notes. Designs that don't fit side by side go into further bands."""
    table = with_rows_of_strips(table)
    strips = row_strips(table.strips)
    notes = Footnotes()
    grid = _grid(table, heads, strips, notes)
    bands = in_bands(range(len(heads)), lambda band: total_width([LEAST_TITLE] + [LEAST_CELL] * len(band)) <= width)
    for band in bands:
        if band is not bands[0]:
            yield Text()
        yield from _band_lines([[title, *(cells[design] for design in band)] for title, *cells in grid], width, notes)
    legend = list(strips.legend)
    if any(cell.in_short.unserved for row in table.rows for cell in row.cells):
        legend.append("(N) failed or refused in all")
    if strips.legend and table.has_several_seeds:
        legend.append("(a timeline shows one seed)")
    yield from legend_lines(legend, width)
    yield from foot_lines(table, width, notes)


def _grid(table: HarmTable, heads: Sequence[str], strips: RowStrips, notes: Footnotes) -> list[_GridRow]:
    """The heads, and all rows. Only those of failures have strips; the others, such as the checks, keep their words."""
    grid = [[_Entry(), *(_Entry(caption=head, style="bold") for head in heads)]]
    for row in table.all_rows:
        is_failure = any(row is failure for failure in table.rows)
        if row is table.rows[0]:  # all failures are added at once, since they share axes and headings
            grid += _failure_rows(table.rows, strips, notes)
        elif not is_failure:
            grid.append([_Entry(caption=row.title), *(_Entry(statements=cell.statements) for cell in row.cells)])
    return grid


def _band_lines(band: Sequence[_GridRow], width: int, notes: Footnotes) -> Iterator[Text]:
    """The lines of the designs that stand side by side."""
    widths = _widths(band, width)
    for title, *cells in band:
        if title.heading and title.width <= widths[0]:
            title = title._replace(caption=f"{title.heading} {title.caption.strip()}")
        else:
            yield from text_lines(title.heading, width)
        columns = [entry.lines(size, notes) for entry, size in zip((title, *cells), widths, strict=True)]
        yield from side_by_side(columns, widths)


def _failure_rows(rows: Sequence[HarmRow], strips: RowStrips, notes: Footnotes) -> Iterator[_GridRow]:
    """The rows of the failures. An axis stands wherever the time scale changes, and a title at its first place."""
    last_scale = None
    last_titles = None
    for row, strips_of_row, length_ns in zip(rows, strips.marks, strips.lengths_ns, strict=True):
        scale = time_text(length_ns / 1e6, ROUGH) if any(strips_of_row) else last_scale
        if scale and scale != last_scale:
            axis = _Entry(caption="0" + scale.rjust(STEPS, "-"), style="dim")
            yield [_Entry(caption="since the fault", style="dim")] + [axis] * len(strips_of_row)
        if row.where:
            heading = ", ".join(row.titles) if row.titles != last_titles else ""
            title = _Entry(caption=f"  {row.where}", heading=heading)
        else:
            title = _Entry(caption=row.title)
        yield [title] + [_cell_entry(cell, marks, notes) for cell, marks in zip(row.cells, strips_of_row, strict=True)]
        last_scale = scale
        last_titles = row.titles


def _cell_entry(cell: HarmCell, marks: str, notes: Footnotes) -> _Entry:
    """A cell's strip and caption, and below them what no strip shows. A cell without a strip keeps its words."""
    if not (cell.design_cell and marks.strip()):
        return _Entry(statements=cell.statements)
    below = tuple(statement for statement in cell.statements if statement.aspect in NOT_DRAWN)
    outcomes = [statement.text for statement in cell.statements if statement.aspect in OUTCOMES]
    return _Entry(marks, "; ".join(filter(None, (*outcomes, _caption_text(cell, notes)))), below)


def _caption_text(cell: HarmCell, notes: Footnotes) -> str:
    """A cell's captions with its count of failures, and their cause as a footnote. Or else words like `no impact`."""
    captions, unserved, cause, without_captions = cell.in_short
    if not captions:
        return without_captions or next(
            (statement.text for statement in cell.statements if statement.aspect == "fine"), ""
        )
    text = ", ".join(caption.text for caption in cell.in_short.beside_strip)
    if unserved:
        text += f" ({unserved:,})"
    return notes.marked(Statement(text, "failed", cause_words.cause_text(cause) if cause else ""))


def _widths(band: Sequence[_GridRow], width: int) -> list[int]:
    """The widths of the titles and of each design. The designs share what the titles and the captions leave."""
    for_titles, *for_designs = (max(entry.width for entry in column) for column in zip(*band, strict=True))
    ranges = [
        (LEAST_TITLE, max(LEAST_TITLE, for_titles)),
        *((LEAST_CELL, max(LEAST_CELL, need)) for need in for_designs),
    ]
    room = width - GAP * len(for_designs)
    title_width, *cell_widths = fitted(ranges, room)
    return [title_width, *fitted([(least, room) for least in cell_widths], room - title_width)]
