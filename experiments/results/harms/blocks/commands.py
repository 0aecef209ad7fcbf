"""The column of a block that says what came of an operator's commands."""

from collections.abc import Sequence

from splitbrain.experiments.results.harms.blocks.block import BLANK, Block, Entry, Group, Remark, single_column
from splitbrain.experiments.results.harms.cells.commands import OUTCOMES
from splitbrain.experiments.results.harms.table.harm_table import HarmCell

NAME = "command"


def with_outcomes(block: Block, cells: Sequence[HarmCell]) -> Block:
    """A block that begins with the outcomes of the designs that have numbers. The words of the others have theirs."""
    texts = []
    for cell, words in zip(cells, block.words, strict=True):
        outcomes = [statement.text for statement in cell.statements if statement.aspect in OUTCOMES]
        texts.append("" if words else "; ".join(outcomes))
    if not any(texts):
        return block
    remarks = tuple(Remark(design, text) for design, text in enumerate(texts) if text)
    group = single_column(NAME, NAME, (Entry(text) if text else BLANK for text in texts))
    return block._replace(groups=(group._replace(narrower=Group(NAME, NAME, (), remarks)), *block.groups))
