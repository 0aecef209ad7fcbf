"""A comparison as a short table in Markdown, for a pull request."""

from collections.abc import Iterator
from textwrap import indent

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.answer.verdict import verdict_sentences
from splitbrain.experiments.compare.comparison import Comparison, MetricRow
from splitbrain.experiments.compare.designs.table import has_design_table
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.results.overview.cell import VariantCell, mark_text
from splitbrain.experiments.views.decision.screen import decision_markdown
from splitbrain.experiments.views.designs.sides import ShownComparison
from splitbrain.experiments.views.designs.texts import facts, lines_of
from splitbrain.experiments.views.tables.markdown import (
    Markdown,
    bold,
    escaped,
    markdown_lines,
    markdown_table,
    paragraphs,
)
from splitbrain.experiments.views.terminal.comparison_details import difference_rows

DIFFERENCES_SHOWN = 10
BOLD = ("worse", "better", "changed")


def comparison_markdown(shown: ShownComparison, *, full: bool, requested: bool) -> str:
    """The screen of the terminal, with all rows. The arguments are those of `comparison_view`."""
    comparison, gate, tables, designs, decision = shown
    lines = [f"- {escaped(line)}" for line in facts(comparison, full=full)]
    for title, table in tables:
        if title:
            lines += ("", bold(title))
        lines += ("", *markdown_lines(table))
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
    if decision:
        lines += decision_markdown(decision)
    if gate and gate.command:
        lines += ("", "For more seeds:", "", indent(gate.command, "    "))
    if gate:
        lines += ("", bold(str(gate)))
    return "\n".join(lines) + "\n"


def _details(comparison: Comparison, *, by_name: bool) -> Iterator[str]:
    """What `--full` adds: the users, each side against the baseline, and what differs."""
    for part in comparison.parts:
        if part.users:
            yield from _users(part)
    for part, letter in comparison.tables:
        yield from _metrics(part, letter, by_name=by_name)
        if footnote := words.footnote(part, letter):
            yield from ("", footnote)
    if comparison.differs:
        yield from _differences(comparison)


def _users(part: Comparison) -> Iterator[str]:
    """The table of users, window by window."""
    rows = []
    for section in part.users:
        rows.append([section.title])
        for title, cells in lines_of(section):
            rows.append([Markdown(f"&emsp;{escaped(title)}"), *map(_cell, cells)])
    yield from ("", *markdown_table([part.point_title, *(side.title for side in part.sides)], rows))


def _cell(cell: VariantCell) -> str:
    return Markdown(f"{escaped(cell.text)} {bold(mark_text(cell.mark))}") if cell.mark else cell.text


def _differences(comparison: Comparison) -> Iterator[str]:
    heads, *rows = difference_rows(comparison, DIFFERENCES_SHOWN)
    yield from ("", *markdown_table(heads, rows))
    if more := len(comparison.differs) - len(rows):
        yield from ("", f"and {more} more")


def _metrics(part: Comparison, letter: str, *, by_name: bool) -> Iterator[str]:
    """The table of a side's metrics against the baseline, under its heading."""
    rows = []
    for row in part.shown:
        if row.of == letter:
            name = row.name if by_name else title_of(row.name)
            rows.append([name, *words.values(row), words.change(row), words.interval(row), _assessment(row)])
    heads = ["", part.title(BASELINE), part.title(letter), *words.CHANGE_HEADS, ""]
    yield from ("", bold(words.against(part, letter)), "")
    yield from markdown_table(heads, rows, rule="|---|--:|--:|--:|:-:|---|")


def _assessment(row: MetricRow) -> Markdown:
    word = words.assessment(row)
    texts = [bold(word) if word in BOLD else word, words.remark(row)]
    return Markdown("; ".join(escaped(text) for text in texts if text))
