"""The table behind the JSON's `blocks`. It has a row for each step, which lasts until the next step begins."""

from collections.abc import Mapping, Sequence

from splitbrain.experiments.results.harms.cells.design_cell import DesignCell, under_step
from splitbrain.experiments.results.harms.cells.step_titles import in_force_titles, titles_of
from splitbrain.experiments.results.harms.cells.words import some
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.periods.table import step_table
from splitbrain.experiments.views.periods.cells import NO_REQUESTS
from splitbrain.experiments.views.periods.rows import cells_by_row, problems_of
from splitbrain.experiments.views.tables.summary import with_summary
from splitbrain.experiments.views.tables.table import CALM, NO_HARM, NOT_SEEN, HarmCell, HarmRow, HarmTable

MOST_IN_FORCE = 2  # of more earlier faults, a title names only the latest


def table_by_step(designs: Mapping[str, Sequence[Run]]) -> HarmTable:
    """The table of some designs, each of which must have a run. Its cells have their measures."""
    table, runs_by_design = step_table(designs), list(designs.values())
    usual_cells, *cells_by_step = cells_by_row(table, with_measures=True)
    for column, runs in enumerate(runs_by_design):
        cell = usual_cells[column] if table.rows[0].periods[column] else HarmCell((NOT_SEEN,))
        usual_cells[column] = cell._replace(statements=(*problems_of(table, runs), *cell.statements))
    rows = [HarmRow((CALM,), tuple(usual_cells), is_usual=True)]

    matches = list(table.matches.values())
    design_of_run = [design for design, runs in enumerate(runs_by_design) for _ in runs]
    for match, title, cells in zip(matches, titles_of(matches), cells_by_step, strict=True):
        in_force = list(dict.fromkeys(in_force_titles(match, matches, design_of_run)))
        with_losses = zip(cells, under_step(match, runs_by_design), strict=True)
        step_cells = tuple(_under_step(cell, design_cell) for cell, design_cell in with_losses)
        rows.append(HarmRow((_with_earlier(title, in_force),), step_cells))
    return with_summary(HarmTable(tuple(designs), tuple(rows), runs_by_design), table.runs)


def _under_step(cell: HarmCell, design_cell: DesignCell) -> HarmCell:
    """A step that no request met is not called harmless, though the load may resume before the next one."""
    step_rows = [row for run_cell in design_cell.run_cells for row in run_cell.step_rows]
    if cell.statements == (NO_HARM,) and step_rows and not any(row.has_requests for row in step_rows):
        cell = cell._replace(statements=(NO_REQUESTS,))
    return cell._replace(design_cell=design_cell)


def _with_earlier(title: str, in_force: Sequence[str]) -> str:
    """A title with the earlier faults that are still in force: `n2 killed (still: eu-west-1 cut off)`."""
    if not in_force:
        return title
    if len(in_force) > MOST_IN_FORCE:
        return f"{title} (still: {in_force[-1]} and {len(in_force) - 1} earlier)"
    return f"{title} (still: {some(in_force)})"
