"""A comparison as a short table in Markdown, for a pull request."""

from collections.abc import Iterator
from textwrap import indent

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.answer.gate import Gate
from splitbrain.experiments.compare.answer.verdict import verdict_sentences
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.table import has_design_table
from splitbrain.experiments.results.overview.cell import VariantCell
from splitbrain.experiments.views.designs.details import DetailTable, differences_table, metrics_table, users_table
from splitbrain.experiments.views.designs.order import shown_table
from splitbrain.experiments.views.designs.screen import design_screen
from splitbrain.experiments.views.designs.sides import shown_tables
from splitbrain.experiments.views.designs.texts import facts
from splitbrain.experiments.views.tables.markdown import MEANING as MEANING
from splitbrain.experiments.views.tables.markdown import (
    Markdown,
    bold,
    escaped,
    markdown_lines,
    markdown_table,
    paragraphs,
)

DIFFERENCES_SHOWN = 10
BOLD = ("worse", "better", "changed")


def markdown(comparison: Comparison, gate: Gate | None = None, *, full: bool = False, requested: bool = False) -> str:
    """The screen of the terminal, with all rows. The arguments are those of `print_comparison`."""
    lines = [f"- {escaped(line)}" for line in facts(comparison, full=full)]
    for title, table in shown_tables(comparison, full=full, gate=gate):
        if title:
            lines += ("", bold(title))
        lines += ("", *markdown_lines(table))
    designs = None
    if has_design_table(comparison):
        designs = design_screen(shown_table(comparison, with_outcomes=gate is not None))
    if designs and not full:
        lines += designs.block_markdown()
    if full:
        lines += _details(comparison, by_name=requested)
    elif requested and not has_design_table(comparison):
        for part, letter in comparison.tables:
            lines += _metrics(part, letter, by_name=True)
    for warning in comparison.warnings:
        lines += ("", f"> **Warning:** {escaped(warning)}")
    lines += paragraphs(f"Note: {note}" for note in comparison.notes)
    lines += designs.table_markdown() if designs else paragraphs(map(bold, verdict_sentences(comparison)))
    if gate and gate.command:
        lines += ("", "For more seeds:", "", indent(gate.command, "    "))
    if gate:
        lines += ("", bold(str(gate)))
    return "\n".join(lines) + "\n"


def _details(comparison: Comparison, *, by_name: bool) -> Iterator[str]:
    """What `--full` adds: the users, each side against the baseline, and what differs."""
    for part in comparison.parts:
        yield from _table(users_table(part))
    for part, letter in comparison.tables:
        yield from _metrics(part, letter, by_name=by_name)
        if footnote := words.footnote(part, letter):
            yield from ("", footnote)
    yield from _table(differences_table(comparison, DIFFERENCES_SHOWN))


def _metrics(part: Comparison, letter: str, *, by_name: bool) -> Iterator[str]:
    """The table of a side's metrics against the baseline, under its heading."""
    yield from ("", bold(words.against(part, letter)))
    yield from _table(metrics_table(part, letter, by_name=by_name))


def _table(table: DetailTable) -> Iterator[str]:
    """The rows below a heading are indented."""
    rows, indentation = [], ""
    for row in table.rows:
        if row.cells:
            rows.append([Markdown(indentation + escaped(row.title)), *map(_cell, row.cells)])
        else:
            rows.append([bold(row.title) if row.title in BOLD else row.title])
            indentation = "&emsp;"
    if rows:
        yield from ("", *markdown_table([table.corner, *table.heads], rows), *paragraphs(table.notes))


def _cell(cell: VariantCell) -> str:
    return Markdown(f"{escaped(cell.text)} {bold(cell.mark)}") if cell.mark else cell.text
