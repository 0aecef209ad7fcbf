"""The cell of one design under a scenario, and without a fault. `why` has those two for each change that it tries."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.results.harms.cells.design_cell import DesignCell, before_faults, whole, without_faults
from splitbrain.experiments.results.harms.cells.phrases import harm_text
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.statements import (
    grave_statements,
    passed_checks,
    problems,
    untested_statement,
)
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.severity import GRAVE
from splitbrain.experiments.results.periods.cell import Cell, cell_of, scenario_cell
from splitbrain.experiments.results.periods.intervals import BEFORE_FAULTS
from splitbrain.experiments.results.periods.run import CountedRun, RunPeriod, RunReader
from splitbrain.experiments.views.periods import details
from splitbrain.experiments.views.periods.cells import harm_cell, on_lost_requests, on_users
from splitbrain.experiments.views.periods.commands import without_repeated_refusal
from splitbrain.experiments.views.periods.final_state import final_statements
from splitbrain.experiments.views.scenarios.captions import in_short
from splitbrain.experiments.views.tables.table import NOT_SEEN, HarmCell

NO_USERS = Statement("no requests", "fine")


class DesignCells:
    """Makes the cells of one design."""

    def __init__(self, runs: Sequence[Run], *, with_measures: bool = False) -> None:
        """`runs` are all of the design's, with its calm ones. `with_measures` gives the cells what blocks need."""
        self._reader = RunReader(runs)
        self._with_measures = with_measures

    def under_faults(self, runs: Sequence[Run]) -> HarmCell:
        """What the faults of some runs, one for each seed, did from the first one on."""
        design_cell, counted = whole(runs), self._read(runs)
        cell = scenario_cell(counted) if counted else Cell()
        untested = untested_statement([summary.steps_called_untested for _, summary in runs])
        statements = [
            *details.commands(cell, design_cell.typical.step_count),
            *problems(runs),
            *on_lost_requests(runs, self._reader.unreadable),
            *filter(None, [untested]),
            *grave_statements(design_cell),
            *final_statements(runs),
            *(on_users(_without_usual_stale_reads(cell), is_tested=not untested) if counted else ()),
            *_too_few_to_tell(design_cell),
        ]
        under_faults = self._cell(without_repeated_refusal(statements, design_cell), cell, design_cell)
        return under_faults._replace(in_short=in_short(cell)) if counted else under_faults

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
        cell = cell_of(periods, is_usual_period=True) if periods else Cell()
        statements = [
            *problems(design_cell.runs),
            *on_lost_requests(design_cell.runs, self._reader.unreadable, is_usual_period=True),
            *(on_users(cell, is_usual_period=True) if periods else ()),
            *grave_statements(design_cell),
            *at_the_end,
        ]
        if not statements:
            statements.append(NOT_SEEN if design_cell.typical.impact.users else NO_USERS)
        return self._cell(statements, cell, design_cell)

    def _read(self, runs: Sequence[Run]) -> list[CountedRun]:
        return list(filter(None, map(self._reader.read, runs)))

    def _cell(self, statements: Sequence[Statement], cell: Cell, design_cell: DesignCell) -> HarmCell:
        return harm_cell(statements, cell, with_measures=self._with_measures)._replace(design_cell=design_cell)


def _without_usual_stale_reads(cell: Cell) -> Cell:
    """Beside another harm, a long table need not repeat in each row that reads are no staler than without a fault."""
    shares = [share for share in cell.shares if share.kind != "stale" or share in cell.above_usual("stale")]
    shorter = cell._replace(shares=shares)
    return cell if shorter.is_as_usual else shorter


def _too_few_to_tell(design_cell: DesignCell) -> Iterator[Statement]:
    for topic_harms in design_cell.topics:
        if topic_harms.harm.is_unknown and topic_harms.topic not in GRAVE:
            text = harm_text(topic_harms.harm, topic_harms.example.run_cell.impact.users)
            yield Statement(text + design_cell.in_runs(topic_harms.runs), "unknown")
