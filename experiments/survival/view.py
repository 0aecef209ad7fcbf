"""Lays the table out for a terminal. Cells say less as the designs get more, so that each row stays one line."""

import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import zip_longest
from math import floor, inf
from string import ascii_uppercase
from typing import Literal, NamedTuple, TypeAlias

from rich.text import Text

from splitbrain.experiments.overview.cell import Row
from splitbrain.experiments.overview.grid import folded_head, padded_line
from splitbrain.experiments.survival import words
from splitbrain.experiments.survival.table import GRAVE, Outcome, Scenario, Survival

Changes: TypeAlias = Mapping[tuple[str, str], str]  # a scenario's name and a design -> the sign of a comparison

MOST_USUAL = 4  # rows without a fault
TIGHT_CELL, TIGHT_TITLE = 4, 20  # characters; they leave room for twelve designs


class _Form(NamedTuple):
    cells: Literal["places", "units", "tight"]
    gap: int
    has_names: bool = True  # else the designs have letters


FORMS = (
    *(_Form("places", gap) for gap in (4, 2)),
    _Form("units", 2),
    _Form("tight", 2),
    _Form("tight", 1),
    _Form("units", 2, has_names=False),
    _Form("tight", 1, has_names=False),
)  # the first that fits


def table_lines(table: Survival, width: int, changes: Changes | None = None) -> list[Text]:
    """The table with its legend. Too many designs for the width continue below."""
    return [*_part(table, range(len(table.designs)), width, changes or {}), Text(), *packed(words.legend(table), width)]


def packed(entries: Iterable[str], width: int) -> list[Text]:
    """The entries of a legend, several to a line."""
    lines: list[str] = []
    for entry in entries:
        if lines and len(longer := f"{lines[-1]}   {entry}") <= width:
            lines[-1] = longer
        else:
            lines += textwrap.wrap(entry, width)
    return [Text(line, "dim") for line in lines]


def wrapped(texts: Iterable[str], width: int, most: int | None = None) -> list[Text]:
    """Paragraphs in at most `most` lines, of which the last shows if there is more."""
    wrapper = textwrap.TextWrapper(width, subsequent_indent="  ", break_on_hyphens=False)
    lines = [line for text in texts for line in wrapper.wrap(text)]
    if most is not None and len(lines) > (most := max(1, most)):
        last = lines[most - 1]
        lines[most - 1 :] = [f"{last if len(last) <= width - 4 else last[: width - 3].rpartition(' ')[0]} ..."]
    return list(map(Text, lines))


def _part(table: Survival, columns: range, width: int, changes: Changes) -> list[Text]:
    for form in FORMS:
        lines = list(_lines(table, columns, form, width, changes))
        if max(line.cell_len for line in lines) <= width:
            return lines
    if not (half := len(columns) // 2):
        return lines
    return [*_part(table, columns[:half], width, changes), Text(), *_part(table, columns[half:], width, changes)]


def _lines(table: Survival, columns: range, form: _Form, width: int, changes: Changes) -> Iterator[Text]:
    def texts(row: Scenario) -> list[Text]:
        signs = [changes.get((row.name, design), "") for design in table.designs]
        return [_title(row.title, form, width), *(_cell(table, row.cells[at], form, signs[at]) for at in columns)]

    is_compared = table.calm and any(name == table.calm.name for name, _ in changes)
    calm = [table.calm._replace(title="downtime")] if table.calm and is_compared else words.calm_rows(table)
    shown = table.usual[len(calm) - MOST_USUAL :]
    usual = [*(_usual(row, columns, form, width) for row in shown), *map(texts, calm)]
    failures = list(map(texts, table.shown_failures))
    names = [table.designs[at] if form.has_names else _letter(at) for at in columns]
    corner = words.CALM if usual else ""
    if len(shown) < len(table.usual):
        corner = f"no fault, {len(shown)} of {len(table.usual)}"
    heads = [[Text(name, "bold") for name in (corner, *names)]]
    if sum(_widths([*heads, *usual, *failures])) + form.gap * len(columns) > width:
        folded = map(partial(folded_head, at_hyphens=True), names, _widths([*usual, *failures])[1:])
        heads = [[Text(part, "bold") for part in line] for line in zip_longest([corner], *folded, fillvalue="")]
    widths = _widths([*heads, *usual, *failures])
    unit = ", in seconds" * (form.cells == "tight")
    caption = wrapped([words.caption(table, with_places=form.cells == "places") + unit], width)
    if not form.has_names:
        yield from packed((f"{_letter(at)} {table.designs[at]}" for at in columns), width)
    above = [padded_line(row, widths, form.gap) for row in (*heads, *usual)]
    yield from (*above, Text(), *caption) if usual else (*caption, *above)
    yield from (padded_line(row, widths, form.gap) for row in failures)


def _widths(rows: Sequence[Sequence[Text]]) -> list[int]:
    return [max(text.cell_len for text in column) for column in zip(*rows, strict=True)]


def _letter(column: int) -> str:
    turn, index = divmod(column, len(ascii_uppercase))
    return f"{ascii_uppercase[index]}{turn or ''}"


def _title(title: str, form: _Form, width: int) -> Text:
    """A long title loses its middle, since similar ones often differ at the end."""
    most = TIGHT_TITLE if form == FORMS[-1] else max(TIGHT_TITLE, width // 2)
    title = title if len(title) <= most else f"{title[: most // 2 - 1]}..{title[1 - most // 2 :]}"
    return Text("  " * (form.cells != "tight") + title)


def _usual(row: Row, columns: range, form: _Form, width: int) -> list[Text]:
    title, texts = row.title, [cell.value for cell in row.cells]
    if form.cells == "tight" and row.waits_ms:
        title, texts = f"{title} (ms)", list(map(_milliseconds, row.waits_ms))
    return [_title(title, form, width), *(Text(texts[at] or words.NOT_RUN) for at in columns)]


def _milliseconds(wait_ms: float | None) -> str:
    return "" if wait_ms is None else words.NO_VALUE if wait_ms == inf else f"{wait_ms:.{int(wait_ms < 10)}f}"


def _cell(table: Survival, cell: Outcome, form: _Form, change: str) -> Text:
    style = "red" if set(cell.harms) & set(GRAVE) else "yellow" if cell.harms or cell.downtime_ms else ""
    if form.cells == "tight":
        return Text(_tight(cell, change), style)
    parts = [words.cell_text(table, cell)] if form.cells == "places" else [words.downtime_text(cell), words.signs(cell)]
    return Text(" ".join(filter(None, (*parts, change))), style)


def _tight(cell: Outcome, change: str) -> str:
    """The seconds with the gravest mark. The tenths go if they don't fit."""
    marks = words.signs(cell)[:1] + change
    if cell.downtime_ms is None:
        return words.downtime_text(cell) + marks
    bound = ">" * ("not_recovered" in cell.harms)
    number = words.seconds(cell.downtime_ms)
    if len(bound + number + marks) > TIGHT_CELL:
        whole = (floor if bound else round)(cell.downtime_ms / 1e3)
        number = str(whole) if whole or bound else number.removeprefix("0")
    return bound + number + marks
