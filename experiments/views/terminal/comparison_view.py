"""Prints a comparison for a terminal: what ran, the periods, scenarios or blocks, any details, and the verdict."""

from collections.abc import Iterable, Iterator

from rich.console import Console
from rich.text import Text

from splitbrain.experiments.compare.answer.gate import Gate
from splitbrain.experiments.compare.answer.verdict import verdict_sentences
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.table import ShortNames, has_design_table
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.decision.screen import decision_lines
from splitbrain.experiments.views.designs.sides import ShownComparison
from splitbrain.experiments.views.designs.texts import facts
from splitbrain.experiments.views.periods.lines import period_lines
from splitbrain.experiments.views.scenarios.lines import fitted_lines
from splitbrain.experiments.views.tables.layout import text_lines
from splitbrain.experiments.views.tables.lines import MOST_NAMES, table_lines
from splitbrain.experiments.views.tables.table import HarmTable
from splitbrain.experiments.views.terminal.comparison_details import (
    print_details,
    print_metrics,
)
from splitbrain.experiments.views.terminal.fitting import print_lines
from splitbrain.experiments.views.terminal.harms_view import whole_width

MOST_NOTES = 2  # on the first screen; `--full` prints all


def comparison_view(out: Console, shown: ShownComparison, *, full: bool, requested: bool) -> None:
    """Print one screen that ends with the sentence on two sides, or the table of more, the decision and the gate.

    Args:
        full: add all cells and rows, each window's users, intervals, percentiles, and all that differs.
        requested: the user chose the metrics, so print those of two sides with their intervals.
    """
    comparison, gate, tables, screen, decision = shown
    width = whole_width(out)
    print_lines(out, _wrapped(facts(comparison, full=full), width))
    for title, table in tables:
        print_lines(out, (Text(), *text_lines(title, width, "bold")))
        short = _short_names(comparison, table)
        if short:
            print_lines(out, text_lines(f"by {short.corner}:", width, "dim"))
        print_lines(out, _table_lines(table._replace(designs=short.names) if short else table, width, full=full))
    if full:
        print_details(out, comparison, by_name=requested)
    elif requested and not has_design_table(comparison):
        print_metrics(out, comparison)
    caveats = _caveats(comparison, width, full=full)
    if screen:
        if screen.blocks and not full:
            print_lines(out, (Text(), *screen.block_lines(width)))
        ending = screen.table_lines(width)
    else:
        ending = list(_wrapped(verdict_sentences(comparison), width, "bold"))
    if decision:
        ending += decision_lines(decision, width)
    print_lines(out, (Text(), *caveats, *ending, *_gate_lines(gate, width)))


def _table_lines(table: HarmTable, width: int, *, full: bool) -> list[Text]:
    if table.is_of_scenarios and not full:
        return fitted_lines(table, width)
    is_of_periods = table.runs and not table.is_of_scenarios
    return period_lines(table, width) if is_of_periods else table_lines(table, width)


def _gate_lines(gate: Gate | None, width: int) -> Iterator[Text]:
    if gate is None:
        return
    if gate.command:  # not wrapped, so that it can be copied
        yield Text(f"more seeds: `{gate.command}`")
    yield from text_lines(str(gate), width, "bold")


def _short_names(comparison: Comparison, table: HarmTable) -> ShortNames | None:
    """The values of many sides' settings, such as `3/true`, if their titles are too long for a table of harms."""
    names = comparison.names
    if not names or any(names.labels) or names.usual or table.designs != names.titles:
        return None
    if not has_design_table(comparison) or max(map(len, table.designs)) < MOST_NAMES:
        return None
    texts_by_side = zip(*(setting.texts for setting in names.settings), strict=True)
    corner = "/".join(setting.title for setting in names.settings)
    return ShortNames(corner, tuple(map("/".join, texts_by_side)))


def _caveats(comparison: Comparison, width: int, *, full: bool) -> list[Text]:
    notes = comparison.notes if full else comparison.notes[:MOST_NOTES]
    lines = list(_wrapped((f"warning: {text}" for text in comparison.warnings), width, "yellow"))
    lines += _wrapped((f"note: {text}" for text in notes), width)
    if more := len(comparison.notes) - len(notes):
        lines += text_lines(f"--full adds {counted(more, 'more note')}", width, "dim")
    if lines and has_design_table(comparison):
        lines.append(Text())
    return lines


def _wrapped(texts: Iterable[str], width: int, style: str = "") -> Iterator[Text]:
    return (line for text in texts for line in text_lines(text, width, style))
