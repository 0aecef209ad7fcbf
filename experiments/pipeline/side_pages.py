"""Compares the sides of a page, and counts their periods."""

from collections.abc import Sequence
from typing import Any

from splitbrain.experiments.compare.builder import compare_sides
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.of_group import designs_of
from splitbrain.experiments.compare.designs.table import has_design_table
from splitbrain.experiments.compare.sides.apart import with_distinct_names
from splitbrain.experiments.compare.sides.pairing import MOST_SIDES, NewestRuns, Runs, by_point
from splitbrain.experiments.compare.sides.titles import name_sides
from splitbrain.experiments.compare.users.one_side import is_judged, users_alone
from splitbrain.experiments.compare.users.stored_tables import tables_of
from splitbrain.experiments.pipeline.comparisons import shown_tables
from splitbrain.experiments.pipeline.decisions import decision_of_comparison
from splitbrain.experiments.pipeline.designs import design_screen, shown_table
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.pipeline.scenarios import with_chart_series
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.views.designs.sides import ShownTable
from splitbrain.experiments.views.report import changes, first_screen
from splitbrain.experiments.views.report.comparison_page import (
    ComparedSides,
    Drawn,
    PageOptions,
    SideTables,
    columns_of,
    is_of_one_group,
    sides_page,
)
from splitbrain.experiments.views.report.distribution import curve_of, measured_waits
from splitbrain.experiments.views.report.page import Page
from splitbrain.experiments.views.report.side_sections import CURVES, runs_of_curve


def sides_of_group(runs: Sequence[StoredRun], lost: Sequence[str]) -> list[Runs]:
    """A side for each design. If no run is lost, a resumed sweep has repeated each unfinished one."""
    current = runs if lost else [run for run in runs if run.state == "complete"] or runs
    current = with_distinct_names(current)
    designs = designs_of(current)
    return designs if len(designs) > 1 else by_point(current)


def page_of_sides(sides: Sequence[Runs], drawn: Drawn, options: PageOptions) -> Page:
    """The page of some sides, of which the first is the baseline."""
    comparison, left_out = compared(sides, options, with_shift=len(sides) <= changes.MOST_DETAILED)
    shown = with_designs(sides, comparison, left_out)
    has_blocks = shown.designs is not None and bool(shown.designs[1].blocks)
    periods, numbers = _periods_and_numbers(shown.columns, comparison, has_blocks=has_blocks)
    by_users = comparison or _users_of_side(shown.columns[0])
    tables = SideTables(periods, numbers, by_users, _latency_curves(shown.columns))
    return sides_page(shown, tables, drawn, options=options)


def compared(sides: Sequence[Runs], options: PageOptions, *, with_shift: bool) -> tuple[Comparison | None, list[str]]:
    """The comparison of the sides that have a complete run, if two have, and sentences on the others."""
    if len(sides) == 1:
        runs = sides[0].runs
        if isinstance(runs, NewestRuns) and runs.filtered_out:
            return None, [f"Left out: {reason}." for reason in runs.left_out]
        return None, []
    whole = list(filter(_has_complete_run, sides))
    notes = []
    if len(whole) < len(sides):
        for side, title in zip(sides, name_sides(sides).titles, strict=True):
            if not _has_complete_run(side):
                notes.append(f"{title} has no complete run, so it is not compared.")
    if len(whole) > MOST_SIDES:
        notes.append(f"The comparison covers the first {MOST_SIDES} of {len(whole)} designs.")
    if len(whole) < 2:
        return None, notes
    comparison = compare_sides(
        whole[:MOST_SIDES], metrics=options.metrics, with_shift=with_shift, with_identical=with_shift
    )
    comparison = comparison.with_lost(options.lost).with_baseline(is_chosen=options.is_baseline_chosen)
    return comparison.with_sort(options.sort), notes


def _has_complete_run(side: Runs) -> bool:
    return any(run.state == "complete" for run in side.runs)


def with_designs(sides: Sequence[Runs], comparison: Comparison | None, left_out: Sequence[str]) -> ComparedSides:
    """The result of `compared`, with the decision and the table of three or more designs. Raises as `shown_table`."""
    decision = decision_of_comparison(comparison, "all") if comparison else None
    designs = None
    if comparison and has_design_table(comparison):
        table = shown_table(comparison).with_tags().without_expectations(decision.limits if decision else ())
        designs = table, design_screen(table)
    elif comparison and comparison.sort:
        shown_table(comparison)  # two sides have no table, but an unknown key is refused all the same
    return ComparedSides(columns_of(sides, comparison), comparison, left_out, designs, decision)


def _periods_and_numbers(
    columns: Sequence[Runs], comparison: Comparison | None, *, has_blocks: bool
) -> tuple[list[ShownTable], list[ShownTable]]:
    """The tables of periods, and those that have only numbers. The periods of two sides have all that is quoted.

    Blocks take the place of the periods.
    """
    if comparison and has_blocks:
        return [], shown_tables(comparison, full=True, with_named=False, with_cells=False)
    if comparison and comparison.harms and (not is_of_one_group(comparison) or len(comparison.sides) == 2):
        tables = shown_tables(comparison, full=True, with_named=False)
        return [ShownTable(title, with_chart_series(table)) for title, table in tables], []
    numbers = shown_tables(comparison, full=True, with_named=False, with_cells=False) if comparison else []
    periods = shown_periods(first_screen.judged_runs(columns))
    return [ShownTable("", periods)] if periods.all_rows else [], numbers


def _users_of_side(side: Runs) -> Comparison | None:
    tables, _ = tables_of(filter(is_judged, side.runs))
    return users_alone(side.name, side.runs, tables)


def _latency_curves(columns: Sequence[Runs]) -> list[dict[str, Any]]:
    """The distribution of each side's waits. Of a large comparison, each side has only its first runs."""
    curves = []
    for name, runs in columns[:CURVES]:
        tables, _ = tables_of(list(filter(is_judged, runs))[: runs_of_curve(columns)])
        curves.append(curve_of(name, list(map(measured_waits, tables.values()))))
    return [curve for curve in curves if curve["points"]]
