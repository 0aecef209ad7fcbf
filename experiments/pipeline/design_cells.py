"""Counts a design's cell under a scenario, and that without a fault. `why` has both for each change that it tries."""

from collections.abc import Sequence

from splitbrain.experiments.results.harms.cells.design_cell import DesignCell, before_faults, without_faults
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.statements import passed_checks
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.periods.cell import cell_of, scenario_cell
from splitbrain.experiments.results.periods.intervals import BEFORE_FAULTS
from splitbrain.experiments.results.periods.reader import RunReader
from splitbrain.experiments.results.periods.run import CountedRun, RunPeriod
from splitbrain.experiments.views.periods.final_state import final_statements
from splitbrain.experiments.views.scenarios.cells import fault_cell, usual_cell
from splitbrain.experiments.views.tables.table import HarmCell


class DesignCells:
    """Makes the cells of one design."""

    def __init__(self, runs: Sequence[Run], *, with_measures: bool = False) -> None:
        """`runs` are all of the design's, with its calm ones. `with_measures` gives the cells what blocks need."""
        self._reader = RunReader(runs)
        self._with_measures = with_measures

    def under_faults(self, runs: Sequence[Run]) -> HarmCell:
        """What the faults of some runs, one for each seed, did from the first one on."""
        counted = self._read(runs)
        cell = scenario_cell(counted) if counted else None
        return fault_cell(runs, cell, self._reader.unreadable, with_measures=self._with_measures)

    def calm(self, runs: Sequence[Run], *, with_checks: bool) -> HarmCell:
        """What users get in some runs without faults. `with_checks` adds those that pass."""
        periods = [RunPeriod(run, [run.facts.span]) for run in self._read(runs)]
        passed = passed_checks([summary for _, summary in runs]) if with_checks else []
        return self._usual(periods, without_faults(runs), [*final_statements(runs), *passed])

    def before_faults(self, runs: Sequence[Run]) -> HarmCell:
        """What users get before the first fault of some runs, for a design without a calm one."""
        periods = []
        for run in self._read(runs):
            if spans := run.spans_by_steps().get(BEFORE_FAULTS):
                periods.append(RunPeriod(run, spans))
        return self._usual(periods, before_faults(runs), at_the_end=())

    def _usual(
        self, periods: Sequence[RunPeriod], design_cell: DesignCell, at_the_end: Sequence[Statement]
    ) -> HarmCell:
        cell = cell_of(periods, is_usual_period=True) if periods else None
        return usual_cell(
            design_cell, cell, self._reader.unreadable, at_the_end=at_the_end, with_measures=self._with_measures
        )

    def _read(self, runs: Sequence[Run]) -> list[CountedRun]:
        return list(filter(None, map(self._reader.read, runs)))
