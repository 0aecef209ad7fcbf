"""The column of a block that says what came of an operator's commands."""

from collections.abc import Sequence

from splitbrain.experiments.views.blocks.block import BLANK, Block, Entry, Group, Remark, single_column
from splitbrain.experiments.views.periods.commands import OUTCOMES
from splitbrain.experiments.views.tables.table import HarmCell

NAME = "command"


def with_outcomes(block: Block, cells: Sequence[HarmCell]) -> Block:
    """The block with a first column for the outcomes of commands, if it has any. In a narrow block they are remarks.

    A design that has words in place of entries gets none, since those words include its outcomes.
    """
    texts = []
    for cell, words in zip(cells, block.words, strict=True):
        outcomes = [statement.text for statement in cell.statements if statement.aspect in OUTCOMES]
        texts.append("" if words else "; ".join(outcomes))
    if not any(texts):
        return block
    remarks = tuple(Remark(design, text) for design, text in enumerate(texts) if text)
    as_remarks = Group(NAME, NAME, columns=(), remarks=remarks)
    as_column = single_column(NAME, NAME, (Entry(text) if text else BLANK for text in texts))
    return block._replace(groups=(as_column._replace(narrower=as_remarks), *block.groups))
