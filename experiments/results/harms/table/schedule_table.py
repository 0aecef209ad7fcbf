"""Builds the table of harms of runs without scenarios: a row for each step of their schedules."""

from collections.abc import Iterator, Mapping, Sequence

from splitbrain.experiments.results.harms.cells.commands import without_repeated_refusal
from splitbrain.experiments.results.harms.cells.design_cell import (
    DesignCell,
    at_the_end,
    at_the_start,
    before_faults,
    under_all_steps,
    under_step,
    without_step,
)
from splitbrain.experiments.results.harms.cells.grave_phrases import lost_later_text
from splitbrain.experiments.results.harms.cells.matching import matched_rows
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.statements import passed_checks, statements_of
from splitbrain.experiments.results.harms.measure.severity import is_grave
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.table.harm_cells import cell_under_failure, start_row, usual_cell
from splitbrain.experiments.results.harms.table.harm_table import (
    BEYOND_CALM,
    CALM,
    CHECKS,
    FAULTS,
    HarmCell,
    HarmRow,
    HarmTable,
    counts_lost_records,
    has_all_writes,
    has_lost_records,
    hides_losses,
    loss_proof_of,
)
from splitbrain.experiments.results.harms.table.step_titles import in_force_titles, titles_of
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.harms import MOST_STEP_ROWS

NO_WRITE_LOST = Statement("no write lost", "fine")
NO_LOSS_FOUND = Statement("no loss found", "fine")
RECORDS_NOT_COUNTED = Statement("lost records not counted", "unknown")
NO_STEP = Statement("no such step", "fine", caption="no such step")


def table_by_fault(designs: Mapping[str, Sequence[Run]], *, lists_each_harm: bool = False) -> HarmTable:
    """The table of runs without scenarios: a row for each step, in order. Each design must have a run.

    Args:
        lists_each_harm: cells have a statement for each harm, not for each topic.
    """
    runs_by_design = list(designs.values())
    all_runs = [run for runs in runs_by_design for run in runs]
    usual_design_cells = [before_faults(runs) for runs in runs_by_design]
    usual_cells = [
        usual_cell(usual, with_checks=False, lists_each_harm=lists_each_harm) for usual in usual_design_cells
    ]

    # If every run can hide a loss, the line below the table says so for all cells.
    all_may_hide = all(hides_losses(run) for run in all_runs)
    some_design_lost_records = any(has_lost_records(run) for run in all_runs)
    checks_cells = [
        _checks_cell(runs, says_no_loss_found=not all_may_hide, some_design_lost_records=some_design_lost_records)
        for runs in runs_by_design
    ]
    has_checks = any(cell.statements for cell in checks_cells)
    return HarmTable(
        designs=tuple(designs),
        usual=HarmRow((CALM,), tuple(usual_cells)),
        rows=tuple(_step_rows(runs_by_design, usual_design_cells, lists_each_harm=lists_each_harm)),
        checks=HarmRow((CHECKS,), tuple(checks_cells)) if has_checks else None,
        start=start_row([at_the_start(runs) for runs in runs_by_design], lists_each_harm=lists_each_harm),
        loss_proof=loss_proof_of(all_runs),
        is_by_step=True,
    )


def _step_rows(
    runs_by_design: Sequence[Sequence[Run]], usual_cells: Sequence[DesignCell], *, lists_each_harm: bool
) -> Iterator[HarmRow]:
    """A row for each step of the schedules, or a single row for all steps if they are too many."""

    def cells_of(design_cells: Sequence[DesignCell]) -> tuple[HarmCell, ...]:
        designs = zip(design_cells, usual_cells, strict=True)
        return tuple(_step_cell(design_cell, usual, lists_each_harm=lists_each_harm) for design_cell, usual in designs)

    all_runs = [run for runs in runs_by_design for run in runs]
    matches = matched_rows(all_runs)  # each has one step as it appears in every run
    if len(matches) > MOST_STEP_ROWS or any(_lacks_step_rows(summary) for _, summary in all_runs):
        yield HarmRow((FAULTS,), cells_of([under_all_steps(runs) for runs in runs_by_design]))
        return

    cells_without_step = [without_step(runs) for runs in runs_by_design]
    # Some harms follow no step, and show only beside the calm run. They get a row if any of them is known.
    if any(design_cell.worst_first for design_cell in cells_without_step):
        yield HarmRow((BEYOND_CALM,), cells_of(cells_without_step))

    design_of_run = [design for design, runs in enumerate(runs_by_design) for _ in runs]
    for match, title in zip(matches, titles_of(matches), strict=True):
        step_names = [step.name for run_row in match.values() for step in run_row.row.steps]
        yield HarmRow(
            titles=(title,),
            cells=cells_of(under_step(match, runs_by_design)),
            names=tuple(dict.fromkeys(step_names)),
            in_force=tuple(dict.fromkeys(in_force_titles(match, matches, design_of_run))),
        )


def _lacks_step_rows(summary: Summary) -> bool:
    """Whether a run had faults but has no rows: it is of an earlier release, and could not be measured again."""
    impact = summary.impact
    return impact is not None and impact.disturbed_from_ms is not None and not impact.rows


def _step_cell(design_cell: DesignCell, usual: DesignCell, *, lists_each_harm: bool) -> HarmCell:
    """The cell of a design in the row of a step."""
    if design_cell.lacks_step:
        return HarmCell(design_cell, tuple(statements_of(design_cell)) or (NO_STEP,))
    # A failed check or a loss may come from any step, so then no step's cell may say that there was no harm.
    harms_of_all_steps = (harm for run_cell in design_cell.run_cells for harm in run_cell.impact.harms)
    has_grave_harm = any(is_grave(harm) for harm in harms_of_all_steps)
    cell = cell_under_failure(design_cell, usual, lists_each_harm=lists_each_harm, may_have_grave_harm=has_grave_harm)
    return cell._replace(statements=(*cell.statements, *_lost_later(design_cell)))


def _lost_later(design_cell: DesignCell) -> Iterator[Statement]:
    for loss, runs in design_cell.lost_later.values():
        yield Statement(lost_later_text(loss) + design_cell.in_runs(runs), "lost", has_column=True)


def _checks_cell(runs: Sequence[Run], *, says_no_loss_found: bool, some_design_lost_records: bool) -> HarmCell:
    """The cell of a design's checks and losses, in the row `at the end`.

    `HarmTable._losses_sentence` lists what is said about losses here, and what below the table.

    Args:
        says_no_loss_found: add `no loss found` if final reads found none, but later writes may have covered one.
        some_design_lost_records: if so, a design that did not count its lost records says that, lest it seem better.
    """
    design_cell = at_the_end(runs)
    # The row without faults already states a run's problems, so they are not repeated. A cause stays with its harm.
    already_stated = statements_of(before_faults(runs))
    statements = []
    for statement in statements_of(design_cell):
        if statement.aspect == "cause" or statement not in already_stated:
            statements.append(statement)
    if some_design_lost_records and not any(map(counts_lost_records, runs)):
        statements.append(RECORDS_NOT_COUNTED)
    statements += passed_checks([summary for _, summary in runs])

    if has_all_writes(runs):
        if design_cell.on("lost") is None:
            statements.append(NO_WRITE_LOST)
    elif says_no_loss_found and all(hides_losses(run) or has_all_writes([run]) for run in runs):
        statements.append(NO_LOSS_FOUND)
    return HarmCell(design_cell, tuple(without_repeated_refusal(statements, design_cell)))
