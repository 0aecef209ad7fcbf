"""The view *Variants*: the table of designs of the matching runs, as `compare` prints it."""

from collections.abc import Hashable, Sequence
from typing import NamedTuple

from flask import request

from splitbrain.experiments.compare.designs.of_group import table_of_sides
from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.compare.sides.split import split_runs
from splitbrain.experiments.pipeline.designs import design_screen
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.whole_designs import design_in_group
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.sort_keys import SortKey
from splitbrain.experiments.tools.ui.layout import changed_address
from splitbrain.experiments.tools.ui.opened_runs import OpenedRuns
from splitbrain.experiments.tools.ui.rows import Row
from splitbrain.experiments.tools.ui.served import served_entries, store
from splitbrain.experiments.tools.ui.table.listing import Listing, matching_folders
from splitbrain.experiments.tools.ui.table.store_names import StoreNames, store_names
from splitbrain.experiments.views.blocks.arranged import Row as TableRow
from splitbrain.experiments.views.designs.order import Orders, sorted_table
from splitbrain.experiments.views.report.design_headings import direction_of
from splitbrain.experiments.views.report.design_view import design_view
from splitbrain.experiments.views.report.markup import Child, Markup, h

ENOUGH_RUNS = 150  # the table takes no older designs after so many runs, since it reads them all
MOST_RUNS = 1_000  # of the newest group, which it takes whole up to this size


class _Compared(NamedTuple):
    table: DesignTable
    left_out: Sequence[str]  # the reason for each run that can't be read


_last: dict[Hashable, _Compared] = {}  # the page is polled, and mostly has the same runs as before


def designs_table(listing: Listing) -> Child:
    """The table, whose rows can be chosen and whose titles sort."""
    matching = _matching_designs(listing)
    entries = [entry for design in _newest(matching) for entry in design]
    try:
        table, left_out = _compared(entries, _chosen_metrics(listing, entries))
    except (BadRequest, StoreError) as error:
        return h("p", f"No table of designs: {error}.", cls="empty", role="alert")
    notes = [f"Left out: {reason}." for reason in left_out]
    if sort := request.args.get("sort"):
        try:
            table = sorted_table(table, [sort])
        except BadRequest as error:  # the key may be of runs that a filter has since left out
            notes.append(f"Not sorted: {error}")
    if older := sum(map(len, matching)) - len(entries):
        notes.append(f"Left out: {counted(older, 'older run')}. Filter the runs to see their designs.")
    if unfinished := sum(entry.state != "complete" for entry in entries):
        notes.append(f"Left out: {counted(unfinished, 'run')} that did not complete.")

    by_folder = {entry.folder: entry for entry in entries}
    rows = [Row("variant", [by_folder[run.path.name] for run in row.runs]) for row in table.rows]
    notes += _on_partial_matches(table)
    view = design_view(
        table,
        design_screen(table),
        name_of=lambda shown: _name(shown, rows[shown.designs[0]]),
        control=_sort_link,
    )
    return h("div", view, [h("p", note, cls="note caveat") for note in notes], id="rows")


def with_shown_metrics(listing: Listing) -> Listing:
    """Until the user chooses, the table has its own usual metrics, which are not those of runs."""
    if "metric" in request.args:
        return listing
    entries = [entry for design in _newest(_matching_designs(listing)) for entry in design]
    try:
        table = _compared(entries, ()).table
    except BadRequest, StoreError:
        return listing
    names = dict.fromkeys((*(column.name for column in table.columns), listing.sort))
    return listing._replace(metrics=[name for name in names if name in listing.all_metrics])


def _on_partial_matches(table: DesignTable) -> list[str]:
    """A note on the designs that are listed although some of their runs don't pass the filters."""
    matching = matching_folders()
    partial = []
    for row in table.rows:
        count = sum(run.path.name in matching for run in row.runs)
        if 0 < count < len(row.runs):
            partial.append(f"{row.title} ({count} of {len(row.runs)})")
    return [f"Only some runs match: {', '.join(partial)}. The values are those of all runs."] if partial else []


def _matching_designs(listing: Listing) -> list[Sequence[Entry]]:
    """The runs of each group's designs that match, newest first. A design keeps all its seeds and scenarios."""
    wanted = {design_in_group(row.first) for row in listing.rows}
    entries_by_design: dict[Hashable, list[Entry]] = {}
    for entry in served_entries():
        if not entry.problem and (key := design_in_group(entry)) in wanted:
            entries_by_design.setdefault(key, []).append(entry)
    return [Row("variant", entries).current for entries in reversed(entries_by_design.values())]


def _newest(designs: Sequence[Sequence[Entry]]) -> list[Sequence[Entry]]:
    """As many designs as can be read at once, oldest first."""
    newest: list[Sequence[Entry]] = []
    runs = 0
    for design in designs:
        is_of_newest_group = design[0].group == designs[0][0].group
        if runs >= (MOST_RUNS if is_of_newest_group else ENOUGH_RUNS):
            break
        newest.insert(0, design)
        runs += len(design)
    return newest


def _chosen_metrics(listing: Listing, entries: Sequence[Entry]) -> tuple[str, ...]:
    """None for the usual columns, unless the user chose some. Sorting adds its own column, and changes no outcome."""
    chosen = [name for name in listing.metrics if name in request.args.getlist("metric")]
    return tuple(name for name in chosen if any(name in entry.metrics for entry in entries))


def _compared(entries: Sequence[Entry], metrics: tuple[str, ...]) -> _Compared:
    """Raises BadRequest or StoreError."""
    complete = [entry for entry in entries if entry.state == "complete"]
    if not complete:
        raise BadRequest("no run that matches is complete")
    names = store_names(complete)
    key = store(), metrics, tuple((entry.folder, *entry.tags) for entry in complete), repr(names)
    if key not in _last:
        readable = OpenedRuns(complete)
        _last.clear()
        sides = split_runs(readable.of(complete))
        # Usual values must be the same with and without a filter, or a short name would change its meaning.
        if (names.has_unlisted or names.usual) and (named := _named(sides, complete, names)):
            table = table_of_sides(named, metrics, usual=names.usual)
        else:
            table = table_of_sides(sides, metrics)
        _last[key] = _Compared(table, readable.left_out)
    return _last[key]


def _named(sides: Sequence[Runs], entries: Sequence[Entry], names: StoreNames) -> list[Runs]:
    """The sides under their names in the store; none if these don't tell them apart."""
    by_folder = {entry.folder: entry for entry in entries}
    named = []
    for side in sides:
        row = Row("variant", [by_folder[run.path.name] for run in side.runs])
        tags = ", ".join(sorted({tag for entry in row.entries for tag in entry.tags}))
        parts = row.title, names.words.get(row.first.setup), f"({tags})" if tags else ""
        named.append(Runs(" ".join(filter(None, parts)), side.runs))
    return named if len({side.name for side in named}) == len(named) else []


def _name(shown: TableRow, row: Row) -> Child:
    box = h("input", type="checkbox", value=row.name, id=f"pick-{row.name}", aria_label=f"Choose {shown.name}")
    return h("span", box, cls="pick"), h("a", shown.name, href=row.page, id=f"open-{row.name}", cls="name")


def _sort_link(text: str, key: SortKey, orders: Orders) -> Markup:
    """The order is in the address, so it outlasts a refresh of the table."""
    address, direction = changed_address(sort=str(key)), direction_of(key.name, orders)
    return h("a", text, href=address, id=f"sort-{key.name}", cls="sorts", data_view=True, data_direction=direction)
