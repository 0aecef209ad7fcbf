"""The harms that runs blame on each of their steps."""

from splitbrain.experiments.results.harms.cells.design_cell import under_step
from splitbrain.experiments.results.harms.cells.matching import matched_rows
from splitbrain.experiments.results.harms.cells.step_titles import titles_of
from splitbrain.experiments.views.tables.table import HarmCell, HarmRow


def step_rows(designs):
    """A row for each step. Its cells have no words, only the `design_cell` of each design."""
    runs_by_design = list(designs.values())
    matches = matched_rows([run for runs in runs_by_design for run in runs])
    rows = []
    for match, title in zip(matches, titles_of(matches), strict=True):
        cells = tuple(HarmCell((), design_cell=cell) for cell in under_step(match, runs_by_design))
        rows.append(HarmRow((title,), cells))
    return rows
