"""The table of harms that all views show: a row for each failure, and a column for each design."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import permutations
from typing import NamedTuple

from splitbrain.experiments.harms import words
from splitbrain.experiments.harms.differences import are_alike, worse_in
from splitbrain.experiments.harms.result import Result, Statement, after, at_the_end, before_faults, whole
from splitbrain.experiments.harms.runs import Run
from splitbrain.experiments.harms.severity import is_grave
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.store import Summary

CALM, FAULTS, CHECKS = "without a fault", "under faults", "at the end"
NO_HARM = Statement("no harm", "fine")
ALL_ANSWERED = Statement("answers as usual", "fine")
AS_USUAL = Statement("as without a fault", "failed")
NOT_RUN, HIT_NOTHING = Statement("not run", "fine"), Statement("the fault hit nothing", "unknown")
MOST_CHECKS = 2  # that passed; more are counted
MOST_TITLES = 2  # of one step's faults; with more, its row has the step's name


class Cell(NamedTuple):
    """A design in one row."""

    result: Result | None  # None: the design did not run there
    statements: tuple[Statement, ...]

    @property
    def text(self) -> str:
        return "; ".join(one.text for one in self.statements)

    @property
    def is_fine(self) -> bool:
        return all(one.aspect == "fine" or one is AS_USUAL for one in self.statements)

    def is_like(self, other: "Cell") -> bool:
        """Whether this cell can stand for another."""
        ours, theirs = self.result, other.result
        is_alike = ours and theirs and ours.shown and not ours.is_usual and are_alike(ours, theirs)
        return self.statements == other.statements or bool(is_alike)


class Row(NamedTuple):
    """One failure, or several that do alike."""

    titles: tuple[str, ...]
    cells: tuple[Cell, ...]
    names: tuple[str, ...] = ()  # of the scenarios, or of the steps
    places: tuple[str, ...] = ()  # at which the failure does this, unless it does so at all; the first is shown
    where: str = ""  # those in words: `at ap`

    @property
    def title(self) -> str:
        return " ".join(filter(None, (", ".join(self.titles), self.where)))

    @property
    def is_fine(self) -> bool:
        return all(cell.is_fine for cell in self.cells)

    @property
    def differs(self) -> bool:
        """Whether some designs differ beyond chance."""
        return any(worse_in(*pair) for pair in permutations((one.result for one in self.cells if one.result), 2))

    @property
    def differs_in_exits(self) -> bool:
        """Whether servers exit in only some designs. That makes none worse: a server may be meant to."""
        return len({bool(cell.result.exits) for cell in self.cells if cell.result}) > 1

    @property
    def spares_some(self) -> bool:
        """Whether requests fail in only some designs, however few."""
        return len({bool(cell.result.typical.of_kinds("failed")) for cell in self.cells if cell.result}) > 1

    @property
    def rank(self) -> tuple[object, ...]:
        """A key by which the rows that say more about the designs sort later."""
        return self.differs, self.differs or self.spares_some or self.differs_in_exits, self.gravity

    @property
    def gravity(self) -> tuple[float, ...]:
        """That of its worst design."""
        return max((cell.result.gravity for cell in self.cells if cell.result), default=())


class HarmTable(NamedTuple):
    """What happens to each design without faults, and what each failure adds."""

    designs: tuple[str, ...]
    usual: Row
    rows: tuple[Row, ...]  # in the order in which views show them
    harmless: tuple[Row, ...] = ()  # failures that harm no design, at some places or at all
    checks: Row | None = None  # of a single schedule; under scenarios, each cell has its own
    has_all_writes: bool = False  # final reads show that no run lost a write; `checks` says that itself
    more: tuple[Row, ...] = ()  # what a view adds, such as the metrics that a file names; never left out

    @property
    def all_rows(self) -> tuple[Row, ...]:
        """Those that have cells in a view."""
        return (self.usual, *self.rows, *([self.checks] if self.checks else []), *self.more)

    @property
    def summary(self) -> str:
        """The line below the rows; it may be empty."""
        whom = {1: "", 2: " to either"}.get(len(self.designs), " to any")
        places: dict[str, list[str]] = {}
        for row in sorted(self.harmless, key=lambda row: bool(row.where)):
            places.setdefault(row.where, []).extend(row.titles)
        titles = "; ".join(f"{where}: {words.some(own)}" if where else ", ".join(own) for where, own in places.items())
        parts = [f"No harm{whom}: {titles}."] * bool(titles) + ["No write was lost."] * self.has_all_writes
        return " ".join(parts)


def cell_of(result: Result | None, usual: Result, *, here: str = "", is_whole: bool = False) -> Cell:
    """The cell of a failure. A design that fails anyway is not called unharmed."""
    if result is None:
        return Cell(None, (NOT_RUN,))
    statements = result.statements(here=here, is_whole=is_whole)
    if any(one.aspect not in ("outage", "exit") for one in statements):
        return Cell(result, tuple(statements))
    if all(has_missed(seed.run) for seed in result.seeds):
        return Cell(result, (HIT_NOTHING, *statements))
    if statements and not result.typical.impact.users:  # without requests, only the cluster's time says anything
        return Cell(result, tuple(statements))
    return Cell(result, (AS_USUAL if usual.is_broken else NO_HARM, *statements))


def has_missed(run: Run) -> bool:
    """Whether a run has a schedule, and none of its faults hit anything."""
    plan, summary = run
    return bool(plan.chaos and summary.effects and summary.effects.injected <= summary.effects.missed)


def usual_cell(usual: Result, *, with_checks: bool, is_whole: bool = False) -> Cell:
    """The waits without faults, of the run with the median, and what is wrong then."""
    ranked = sorted(
        (one.impact for one in usual.seeds), key=lambda one: sum(wait_ms for _, wait_ms in one.usual_waits_ms)
    )
    middle = ranked[len(ranked) // 2]
    waits = [Statement(text, "waits") for text in words.usual_wait_texts(middle)]
    waits += (Statement(text, "throughput") for text in words.usual_throughput_texts(middle))
    passed = _passed([seed.run[1] for seed in usual.seeds]) if with_checks else ()
    nothing = Statement("not seen before the first fault" if middle.users else "no requests", "fine")
    return Cell(usual, (*waits, *usual.statements(is_whole=is_whole), *passed) or (nothing,))


def _passed(runs: Sequence[Summary]) -> Iterator[Statement]:
    checks = dict.fromkeys(name for run in runs for name in run.verdicts)
    complete = [run.verdicts if run.state == "complete" else {} for run in runs]
    passed = [name for name in checks if all(name in own and own[name].valid is True for own in complete)]
    if len(passed) > MOST_CHECKS:
        yield Statement(f"{counted(len(passed), 'other check' if len(passed) < len(checks) else 'check')} pass", "fine")
    else:
        yield from (Statement(f"check {name} passes", "fine") for name in passed)


def has_all_writes(runs: Sequence[Run]) -> bool:
    return all(summary.impact and summary.impact.has_all_writes for _, summary in runs)


def table_by_fault(designs: Mapping[str, Sequence[Run]], *, is_whole: bool = False) -> HarmTable:
    """The table of runs without scenarios: a row for each step, in order. Each design must have a run.

    Args:
        is_whole: cells have all harms, not only the worst.
    """
    columns = list(designs.values())
    usual = list(map(before_faults, columns))
    summaries = [summary for runs in columns for _, summary in runs]
    rows = (
        Row((title,), tuple(_cell_after(*pair, steps, is_whole) for pair in zip(columns, usual, strict=True)), steps)
        for title, steps in _episodes(summaries)
    )
    checks = Row((CHECKS,), tuple(map(_checks_cell, columns)))
    return HarmTable(
        designs=tuple(designs),
        usual=Row((CALM,), tuple(usual_cell(one, with_checks=False, is_whole=is_whole) for one in usual)),
        rows=tuple(rows),
        checks=checks if any(cell.statements for cell in checks.cells) else None,
    )


def _episodes(runs: Sequence[Summary]) -> list[tuple[str, tuple[str, ...]]]:
    """The title and the steps of each row. Steps that overlap share one, and so do all if the runs' steps differ."""
    schedules = [run.impact.steps for run in runs if run.impact]
    if len({frozenset(map(frozenset, one)) for one in schedules}) == 1:
        return [(words.some([_title(step, runs) for step in steps]), steps) for steps in schedules[0]]
    steps = tuple(dict.fromkeys(step for one in schedules for together in one for step in together))
    return [(FAULTS, steps)] * bool(steps)


def _cell_after(runs: Sequence[Run], usual: Result, steps: Sequence[str], is_whole: bool) -> Cell:
    """A failed check or a loss may come from any step, so no cell beside one says that there was no harm."""
    cell = cell_of(after(runs, steps), usual, is_whole=is_whole)
    if any(is_grave(one.harm) for one in whole(runs).shown):
        return cell._replace(statements=tuple(ALL_ANSWERED if one == NO_HARM else one for one in cell.statements))
    return cell


def _checks_cell(runs: Sequence[Run]) -> Cell:
    result, usual = at_the_end(runs), before_faults(runs).statements()
    own = [one for one in result.statements() if one not in usual or one.aspect == "cause"]
    is_kept = has_all_writes(runs) and not any(is_grave(one.harm) and one.harm.kind == "lost" for one in result.shown)
    return Cell(result, (*own, *_passed([run for _, run in runs]), *[Statement("no write lost", "fine")] * is_kept))


def _title(step: str, runs: Sequence[Summary]) -> str:
    """What a step did, if that was the same in all runs: `n1 crashed`. Otherwise its name."""
    timelines = (run.effects.timeline for run in runs if run.effects and run.effects.timeline)
    titles = {tuple(fault.title for fault in timeline.faults if fault.name == step) for timeline in timelines}
    if len(titles) == 1 and 0 < len(own := list(dict.fromkeys(*titles))) <= MOST_TITLES:
        return ", ".join(own)
    return step.replace("_", " ")
