"""The line below a table: what its runs prove about lost writes, and when the machine was late.

A loss that was found is always in a cell. What else is known goes into one of two places:

    the runs                   a design's cell `at the end`  the line below the table
    show that none was lost    `no write lost`               NONE_LOST, only under scenarios
    found none, may hide one   `no loss found`               MAY_HIDE, or NONE_FOUND if no cell says so
    asked for no final reads   nothing                       NOT_CHECKED, or OTHERS_NOT_CHECKED likewise
    ended before final reads   nothing                       ENDED_EARLY
"""

from collections.abc import Sequence

from splitbrain.experiments.results.harms.cells.loss_proof import has_all_writes, hides_losses
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.views.tables.lag_words import lag_line
from splitbrain.experiments.views.tables.table import HarmTable

NOT_CHECKED = "Lost writes were not checked: add `final: {}` to the file."
OTHERS_NOT_CHECKED = "Other data loss was not checked: add `final: {}` to the file."
ENDED_EARLY = "Data loss was not checked in a run that ended before its final reads."
NONE_FOUND = "No lost write was found, but a register can hide one; the workload `set` can't."
MAY_HIDE = "A register can hide a lost write; the workload `set` can't."
NONE_LOST = "No write was lost."


def with_summary(table: HarmTable, runs: Sequence[Run]) -> HarmTable:
    """A table with the sentences on all its runs. Of runs without requests it has none."""
    if not any(run.impact.users for run in runs):
        return table
    usual_by_design = {}
    for design, of_design in zip(table.designs, table.runs, strict=True):
        usual_by_design[design] = [summary for _, summary in of_design]
    lag = lag_line([summary for _, summary in runs], usual_by_design)
    return table._replace(losses=_losses_sentence(table, runs), lag=lag)


def _losses_sentence(table: HarmTable, runs: Sequence[Run]) -> str:
    cells = [cell for row in table.all_rows for cell in row.cells]
    states_a_loss = any(statement.aspect == "lost" for cell in cells for statement in cell.statements)
    unchecked_plans = [plan for plan, summary in runs if summary.impact and not summary.impact.checks_losses]
    if any(plan.final is None for plan in unchecked_plans):
        return OTHERS_NOT_CHECKED if states_a_loss else NOT_CHECKED
    if unchecked_plans:
        return ENDED_EARLY
    if any(map(hides_losses, runs)):
        return NONE_FOUND if table.is_of_scenarios and not states_a_loss else MAY_HIDE
    return NONE_LOST if table.is_of_scenarios and has_all_writes(runs) else ""
