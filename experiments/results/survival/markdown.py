"""The table in Markdown."""

from collections.abc import Iterator

from splitbrain.experiments.results.harms.table.harm_table import untested_count
from splitbrain.experiments.results.harms.table.markdown import escaped, markdown_lines, paragraphs
from splitbrain.experiments.results.survival import words
from splitbrain.experiments.results.survival.harm_table import harm_table
from splitbrain.experiments.results.survival.table import Survival


def group_lines(table: Survival) -> Iterator[str]:
    """What ran, the table of harms, and what was left out."""
    harms = harm_table(table)
    plan, _ = table.runs[0]
    yield escaped(f"{plan.experiment}: {words.size_text(table)}{untested_count(harms)}")
    yield from paragraphs(words.facts(table))
    yield ""
    yield from markdown_lines(harms, words.heads(table))
    yield from paragraphs(words.left_out(table))
