"""The page of all runs, and their tags."""

import msgspec
from flask import Blueprint, Response, request

from splitbrain.experiments.results.store.marks import tag
from splitbrain.experiments.results.store.naming import check_new_tags
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.decoding import decode_json
from splitbrain.experiments.tools.ui.layout import live, notice, shell
from splitbrain.experiments.tools.ui.rows import rows_named, unknown_among
from splitbrain.experiments.tools.ui.served import folder_of, one_at_a_time, served_entries, store
from splitbrain.experiments.tools.ui.table import controls
from splitbrain.experiments.tools.ui.table.best import best_panel
from splitbrain.experiments.tools.ui.table.cells import drawn_table
from splitbrain.experiments.tools.ui.table.designs import designs_table, with_shown_metrics
from splitbrain.experiments.tools.ui.table.listing import Listing, listing_of, matching_rows
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.verdicts import command_list
from splitbrain.experiments.views.terminal.group_view import store_option_of

routes = Blueprint("runs", __name__)

KEYS = "Keys: / filter, ↓ ↑ rows, Space choose, Enter open, c compare, t tag."


class TagChange(msgspec.Struct, forbid_unknown_fields=True):
    """A request to tag or untag the runs of some rows."""

    rows: list[str]
    add: tuple[str, ...] = ()
    remove: tuple[str, ...] = ()


@routes.get("/")
@one_at_a_time()
def table() -> Response:
    """The runs of the store."""
    if not served_entries():
        return shell("Runs", _no_runs(), tab="Runs", files=["live.js"])
    try:
        rows, problem = matching_rows(), ""
    except BadRequest as error:
        rows, problem = [], str(error)
    listing = listing_of(rows)
    if listing.kind == "variant":
        listing = with_shown_metrics(listing)
    why_empty = "Correct the filter to see runs." if problem else "No run matches."
    results = _results(listing) if rows else h("p", why_empty, cls="empty", role="status")
    body = (
        controls.heading(listing),
        controls.filter_bar(listing, problem),
        controls.chosen_bar(),
        live("results", results),
        live("removed", [h("data", value=name) for name in unknown_among(request.args.getlist("pick"))]),
        h("p", KEYS, cls="note keys"),
    )
    return shell("Runs", body, tab="Runs", files=["table.css", "live.js", "table.js"], wide=True)


def _results(listing: Listing) -> Child:
    if listing.kind == "variant":
        return designs_table(listing)
    return best_panel(listing), drawn_table(listing)


@routes.post("/api/tags")
def change_tags() -> dict[str, int]:
    """Add or remove tags, and answer with the number of runs."""
    try:
        change = decode_json(request.get_data(), TagChange)
    except (msgspec.DecodeError, UnicodeError) as error:
        raise BadRequest(f"this is not a valid change of tags: {error}") from error
    folders = {folder_of(entry) for row in rows_named(change.rows) for entry in row.entries}
    check_new_tags(store(), change.add)
    for folder in sorted(folders):
        tag(folder, add=change.add, remove=change.remove)
    return {"runs": len(folders)}


def _no_runs() -> Markup:
    commands = {
        "Make two runs; they will appear here": f"splitbrain run raft-vs-dynamo{store_option_of(store())}",
        "Or serve another store": "splitbrain ui --store FOLDER",
    }
    text = f"`{store()}` {'has none' if store().exists() else 'does not exist'}."
    findings = h("p", "What hunts find is under ", h("a", "Findings", href="/findings"), ".")
    return h("div", live("no-runs"), notice("No runs yet", text, command_list(commands), findings))
