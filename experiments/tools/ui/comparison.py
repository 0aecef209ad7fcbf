"""The page of a comparison for any runs, variants or groups: which of them become its sides."""

from collections.abc import Sequence

from flask import Blueprint, Response, request

from splitbrain.experiments.compare import Runs
from splitbrain.experiments.compare.sides.filtered_out import with_filtered_out
from splitbrain.experiments.compare.sides.split import split_runs
from splitbrain.experiments.compare.sides.tagged import newest
from splitbrain.experiments.compare.sides.titles import name_sides
from splitbrain.experiments.pipeline.selection import selection_words
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.lost import lost_runs
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.ui.layout import address, menu
from splitbrain.experiments.tools.ui.opened_runs import OpenedRuns
from splitbrain.experiments.tools.ui.reports import sides_response
from splitbrain.experiments.tools.ui.rows import SEEDS_OF, Row, rows_by_tag, rows_named, rows_of
from splitbrain.experiments.tools.ui.served import name_of, served_entries, store
from splitbrain.experiments.tools.ui.table.listing import FACETS, folders_by_menus, matching_folders, rows_with
from splitbrain.experiments.tools.ui.table.matching import matching_whatever_results
from splitbrain.experiments.views.report.markup import h

routes = Blueprint("comparison", __name__)

MOST_RUNS = 1_000
SIDES = {"chosen": "as chosen", "variant": "by variant", "setting": "by settings", "tag": "by tag", "run": "by run"}


@routes.get("/compare")
def compare() -> Response:
    """Compare the rows that the address picks, or else all that pass its filters, by default with the oldest."""
    picked = request.args.getlist("pick")
    chosen = rows_named(picked) if picked else _matching_designs()
    if not any(row.tag for row in chosen):  # a tag has runs of any age
        chosen.sort(key=lambda row: row.first.created_ns)
    entries = list({entry.folder: entry for row in chosen for entry in row.current}.values())
    if not entries:
        raise BadRequest("No design matches the filter. In a comparison, a design must meet a limit in its worst seed.")
    if len(entries) > MOST_RUNS:
        raise BadRequest(f"These are {len(entries):,} runs. Choose or filter at most {MOST_RUNS:,}.")
    readable = OpenedRuns(entries)
    designs = _designs(readable)
    split = request.args.get("sides", "")
    if split not in SIDES:
        split = _usual_split(chosen, designs, is_picked=bool(picked))
    sides = designs if split == "setting" and designs else _sides(_rows(split, chosen, readable), readable)
    if baseline := _baseline(sides, readable):
        sides = {baseline: sides[baseline]} | sides
    titles = dict(zip(sides, name_sides(list(sides.values())).screen_titles, strict=True))
    lost = []
    for row in chosen:
        runs = newest(readable.of(row.entries), [row.tag] if row.tag else [])
        if row.kind == "group":
            lost += lost_runs(runs)
        elif sides is designs:  # they have only complete runs
            lost += [line for run in runs if run.state != "complete" for line in lost_runs([run], run.origin.run)]
    actions = (
        menu("Designs", "sides", SIDES, split),
        menu("Baseline", "baseline", titles, next(iter(titles))),
        h("a", "List", href=_list_address(picked), cls="button"),
    )
    if picked:
        return sides_response(list(sides.values()), readable, lost, actions)
    compared = _with_filtered_out(sides, readable, are_tags=split == "tag")
    return sides_response(compared, readable, lost, actions, selection=_selection(entries))


def _with_filtered_out(sides: dict[str, Runs], readable: OpenedRuns, *, are_tags: bool) -> list[Runs]:
    """The sides, with what the filters left out of each."""
    in_scope = folders_by_menus([facet for facet in FACETS if facet != "result"])
    in_scope &= matching_whatever_results(request.args.get("q", ""))
    if are_tags:  # a tag is resolved first, or its older runs would replace the newest ones that don't match
        tagged = [entry for entry in served_entries() if entry.folder in in_scope and sides.keys() & entry.tags]
        sides = sides | (_sides(rows_by_tag(tagged), OpenedRuns(tagged)) if tagged else {})
    return with_filtered_out(store(), list(sides.values()), readable.of(readable.entries), in_scope=in_scope)


def _selection(kept: Sequence[Entry]) -> str:
    """The filters of the address in words, as on a page of `splitbrain report`; empty without any."""
    phrases = [f"{facet} {value}" for facet in FACETS if (value := request.args.get(facet))]
    if condition := request.args.get("q", "").strip():
        phrases.insert(0, condition)
    named = folders_by_menus(())
    entries = [entry for entry in served_entries() if entry.folder in named and not entry.problem]
    folders = {entry.folder for entry in kept}
    return selection_words(phrases, entries, folders, is_of_store="of" not in request.args) if phrases else ""


def _matching_designs() -> list[Row]:
    """The runs that `compare` would select with the same filters. A group that has only some is split into variants."""
    matching = matching_folders(by_design=True)
    rows = []
    for row in rows_with(matching):
        kept = [entry for entry in row.entries if entry.folder in matching]
        rows += [row] if len(kept) == len(row.entries) else rows_of(kept, "variant")
    return rows


def _list_address(picked: Sequence[str]) -> str:
    filters = {key: request.args.getlist(key) for key in ("by", "q", "of", *FACETS)}
    return address("/", of=picked) if picked else address("/", **filters)


def _designs(readable: OpenedRuns) -> dict[str, Runs]:
    """A side for each design, by its name in addresses."""
    entries = {entry.folder: entry for entry in readable.entries}
    sides = split_runs(readable.of(readable.entries))
    return {SEEDS_OF + name_of(entries[side.runs[0].path.name]): side for side in sides}


def _usual_split(chosen: Sequence[Row], designs: dict[str, Runs], *, is_picked: bool) -> str:
    """A key of SIDES. Picked rows stay apart, even if they are equal, except for single runs with different seeds."""
    if any(row.tag for row in chosen):
        return "chosen"
    if not is_picked or len(chosen) == 1:
        return "setting" if len(designs) > 1 else "run"
    are_single = all(len(row.entries) == 1 for row in chosen)
    has_all = sum(len(side.runs) for side in designs.values()) == len(chosen)
    return "setting" if are_single and has_all and 1 < len(designs) < len(chosen) else "chosen"


def _rows(split: str, chosen: Sequence[Row], readable: OpenedRuns) -> list[Row]:
    """The rows that are sides, for a key of SIDES."""
    entries = readable.entries
    if split == "tag":
        return [*rows_by_tag(entries), *rows_of((entry for entry in entries if not entry.tags), "group")]
    if split == "variant":
        groups = list(dict.fromkeys(entry.group for entry in entries))
        places = {run.path.name: run.plan.place for run in readable.of(entries)}
        rows = rows_of(entries, "variant")
        return sorted(rows, key=lambda row: (groups.index(row.first.group), places.get(row.first.folder, 0)))
    return rows_of(entries, "run") if split == "run" else list(chosen)


def _sides(rows: Sequence[Row], readable: OpenedRuns) -> dict[str, Runs]:
    """The rows with a readable run, by their names in addresses. A tag stands for its newest runs."""
    sides = {}
    for row in rows:
        if runs := newest(readable.of(row.entries), [row.tag] if row.tag else []):
            origin = runs[0].origin
            sides[row.name] = Runs(row.tag or (row.kind == "group" and origin.group) or origin.run, runs)
    return sides


def _baseline(sides: dict[str, Runs], readable: OpenedRuns) -> str | None:
    """The side that the address names, or else the first that has a run of the row that it names."""
    wanted = request.args.get("baseline", "")
    if not wanted or wanted in sides:
        return wanted or None
    name = wanted.removeprefix(SEEDS_OF)
    folders = {entry.folder for entry in readable.entries if name in (name_of(entry), entry.group)}
    return next((key for key, side in sides.items() if any(run.path.name in folders for run in side.runs)), None)
