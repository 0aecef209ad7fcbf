"""What a cell says of real servers: that they ended by themselves, or lost the files of their first start."""

from splitbrain.experiments.results.harms.cells import cause_words
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.medians import (
    median_count,
)
from splitbrain.experiments.results.harms.cells.statement import Statement


def exits(cell: DesignCell) -> list[Statement]:
    """The real servers that ended by themselves."""
    run_cells = [run_cell for run_cell in cell.run_cells if run_cell.exits]
    if not run_cells:
        return []
    count = median_count(sum(ended.count for ended in run_cell.exits) for run_cell in run_cells)
    text = cause_words.exits_text(cell.exits, count) + cell.in_runs(len(run_cells))
    return [Statement(text, "exit", note=cause_words.exits_note(cell.exits))]


def first_start_losses(cell: DesignCell) -> list[Statement]:
    """The files from a server's first start that a loss of power dropped, in the first run that has any.

    Its aspect is that of an exit, since both happen to servers and may harm no user.
    """
    losses_by_run = [run_cell.first_start_losses for run_cell in cell.run_cells if run_cell.first_start_losses]
    if not losses_by_run:
        return []
    losses = losses_by_run[0]
    text = f"{cause_words.first_start_text(losses)}{cell.in_runs(len(losses_by_run))} (no sync_at_start)"
    return [Statement(text, "exit", note=cause_words.first_start_note(losses))]
