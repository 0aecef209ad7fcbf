"""Counts the periods or scenarios of a comparison's sides, and hands them to the terminal or to Markdown."""

from rich.console import Console

from splitbrain.experiments.compare.answer.fabrics import compared_fabrics
from splitbrain.experiments.compare.answer.gate import Gate
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.table import has_design_table
from splitbrain.experiments.pipeline.decisions import decision_of_comparison
from splitbrain.experiments.pipeline.designs import design_screen, shown_table
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.pipeline.scenarios import harm_table, with_strip_series
from splitbrain.experiments.views.designs.sides import ShownComparison, ShownTable, chosen_tables, rows_below_cells
from splitbrain.experiments.views.tables.table import HarmTable
from splitbrain.experiments.views.terminal.comparison_markdown import comparison_markdown
from splitbrain.experiments.views.terminal.comparison_view import comparison_view


def print_comparison(
    out: Console, comparison: Comparison, gate: Gate | None = None, *, full: bool = False, requested: bool = False
) -> None:
    """Print the screen of `compare`. `comparison_view` explains the options.

    The sentences on two fabrics have all numbers, so those get no table unless a gate may quote it.
    """
    tables = []
    if full or gate is not None or not compared_fabrics(comparison):
        for title, table in shown_tables(comparison, full=full, gate=gate):
            may_get_strips = table.is_of_scenarios and not full
            tables.append(ShownTable(title, with_strip_series(table) if may_get_strips else table))
    shown = _shown(comparison, gate, tables)
    comparison_view(out, shown, full=full, requested=requested)


def markdown(comparison: Comparison, gate: Gate | None = None, *, full: bool = False, requested: bool = False) -> str:
    """The same in Markdown, with all rows."""
    tables = shown_tables(comparison, full=full, gate=gate)
    shown = _shown(comparison, gate, tables)
    return comparison_markdown(shown, full=full, requested=requested)


def _shown(comparison: Comparison, gate: Gate | None, tables: list[ShownTable]) -> ShownComparison:
    decision, designs = decision_of_comparison(comparison, "missed"), None
    if has_design_table(comparison):
        designs = design_screen(shown_table(comparison, with_outcomes=gate is not None), decision)
    return ShownComparison(comparison, gate, tables, designs, decision)


def shown_tables(
    comparison: Comparison,
    *,
    full: bool = False,
    gate: Gate | None = None,
    with_named: bool = True,
    with_cells: bool = True,
) -> list[ShownTable]:
    """The `chosen_tables` with their titles. Those of two sides have their `rows_below_cells`.

    Args:
        with_cells: false leaves only the rows of numbers, for a view that has its own cells.
    """
    tables = []
    for sides in chosen_tables(comparison, full=full):
        table = HarmTable(designs=tuple(map(comparison.title, sides.letters)), rows=())
        if sides.columns and with_cells:
            table = harm_table(sides.survival) if sides.survival else shown_periods(sides.columns)
        if len(comparison.sides) == 2:
            table = table._replace(more=rows_below_cells(comparison, sides, gate=gate, with_named=with_named))
        if table.all_rows:
            tables.append(ShownTable(sides.title, table))
    return tables
