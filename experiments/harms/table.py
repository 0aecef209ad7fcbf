"""The table of harms that all views show: a row for each failure, and a column for each design."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import accumulate
from typing import NamedTuple

from splitbrain.experiments.harms import words
from splitbrain.experiments.harms.matching import Match, matched_rows
from splitbrain.experiments.harms.result import Result, at_the_end, at_the_start, before_faults, in_row, under_all_steps
from splitbrain.experiments.harms.runs import Run
from splitbrain.experiments.harms.seed import Seed
from splitbrain.experiments.harms.severity import is_grave
from splitbrain.experiments.harms.statements import NOT_TESTED, Statement, statements_of
from splitbrain.experiments.harms.step_titles import in_force_titles, titles_of
from splitbrain.experiments.metrics.reading import may_hide_losses
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.scenario import title_at
from splitbrain.experiments.store import Summary
from splitbrain.experiments.store.harms import MOST_STEP_ROWS, NO_ROW, Impact

CALM, FAULTS, CHECKS = "without a fault", "under faults", "at the end"
START, BEYOND_CALM = "at the start", "beyond the calm run"
NO_HARM = Statement("no harm", "fine")
ALL_ANSWERED = Statement("answers as usual", "fine")
AS_USUAL = Statement("as without a fault", "usual", caption="as usual")
NOT_READY = Statement("not ready when warm_up ended", "cause")
NO_WRITE_LOST = Statement("no write lost", "fine")
NO_LOSS_FOUND = Statement("no loss found", "fine")
CLIENTS_LOST = Statement("clients lost", "unknown", caption="clients lost")
NO_NEW_HARM = Statement("no new harm", "fine")
NO_REQUESTS = Statement("no requests meanwhile", "unknown", caption="no requests")
NO_STEP = Statement("no such step", "fine", caption="no such step")
NOT_CHECKED = "Lost writes were not checked: add `final: {}` to the file."
OTHERS_NOT_CHECKED = "Other losses were not checked: add `final: {}` to the file."
ENDED_EARLY = "Losses were not checked in a run that ended before its final reads."
NONE_FOUND = "No lost write was found, but a register can hide one; the workload `set` can't."
MAY_HIDE = "A register can hide a lost write; the workload `set` can't."


class HarmCell(NamedTuple):
    """A design in one row."""

    result: Result | None  # None: the design did not run there
    statements: tuple[Statement, ...]

    @property
    def text(self) -> str:
        return "; ".join(one.text for one in self.statements)

    @property
    def caption(self) -> str:
        """The text beside a strip, without checks and losses."""
        return ", ".join(statement.caption for statement in self.statements if statement.caption)

    @property
    def is_fine(self) -> bool:
        return all(statement.aspect in ("fine", "usual") for statement in self.statements)


class HarmRow(NamedTuple):
    """One failure, or several in a row whose cells read the same."""

    titles: tuple[str, ...]
    cells: tuple[HarmCell, ...]
    names: tuple[str, ...] = ()  # of the scenarios, or of the steps
    places: tuple[str, ...] = ()  # at which the failure does this, unless it does so at all; the first is shown
    where: str = ""  # those in words: `at ap`
    place_names: tuple[str, ...] = ()  # their short names
    is_sampled: bool = False  # some places of the failure were not tried
    in_force: tuple[str, ...] = ()  # the titles of the earlier steps that were not yet healed

    @property
    def heading(self) -> str:
        """`n2 killed (still: eu-west-1 cut off)`."""
        if len(self.in_force) > 2:
            return f"{self.title} (still: {self.in_force[-1]} and {len(self.in_force) - 1} earlier)"
        return f"{self.title} (still: {words.some(self.in_force)})" if self.in_force else self.title

    @property
    def title(self) -> str:
        if len(self.titles) == len(self.places) == 1:
            return title_at(self.titles[0], (self.place_names or self.places)[0])
        return " ".join(filter(None, (", ".join(self.titles), self.where)))

    @property
    def is_fine(self) -> bool:
        return all(cell.is_fine for cell in self.cells)

    @property
    def differs(self) -> bool:
        """Whether the cells of some designs read differently."""
        return len({cell.text for cell in self.cells if cell.result}) > 1


class HarmTable(NamedTuple):
    """What happens to each design without faults, and what each failure adds."""

    designs: tuple[str, ...]
    usual: HarmRow
    rows: tuple[HarmRow, ...]  # all failures, in the file's order
    checks: HarmRow | None = None  # of a single schedule; under scenarios, each cell has its own
    has_all_writes: bool = False  # final reads show that no run lost a write; `checks` says that itself
    more: tuple[HarmRow, ...] = ()  # what a view adds, such as the metrics that a file names; never left out
    beside_captions: tuple[HarmRow, ...] = ()  # figures of cells that a view needs, even if it has only their captions
    start: HarmRow | None = None  # only if requests failed before a cluster's first answer
    checks_losses: bool = True  # false: some run would not show a lost write
    misses_final_reads: bool = False  # and that is only because it ended before those of its file
    may_hide_losses: bool = False  # the final reads of some run found no loss, but its registers can hide one
    harmless: tuple[str, ...] = ()  # sentences that stand for rows which a long view has taken out
    sampled: str = ""  # sentences on the failures that were tried at only some of their places
    is_by_step: bool = False  # its rows are the steps of one schedule, not scenarios

    @property
    def all_rows(self) -> tuple[HarmRow, ...]:
        """Those that have cells in a view."""
        return tuple(filter(None, (self.start, self.usual, *self.rows, self.checks, *self.more)))

    @property
    def summary(self) -> str:
        """The line below the rows; it may be empty."""
        return " ".join(filter(None, (self.sampled, self._losses)))

    @property
    def _losses(self) -> str:
        statements = [statement for row in self.all_rows for cell in row.cells for statement in cell.statements]
        has_losses = any(statement.aspect == "lost" for statement in statements)
        if self.misses_final_reads:
            return ENDED_EARLY
        if not self.checks_losses:
            return OTHERS_NOT_CHECKED if has_losses else NOT_CHECKED
        if self.may_hide_losses:
            return MAY_HIDE if has_losses else NONE_FOUND
        return "No write was lost." if self.has_all_writes else ""


def plain_row(title: str, texts: Iterable[str]) -> HarmRow:
    """A row that a view adds, with a text for each design."""
    return HarmRow((title,), tuple(HarmCell(None, (Statement(text, "fine"),)) for text in texts))


def untested_count(*tables: HarmTable) -> str:
    """What a headline adds, such as `, 2 cells not tested`; empty if all were.

    Cells of the same runs count once, since the rows into which a schedule is split depend on the other columns.
    """
    results = (cell.result for table in tables for row in table.rows for cell in row.cells)
    count = len(
        {frozenset(seed.run[1].run for seed in result.seeds) for result in results if result and result.is_untested}
    )
    return f", {counted(count, 'cell')} {NOT_TESTED}" if count else ""


def cell_of(result: Result | None, usual: Result, *, is_whole: bool = False, why_not: str = "") -> HarmCell:
    """The cell of a failure. A design that fails anyway, or whose clients were lost, is not called unharmed.

    Args:
        why_not: the reason for which there is no result, unless the design only lacks the place.
    """
    if result is None:
        return HarmCell(
            None, (Statement("not run", "fine", why_not or "this design has no such place", caption="not run"),)
        )
    statements = statements_of(result, is_whole=is_whole)
    if any(one.aspect not in ("outage", "exit", "ongoing") for one in statements):
        return HarmCell(result, tuple(statements))
    if statements and not result.typical.impact.users:  # without requests, only the cluster's time says anything
        return HarmCell(result, tuple(statements))
    if any(seed.run[1].lost_clients for seed in result.seeds):
        return HarmCell(result, (CLIENTS_LOST, *statements))
    rows = [seed.impact.rows[number - 1] for seed in result.seeds for number in seed.rows]
    if rows and not any(row.has_requests for row in rows):
        return HarmCell(result, (NO_REQUESTS, *statements))
    if ongoing := [harm for seed in result.seeds for harm in seed.ongoing]:
        may_hide_harm = any(harm.prolonged_ms or harm.topic == "outage" for harm in ongoing)
        return HarmCell(result, tuple(statements) if may_hide_harm else (NO_NEW_HARM, *statements))
    is_as_usual = usual.is_broken or any(seed.as_usual for seed in result.seeds)
    return HarmCell(result, (AS_USUAL if is_as_usual else NO_HARM, *statements))


def start_row(designs: Sequence[Result], *, is_whole: bool = False) -> HarmRow | None:
    """The row of each design's `at_the_start`; None if no request failed then."""
    cells = (
        HarmCell(start, (*statements_of(start, is_whole=is_whole), NOT_READY) if start.shown else (NO_HARM,))
        for start in designs
    )
    return HarmRow((START,), tuple(cells)) if any(start.shown for start in designs) else None


def usual_impact(usual: Result) -> Impact:
    """That of the run with the median latencies without faults."""
    impacts = (seed.impact for seed in usual.seeds)
    return sorted(impacts, key=lambda run: sum(wait_ms for _, wait_ms in run.usual_waits_ms))[len(usual.seeds) // 2]


def usual_cell(usual: Result, *, with_checks: bool, is_whole: bool = False) -> HarmCell:
    """The latencies without faults, of the run with the median, and what is wrong then."""
    middle = usual_impact(usual)
    waits = [Statement(text, "waits") for text in words.usual_wait_texts(middle)]
    waits += (Statement(text, "throughput") for text in words.usual_throughput_texts(middle))
    passed = _passed([seed.run[1] for seed in usual.seeds]) if with_checks else ()
    nothing = Statement("not seen before the first fault" if middle.users else "no requests", "fine")
    return HarmCell(usual, (*waits, *statements_of(usual, is_whole=is_whole), *passed) or (nothing,))


def _passed(runs: Sequence[Summary]) -> Iterator[Statement]:
    checks = dict.fromkeys(name for run in runs for name in run.verdicts)
    complete = [run.verdicts if run.state == "complete" else {} for run in runs]
    passed = [name for name in checks if all(name in own and own[name].valid is True for own in complete)]
    if len(passed) >= words.MOST_NAMED:
        yield Statement(f"{counted(len(passed), 'other check' if len(passed) < len(checks) else 'check')} pass", "fine")
    else:
        yield from (Statement(f"check {name} passes", "fine") for name in passed)


def has_all_writes(runs: Sequence[Run]) -> bool:
    return all(summary.impact and summary.impact.has_all_writes for _, summary in runs)


def hides_losses(run: Run) -> bool:
    """Whether a run's final reads show no loss, although later writes may have covered one."""
    plan, summary = run
    if not may_hide_losses("writes_lost", summary.metrics) or plan.final is None or summary.impact is None:
        return False
    harms = (*summary.impact.harms, *summary.impact.usual_harms)
    return all(harm.kind != "lost" for harm in harms)


def checks_losses(runs: Sequence[Run]) -> bool:
    return all(summary.impact.checks_losses for _, summary in runs if summary.impact)


def misses_final_reads(runs: Sequence[Run]) -> bool:
    """Whether some runs would not show a lost write, although all of their files ask for final reads."""
    unchecked = [plan for plan, summary in runs if summary.impact and not summary.impact.checks_losses]
    return bool(unchecked) and all(plan.final is not None for plan in unchecked)


def table_by_fault(designs: Mapping[str, Sequence[Run]], *, is_whole: bool = False) -> HarmTable:
    """The table of runs without scenarios: a row for each step, in order. Each design must have a run.

    Args:
        is_whole: cells have a phrase for each harm, not for each kind.
    """
    columns = list(designs.values())
    usual = list(map(before_faults, columns))
    all_runs = [run for runs in columns for run in runs]
    hiding = list(map(hides_losses, all_runs))
    is_said_below = all(hiding)  # then the line below the table is about every cell
    checks = HarmRow((CHECKS,), tuple(_checks_cell(runs, with_bound=not is_said_below) for runs in columns))
    return HarmTable(
        designs=tuple(designs),
        usual=HarmRow((CALM,), tuple(usual_cell(one, with_checks=False, is_whole=is_whole) for one in usual)),
        rows=tuple(_step_rows(columns, usual, is_whole=is_whole)),
        checks=checks if any(cell.statements for cell in checks.cells) else None,
        start=start_row(list(map(at_the_start, columns)), is_whole=is_whole),
        checks_losses=checks_losses(all_runs),
        misses_final_reads=misses_final_reads(all_runs),
        may_hide_losses=any(hiding),
        is_by_step=True,
    )


def _step_rows(columns: Sequence[Sequence[Run]], usual: Sequence[Result], *, is_whole: bool) -> Iterator[HarmRow]:
    """All steps share one row if there would be too many, or if a run of an earlier release can't be measured again."""

    def cells(results: Iterable[Result]) -> tuple[HarmCell, ...]:
        return tuple(_step_cell(*pair, is_whole=is_whole) for pair in zip(results, usual, strict=True))

    runs = [run for column in columns for run in column]
    impacts, matches = [summary.impact for _, summary in runs if summary.impact], matched_rows(runs)
    lacks_rows = any(impact.disturbed_from_ms is not None and not impact.rows for impact in impacts)
    if lacks_rows or len(matches) > MOST_STEP_ROWS:
        yield HarmRow((FAULTS,), cells(map(under_all_steps, columns)))
        return
    stepless = [Result(tuple(in_row(run, NO_ROW) for run in column)) for column in columns]
    if any(result.worst_first for result in stepless):
        yield HarmRow((BEYOND_CALM,), cells(stepless))
    firsts = list(accumulate(map(len, columns), initial=0))
    for match, title in zip(matches, titles_of(matches), strict=True):
        results = (_result_in(match, column, first) for column, first in zip(columns, firsts, strict=False))
        names = dict.fromkeys(step.name for row in match.values() for step in row.row.steps)
        in_force = dict.fromkeys(in_force_titles(match, matches))
        yield HarmRow((title,), cells(results), tuple(names), in_force=tuple(in_force))


def _result_in(match: Match, runs: Sequence[Run], first: int) -> Result:
    """A design in a row. `first` is the index of its first run among those of all designs."""
    rows = [match.get(index) for index in range(first, first + len(runs))]
    seeds = []
    for run, row in zip(runs, rows, strict=True):
        seed = in_row(run, row.number) if row and row.number else Seed(run, ())
        seeds.append(seed._replace(untested=tuple(row.untested)) if row else seed)
    return Result(tuple(seeds), lacks_step=not any(rows))


def _step_cell(result: Result, usual: Result, *, is_whole: bool) -> HarmCell:
    """A failed check or a loss may come from any step, so no cell beside one says that there was no harm."""
    if result.lacks_step:
        return HarmCell(result, tuple(statements_of(result)) or (NO_STEP,))
    cell = cell_of(result, usual, is_whole=is_whole)
    if any(is_grave(harm) for seed in result.seeds for harm in seed.impact.harms):
        statements = (statement for statement in cell.statements if statement != NO_NEW_HARM)
        return HarmCell(result, tuple(ALL_ANSWERED if statement == NO_HARM else statement for statement in statements))
    return cell


def _checks_cell(runs: Sequence[Run], *, with_bound: bool) -> HarmCell:
    """What a design shows at the end. `with_bound`: say so too if it found no loss, but can hide one."""
    result, usual = at_the_end(runs), statements_of(before_faults(runs))
    own = [one for one in statements_of(result) if one not in usual or one.aspect == "cause"]
    is_kept = has_all_writes(runs) and not any(is_grave(one.harm) and one.harm.kind == "lost" for one in result.shown)
    statements = [*own, *_passed([run for _, run in runs])]
    if is_kept:
        statements.append(NO_WRITE_LOST)
    elif with_bound and not has_all_writes(runs) and all(hides_losses(run) or has_all_writes([run]) for run in runs):
        statements.append(NO_LOSS_FOUND)
    return HarmCell(result, tuple(statements))
