"""Draws the table of runs or groups: its headings, which sort, its rows, and the links to its other pages."""

import time
from collections import Counter
from functools import partial

from splitbrain.experiments.compare.designs.setting_notes import usual_note
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out_in
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.results.store.listed_plans import with_peers
from splitbrain.experiments.results.store.run_result import result_of
from splitbrain.experiments.text.amounts import PRECISE, number_text
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.ui.group_result import group_result
from splitbrain.experiments.tools.ui.layout import address, changed_address
from splitbrain.experiments.tools.ui.results import RESULTS, badge, result_text
from splitbrain.experiments.tools.ui.rows import Row, rows_of, titles_of_groups
from splitbrain.experiments.tools.ui.served import served_entries
from splitbrain.experiments.tools.ui.table.listing import PAGE_ROWS, Listing
from splitbrain.experiments.tools.ui.table.outcome import outcome_of
from splitbrain.experiments.tools.ui.table.ranking import best_value
from splitbrain.experiments.tools.ui.table.store_names import store_names
from splitbrain.experiments.views.report.markup import Child, Markup, h

STAR = "★ marks the best value among the rows without a remark on their result."
ABOUT = {
    "run": "",
    "group": "A group is the runs of one command. Its outcome shows how its designs compare, and the worst impact. "
    "Values are ranges over its runs. ",
}


def drawn_table(listing: Listing) -> Child:
    """The current page of the table."""
    ranked = listing.rows if listing.is_ranked else []
    best = {metric: best_value(ranked, metric, listing.doubts) for metric in listing.metrics}
    differences, usual = _differences(listing)
    rows = [_row(listing, row, best, differences=differences.get(row.name, "")) for row in listing.on_page]
    table = h("table", h("thead", _headings(listing)), h("tbody", rows), cls="runs")
    frame = h("div", table, cls="frame", id="rows", tabindex="0", role="region", aria_label="Runs")
    return frame, h("p", usual_note(usual), cls="note") if usual else None, _foot(listing)


def _differences(listing: Listing) -> tuple[dict[str, str], list[str]]:
    """By a row's name, what tells it from the store's others; and the usual values that these words leave out.

    Runs need no such words if their columns have all the settings that differ.
    """
    entries = [entry for row in listing.on_page for entry in row.entries]
    if listing.kind == "group":
        peers = sorted(with_peers(entries, served_entries()), key=lambda entry: entry.created_ns)
        return titles_of_groups(rows_of(peers, "group")), []
    names = store_names(entries)
    if not names.has_unlisted and set(listing.all_settings) <= set(listing.settings):
        return {}, []
    return {row.name: names.words.get(row.first.setup, "") for row in listing.on_page}, names.usual


def best_first(column: str) -> str:
    """The value of `sort` that puts the best values of a column first."""
    return f"-{column}" if column == "started" or metric_definition(column).better == "higher" else column


def _headings(listing: Listing) -> Markup:
    def heading(column: str, text: str, cls: str | None = None, about: str | None = None) -> Markup:
        direction, order = None, best_first(column)
        if column == listing.sort:
            direction, order = ("descending", column) if listing.descending else ("ascending", f"-{column}")
        link = h("a", text, href=changed_address(sort=order, page=""), id=f"sort-{column}", data_view=True)
        return h("th", link, scope="col", cls=cls, aria_sort=direction, title=about)

    return h(
        "tr",
        h("th", h("input", type="checkbox", id="pick-all", aria_label="Choose all rows of this page"), cls="pick"),
        heading("name", listing.kind),
        heading("result", "result"),
        h("th", "outcome", scope="col") if listing.kind == "group" else None,
        [heading(path, name, about=path) for path, name in listing.settings.items()],
        heading("seed", "seed", "figure") if listing.kind == "run" else None,
        [heading(name, listing.titles[name], "figure", _meaning(name)) for name in listing.metrics],
        heading("started", "started", "figure"),
    )


def _meaning(metric: str) -> str:
    definition = metric_definition(metric)
    return f"{metric}: {definition.formula}" + (f"; {definition.better} is better" if definition.better else "")


def _row(listing: Listing, row: Row, best: dict[str, float | None], *, differences: str) -> Markup:
    doubt = "" if row.kind == "group" else listing.doubts.get(row.first.folder, "")
    box = h("input", type="checkbox", value=row.name, id=f"pick-{row.name}", aria_label=f"Choose {row.name}")
    settings = [(name, row.setting(path)) for path, name in listing.settings.items()]
    seed = None if row.first.problem else row.first.seed
    return h(
        "tr",
        h("td", box, cls="pick"),
        h("th", _name(row), _remark(differences), scope="row"),
        h(
            "td",
            results_of(row),
            _remark(row.first.problem or ("" if doubt in RESULTS else doubt)),
            _shortage(row),
            cls="result",
        ),
        h("td", outcome_of(row), cls="group-outcome") if row.kind == "group" else None,
        [h("td", text, cls="setting", title=text, data_name=name) for name, text in settings],
        h("td", seed, cls="figure", data_name="seed") if row.kind == "run" else None,
        [_metric(row, metric, None if doubt else value, listing.titles[metric]) for metric, value in best.items()],
        h("td", started(row.first.created_ns), cls="figure faint", data_name="started"),
        cls="doubted" if doubt else None,
    )


def _name(row: Row) -> Child:
    tags = Counter(tag for entry in row.entries for tag in entry.tags)
    chips = [
        h("a", tag, f" ({count})" if count < len(row.entries) else None, href=address("/", tag=tag), cls="chip")
        for tag, count in sorted(tags.items())
    ]
    identity = h("span", row.first.run if row.kind == "run" else row.first.group, cls="mono faint")
    link = h("a", row.title, " ", identity, href=row.page, id=f"open-{row.name}", cls="name")
    return link, chips, _remark(row.first.note if row.kind == "run" else "")


def _shortage(row: Row) -> Child:
    warning = clients_ran_out_in({row.title: [entry.metrics for entry in row.current]})
    return h("span", "clients ran out: add more", cls="remark", title=warning) if warning else None


def _remark(text: str) -> Child:
    return h("span", text, cls="remark", title=text) if text else None


def results_of(row: Row) -> Child:
    """A run's result, or how many runs had each. A group also says how many it lacks, or how it failed as a whole."""
    if row.kind == "run":
        return badge(result_of(row.first))
    counts = Counter(map(result_of, row.current))
    lacking = row.first.group_size - counts.total() if row.kind == "group" else 0
    badges = [badge(result, f"{counts[result]:,} {result_text(result)}") for result in RESULTS if counts[result]]
    if lacking > 0:
        return badges, _remark(f"lacks {lacking:,} of its {row.first.group_size:,} runs")
    return badges, group_result(row) if row.kind == "group" else None


def _metric(row: Row, metric: str, best: float | None, title: str) -> Markup:
    values = row.over_seeds(metric)
    if values is None:
        return h("td")
    number = partial(in_column, metric)
    if row.kind == "group":  # a median over different variants would mean nothing
        text, spread = values.range_text(number), values.count_text()
    else:
        text, spread = values.median_text(number), ""
    is_best = values.median == best and not row.is_bound(metric)
    star = h("span", "★ ", role="img", aria_label="best") if is_best else None
    return h("td", star, text, _remark(spread), cls="figure best" if star else "figure", data_name=title)


def value_text(row: Row, metric: str) -> str:
    """A row's median with its range, to stand in a sentence."""
    values = row.over_seeds(metric)
    return values.text(partial(in_column, metric)) if values else in_column(metric, None)


def in_column(metric: str, value: float | None) -> str:
    """A value to be read among others. Milliseconds stay, because 1.5 s below 1.5 ms is easily misread."""
    if value is not None and metric_definition(metric).unit == "ms":
        return f"{number_text(value, PRECISE)} ms"
    return precise_value(metric, value)


def started(created_ns: int) -> str:
    """A local time, without its date if that is today; empty if it is not known."""
    if not 0 < created_ns < 1 << 63:
        return ""
    moment = time.localtime(created_ns / 1e9)
    return time.strftime("%H:%M:%S" if moment[:3] == time.localtime()[:3] else "%Y-%m-%d %H:%M", moment)


def _foot(listing: Listing) -> Markup:
    page, total = listing.offset // PAGE_ROWS + 1, len(listing.rows)
    last = min(total, listing.offset + PAGE_ROWS)
    links = [
        h("a", text, href=changed_address(page=str(number)), id=f"page-{text}", data_view="top", cls="button")
        for text, number, exists in (("Previous", page - 1, page > 1), ("Next", page + 1, last < total))
        if exists
    ]
    shown = f"{listing.offset + 1:,} to {last:,} of {counted(total, listing.kind)}"
    return h(
        "div",
        h("p", ABOUT[listing.kind], STAR if listing.is_ranked else None),
        h("span", shown),
        links,
        cls="table-foot",
    )
