"""The table in Markdown."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.harms.markdown import escaped, markdown_lines, paragraphs
from splitbrain.experiments.harms.table import untested_count
from splitbrain.experiments.survival import words
from splitbrain.experiments.survival.harm_table import harm_table
from splitbrain.experiments.survival.table import Survival


def group_lines(table: Survival, verdict: Sequence[str] = ()) -> Iterator[str]:
    """What ran, the table of harms, what was left out, and the sentences of a verdict."""
    harms = harm_table(table)
    yield escaped(f"{table.runs[0][0].experiment}: {words.size_text(table)}{untested_count(harms)}")
    yield from (*paragraphs(words.facts(table)), "", *markdown_lines(harms, words.heads(table)))
    yield from paragraphs((*words.left_out(table), *verdict))
