"""A comparison as a short table in Markdown, for a pull request."""

from collections.abc import Iterator
from textwrap import indent

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.answer.gate import Gate
from splitbrain.experiments.compare.answer.verdict import verdict_sentences
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.table import has_design_table
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.results.overview.cell import VariantCell
from splitbrain.experiments.views.designs.order import shown_table
from splitbrain.experiments.views.designs.screen import design_screen
from splitbrain.experiments.views.designs.sides import shown_tables
from splitbrain.experiments.views.designs.texts import facts, lines_of
from splitbrain.experiments.views.tables.markdown import MEANING as MEANING
from splitbrain.experiments.views.tables.markdown import escaped, markdown_lines, table_row

DIFFERENCES_SHOWN = 10
BOLD = ("worse", "better", "changed")


def markdown(comparison: Comparison, gate: Gate | None = None, *, full: bool = False, requested: bool = False) -> str:
    """The screen of the terminal, with all rows. The arguments are those of `print_comparison`."""
    lines = [f"- {escaped(line)}" for line in facts(comparison, full=full)]
    for title, table in shown_tables(comparison, full=full, gate=gate):
        if title:
            lines += ("", f"**{escaped(title)}**")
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
    for note in comparison.notes:
        lines += ("", f"Note: {escaped(note)}")
    if designs:
        lines += designs.table_markdown()
    else:
        for text in verdict_sentences(comparison):
            lines += ("", f"**{escaped(text)}**")
    if gate and gate.command:
        lines += ("", "For more seeds:", "", indent(gate.command, "    "))
    if gate:
        lines += ("", f"**{escaped(str(gate))}**")
    return "\n".join(lines) + "\n"


def _details(comparison: Comparison, *, by_name: bool) -> Iterator[str]:
    """What `--full` adds: the users, each side against the baseline, and what differs."""
    for part in comparison.parts:
        if part.users:
            yield from _users(part)
    for part, letter in comparison.tables:
        yield from _metrics(part, letter, by_name=by_name)
        if footnote := words.footnote(part, letter):
            yield ""
            yield footnote
    if comparison.differs:
        yield from _differences(comparison)


def _users(part: Comparison) -> Iterator[str]:
    """The table of users, window by window."""
    yield ""
    yield from _head(part.point_title, *(side.title for side in part.sides))
    for section in part.users:
        yield table_row((section.title, *("" for _ in part.sides)))
        for title, cells in lines_of(section):
            texts = [f"&emsp;{escaped(title)}", *map(_cell, cells)]
            yield f"| {' | '.join(texts)} |"


def _cell(cell: VariantCell) -> str:
    return f"{escaped(cell.text)} **{cell.mark}**" if cell.mark else escaped(cell.text)


def _differences(comparison: Comparison) -> Iterator[str]:
    letters = [side.letter for side in comparison.sides]
    yield ""
    yield from _head("what differs", *map(comparison.title, letters))
    for difference in comparison.differs[:DIFFERENCES_SHOWN]:
        texts = [words.value_text(difference.path, difference.values[letter]) for letter in letters]
        yield _row(difference.path, *texts)
    if len(comparison.differs) > DIFFERENCES_SHOWN:
        yield ""
        yield f"and {len(comparison.differs) - DIFFERENCES_SHOWN} more"


def _metrics(part: Comparison, letter: str, *, by_name: bool) -> Iterator[str]:
    """The table of a side's metrics against the baseline, under its heading."""
    yield from ("", f"**{escaped(words.against(part, letter))}**", "")
    yield _row("", part.title(BASELINE), part.title(letter), *words.CHANGE_HEADS, "")
    yield "|---|--:|--:|--:|:-:|---|"
    for row in part.shown:
        if row.of == letter:
            name = row.name if by_name else title_of(row.name)
            assessment = _strong(words.assessment(row))
            if remark := escaped(words.remark(row)):
                assessment += f"; {remark}"
            yield f"{_row(name, *words.values(row), words.change(row), words.interval(row))} {assessment} |"


def _head(*titles: str) -> Iterator[str]:
    """The first two lines of a table."""
    yield _row(*titles)
    yield _row(*("---" for _ in titles))


def _strong(word: str) -> str:
    return f"**{word}**" if word in BOLD else escaped(word)


def _row(*cells: str) -> str:
    return f"| {' | '.join(map(escaped, cells))} |"
