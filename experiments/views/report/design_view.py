"""The table of designs and the blocks on a page. Their rows, entries and remarks are those of the terminal."""

from collections.abc import Callable, Sequence

from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.views.blocks.arranged import Arranged, Band, Row, arranged
from splitbrain.experiments.views.blocks.block import Column, Group
from splitbrain.experiments.views.designs.order import Orders, failures_by_row
from splitbrain.experiments.views.designs.screen import DesignScreen, legend_of
from splitbrain.experiments.views.report.design_headings import Control, Headings, sort_button
from splitbrain.experiments.views.report.elements import note, scrollable, titled
from splitbrain.experiments.views.report.markup import Child, Markup, h, with_code

BEST = "green: the best value of a column"
FAILED = "✗: a failed check, data loss or an untested step"
FAILED_OR_MISSED = "✗: a failed check, data loss, a missed expectation or an untested step"


def design_view(
    table: DesignTable,
    screen: DesignScreen,
    *,
    name_of: Callable[[Row], Child] = lambda row: row.name,
    control: Control = sort_button,
) -> Markup:
    """The table of whole runs with its notes. The UI passes names that are links, and links that sort."""
    view = arranged(screen.table)
    (band,) = view.bands
    orders = Orders(table, screen.table)
    headings = Headings(orders, control)
    failures = failures_by_row(table)
    rows = []
    for row in band.rows:
        (index,) = row.designs
        name = h("th", _failure_mark(failures[index]), name_of(row), scope="row")
        tier = "odd-tier" if orders.tiers[index] % 2 else None  # the style sheet finds where the tier changes
        rows.append(h("tr", name, _entries(band, row), data_place=table.rows[index].usual_index, cls=tier))
    has_best = any(entry.style == "best" for row in band.rows for entry in row.entries)
    has_expectations = any(column.kind == "expectation" for column in table.columns)  # a decision takes them away
    failed = FAILED_OR_MISSED if has_expectations else FAILED
    legend = "; ".join(text for text, is_needed in ((BEST, has_best), (failed, any(failures))) if is_needed)
    return h(
        "div",
        h("h2", view.title) if view.title else None,
        _table(view, "designs", _head(band, headings.corner(band), headings.cell), rows),
        h("p", screen.order_note, cls="note", id="order", role="status"),
        _remarks(view),
        map(note, (legend, *screen.notes)),
        id="designs",
    )


def _failure_mark(titles: Sequence[str]) -> Markup | None:
    """It stands beside the name, since the columns that tell more may be scrolled out of view."""
    label = f"failed: {', '.join(titles)}"
    return h("span", cls="failure-mark", role="img", title=label, aria_label=label) if titles else None


def blocks_view(screen: DesignScreen, *, is_by_period: bool) -> Markup | None:
    """A table for each block, or a line if it says the same of every design."""
    elements = []
    views = screen.arranged_blocks()
    for view in views:
        if view.words_of_all:
            body: Child = h("p", h("b", view.title), f": {view.words_of_all}")
        else:
            body = h("h3", view.title), _block_table(view)
        elements.append(h("div", body, _remarks(view)))
    title = "Period by period" if is_by_period else "Failure by failure"
    return titled(title, elements, map(note, legend_of(views)), id="blocks") if elements else None


def _block_table(view: Arranged) -> Markup:
    (band,) = view.bands
    corner = h("th", band.corner, scope="col") if band.corner else h("td")
    rows = [h("tr", h("th", row.name, scope="row"), _entries(band, row)) for row in band.rows]
    return _table(view, "block", _head(band, corner, _plain_heading), rows)


def _plain_heading(group: Group, column: Column) -> Markup:
    return h("th", column.head, scope="col") if column.head else h("th", group.title, scope="colgroup", colspan=1)


def _head(band: Band, corner: Markup, heading_of: Callable[[Group, Column], Markup]) -> list[Markup]:
    """The titles, and below them any heads. A column's heading is its head, or else the title of its group."""
    titles, heads = [], []
    for group in band.groups:
        if len(group.columns) == 1 and not group.columns[0].head:
            titles.append(heading_of(group, group.columns[0]))
        else:
            titles.append(h("th", group.title, scope="colgroup", colspan=len(group.columns)))
        heads += [heading_of(group, column) if column.head else h("td") for column in group.columns]
    rows = [h("tr", corner, titles or h("td"))]
    if any(band.heads):
        rows.append(h("tr", h("td"), heads, cls="heads"))
    return rows


def _table(view: Arranged, cls: str, head: Sequence[Markup], rows: Sequence[Markup]) -> Markup:
    element = h("table", h("thead", head), h("tbody", rows), cls=cls)
    return scrollable(view.title or "Table of designs", element)


def _entries(band: Band, row: Row) -> Child:
    if row.words:
        return h("td", row.words, colspan=max(1, len(band.heads)), cls="words")
    return [h("td", entry.text, cls=entry.style or None) for entry in row.entries]


def _remarks(view: Arranged) -> Markup | None:
    return h("ul", [h("li", with_code(remark)) for remark in view.remarks], cls="remarks") if view.remarks else None
