"""Counts the periods of some designs, and has them put into words. The terminal, Markdown and the page show these."""

from collections.abc import Mapping, Sequence

from splitbrain.experiments.pipeline.cached_cells import remembered_rows
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.views.periods.at_the_end import checks_row
from splitbrain.experiments.views.tables.summary import with_summary
from splitbrain.experiments.views.tables.table import HarmRow, HarmTable


def shown_periods(
    designs: Mapping[str, Sequence[Run]], *, calm: Sequence[Run] = (), with_measures: bool = False
) -> HarmTable:
    """The table of some designs, each of which must have a run.

    Args:
        calm: further runs, among which their calm ones may be.
        with_measures: give the cells what blocks need.
    """

    def counted() -> list[HarmRow]:
        from splitbrain.experiments.results.periods.table import cells_of, period_table  # lazy: they import numpy
        from splitbrain.experiments.views.periods.rows import period_rows, worded_cells

        table = period_table(designs, calm)
        columns = []
        for column in range(len(designs)):  # only the words are kept, so memory holds the requests of one design
            columns.append(worded_cells(table, column, cells_of(table.rows, column), with_measures=with_measures))
        return period_rows(table, columns)

    runs_by_design = list(designs.values())
    runs = [run for of_design in runs_by_design for run in of_design]
    inputs = "periods", list(map(len, runs_by_design))
    rows = counted() if with_measures else remembered_rows([*runs, *calm], inputs, counted)
    return with_summary(HarmTable(tuple(designs), tuple(rows), runs_by_design, checks_row(runs_by_design)), runs)
