"""The table of periods: a row for each period of any run, and a cell for each design.

Runs may have different schedules, so their steps are matched first. Two periods share a row if their steps match.
A `Match` has, by the index of each run, its own version of one step. A *column* is the index of a design.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache
from itertools import combinations
from math import inf
from statistics import median_low
from typing import NamedTuple

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.cells.matching import Match, matched_steps
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.periods.cell import Cell, cell_of
from splitbrain.experiments.results.periods.intervals import BEFORE_FAULTS, Step, Steps
from splitbrain.experiments.results.periods.reader import RunReader
from splitbrain.experiments.results.periods.rows import PeriodTable, Row
from splitbrain.experiments.results.periods.run import CountedRun, RunPeriod

MOST_ROWS = 12  # beyond these, periods are joined


class _Occurrence(NamedTuple):
    """One period of one run."""

    run_index: int
    steps: Steps  # by the keys of the matches
    spans: Sequence[Span]


def cells_of(rows: Iterable[Row], column: int) -> list[Cell]:
    """The cell of one design in each row. They hold its requests, so a caller takes one design at a time.

    Raises StoreError if a run was removed meanwhile.
    """
    copy_of = cache(CountedRun.unread)
    cells = []
    for row in rows:
        periods = [RunPeriod(copy_of(period.run), period.spans) for period in row.periods[column]]
        cells.append(cell_of(periods, is_usual_period=row.steps == BEFORE_FAULTS))
    return cells


def period_table(designs: Mapping[str, Sequence[Run]], calm: Sequence[Run] = ()) -> PeriodTable:
    """The table of some designs, each of which must have a run. Their calm runs are among them, or in `calm`."""
    table, counted = _without_rows(designs, calm)
    occurrences = []
    for index, run in enumerate(counted):
        if run:
            keys = _match_keys(index, table.matches)
            for steps, spans in run.spans_by_steps().items():
                occurrences.append(_Occurrence(index, _matched(steps, keys), spans))
    rows = _few_rows(table, counted, occurrences)
    rows += _rows_of_missing_steps(table, rows)
    return table._replace(rows=tuple(sorted(rows, key=lambda row: _begin_ms(table, row))))


def _few_rows(table: PeriodTable, counted: Sequence[CountedRun | None], occurrences: list[_Occurrence]) -> list[Row]:
    """Joins periods ever more coarsely, until at most `MOST_ROWS` are to be shown, or no coarser way is left."""
    joins: list[Callable[[Sequence[_Occurrence]], list[list[_Occurrence]]]] = [_by_steps, _by_faults, _by_newest_step]
    if _varies_with_seed(table, occurrences):  # then most periods would be of a few runs, and alike but for their order
        joins.remove(_by_steps)
    for join in joins:
        groups = join(occurrences)
        if len(groups) > 2 * MOST_ROWS + 1 and join is not joins[-1]:  # too many, even without the healed ones
            continue
        rows = [_row(table, counted, group) for group in groups]
        if len(rows) <= MOST_ROWS or len(rows) - _count_uneventful(table, rows) <= MOST_ROWS:
            break
    return rows


def _begun_by(key: str) -> Steps:
    return Steps(begun=frozenset([Step(key, "")]))


def _without_rows(
    designs: Mapping[str, Sequence[Run]], calm: Sequence[Run]
) -> tuple[PeriodTable, list[CountedRun | None]]:
    """A table that has no rows yet, and each of its runs if that has periods."""
    runs = [run for of_design in designs.values() for run in of_design]
    reader = RunReader([*runs, *calm])
    counted = [run.unread() if run else None for run in map(reader.read, runs)]
    matches = {str(number): match for number, match in enumerate(matched_steps(runs))}
    return PeriodTable(designs, (), matches, reader.unreadable), counted


def _count_uneventful(table: PeriodTable, rows: Sequence[Row]) -> int:
    """How many periods between faults are as usual for every design."""
    uneventful = [row for row in rows if row.is_between_faults]
    for column in range(len(table.designs)):
        cells = cells_of(uneventful, column)
        uneventful = [row for row, cell in zip(uneventful, cells, strict=True) if cell.is_as_usual]
    return len(uneventful)


def _varies_with_seed(table: PeriodTable, occurrences: Sequence[_Occurrence]) -> bool:
    """Whether the seeds of a design have the same steps in different periods, as under a random schedule."""
    periods_by_run: dict[int, set[Steps]] = {}
    for occurrence in occurrences:
        periods_by_run.setdefault(occurrence.run_index, set()).add(occurrence.steps)
    for column in range(len(table.designs)):
        by_seed = [periods_by_run[index] for index in table.run_indexes(column) if index in periods_by_run]
        if not all(periods <= other or other <= periods for periods, other in combinations(by_seed, 2)):
            return True
    return False


def _match_keys(run_index: int, matches: Mapping[str, Match]) -> dict[str, str]:
    """By the key of each of a run's steps, that of its match."""
    keys = {}
    for match_key, match in matches.items():
        if run_index in match:
            (step,) = match[run_index].row.steps
            keys[step.key] = match_key
    return keys


def _matched(steps: Steps, keys: Mapping[str, str]) -> Steps:
    """A run's steps, each under the key of its match."""

    def renamed(of_run: Iterable[Step]) -> frozenset[Step]:
        return frozenset(Step(keys[step.key], "", step.load_from_ns) for step in of_run)

    return Steps(renamed(steps.in_force), renamed(steps.begun), renamed(steps.healed))


def _grouped(occurrences: Iterable[_Occurrence], key: Callable[[Steps], object]) -> list[list[_Occurrence]]:
    """The time before the first fault always stays apart."""
    groups: dict[object, list[_Occurrence]] = {}
    for occurrence in occurrences:
        steps = occurrence.steps
        groups.setdefault(steps if steps == BEFORE_FAULTS else key(steps), []).append(occurrence)
    return list(groups.values())


def _by_steps(occurrences: Sequence[_Occurrence]) -> list[list[_Occurrence]]:
    """Each period by itself. Those of different runs share a row even if another heal began them."""
    groups: list[list[_Occurrence]] = []
    for group in _grouped(occurrences, lambda steps: steps):
        steps, runs = group[0].steps, {occurrence.run_index for occurrence in group}
        for other in reversed(groups):
            has_same_faults = steps.healed and other[0].steps.healed and steps.in_force == other[0].steps.in_force
            if has_same_faults and runs.isdisjoint(occurrence.run_index for occurrence in other):
                other += group
                break
        else:
            groups.append(group)
    return groups


def _by_faults(occurrences: Sequence[_Occurrence]) -> list[list[_Occurrence]]:
    """Joins the periods with the same faults in force, and the same momentary steps."""
    return _grouped(occurrences, lambda steps: steps.in_force | steps.begun)


def _by_newest_step(occurrences: Sequence[_Occurrence]) -> list[list[_Occurrence]]:
    """Joins the periods that one step began. Of several, or after a heal, it is the step that was last to set in."""
    first_ns: dict[str, int] = {}
    for occurrence in sorted(occurrences, key=lambda occurrence: occurrence.spans[0]):
        for step in occurrence.steps.begun:
            first_ns.setdefault(step.key, occurrence.spans[0].begin_ns)

    def newest_step(steps: Steps) -> str | None:
        keys = (step.key for step in steps.begun or steps.in_force)
        return max(keys, key=lambda key: (first_ns.get(key, 0), int(key)), default=None)

    return _grouped(occurrences, newest_step)


def _periods(
    table: PeriodTable, counted: Sequence[CountedRun | None], occurrences: Sequence[_Occurrence]
) -> tuple[list[RunPeriod], ...]:
    """For each design, the joined period of each of its runs that has any of these."""
    spans_by_run: dict[int, list[Span]] = {}
    for occurrence in occurrences:
        spans_by_run.setdefault(occurrence.run_index, []).extend(occurrence.spans)
    by_design = []
    for column in range(len(table.designs)):
        periods = []
        for index in table.run_indexes(column):
            if (run := counted[index]) and index in spans_by_run:
                periods.append(RunPeriod(run, spans_by_run[index]))
        by_design.append(periods)
    return tuple(by_design)


def _row(table: PeriodTable, counted: Sequence[CountedRun | None], occurrences: Sequence[_Occurrence]) -> Row:
    """The row of some periods has the steps that they all have. Different changes of load count as one step."""
    all_steps = [occurrence.steps for occurrence in occurrences]
    active = [steps.in_force | steps.begun for steps in all_steps]
    shared_keys = set.intersection(*({step.key for step in steps} for steps in active))
    begun = {step for steps in all_steps for step in steps.begun if step.key in shared_keys}
    in_force = {step for steps in all_steps for step in steps.in_force if step.key in shared_keys}
    healed = {step for steps in all_steps for step in steps.healed}
    has_others = any(step.key not in shared_keys for steps in active for step in steps)
    shared = Steps(frozenset(in_force), frozenset(begun), frozenset() if begun else frozenset(healed))
    return Row(shared, _periods(table, counted, occurrences), has_others)


def _rows_of_missing_steps(table: PeriodTable, rows: Sequence[Row]) -> list[Row]:
    """A row for each step that was not tested, unless it begins some row."""
    begun_keys = {step.key for row in rows for step in row.steps.begun}
    missing = []
    for key, match in table.matches.items():
        if key not in begun_keys and any(run_row.untested for run_row in match.values()):
            missing.append(Row(_begun_by(key), ((),) * len(table.designs)))
    return missing


def _begin_ms(table: PeriodTable, row: Row) -> float:
    """The median over the runs of a row's first beginning, or else of the time at which its step was due."""
    if row.steps == BEFORE_FAULTS:
        return -inf
    begins_ms = [period.spans[0].begin_ns / 1e6 for period in row.all_periods]
    if not begins_ms:
        begins_ms = [run_row.row.begin_ms for step in row.steps.begun for run_row in table.matches[step.key].values()]
    return median_low(begins_ms)
