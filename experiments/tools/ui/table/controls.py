"""The controls around the table: filters, the choice of rows and columns, and what to do with chosen rows."""

from collections import Counter
from collections.abc import Sequence

from flask import request

from splitbrain.experiments.results.store.short_terms import FIELDS
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.ui.layout import address, changed_address, live, menu
from splitbrain.experiments.tools.ui.rows import KINDS
from splitbrain.experiments.tools.ui.served import served_entries
from splitbrain.experiments.tools.ui.table.listing import FACETS, Listing
from splitbrain.experiments.views.report.markup import Child, Markup, h, with_code

EXAMPLE = "raft nodes>=5 -tag:old, or: availability > 99% AND latency_p99_ms[op=write] < 200ms"


def heading(listing: Listing) -> Markup:
    """The title with the number of rows, and the links that choose what a row is."""
    tabs = [
        h(
            "a",
            f"{kind.capitalize()}s",
            href=changed_address(by=kind, page=""),
            id=f"by-{kind}",
            aria_current="true" if kind == listing.kind else None,
            data_view=True,
        )
        for kind in reversed(KINDS)
    ]
    total, runs = len(served_entries()), sum(len(row.entries) for row in listing.rows)
    count = counted(total, "run") if runs == total else f"{runs:,} of {counted(total, 'run')}"
    filters = {key: request.args.getlist(key) for key in ("q", "of", *FACETS)}
    unfiltered = changed_address(**dict.fromkeys(filters, ""))
    compared = address("/compare", by=listing.kind, **filters)
    return live(
        "heading",
        h("h1", "Runs"),
        h("p", h("span", count, id="count"), h("a", "Show all", href=unfiltered) if runs < total else None),
        h("nav", tabs, cls="tabs", aria_label="What a row is"),
        h("a", "Compare all", href=compared, id="compare-all", cls="button") if runs > 1 else None,
        cls="heading",
    )


def filter_bar(listing: Listing, problem: str) -> Markup:
    """The filter with what is wrong in it, a menu for each facet, and the choice of columns."""
    field = h(
        "input",
        type="search",
        id="filter",
        value=request.args.get("q"),
        placeholder=f"Filter, as in: {EXAMPLE}",
        aria_label="Filter",
        aria_describedby="filter-problem",
        autocomplete="off",
        spellcheck="false",
    )
    boxes = [_boxes("Metrics", "metric", listing.all_metrics, listing.metrics)]
    if listing.kind != "variant":  # the table of designs chooses its settings itself
        boxes.append(_boxes("Settings that differ", "setting", listing.all_settings, list(listing.settings)))
    columns = h("details", h("summary", "Columns", cls="button"), live("columns", boxes), cls="popup")
    alert = live("filter-problem", h("p", with_code(problem), role="alert") if problem else None)
    return h("div", field, live("facets", map(_facet, FACETS)), columns, alert, cls="filters", role="search")


def _facet(name: str) -> Markup:
    counts = Counter(value for entry in served_entries() for value in FIELDS[name](entry) if value)
    options = {"": "any"} | {value: f"{value} ({count:,})" for value, count in sorted(counts.items())}
    return menu(name.capitalize(), name, options, request.args.get(name, ""))


def _boxes(title: str, key: str, offered: Sequence[str], chosen: Sequence[str]) -> Child:
    boxes = [
        h("label", h("input", type="checkbox", name=key, value=name, id=f"{key}-{name}", checked=name in chosen), name)
        for name in dict.fromkeys((*offered, *chosen))
    ]
    return h("fieldset", h("legend", title), boxes) if boxes else None


def chosen_bar() -> Markup:
    """What can be done with the chosen rows. The script shows it while there are any."""
    return h(
        "form",
        h("b", id="chosen-count"),
        h("a", "Compare", id="compare", cls="button primary", title="Key: c"),
        h("input", name="tag", placeholder="tag", aria_label="Name of a tag", required=True, size=12, title="Key: t"),
        h("button", "Add tag", value="add"),
        h("button", "Remove tag", value="remove"),
        h("button", "Clear", type="reset"),
        id="chosen",
        aria_label="Chosen rows",
        autocomplete="off",
        hidden=True,
    )
