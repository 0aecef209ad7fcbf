"""The table of periods or scenarios on a page. The phrases are those of the terminal."""

from collections.abc import Callable, Sequence

from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.words import range_text
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.severity import GRAVE
from splitbrain.experiments.views.designs.sides import ShownTable
from splitbrain.experiments.views.overview.heads import first_leaders
from splitbrain.experiments.views.report import words
from splitbrain.experiments.views.report.cell_charts import CellCharts
from splitbrain.experiments.views.report.elements import note, scrollable
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.scenarios.chart_captions import caption_of
from splitbrain.experiments.views.tables.lines import Footnotes
from splitbrain.experiments.views.tables.table import NO_HARM, HarmCell, HarmTable

MOST_COLUMNS = 6  # with more designs, each gets a row if that makes fewer columns
WORST = "worst failure"


def drawn(
    table: HarmTable,
    anchor_of: Callable[[HarmCell], str | None] = lambda _: None,
    *,
    title: str = "",
    with_worst: bool = False,
) -> Markup:
    """The rows and the notes. If the cells have charts, the table has their legend, and each cell only a caption.

    Args:
        anchor_of: the id of the element that a cell opens, if any.
        title: tells it from other tables of the page.
        with_worst: whether it begins with each design's worst failure, if there are several.
    """
    notes, charts, rows = Footnotes(), CellCharts(table), table.all_rows

    def drawn(cell: HarmCell) -> Markup:
        chart, anchor = charts.chart(cell), anchor_of(cell)
        content = (
            (chart, _phrases(caption_of(cell), notes, title=cell.text)) if chart else _phrases(cell.statements, notes)
        )
        return h("td", _opening(anchor, content), cls=_colour_of(cell))

    heads: list[Child] = list(map(_head_of, table.designs, table.runs, first_leaders(table.runs))) or [*table.designs]
    titles: list[Child] = [row.title for row in rows]
    cells = [[drawn(cell) for cell in row.cells] for row in rows]
    if with_worst and len(table.rows) > 1:
        titles.insert(0, h("b", WORST))
        cells.insert(0, [_worst_cell(table, column, anchor_of, notes=notes) for column in range(len(heads))])
    has_row_of_design = len(heads) > max(MOST_COLUMNS, len(rows))
    if has_row_of_design:
        heads, titles, cells = titles, heads, [list(column) for column in zip(*cells, strict=True)]
    corner = h("th", title, scope="col") if title else h("td")
    head = h("thead", h("tr", corner, [h("th", text, charts.axis(), scope="col") for text in heads]))
    body = h("tbody", [h("tr", h("th", text, scope="row"), row) for text, row in zip(titles, cells, strict=True)])
    cls, label = ("harms", "Table of impacts") if table.is_of_scenarios else ("harms periods", "Table of periods")
    element = h("table", head, body, cls=cls, style=f"--columns:{len(heads)}", data_by_design=has_row_of_design)
    return h("div", charts.legend(), scrollable(label, element), map(note, (table.summary, *notes.texts)))


def _worst_cell(
    table: HarmTable, column: int, anchor_of: Callable[[HarmCell], str | None], *, notes: Footnotes
) -> Markup:
    """The failure that harms one design most, with the caption of its cell."""
    harmful = [row for row in table.rows if row.cells[column].design_cell and not row.cells[column].is_fine]
    if not harmful:
        return h("td", h("div", "none adds any impact"), cls="worst")
    row = max(harmful, key=lambda row: row.cells[column].gravity)
    cell = row.cells[column]
    content = h("b", row.title), _phrases(caption_of(cell), notes, title=cell.text)
    return h("td", _opening(anchor_of(cell), content), cls="worst")


def _opening(anchor: str | None, content: Child) -> Markup:
    return h("button", content, type="button", value=anchor) if anchor else h("div", content)


def numbers(tables: Sequence[ShownTable]) -> list[Markup]:
    """The rows of some `shown_tables` without cells, for a page that has those elsewhere."""
    elements = []
    for title, table in tables:
        body: list[list[Child]] = [[row.title, *(cell.text for cell in row.cells)] for row in table.more]
        elements.append(h("div", words.table([title, *table.designs], body), cls="results numbers"))
    return elements


def harm_list(periods: HarmTable) -> Markup | None:
    """A row for each period of one run, and one for the checks and losses; None without any."""
    rows: list[list[Child]] = []
    for row in periods.all_rows:
        rows.append([row.title, list(map(_phrase, row.cells[0].statements))])
    return h("div", words.table(["when", "what users saw"], rows), cls="harm-list") if rows else None


def _phrase(statement: Statement) -> Child:
    return h("span", statement.text, cls=statement.aspect), " ", h("small", statement.note) if statement.note else None


def _phrases(statements: Sequence[Statement], notes: Footnotes, *, title: str | None = None) -> Markup:
    phrases: list[Child] = []
    for statement in statements:
        phrases += h("span", notes.marked(statement), cls=statement.aspect, title=statement.note or None), " "
    return h("div", phrases, cls="phrases", title=title)


def _head_of(design: str, runs: Sequence[Run], leaders: str) -> Child:
    """A design's name, the place of its leader, and the latency against which its answers count as slow."""
    waits_ms = [wait_ms for run in runs for _, wait_ms in run.impact.usual_waits_ms]
    latency = f"latency without faults {range_text(waits_ms)}" if waits_ms else ""
    facts = ", ".join(filter(None, (leaders and f"leader in {leaders}", latency)))
    return design, (" ", h("small", facts)) if facts else None


def _colour_of(cell: HarmCell) -> str | None:
    if any(one.aspect in GRAVE for one in cell.statements):
        return "grave"
    if any(statement.aspect == "undone" for statement in cell.statements):
        return None
    return "unharmed" if NO_HARM in cell.statements else None
