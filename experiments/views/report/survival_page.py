"""The page of designs under scenarios: their table of harms, and the chosen cell's run."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.survival.table import Survival
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.designs.sides import ShownTable
from splitbrain.experiments.views.report import changes, first_screen, harms_view, side_sections, survival_cells
from splitbrain.experiments.views.report.checks_table import checks_table
from splitbrain.experiments.views.report.comparison_page import (
    ComparedSides,
    PageOptions,
    answer_of,
    blocks_and_charts,
    caveats_of,
    decision_head,
    sections_after_decision,
    state_of,
)
from splitbrain.experiments.views.report.elements import caveat, folded, hint, note
from splitbrain.experiments.views.report.group_outcome import group_outcome
from splitbrain.experiments.views.report.markup import Child, h
from splitbrain.experiments.views.report.page import Page, Section, details_section, optional_section
from splitbrain.experiments.views.report.survival_cells import Panel
from splitbrain.experiments.views.scenarios import words
from splitbrain.experiments.views.tables.table import HarmTable

FILES = ("survival.css", "survival.js", "way_back.js")
HINT = "Click a result, or move to it with the arrow keys, to see its run below the table."


class ScenarioTable(NamedTuple):
    """One table of the page."""

    survival: Survival
    harms: HarmTable
    by_place: HarmTable  # no place is joined or left out, and the cells have all their words in place of a chart


class ShownScenarios(NamedTuple):
    """What was counted from the runs of the page."""

    tables: Mapping[str, ScenarioTable]  # the untitled one of a group, or by design one with a column for each side
    numbers: Sequence[ShownTable]  # the usual ones of two sides, and the figures that their sentence quotes
    panels: Sequence[tuple[Panel, HarmTable]]  # each with the periods of its run
    scenes: Sequence[tuple[Panel, dict[str, Any]]]  # of the gravest panels whose runs can be read
    is_group: bool  # the runs are one whole group, and not sides that the user chose


def survival_page(
    runs: Sequence[StoredRun],
    compared: ComparedSides,
    shown: ShownScenarios,
    *,
    options: PageOptions,
    pages: Mapping[str, str],
) -> Page:
    """The whole page.

    Args:
        pages: id of a run -> the address of its page, for those that have one.
    """
    comparison = compared.comparison
    by_design = {design: table.survival for design, table in shown.tables.items()}
    found = list(by_design.values())
    by_id = {run.origin.run: run for run in runs}
    designs = [column for design, one in by_design.items() for column in _columns(design, one, by_id)]
    outcome = group_outcome(runs, options.lost)
    results = first_screen.overview_of(designs, is_group_ok=outcome.is_met)
    title = ", ".join(dict.fromkeys(run.plan.experiment for run in runs))
    fabrics = "on " + " and ".join(dict.fromkeys(FABRIC_TABLE[run.plan.fabric].title for run in runs))
    state = state_of(results, outcome, [runs for table in found for runs in table.cases])
    tables = [_table(design, table) for design, table in shown.tables.items()]
    harms = h("div", note(hint(HINT)), tables, id=survival_cells.TABLES)
    has_cells_below = compared.designs is not None
    design_count = len(found) if len(found) > 1 else len(designs)  # each of several tables has the sides of one design
    caveats = (*_left_out(found), *compared.left_out, *caveats_of(designs, compared))
    answer = (
        answer_of(results, compared, outcome),
        None if has_cells_below else harms,
        harms_view.numbers(shown.numbers),
        map(caveat, caveats),
    )
    frame, scenes = survival_cells.scene_frame(shown.scenes)
    drawn = [survival_cells.drawn(panel, periods, by_id, pages=pages, scenes=scenes) for panel, periods in shown.panels]
    cells = h(
        "div", drawn, frame, id="cells", data_first=_first_anchor([table.harms for table in shown.tables.values()])
    )
    numbers = blocks_and_charts(compared, pages)
    sections = [
        *optional_section("harms", "Impact", harms if has_cells_below else None, cls="answer"),
        Section("strips", "What happened", cells),
        *([Section("numbers", "In numbers", h("div", numbers, cls="answer"))] if any(numbers) else []),
        *optional_section("checks", "Checks", checks_table(designs, pages), outcome.tables()),
        details_section(
            changes.what_differs(comparison) if comparison else None,
            side_sections.run_list(compared.columns, pages),
            side_sections.what_ran(designs, options.commands),
        ),
    ]
    if decision := compared.decision:
        heading = first_screen.heading(title, [results.facts], runs, selection=options.selection)
        head = decision_head(decision, heading, compared, outcome)
        sections[:0] = sections_after_decision(decision, answer)
    else:
        facts = [first_screen.only_design(runs), fabrics, words.size_text(found[-1], designs=design_count), state]
        heading = first_screen.heading(title, facts, runs, selection=options.selection)
        setup = None if comparison and not shown.is_group else map(note, words.facts(found[0])[:1])
        head = h("header", heading, setup, answer, cls="head answer")
    return Page(f"{title}, {counted(len(runs), 'run')}", head, sections, {"cells": scenes}, files=FILES)


def _columns(design: str, table: Survival, by_id: Mapping[str, StoredRun]) -> Iterator[Runs]:
    for at, name in enumerate(table.designs):
        runs = [by_id[run.run] for _, run in table.runs_of(at)]
        yield Runs(f"{design}, {name}" if design else name, runs)


def _table(design: str, table: ScenarioTable) -> Child:
    """The table, and collapsed below it all that its cells say, also at the places that it joins or leaves out."""
    opener = survival_cells.opener(table.survival)
    by_place = folded("Impact at each target", harms_view.drawn(table.by_place, opener), cls="places")
    return harms_view.drawn(table.harms, opener, title=design, with_worst=True), by_place


def _first_anchor(tables: Sequence[HarmTable]) -> str | None:
    """That of the worst cell, among the rows whose columns read differently if there are any."""
    rows = [row for table in tables for row in table.rows]
    differing = [row for row in rows if len({cell.text for cell in row.cells}) > 1]
    design_cells = [cell.design_cell for row in differing or rows for cell in row.cells if cell.design_cell]
    return survival_cells.anchor_of(max(design_cells, key=lambda one: one.gravity)) if design_cells else None


def _left_out(tables: Sequence[Survival]) -> list[str]:
    return list(dict.fromkeys(f"Left out: {line}." for one in tables for line in one.without_row))
