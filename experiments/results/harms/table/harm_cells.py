"""Makes the cells of the table of harms. One without a harm says `no harm` only if its runs show that."""

from collections.abc import Sequence

from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.harms.cells.commands import command_statements, without_repeated_refusal
from splitbrain.experiments.results.harms.cells.design_cell import (
    DesignCell,
)
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.statements import passed_checks, statements_of
from splitbrain.experiments.results.harms.table.harm_table import NO_HARM, START, HarmCell, HarmRow, usual_impact

# What a cell says in place of `no harm`.
ALL_ANSWERED = Statement("answers as usual", "fine")
AS_USUAL = Statement("as without a fault", "usual", caption="as usual")
CLIENTS_LOST = Statement("clients lost", "unknown", caption="clients lost")
SLOWNESS_UNKNOWN = Statement("slowness unknown", "unknown", caption="slowness unknown")
NO_NEW_HARM = Statement("no new harm", "fine")
NO_REQUESTS = Statement("no requests meanwhile", "unknown", caption="no requests")

NOT_READY = Statement("not ready when warm_up ended", "cause")


def usual_cell(usual: DesignCell, *, with_checks: bool, lists_each_harm: bool = False) -> HarmCell:
    """The cell of a design without faults: its latencies, its throughput, and what is wrong even then."""
    impact = usual_impact(usual)
    statements = [Statement(text, "waits", has_column=True) for text in words.usual_wait_texts(impact)]
    statements += [Statement(text, "throughput", has_column=True) for text in words.usual_throughput_texts(impact)]
    statements += statements_of(usual, lists_each_harm=lists_each_harm)
    if with_checks:
        statements += passed_checks([run_cell.summary for run_cell in usual.run_cells])
    if not statements:
        text = "not seen before the first fault" if impact.users else "no requests"
        statements.append(Statement(text, "fine"))
    return HarmCell(usual, tuple(statements))


def start_row(designs: Sequence[DesignCell], *, lists_each_harm: bool = False) -> HarmRow | None:
    """The row of the requests that failed before each cluster's first answer; None if none did."""
    if not any(start.topics for start in designs):
        return None
    cells = []
    for start in designs:
        if start.topics:
            cells.append(HarmCell(start, (*statements_of(start, lists_each_harm=lists_each_harm), NOT_READY)))
        else:
            cells.append(HarmCell(start, (NO_HARM,)))
    return HarmRow((START,), tuple(cells))


def cell_of(
    design_cell: DesignCell | None, usual: DesignCell, *, lists_each_harm: bool = False, why_not: str = ""
) -> HarmCell:
    """The cell of a design under a scenario: `not run` if `design_cell` is None, or else as `cell_under_failure`.

    Args:
        usual: the same design without faults.
        lists_each_harm: the cell has a statement for each harm, not for each topic.
        why_not: the reason for which it did not run, unless the design only lacks the place.
    """
    if design_cell is None:
        not_run = Statement(
            "not run", "fine", note=why_not or "this design has no such server, link or region", caption="not run"
        )
        return HarmCell(None, (not_run,))
    return cell_under_failure(design_cell, usual, lists_each_harm=lists_each_harm, may_have_grave_harm=False)


def cell_under_failure(
    design_cell: DesignCell, usual: DesignCell, *, lists_each_harm: bool, may_have_grave_harm: bool
) -> HarmCell:
    """The cell of a design that ran. If it states no harm to users, it says `no harm` or the like.

    With `may_have_grave_harm`, the failure may have caused a failed check or a loss that another row states. The cell
    then says `answers as usual` in place of `no harm`.
    """
    statements = statements_of(design_cell, lists_each_harm=lists_each_harm)
    if _says_nothing_of_users(design_cell, statements):
        opening = _no_harm_statement(design_cell, usual, may_have_grave_harm=may_have_grave_harm)
        if opening:
            statements.insert(0, opening)
    return HarmCell(design_cell, (*command_statements(design_cell), *without_repeated_refusal(statements, design_cell)))


def _says_nothing_of_users(design_cell: DesignCell, statements: Sequence[Statement]) -> bool:
    """Whether a cell's statements leave open how the failure affected users."""
    if not statements:
        return True
    if not design_cell.typical.impact.users:  # a run without requests can only show what the cluster lacked
        return False
    return all(statement.aspect in ("outage", "exit", "ongoing") for statement in statements)


def _no_harm_statement(design_cell: DesignCell, usual: DesignCell, *, may_have_grave_harm: bool) -> Statement | None:
    """What to say of a failure under which no harm began. It is `no harm` only if the runs show that.

    Returns None if an earlier harm goes on, and the runs can't show that this failure added nothing to it. The cell
    then has only its other statements, such as `earlier outage goes on for 2 s`.
    """
    if any(run_cell.summary.lost_clients for run_cell in design_cell.run_cells):
        return CLIENTS_LOST
    step_rows = [row for run_cell in design_cell.run_cells for row in run_cell.step_rows]
    if step_rows and not any(row.has_requests for row in step_rows):
        return NO_REQUESTS
    if any(run_cell.machine_late for run_cell in design_cell.run_cells):
        return SLOWNESS_UNKNOWN
    ongoing_harms = [harm for run_cell in design_cell.run_cells for harm in run_cell.ongoing]
    if ongoing_harms:
        # An earlier outage would hide a new harm, and a harm that outlasts its own fault may be due to this one.
        may_hide_harm = any(harm.topic == "outage" or harm.prolonged_ms for harm in ongoing_harms)
        return None if may_hide_harm or may_have_grave_harm else NO_NEW_HARM
    if usual.is_broken or any(run_cell.as_usual for run_cell in design_cell.run_cells):
        return AS_USUAL
    return ALL_ANSWERED if may_have_grave_harm else NO_HARM
