"""The pages of a run and of a group: those of `splitbrain report`, inside the shell."""

from collections.abc import Sequence
from functools import lru_cache

from flask import Blueprint, Response, request

from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.experiments.compare.designs.table import LEAST_SIDES
from splitbrain.experiments.compare.sides.named import is_baseline_chosen
from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.define.plan.repeatable import why_not_repeatable
from splitbrain.experiments.pipeline.bundle import with_runs
from splitbrain.experiments.pipeline.run_pages import page_of_run, stored_scene
from splitbrain.experiments.pipeline.scenario_pages import page_of_scenarios
from splitbrain.experiments.pipeline.side_pages import page_of_sides, sides_of_group
from splitbrain.experiments.results.store.lost import lost_runs
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.tools.ui.layout import address, shell
from splitbrain.experiments.tools.ui.opened_runs import OpenedRuns
from splitbrain.experiments.tools.ui.rows import rows_named
from splitbrain.experiments.tools.ui.served import served_entry, served_run
from splitbrain.experiments.tools.ui.sweep import sweep_sections
from splitbrain.experiments.views.report.comparison_page import PageOptions
from splitbrain.experiments.views.report.elements import caveat
from splitbrain.experiments.views.report.markup import Child, h
from splitbrain.experiments.views.report.page import Page
from splitbrain.experiments.views.report.survival_cells import MOST_SCENES

routes = Blueprint("reports", __name__)
_scene = lru_cache(maxsize=MOST_SCENES)(stored_scene)  # only complete runs are read


@routes.get("/run")
def run() -> Response:
    """The page of one run."""
    name = request.args.get("id", "")
    entry, stored = served_entry(name), served_run(name)
    with opened(stored) as source:
        page = page_of_run(source)
    can_step = stored.plan.fabric == SIMULATOR and why_not_repeatable(stored.plan) is None
    actions = (
        [h("a", tag, href=address("/", tag=tag), cls="chip") for tag in entry.tags],
        h("a", "Its group", href=address("/group", id=entry.group), cls="button") if entry.group_size != 1 else None,
        h("a", "Step through it", href=address("/debug", run=name), cls="button primary") if can_step else None,
    )
    return in_shell(page, actions, [f"Note: {entry.note}"] if entry.note else [])


@routes.get("/group")
def group() -> Response:
    """The page of the runs of one command."""
    [row] = rows_named([request.args.get("id", "")])
    readable = OpenedRuns(row.entries)
    runs = readable.of(row.entries)
    lost = lost_runs(runs)
    sides = sides_of_group(runs, lost)
    compare = h("a", "Choose the designs", href=address("/compare", pick=row.name), cls="button")
    actions = h("a", "List its runs", href=address("/", of=row.name), cls="button"), compare if len(runs) > 1 else None
    return sides_response(sides, readable, lost, actions)


def sides_response(
    sides: Sequence[Runs], readable: OpenedRuns, lost: Sequence[str], actions: Child, *, selection: str = ""
) -> Response:
    """The page of some sides; with `save` in the address, as the file that `splitbrain report` writes."""
    is_chosen = is_baseline_chosen(sides, request.args.getlist("pick"), baseline=request.args.get("baseline") or None)
    options = PageOptions({}, lost, request.args.getlist("metric"), is_baseline_chosen=is_chosen, selection=selection)
    if "save" in request.args:
        html = with_runs(sides, options._replace(lost=[*lost, *readable.left_out])).html()
        return Response(html, headers={"Content-Disposition": 'attachment; filename="comparison.html"'})
    page = page_of_scenarios(sides, _scene, options, pages=readable.pages)
    if page is None:
        page = page_of_sides(sides, readable.drawn(sides), options)
        _add_chart_of_settings(page, sides, readable)
    query = {key: values for key, values in request.args.lists() if key != "token"}
    save = h("a", "Save", href=address(request.path, **query | {"save": ["html"]}), download=True, cls="button primary")
    return in_shell(page, (actions, save), [f"Left out: {reason}." for reason in readable.left_out])


def _add_chart_of_settings(page: Page, sides: Sequence[Runs], readable: OpenedRuns) -> None:
    """Add a chart of any metric against any setting."""
    earlier = ["budgets", "comparison"]
    if len(sides) < LEAST_SIDES:
        earlier += ["strips", "time"]
    place = sum(section.anchor in earlier for section in page.sections)
    page.sections[place:place] = sweep_sections([run for side in sides for run in side.runs], readable)


def in_shell(page: Page, actions: Child, notes: Sequence[str]) -> Response:
    """A report below a second bar, which has its sections and some actions."""
    links = [h("a", section.title, href=f"#{section.anchor}") for section in page.sections]
    body = (
        h("div", h("nav", links, aria_label="Parts of this page"), h("div", actions, cls="actions"), cls="parts"),
        page.head,
        map(caveat, notes),
        [h("section", section.body, id=section.anchor) for section in page.sections],
    )
    return shell(page.title, body, tab="Runs", data=page.data, files=[*page.files, "live.js"])
