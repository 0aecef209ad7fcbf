"""The row `at the end`, with each design's checks and what its final reads found. See `tables/summary.py` too."""

from collections.abc import Sequence

from splitbrain.experiments.results.harms.cells.design_cell import at_the_end
from splitbrain.experiments.results.harms.cells.loss_proof import (
    counts_lost_records,
    has_all_writes,
    has_lost_records,
    hides_losses,
)
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.statements import grave_statements, passed_checks
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.views.periods.commands import without_repeated_refusal
from splitbrain.experiments.views.periods.final_state import final_statements
from splitbrain.experiments.views.tables.table import CHECKS, HarmCell, HarmRow

NO_WRITE_LOST = Statement("no write lost", "fine")
NO_LOSS_FOUND = Statement("no loss found", "fine")
RECORDS_NOT_COUNTED = Statement("lost records not counted", "unknown")


def checks_row(designs: Sequence[Sequence[Run]]) -> HarmRow | None:
    """None if it would be empty."""
    all_runs = [run for runs in designs for run in runs]
    cells = tuple(_cell(runs, all_runs) for runs in designs)
    return HarmRow((CHECKS,), cells) if any(cell.statements for cell in cells) else None


def _cell(runs: Sequence[Run], all_runs: Sequence[Run]) -> HarmCell:
    design_cell = at_the_end(runs)
    statements = list(grave_statements(design_cell))
    if not any(map(counts_lost_records, runs)) and any(map(has_lost_records, all_runs)):  # lest it seem better
        statements.append(RECORDS_NOT_COUNTED)
    statements += passed_checks([summary for _, summary in runs])

    if all(topic_harms.topic != "lost" for topic_harms in design_cell.topics):
        if has_all_writes(runs):
            statements.append(NO_WRITE_LOST)
        elif all(hides_losses(run) or has_all_writes([run]) for run in runs):
            statements.append(NO_LOSS_FOUND)
    statements += final_statements(runs)
    return HarmCell(tuple(without_repeated_refusal(statements, design_cell)))
