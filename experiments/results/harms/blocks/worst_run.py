"""The column for the runs that fared far worse than their design's median."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.results.harms.blocks.block import BLANK, Entry, Group, Remark, single_column
from splitbrain.experiments.results.harms.blocks.cell import BlockCell
from splitbrain.experiments.results.harms.blocks.failures import length_entry
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.grave_phrases import grave_text
from splitbrain.experiments.results.harms.cells.stated import worst_failures, worst_losses, worst_outage


def worst_run_groups(cells: Sequence[BlockCell]) -> Iterator[Group]:
    """A column with entries such as `64 records lost, 900 failed`. In a narrow block they are remarks."""
    texts = [", ".join(_of_worst_run(cell.design_cell)) if cell.design_cell else "" for cell in cells]
    if any(texts):
        group = single_column("worst_run", "worst run", (Entry(text) if text else BLANK for text in texts))
        remarks = (Remark(index, f"{text} in the worst run") for index, text in enumerate(texts) if text)
        yield group._replace(narrower=group._replace(columns=(), remarks=tuple(remarks)))


def _of_worst_run(design_cell: DesignCell) -> Iterator[str]:
    """The worst losses, failures and outage of any run, each only if it is far worse than the median."""
    for loss in worst_losses(design_cell.with_own_phrase):
        yield grave_text(loss.harm)
    if (failures := design_cell.on("failed")) and (most_failed := worst_failures(failures)):
        yield f"{most_failed:,} failed"
    if (outage := design_cell.on("outage")) and (longest := worst_outage(outage)):
        yield f"{length_entry(longest).text} without answers"
