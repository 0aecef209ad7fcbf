"""What the cells of a table of scenarios open: a panel for each design at each place. `survival.js` shows one."""

import shlex
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.define.scenario import title_at
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell, without_faults
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.description import PLAN
from splitbrain.experiments.results.survival.table import Scenario, Survival
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.views.report import first_screen, side_sections, verdicts
from splitbrain.experiments.views.report.elements import caveat, note, titled
from splitbrain.experiments.views.report.harms_view import harm_list
from splitbrain.experiments.views.report.markup import Markup, h
from splitbrain.experiments.views.report.scene import scene
from splitbrain.experiments.views.tables.table import CALM, HarmCell, HarmTable

MOST_SCENES = 400  # runs with strips; the gravest come first
TABLES = "scenarios"  # the id of the tables, to which each panel leads back


class Panel(NamedTuple):
    """One design under one scenario at one place."""

    design: str
    title: str  # of the scenario and the place
    design_cell: DesignCell
    beside: Sequence[DesignCell]  # those whose strips it shows: its own, and in a comparison the other sides'
    calm: Sequence[Run]  # the design's runs without faults


def opened_run(design_cell: DesignCell) -> Run:
    """The run of which a cell says its first harm."""
    return (design_cell.topics[0].example.run_cell if design_cell.topics else design_cell.typical).run


def anchor_of(design_cell: DesignCell) -> str:
    """The id of the panel of these runs."""
    return f"cell-{min(run_cell.run[1].run for run_cell in design_cell.run_cells)}"


def panels_of(survival: Survival, of_design: str, *, is_comparison: bool) -> Iterator[Panel]:
    """Those of a table. `of_design` is empty unless the page has a table for each design."""
    calm_by_design = []
    for column in range(len(survival.designs)):
        calm_by_design.append([run for run in survival.runs_of(column) if not run.plan.chaos])
    for scenario in survival.rows:
        is_calm = scenario is survival.calm
        for title, design_cells in _places(scenario, is_calm=is_calm):
            for design, design_cell, calm in zip(survival.designs, design_cells, calm_by_design, strict=True):
                if design_cell:
                    beside = list(filter(None, design_cells)) if is_comparison else [design_cell]
                    name = f"{of_design}, {design}" if of_design else design
                    yield Panel(name, CALM if is_calm else title, design_cell, beside, calm)


def _places(scenario: Scenario, *, is_calm: bool) -> Iterator[tuple[str, list[DesignCell | None]]]:
    """The title of each place, and each design's result there."""
    columns = [
        {place.name: without_faults(place.runs) if is_calm else place.design_cell for place in cell.places}
        for cell in scenario.cells
    ]
    for name in dict.fromkeys(name for column in columns for name in column):
        yield title_at(scenario.title, name), [column.get(name) for column in columns]


def opener(survival: Survival) -> Callable[[HarmCell], str | None]:
    """Gives the anchor of a cell. Without a calm scenario, the first row has no runs of its own."""
    return lambda cell: (
        anchor_of(cell.design_cell) if cell.design_cell and (survival.calm or not cell.design_cell.is_usual) else None
    )


def scene_frame(scenes: Sequence[tuple[Panel, dict[str, Any]]]) -> tuple[Markup, dict[str, Any]]:
    """The frame for a panel's strips, and their data by the id of the run. A scene is of its panel's `opened_run`."""
    names, by_id = {}, {}
    for panel, of_run in scenes:
        run = opened_run(panel.design_cell).summary.run
        names[run], by_id[run] = panel.design, [of_run]
    frame, data = scene(by_id)
    by_run = {one["name"]: one | {"name": names[one["name"]]} for one in data.get("scene", ())}
    return h("template", frame, id="scene-frame"), by_run


def drawn(
    panel: Panel,
    periods: HarmTable,
    by_id: Mapping[str, StoredRun],
    *,
    pages: Mapping[str, str],
    scenes: Mapping[str, Any],
) -> Markup:
    """The periods of a panel's run, what its fault made fail in any seed, and commands. The script adds its strips."""
    plan, summary = opened_run(panel.design_cell)
    ids = [run_cell.run[1].run for run_cell in panel.design_cell.run_cells]
    failed = [
        by_id[run_cell.run[1].run]
        for run_cell in panel.design_cell.run_cells
        if run_cell.of_kinds("check") or not run_cell.run[1].ok
    ]
    opened = [opened_run(design_cell)[1].run for design_cell in panel.beside]
    folder = near(by_id[summary.run].path)
    commands = {
        f"The full report of run {summary.run}": shlex.join(["splitbrain", "report", folder, "--open"]),
        "Run it again": shlex.join(["splitbrain", "run", f"{folder}/{PLAN}"]),
    }
    title = f"{panel.design}: {panel.title}" + (f", seed {plan.seed}" if len(ids) > 1 else "")
    lacking = f"Timelines are missing: a recording can't be read, or the report is at its limit of {MOST_SCENES} runs."
    return h(
        "div",
        titled(title, harm_list(periods)),
        None if all(run in scenes for run in opened) else caveat(lacking),
        first_screen.failures([Runs(panel.design, failed)], pages, is_whole_page=False),
        note(("Runs: ", [(side_sections.run_link(run, pages), " ") for run in ids])),
        verdicts.command_list(commands),
        h("a", "↑ Back to the table", href=f"#{TABLES}", cls="way-back hint"),
        id=anchor_of(panel.design_cell),
        cls="cell",
        data_runs=" ".join(opened),
    )
