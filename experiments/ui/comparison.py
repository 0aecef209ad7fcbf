"""The page of a comparison for any runs, variants or groups: which of them become its sides."""

from collections.abc import Sequence

from flask import Blueprint, Response, request

from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.compare import Runs
from splitbrain.experiments.compare.tagged import newest
from splitbrain.experiments.report.markup import h
from splitbrain.experiments.store import StoredRun
from splitbrain.experiments.store.index import Entry
from splitbrain.experiments.store.lost import lost_runs
from splitbrain.experiments.ui.layout import address, menu
from splitbrain.experiments.ui.opened_runs import OpenedRuns
from splitbrain.experiments.ui.reports import sides_response
from splitbrain.experiments.ui.rows import Row, labels_of, rows_by_tag, rows_named, rows_of
from splitbrain.experiments.ui.run_settings import differing, natural_order
from splitbrain.experiments.ui.table.listing import matching_rows

routes = Blueprint("comparison", __name__)

MOST_RUNS = 1_000
SIDES = {"chosen": "as chosen", "variant": "by variant", "setting": "by settings", "tag": "by tag", "run": "by run"}


@routes.get("/compare")
def compare() -> Response:
    """Compare the rows that the address picks, or else all that pass its filters, by default with the oldest."""
    picked = request.args.getlist("pick")
    chosen = rows_named(picked) if picked else matching_rows()
    if not any(row.tag for row in chosen):  # a tag has runs of any age
        chosen.sort(key=lambda row: row.first.created_ns)
    entries = list({entry.folder: entry for row in chosen for entry in row.current}.values())
    if not 0 < len(entries) <= MOST_RUNS:
        raise BadRequest(f"These are {len(entries):,} runs. Choose or filter between 1 and {MOST_RUNS:,}.")
    split, rows = _split(chosen, entries)
    readable = OpenedRuns(entries)
    titles = _titles(rows := [row for row in rows if readable.of(row.entries)])
    rows.sort(key=lambda row: row.name != request.args.get("baseline"))
    sides = [Runs(titles[row.name], _runs_of(row, readable)) for row in rows]
    lost = [line for row in chosen if row.kind == "group" for line in lost_runs(_runs_of(row, readable))]
    actions = (
        menu("Sides", "sides", SIDES, split),
        menu("Baseline", "baseline", titles, rows[0].name),
        h(
            "a",
            "List",
            href=address("/", of=[row.name for row in (chosen if split == "setting" else rows)]),
            cls="button",
        ),
    )
    return sides_response(sides, readable, lost, actions)


def _runs_of(row: Row, readable: OpenedRuns) -> list[StoredRun]:
    """A tag stands for its newest runs."""
    return newest(readable.of(row.entries), [row.tag] if row.tag else [])


def _split(chosen: list[Row], entries: Sequence[Entry]) -> tuple[str, list[Row]]:
    """A key of SIDES, and the sides. By default one row is split, and runs that differ only in their seed are one."""
    settings = differing(entries)
    started_ns = {row.first.group: row.first.created_ns for row in rows_of(entries, "group")}

    def rank(row: Row) -> tuple[object, ...]:
        values = [natural_order(row.setting(path)) for path in settings]
        return started_ns[row.first.group], _has_failures(row), row.title, values

    splits = {
        "chosen": chosen,
        "variant": sorted(rows_of(entries, "variant"), key=rank),
        "setting": sorted(_by_settings(entries), key=rank),
        "tag": [*rows_by_tag(entries), *rows_of((entry for entry in entries if not entry.tags), "group")],
        "run": rows_of(entries, "run"),
    }
    usual = "chosen"
    if len(chosen) == 1 and not chosen[0].tag:
        usual = "variant" if len(splits["variant"]) > 1 else "run"
    elif all(len(row.entries) == 1 and not row.tag for row in chosen):
        usual = next((name for name in ("setting", "variant") if 1 < len(splits[name]) < len(chosen)), usual)
    split = wanted if (wanted := request.args.get("sides", "")) in SIDES else usual
    return split, splits[split]


def _by_settings(entries: Sequence[Entry]) -> list[Row]:
    """Variants, joined across groups if they differ only in their seeds. A seed that was run again is another side."""
    sides: list[list[Entry]] = []
    for row in rows_of(entries, "variant"):
        seeds = {entry.seed for entry in row.entries}
        alike = (side for side in sides if _setup(side[0]) == _setup(row.first))
        if joined := next((side for side in alike if seeds.isdisjoint(entry.seed for entry in side)), None):
            joined += row.entries
        else:
            sides.append(list(row.entries))
    return [Row("variant", side) for side in sides]


def _setup(entry: Entry) -> tuple[object, ...]:
    return entry.settings or entry.folder, entry.commit, entry.release


def _has_failures(row: Row) -> bool:
    """Such a variant makes a poor baseline."""
    return any(False in entry.verdicts.values() for entry in row.entries)


def _titles(rows: Sequence[Row]) -> dict[str, str]:
    """A distinct title for the name of each row."""
    seeds = [f"seed {row.first.seed}" if len(row.entries) == 1 else "" for row in rows]
    labels = labels_of(rows, more=[seeds, [row.name for row in rows]])
    return {row.name: row.tag or label or row.title for row, label in zip(rows, labels, strict=True)}
