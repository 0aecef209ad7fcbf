"""The page of designs under scenarios: their table of harms, and the chosen cell's run."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.table import has_design_table
from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.compare.sides.scenarios import tables_by_design
from splitbrain.experiments.define.plan.scenarios import design_of, has_fault_variants, scenario_of
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.survival.builder import survival_of
from splitbrain.experiments.results.survival.fault_variants import shown_survival
from splitbrain.experiments.results.survival.table import Survival
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.designs.sides import shown_tables
from splitbrain.experiments.views.report import changes, first_screen, harms_view, side_sections, survival_cells
from splitbrain.experiments.views.report.checks_table import checks_table
from splitbrain.experiments.views.report.comparison_page import (
    PageOptions,
    answer_of,
    caveats_of,
    columns_of,
    compared,
    state_of,
)
from splitbrain.experiments.views.report.elements import caveat, folded, note
from splitbrain.experiments.views.report.group_outcome import group_outcome
from splitbrain.experiments.views.report.markup import Child, h
from splitbrain.experiments.views.report.page import Page, Section, details_section, optional_section
from splitbrain.experiments.views.scenarios import words
from splitbrain.experiments.views.scenarios.table import harm_table
from splitbrain.experiments.views.tables.table import HarmTable

FILES = ("survival.css", "survival.js")


def survival_page(
    sides: Sequence[Runs],
    read_scene: Callable[[Path], dict[str, Any]],
    options: PageOptions,
    *,
    pages: Mapping[str, str],
) -> Page | None:
    """The page; None unless the sides make up one group of scenarios, or each is one. Raises DamagedRun.

    Args:
        pages: id of a run -> the address of its page, for those that have one.
    """
    runs = [run for side in sides for run in side.runs]
    if not (all(scenario_of(run.plan) for run in runs) or has_fault_variants([run.plan for run in runs])):
        return None
    runs = [run for side in sides for run in side.runs]
    is_whole = bool(options.lost) or len(runs) >= runs[0].origin.group_size
    is_group = is_whole and len({run.origin.group for run in runs}) == 1
    if not is_group and not all(survival_of(_complete(side.runs)) for side in sides):
        return None
    comparison, not_compared = None, list[str]()
    if not is_group or _are_designs(sides):
        comparison, not_compared = compared(sides, options, with_shift=False)
    if options.metrics and comparison is None:  # they compare the failures of one design
        return None
    chosen = None if is_group else comparison
    by_design = _tables(runs, chosen)
    if not (found := list(by_design.values())):
        return None
    by_id = {run.origin.run: run for run in runs}
    tables = list(map(harm_table, found))
    designs = [column for design, one in by_design.items() for column in _columns(design, one, by_id)]
    outcome = group_outcome(runs, options.lost)
    results = first_screen.overview_of(designs, is_group_ok=outcome.is_met)
    title = ", ".join(dict.fromkeys(run.plan.experiment for run in runs))
    fabrics = "on " + " and ".join(dict.fromkeys(FABRIC_TABLE[run.plan.fabric].title for run in runs))
    state = state_of(results, outcome, [runs for table in found for runs in table.cases])
    harms = list(map(_table, by_design, found, tables))
    has_cells_below = comparison is not None and has_design_table(comparison)
    caveats = (*_left_out(found), *not_compared, *caveats_of(designs, comparison))
    head = (
        first_screen.heading(title, [fabrics, words.size_text(found[-1]), state], runs),
        None if chosen else map(note, words.facts(found[0])[:1]),
        answer_of(results, comparison, outcome, pages),
        None if has_cells_below else harms,
        _numbers(comparison),
        map(caveat, caveats),
    )
    panels: list[survival_cells.Panel] = []
    for design, table in by_design.items():
        panels += survival_cells.panels_of(table, design, is_comparison=bool(chosen))
    frame, scenes = survival_cells.read_scenes(panels, by_id, read_scene)
    drawn = [survival_cells.drawn(panel, by_id, pages, scenes) for panel in panels]
    cells = h("div", drawn, frame, id="cells", data_first=_first_anchor(tables))
    sections = [
        *optional_section("harms", "Harms", harms if has_cells_below else None, cls="answer"),
        Section("strips", "What happened", cells),
        *optional_section("checks", "Checks", checks_table(designs, pages), outcome.tables()),
        details_section(
            changes.what_differs(comparison) if comparison else None,
            side_sections.run_list(columns_of(sides, comparison), pages),
            side_sections.what_ran(designs, options.commands),
        ),
    ]
    header = h("header", head, cls="head answer")
    return Page(f"{title}, {counted(len(runs), 'run')}", header, sections, {"cells": scenes}, files=FILES)


def _are_designs(sides: Sequence[Runs]) -> bool:
    """Whether each side is another design. The scenarios of one design are not compared."""
    return len({design_of(side.runs[0].plan) for side in sides}) == len(sides)


def _numbers(comparison: Comparison | None) -> Child:
    """The usual numbers of two sides, and the figures that their sentence quotes."""
    if comparison is None or has_design_table(comparison):
        return None
    return harms_view.numbers(shown_tables(comparison, with_cells=False))


def _tables(runs: Sequence[StoredRun], comparison: Comparison | None) -> dict[str, Survival]:
    """The untitled table of one group, or by design one with a column for each side that was chosen."""
    if comparison is None:
        only = shown_survival(_complete(runs))
        return {"": only} if only else {}
    if len(comparison.survival) < 2:
        return dict(zip([""], comparison.survival, strict=False))
    titles = {side.letter: side.title for side in comparison.sides}
    tables = tables_by_design(titles, dict(zip(titles, comparison.survival, strict=True)))
    return {design: table for design, _, table in tables}


def _complete(runs: Sequence[StoredRun]) -> list[Run]:
    return [Run(run.plan, run.summary) for run in runs if run.summary and run.state == "complete"]


def _columns(design: str, table: Survival, by_id: Mapping[str, StoredRun]) -> Iterator[Runs]:
    for at, name in enumerate(table.designs):
        runs = [by_id[run.run] for _, run in table.runs_of(at)]
        yield Runs(f"{design}, {name}" if design else name, runs)


def _table(design: str, survival: Survival, harms: HarmTable) -> Child:
    """The table, and collapsed below it the places that it joins or leaves out."""
    opener = survival_cells.opener(survival)
    every = harms_view.drawn(harms.by_place(), opener)
    return harms_view.drawn(harms, opener, title=design), folded("Each failure at each place", every, cls="places")


def _first_anchor(tables: Sequence[HarmTable]) -> str | None:
    """That of the worst cell, among the rows whose columns read differently if there are any."""
    rows = [row for table in tables for row in table.rows]
    differing = [row for row in rows if len({cell.text for cell in row.cells}) > 1]
    design_cells = [cell.design_cell for row in differing or rows for cell in row.cells if cell.design_cell]
    return survival_cells.anchor_of(max(design_cells, key=lambda one: one.gravity)) if design_cells else None


def _left_out(tables: Sequence[Survival]) -> list[str]:
    return list(dict.fromkeys(f"Left out: {line}." for one in tables for line in one.without_row))
