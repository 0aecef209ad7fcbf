"""The table of users on a page. A cell that is better or worse than the baseline's says so in a word."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.users.user_changes import Section
from splitbrain.experiments.results.overview.cell import VariantCell, mark_text
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.designs.texts import lines_of
from splitbrain.experiments.views.report.elements import folded, note, scrollable
from splitbrain.experiments.views.report.markup import Markup, h

MOST_OPEN = 2  # tables, where the sides share several variants or matrix points


def users_compared(comparison: Comparison) -> Markup | None:
    """A table for each part of a comparison."""
    drawn = []
    for part in comparison.parts:
        if main := [section for section in part.users if section.is_main]:
            drawn.append(_drawn(part, main))
    if rest := drawn[MOST_OPEN:]:
        drawn[MOST_OPEN:] = [folded(counted(len(rest), "more table"), rest)]
    return h("div", drawn, id="users") if drawn else None


def every_user(comparison: Comparison) -> list[Markup]:
    """The tables with every fault and every change."""
    return [_drawn(part, part.users) for part in comparison.parts if part.users]


def _drawn(part: Comparison, sections: Sequence[Section]) -> Markup:
    titles = (f"by users, {part.point_title}" if part.point else "by users", *(side.title for side in part.sides))
    head = h("thead", h("tr", [h("th", title, scope="col") for title in titles]))
    table = h("table", head, [h("tbody", _rows(section)) for section in sections], cls="users")
    return h("div", scrollable("Table of users", table), note(" ".join(_legend(part, sections))))


def _legend(part: Comparison, sections: Sequence[Section]) -> Iterator[str]:
    marks = {change.mark for section in sections for row in section.rows for change in row.changes if change} - {""}
    if marks:
        yield f"“Better” and “worse” compare with {part.title('a')}."
    if marks - {"better", "worse"}:
        yield "“Likely”: too few seeds for a significant result."
    if len(sections) < len(part.users) and len(part.sides) > 1:
        yield "More rows are under Details."


def _rows(section: Section) -> Iterator[Markup]:
    yield h("tr", h("th", section.title, scope="rowgroup", colspan=1 + len(section.rows[0].spreads)))
    for title, cells in lines_of(section):
        yield h("tr", h("th", title, scope="row", cls="inner"), [_cell(cell) for cell in cells])


def _cell(cell: VariantCell) -> Markup:
    word = "better" if cell.mark in ("better", "probably better") else "worse"
    value = h("span", h("span", cell.value, cls="still"), [" ", h("small", f"({cell.range})")] if cell.range else None)
    return h("td", value, " ", h("em", mark_text(cell.mark)), cls=word) if cell.mark else h("td", value)
