"""The table of a decision on a page. Its cells are those of the terminal."""

from collections.abc import Mapping

from splitbrain.experiments.compare.sides.pairing import LETTERS
from splitbrain.experiments.results.decision.decision import Decision
from splitbrain.experiments.views.decision.words import UNKNOWN, Cell, DecisionTable, Row, decision_table
from splitbrain.experiments.views.report.elements import note, remark, scrollable
from splitbrain.experiments.views.report.markup import Markup, h
from splitbrain.experiments.views.report.words import SIGNS

MOST_WITH_REMARKS = 10  # with more designs, the remarks of cells become footnotes, so that each row takes one line
HEAD_LINES = 3
LONGEST_SHORT_NAME = 24  # characters; a longer name may wrap
LEAST_CHARACTERS = 10  # of a column, whose heading may wrap
PADDING_CHARACTERS = 4  # of a column, with a sign


def decision_table_view(decision: Decision, *, with_numbers: bool, characters_above: int) -> Markup:
    """The table with its notes.

    Args:
        with_numbers: whether the rows get the numbers by which the chart calls the designs.
        characters_above: of the texts with which the table shares its printed page.
    """
    table = decision_table(decision)
    footnotes = _footnotes(table)
    head = h("tr", [h("th", text, scope="col") for text in (table.corner or "design", *table.heads)])
    rows = []
    for number, row in enumerate(table.rows, start=1):
        cells = [_cell(cell, footnotes) for cell in row.cells]
        name = _name(row, number if with_numbers else None)
        rows.append(h("tr", name, cells, cls="accepted" if row.is_accepted else None))
    has_misses = any(cell.is_missed for row in table.rows for cell in row.cells)
    notes = [*([f"{SIGNS['bad']} marks a miss."] if has_misses else []), *table.notes]
    # The style sheet chooses a size of type at which the table fits on the printed page, beside all these texts.
    text_characters = characters_above + sum(map(len, (*footnotes, *notes)))
    size = f"--lines:{_lines(table, footnotes)};--characters:{_characters(table)};--text:{text_characters}"
    element = h("table", h("thead", head), h("tbody", rows), cls="decision", style=size)
    return h(
        "div",
        scrollable("The decision", element),
        note([h("span", h("sup", letter), f" {text} ", cls="footnote") for text, letter in footnotes.items()]),
        note(" ".join(notes)) if notes else None,
        cls="decision-table",
    )


def _footnotes(table: DecisionTable) -> dict[str, str]:
    """The letter of each remark; none if the remarks stand in their cells."""
    if len(table.rows) <= MOST_WITH_REMARKS:
        return {}
    remarks = dict.fromkeys(cell.remark for row in table.rows for cell in row.cells if cell.remark)
    return dict(zip(remarks, LETTERS, strict=False))


def _name(row: Row, number: int | None) -> Markup:
    sign, meaning = (SIGNS["ok"], "meets the expectations") if row.is_accepted else ("", "rejected")
    return h(
        "th",
        h("span", number, cls="number") if number else None,
        h("span", sign, cls="sign", role="img", aria_label=meaning),
        row.name,
        scope="row",
        cls="short" if len(row.name) <= LONGEST_SHORT_NAME else None,
    )


def _cell(cell: Cell, footnotes: Mapping[str, str]) -> Markup:
    text = cell.phrases[0] if cell.mark == UNKNOWN else cell.value
    sign = h("span", SIGNS["bad"], cls="sign", role="img", aria_label="missed") if cell.is_missed else None
    more = h("sup", footnotes[cell.remark], title=cell.remark) if cell.remark in footnotes else remark(cell.remark)
    return h("td", sign, text, more, cls="missed" if cell.is_missed else None)


def _lines(table: DecisionTable, footnotes: Mapping[str, str]) -> int:
    """The height of the table. A remark may take two lines."""
    with_remarks = [row for row in table.rows if any(cell.remark for cell in row.cells)]
    return HEAD_LINES + len(table.rows) + (0 if footnotes else 2 * len(with_remarks))


def _characters(table: DecisionTable) -> int:
    """The width at which no name and no value wraps."""
    widths = [max(len(row.name) for row in table.rows) + PADDING_CHARACTERS]  # that is for the number
    for column in zip(*(row.cells for row in table.rows), strict=True):
        widths.append(max(LEAST_CHARACTERS, *(len(cell.value) for cell in column)))
    return sum(widths) + PADDING_CHARACTERS * len(widths)
