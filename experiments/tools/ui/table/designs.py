"""The view *Variants*: the table of designs of the matching runs, as `compare` prints it."""

from collections.abc import Hashable, Sequence
from typing import NamedTuple

from flask import request

from splitbrain.experiments.compare.design_screen import design_screen
from splitbrain.experiments.compare.design_table import DesignTable
from splitbrain.experiments.compare.designs import table_of_sides
from splitbrain.experiments.compare.split import split_runs
from splitbrain.experiments.define.plan.plan import matrix_label
from splitbrain.experiments.define.scenario import PLACE, SCENARIO
from splitbrain.experiments.results.harms.blocks.arranged import Row as TableRow
from splitbrain.experiments.results.harms.blocks.block import Group
from splitbrain.experiments.results.overview.readings import ANSWERED, P50, P99
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.ui.layout import changed_address
from splitbrain.experiments.tools.ui.opened_runs import OpenedRuns
from splitbrain.experiments.tools.ui.rows import Row
from splitbrain.experiments.tools.ui.served import served_entries, store
from splitbrain.experiments.tools.ui.table.listing import Listing, matching_folders
from splitbrain.experiments.views.report.design_view import design_view
from splitbrain.experiments.views.report.markup import Child, h

ENOUGH_RUNS = 150  # the table takes no older designs after so many runs, since it reads them all
MOST_RUNS = 1_000  # of the newest group, which it takes whole up to this size
ALWAYS_SHOWN = (ANSWERED, P50, P99)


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
    table = _sorted(table, listing)
    notes = [f"Left out: {reason}." for reason in left_out]
    if older := sum(map(len, matching)) - len(entries):
        notes.append(f"Left out: {counted(older, 'older run')}. Filter the runs to see their designs.")
    if unfinished := sum(entry.state != "complete" for entry in entries):
        notes.append(f"Left out: {counted(unfinished, 'run')} that did not complete.")

    by_folder = {entry.folder: entry for entry in entries}
    rows = [Row("variant", [by_folder[run.path.name] for run in row.runs]) for row in table.rows]
    notes += _on_partial_matches(table)
    view = design_view(
        design_screen(table),
        name_of=lambda shown: _name(shown, rows[shown.designs[0]]),
        title_of=lambda group: _title(group, table, listing),
    )
    return h("div", view, [h("p", note, cls="note caveat") for note in notes], id="rows")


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
    wanted = {_design_key(row.first) for row in listing.rows}
    entries_by_design: dict[Hashable, list[Entry]] = {}
    for entry in served_entries():
        if not entry.problem and (key := _design_key(entry)) in wanted:
            entries_by_design.setdefault(key, []).append(entry)
    return [Row("variant", entries).current for entries in reversed(entries_by_design.values())]


def _design_key(entry: Entry) -> Hashable:
    point = {path: value for path, value in entry.matrix.items() if path not in (SCENARIO, PLACE)}
    return entry.group or entry.folder, entry.experiment, entry.fabric, entry.variant, matrix_label(point)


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
    """None for the usual columns: unless the user chose some, or sorts by a metric that those may lack."""
    sorts_by_other = listing.sort in listing.all_metrics and listing.sort not in ALWAYS_SHOWN
    if "metric" not in request.args and not sorts_by_other:
        return ()
    return tuple(name for name in listing.metrics if any(name in entry.metrics for entry in entries))


def _compared(entries: Sequence[Entry], metrics: tuple[str, ...]) -> _Compared:
    """Raises BadRequest or StoreError."""
    complete = [entry for entry in entries if entry.state == "complete"]
    if not complete:
        raise BadRequest("no run that matches is complete")
    key = store(), metrics, tuple((entry.folder, *entry.tags) for entry in complete)
    if key not in _last:
        readable = OpenedRuns(complete)
        _last.clear()
        _last[key] = _Compared(table_of_sides(split_runs(readable.of(complete)), metrics), readable.left_out)
    return _last[key]


def _sorted(table: DesignTable, listing: Listing) -> DesignTable:
    """The rows by the column that the address names, if the table has it. Those without a value come last."""
    for column in table.shown:
        if column.name == listing.sort:
            sign = -1 if listing.descending else 1
            ranks = [(number is None, sign * (number or 0)) for number in column.numbers]
            return table.with_rows(sorted(range(len(ranks)), key=ranks.__getitem__))
    return table


def _name(shown: TableRow, row: Row) -> Child:
    box = h("input", type="checkbox", value=row.name, id=f"pick-{row.name}", aria_label=f"Choose {shown.name}")
    return h("span", box, cls="pick"), h("a", shown.name, href=row.page, id=f"open-{row.name}", cls="name")


def _title(group: Group, table: DesignTable, listing: Listing) -> Child:
    """A link that puts the best values first, or reverses that."""
    for column in table.shown:
        if column.name == group.name:
            is_descending = not listing.descending if column.name == listing.sort else column.better == "higher"
            order = f"-{column.name}" if is_descending else column.name
            return h("a", group.title, href=changed_address(sort=order), id=f"sort-{column.name}", data_view=True)
    return group.title
