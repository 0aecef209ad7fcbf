"""The table of harms that all views show: a row for each failure, and a column for each design.

A *design* is one variant of the system, which is run with one or more seeds. A *failure* is a step of a schedule, or a
scenario, which may be tried at several *places*, such as each region. A cell holds the *statements* on what that
failure did to that design. `usual` is always what a design has without faults.

This module has the table's types, and what runs prove about lost writes. `schedule_table.py` builds the table of a
schedule, and `experiments/results/survival/rows.py` that of scenarios.

*Final reads* read every key after the faults, to find lost writes. They can miss one in a *register*, which keeps only
its last value, since a later write covers the loss.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from statistics import median
from typing import Literal, NamedTuple, TypeAlias

from splitbrain.experiments.define.scenario import title_at
from splitbrain.experiments.measure.metrics.reading import may_hide_losses
from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.lag_words import lag_line
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.statements import NOT_TESTED
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.harms import Impact
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.plurals import counted

# The titles of the rows that stand for no single failure.
START = "at the start"
CALM = "without a fault"
BEYOND_CALM = "beyond the calm run"
FAULTS = "under faults"
CHECKS = "at the end"

MOST_IN_FORCE = 2  # of more earlier faults, a heading names only the latest

NO_HARM = Statement("no harm", "fine")

# What some runs prove about lost writes, beyond the losses that their cells state. The first that applies holds.
LossProof: TypeAlias = Literal[
    "ended_early",  # some run would not show a lost write, but only because it ended before its final reads
    "not_checked",  # some run would not show a lost write, and its file asks for no final reads
    "may_hide",  # the final reads of some run found no loss, but its registers can hide one
    "none_lost",  # final reads show that no run lost a write
    "nothing_to_add",
]

# What the line below the table says about lost writes.
NOT_CHECKED = "Lost writes were not checked: add `final: {}` to the file."
OTHERS_NOT_CHECKED = "Other losses were not checked: add `final: {}` to the file."
ENDED_EARLY = "Losses were not checked in a run that ended before its final reads."
NONE_FOUND = "No lost write was found, but a register can hide one; the workload `set` can't."
MAY_HIDE = "A register can hide a lost write; the workload `set` can't."
NONE_LOST = "No write was lost."


class HarmCell(NamedTuple):
    """What happened to one design under the failure of one row."""

    design_cell: DesignCell | None  # None: the design did not run there
    statements: tuple[Statement, ...]

    @property
    def text(self) -> str:
        return "; ".join(statement.text for statement in self.statements)

    @property
    def caption(self) -> str:
        """The short text beside the cell's small chart. It leaves out checks and losses."""
        return ", ".join(statement.caption for statement in self.statements if statement.caption)

    @property
    def is_fine(self) -> bool:
        return all(statement.aspect in ("fine", "usual", "done") for statement in self.statements)

    def without_users(self) -> "HarmCell":
        """The cell of runs without requests, of which `no harm` would say nothing."""
        statements = [statement for statement in self.statements if statement != NO_HARM]
        if self.design_cell and self.design_cell.is_usual:
            statements = [statement for statement in statements if statement.aspect != "fine"]
        return self._replace(statements=tuple(statements))


class HarmRow(NamedTuple):
    """The cells of one failure, or of several consecutive failures whose cells read the same."""

    titles: tuple[str, ...]
    cells: tuple[HarmCell, ...]
    names: tuple[str, ...] = ()  # of the scenarios, or of the steps
    places: tuple[str, ...] = ()  # where the failure has these cells; empty if everywhere. The first is shown
    where: str = ""  # the places in words: `at ap`
    place_names: tuple[str, ...] = ()  # the short names of the places
    is_sampled: bool = False  # some places of the failure were not tried
    in_force: tuple[str, ...] = ()  # the titles of the earlier steps that were not yet healed

    @property
    def heading(self) -> str:
        """The title with the earlier faults that are still in force: `n2 killed (still: eu-west-1 cut off)`."""
        if not self.in_force:
            return self.title
        if len(self.in_force) > MOST_IN_FORCE:
            return f"{self.title} (still: {self.in_force[-1]} and {len(self.in_force) - 1} earlier)"
        return f"{self.title} (still: {words.some(self.in_force)})"

    @property
    def title(self) -> str:
        """The titles of the row's failures, with their places."""
        if len(self.titles) == 1 and len(self.places) == 1:
            place = self.place_names[0] if self.place_names else self.places[0]
            return title_at(self.titles[0], place)
        return words.spaced(", ".join(self.titles), self.where)

    @property
    def is_fine(self) -> bool:
        return all(cell.is_fine for cell in self.cells)

    @property
    def differs(self) -> bool:
        """Whether the cells of some designs read differently."""
        return len({cell.text for cell in self.cells if cell.design_cell}) > 1


class HarmTable(NamedTuple):
    """What happens to each design without faults, and what each failure adds."""

    designs: tuple[str, ...]
    usual: HarmRow
    rows: tuple[HarmRow, ...]  # all failures, in the file's order
    checks: HarmRow | None = None  # the checks and losses of a schedule; under scenarios, each cell has its own
    more: tuple[HarmRow, ...] = ()  # what a view adds, such as the metrics that a file names; never left out
    beside_captions: tuple[HarmRow, ...] = ()  # figures of cells that a view needs, even if it has only their captions
    start: HarmRow | None = None  # only if requests failed before a cluster's first answer
    loss_proof: LossProof = "nothing_to_add"
    harmless: tuple[str, ...] = ()  # sentences that stand for rows which a long view has taken out
    sampled: str = ""  # sentences on the failures that were tried at only some of their places
    is_by_step: bool = False  # its rows are the steps of one schedule, not scenarios

    @property
    def all_rows(self) -> tuple[HarmRow, ...]:
        """All rows that a view shows with cells, from top to bottom."""
        rows = (self.start, self.usual, *self.rows, self.checks, *self.more)
        return tuple(row for row in rows if row is not None)

    @property
    def has_several_seeds(self) -> bool:
        return any(len(design_cell.run_cells) > 1 for design_cell in _design_cells(self.all_rows))

    @property
    def has_requests(self) -> bool:
        """Whether any run had users."""
        return any(run.impact.users for design_cell in _design_cells([self.usual]) for run in design_cell.runs)

    def without_users(self) -> "HarmTable | None":
        """What remains worth saying of runs without requests, such as checks and outages; None if nothing does."""
        rows = []
        for row in self.all_rows:
            cells = tuple(cell.without_users() for cell in row.cells)
            if any(cell.statements for cell in cells):
                rows.append(row._replace(cells=cells))
        if not rows:
            return None
        # The first row takes the place of `usual`, which a table must have. No view shortens or draws those in `more`.
        return HarmTable(self.designs, usual=rows[0], rows=(), more=tuple(rows[1:]))

    @property
    def summary(self) -> str:
        """The line below the rows; it may be empty."""
        return words.spaced(self.sampled, self._losses_sentence, self.lag_sentences)

    @property
    def lag_sentences(self) -> str:
        """When the machine was late, and which usual numbers that leaves open; empty on an idle one."""
        summaries_by_id: dict[str, Summary] = {}
        for design_cell in _design_cells(self.all_rows):
            summaries_by_id |= {run.summary.run: run.summary for run in design_cell.runs}
        usual_by_design = {}
        for design, cell in zip(self.designs, self.usual.cells, strict=False):
            if cell.design_cell:
                usual_by_design[design] = [run.summary for run in cell.design_cell.runs]
        return lag_line(list(summaries_by_id.values()), usual_by_design)

    @property
    def _losses_sentence(self) -> str:
        """What the runs prove about lost writes, beyond what the cells say; it may be empty.

        A loss that was found is always in a cell. What else is known goes into one of two places:

        the runs                   a design's cell `at the end`  the line below the table
        show that none was lost    `no write lost`               NONE_LOST, only under scenarios
        found none, may hide one   `no loss found`               NONE_FOUND, or MAY_HIDE if some cell has a loss
        asked for no final reads   nothing                       NOT_CHECKED, or OTHERS_NOT_CHECKED likewise
        ended before final reads   nothing                       ENDED_EARLY

        `schedule_table.py` makes the cell from the runs of one design; a table of scenarios has none.
        It omits `no loss found` if every run of the table may hide a loss.
        The line is about all runs: `loss_proof_of` chooses its case.
        """
        if self.loss_proof == "ended_early":
            return ENDED_EARLY
        if self.loss_proof == "not_checked":
            return OTHERS_NOT_CHECKED if self._states_a_loss else NOT_CHECKED
        if self.loss_proof == "may_hide":
            return MAY_HIDE if self._states_a_loss else NONE_FOUND
        if self.loss_proof == "none_lost" and not self.is_by_step:  # a table of steps says so in its row `checks`
            return NONE_LOST
        return ""

    @property
    def _states_a_loss(self) -> bool:
        for row in self.all_rows:
            for cell in row.cells:
                if any(statement.aspect == "lost" for statement in cell.statements):
                    return True
        return False


def _design_cells(rows: Iterable[HarmRow]) -> list[DesignCell]:
    return [cell.design_cell for row in rows for cell in row.cells if cell.design_cell]


def plain_row(title: str, texts: Iterable[str]) -> HarmRow:
    """A row that a view adds, with a text for each design."""
    cells = [HarmCell(design_cell=None, statements=(Statement(text, "fine"),)) for text in texts]
    return HarmRow((title,), tuple(cells))


def untested_count(*tables: HarmTable) -> str:
    """What a headline adds, such as `, 2 cases not tested`; empty if all were.

    Cells of the same runs count once, since the rows into which a schedule is split depend on the other columns.
    """
    untested_run_ids: set[frozenset[str]] = set()
    for table in tables:
        for design_cell in _design_cells(table.rows):
            if design_cell.is_untested:
                untested_run_ids.add(frozenset(run.summary.run for run in design_cell.runs))
    if not untested_run_ids:
        return ""
    return f", {counted(len(untested_run_ids), 'case')} {NOT_TESTED}"


def usual_impact(usual: DesignCell) -> Impact:
    """A design's users, with the medians over its runs of their latencies and throughputs without faults."""
    waits_ms: dict[UserGroup, list[float]] = {}
    rates_ops_s: dict[str, list[float]] = {}
    lagging_runs = Counter(group for run_cell in usual.run_cells for group in run_cell.impact.lagging_users)
    for run_cell in usual.run_cells:
        for group, wait_ms in run_cell.impact.usual_waits_ms:
            waits_ms.setdefault(group, []).append(wait_ms)
        for workload, rate_ops_s in run_cell.impact.usual_throughputs_ops_s.items():
            rates_ops_s.setdefault(workload, []).append(rate_ops_s)
    mostly_lagging = [group for group, runs in lagging_runs.items() if 2 * runs >= len(waits_ms[group])]
    return Impact(
        users=tuple(dict.fromkeys(group for run_cell in usual.run_cells for group in run_cell.impact.users)),
        usual_waits_ms=tuple((group, median(by_run)) for group, by_run in waits_ms.items()),
        usual_throughputs_ops_s={workload: median(by_run) for workload, by_run in rates_ops_s.items()},
        lagging_users=tuple(mostly_lagging),
    )


def has_all_writes(runs: Sequence[Run]) -> bool:
    """Whether the final reads of every run show that no write was lost."""
    return all(summary.impact and summary.impact.has_all_writes for _, summary in runs)


def hides_losses(run: Run) -> bool:
    """Whether a run's final reads show no loss, although later writes may have covered one."""
    plan, summary = run
    if not may_hide_losses("writes_lost", summary.metrics) or plan.final is None or summary.impact is None:
        return False
    return all(harm.kind != "lost" for harm in summary.impact.harms + summary.impact.usual_harms)


def checks_losses(runs: Sequence[Run]) -> bool:
    """Whether a lost write would show in every run."""
    return all(summary.impact.checks_losses for _, summary in runs if summary.impact)


def has_lost_records(run: Run) -> bool:
    """Whether a run's log is known to have lost committed records."""
    harms = run.impact.harms + run.impact.usual_harms
    return any(harm.kind == "lost" and harm.item == "record" for harm in harms)


def counts_lost_records(run: Run) -> bool:
    """False if a run did not record its log's events, or its release left the count out."""
    plan, summary = run
    if has_lost_records(run):
        return True
    return plan.record != "history" and summary.impact is not None and not summary.impact.hides_lost_records


def loss_proof_of(runs: Sequence[Run]) -> LossProof:
    """What these runs together prove about lost writes."""
    unchecked_plans = [plan for plan, summary in runs if summary.impact and not summary.impact.checks_losses]
    if unchecked_plans:
        all_ask_for_final_reads = all(plan.final is not None for plan in unchecked_plans)
        return "ended_early" if all_ask_for_final_reads else "not_checked"
    if any(hides_losses(run) for run in runs):
        return "may_hide"
    return "none_lost" if has_all_writes(runs) else "nothing_to_add"
