"""Makes the table of three or more designs, and counts the periods for its blocks."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.table import DesignTable, design_table
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.pipeline.scenarios import harm_table
from splitbrain.experiments.results.decision.decision import Decision
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.derived import remembered_of_summaries
from splitbrain.experiments.results.survival.builder import table_of
from splitbrain.experiments.results.survival.fault_variants import as_scenario
from splitbrain.experiments.views.designs.blocks import DesignHarms
from splitbrain.experiments.views.designs.order import sorted_table
from splitbrain.experiments.views.designs.screen import DesignScreen, NotedBlocks, blocks_of, screen_with
from splitbrain.experiments.views.tables.table import HarmTable


def shown_table(comparison: Comparison, *, with_outcomes: bool = False) -> DesignTable:
    """The `design_table` of a comparison, in the order that the user chose. Raises as `sorted_table`."""
    table = design_table(comparison, with_outcomes=with_outcomes)
    return sorted_table(table, comparison.sort) if comparison.sort else table


def design_screen(table: DesignTable, decision: Decision | None = None) -> DesignScreen:
    """All that a view shows of a table. It has no columns for the limits of a decision that follows."""
    table = table.with_tags().without_expectations(decision.limits if decision else ())
    return screen_with(
        table, remembered_blocks(table, "screen", NotedBlocks, lambda: blocks_of(harms_by_period(table)))
    )


def remembered_blocks[T](table: DesignTable, name: str, kind: Any, count: Callable[[], T]) -> T:
    """What `count` makes of a table's blocks, from the store's cache if that has it. `kind` is its type."""
    rows = [(row.title, row.letter, row.label, row.point, [len(case.runs) for case in row.cases]) for row in table.rows]
    runs = [run for row in table.rows for run in row.case_runs]
    return remembered_of_summaries(runs, ("blocks", name, table.short_names, rows), kind, count)


def harms_by_period(table: DesignTable) -> list[DesignHarms]:
    """Usually one. Rows share one if they have the same point, and all or none have scenarios."""
    corner, names = table.short_names
    indexes_by_table: dict[tuple[str, bool], list[int]] = {}
    for index, row in enumerate(table.rows):
        indexes_by_table.setdefault((row.point, row.has_failures), []).append(index)
    all_harms = []
    for (_, has_failures), indexes in indexes_by_table.items():
        rows = [table.rows[index] for index in indexes]
        designs = {names[index]: table.rows[index].case_runs for index in indexes}
        harms = _of_scenarios(designs) if has_failures else shown_periods(designs, with_measures=True)
        all_harms.append(DesignHarms(rows, corner, harms))
    return all_harms


def _of_scenarios(designs: Mapping[str, Sequence[Run]]) -> HarmTable:
    """A variant that differs only in its faults is treated as a scenario."""
    with_scenarios = {}
    for design, runs in designs.items():
        with_scenarios[design] = [Run(plan if plan.scenario else as_scenario(plan), summary) for plan, summary in runs]
    return harm_table(table_of(with_scenarios), with_measures=True)
