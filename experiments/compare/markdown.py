"""A comparison as a short table in Markdown, for a pull request."""

from collections.abc import Iterator

from splitbrain.experiments.compare import screen, words
from splitbrain.experiments.compare.answer import verdict
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.design_lines import markdown_table
from splitbrain.experiments.compare.design_table import design_table, has_design_table
from splitbrain.experiments.compare.gate import Gate
from splitbrain.experiments.compare.tables import shown_tables
from splitbrain.experiments.harms.markdown import MEANING as MEANING
from splitbrain.experiments.harms.markdown import escaped, markdown_lines
from splitbrain.experiments.metric_titles import title_of
from splitbrain.experiments.overview.cell import VariantCell

DIFFERENCES_SHOWN = 10
BOLD = ("worse", "better", "changed")


def markdown(comparison: Comparison, gate: Gate | None = None, *, full: bool = False, requested: bool = False) -> str:
    """The screen of the terminal, with all rows. The arguments are those of `print_comparison`."""
    lines = [f"- {escaped(line)}" for line in screen.facts(comparison, full=full)]
    for title, table in shown_tables(comparison, full=full, gate=gate):
        if title:
            lines += ("", f"**{escaped(title)}**")
        lines += ("", *markdown_lines(table))
    lines += (line for part in comparison.parts if full and part.users for line in _users(part))
    if full or (requested and not has_design_table(comparison)):
        for part, of in comparison.tables:
            lines += ("", f"**{escaped(words.against(part, of))}**", "")
            lines += _metrics(part, of, by_name=requested)
            lines += _details(part, of) if full else ()
    lines += _differences(comparison) if full else ()
    lines += (line for warning in comparison.warnings for line in ("", f"> **Warning:** {escaped(warning)}"))
    lines += (line for note in comparison.notes for line in ("", f"Note: {escaped(note)}"))
    if has_design_table(comparison):
        lines += ("", *markdown_table(design_table(comparison, gate)))
    else:
        lines += (line for text in verdict(comparison) for line in ("", f"**{escaped(text)}**"))
    if gate:
        lines += ("", f"**{escaped(str(gate))}**")
    return "\n".join(lines) + "\n"


def _users(part: Comparison) -> Iterator[str]:
    """The table of users, window by window."""
    yield from (
        "",
        _row(part.point_title, *(side.title for side in part.sides)),
        _row(*["---"] * (len(part.sides) + 1)),
    )
    for title, cells in (line for section in part.users for line in screen.lines_of(section)):
        texts = [_cell(cell) for cell in cells] or [""] * len(part.sides)
        yield f"| {' | '.join(('&emsp;' * bool(cells) + escaped(title), *texts))} |"


def _cell(cell: VariantCell) -> str:
    return f"{escaped(cell.text)} **{cell.mark}**" if cell.mark else escaped(cell.text)


def _details(comparison: Comparison, of: str) -> Iterator[str]:
    if line := words.footnote(comparison, of):
        yield from ("", line)


def _differences(comparison: Comparison) -> Iterator[str]:
    if comparison.differs:
        letters = [side.letter for side in comparison.sides]
        yield ""
        yield _row("what differs", *map(comparison.title, letters))
        yield _row(*["---"] * (len(letters) + 1))
        for difference in comparison.differs[:DIFFERENCES_SHOWN]:
            yield _row(
                difference.path, *(words.value_text(difference.path, difference.values[letter]) for letter in letters)
            )
        if len(comparison.differs) > DIFFERENCES_SHOWN:
            yield ""
            yield f"and {len(comparison.differs) - DIFFERENCES_SHOWN} more"


def _metrics(comparison: Comparison, of: str, *, by_name: bool) -> Iterator[str]:
    yield _row("", comparison.title("a"), comparison.title(of), *words.CHANGE_HEADS, "")
    yield "|---|--:|--:|--:|:-:|---|"
    for row in comparison.shown:
        if row.of == of:
            name = row.name if by_name else title_of(row.name)
            assessment = "; ".join(filter(None, (_strong(words.assessment(row)), escaped(words.remark(row)))))
            yield f"{_row(name, *words.values(row), words.change(row), words.interval(row))} {assessment} |"


def _strong(word: str) -> str:
    return f"**{word}**" if word in BOLD else escaped(word)


def _row(*cells: str) -> str:
    return f"| {' | '.join(map(escaped, cells))} |"
