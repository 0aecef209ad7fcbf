"""Matches the steps of several runs, whose schedules may differ, so that a row has the same step in each.

For example, one design has the steps `kill` and `partition`, and another `kill`, `pause` and `partition`. The table has
three rows, and only the second design is in that of `pause`. A step's *key* identifies it within its schedule.
"""

from collections.abc import Callable, Mapping, Sequence
from math import inf
from statistics import median_low
from typing import NamedTuple, TypeAlias

from splitbrain.chaos.schedule import Step
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.harms import NO_ROW, InjectedStep, StepRow
from splitbrain.experiments.results.store.summary import StepRecord


class RunRow(NamedTuple):
    """A row of one run's own table."""

    run: Run
    number: int  # NO_ROW if its step was never injected
    row: StepRow
    untested: list[StepRecord]  # those of its steps that tested nothing
    schedule: Mapping[str, tuple[str, object]]  # by key, the name and the settings of each step of its run

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(sorted(step.name for step in self.row.steps))

    @property
    def keys(self) -> frozenset[str]:
        return frozenset(step.key for step in self.row.steps)

    @property
    def begin_s(self) -> float:
        """Rounded, since real time adds a little."""
        return round(self.row.begin_ms / 1e3, 1)

    @property
    def written(self) -> list[tuple[str, object]]:
        """The names and the settings of its steps."""
        return [self.schedule.get(step.key, (step.name, None)) for step in self.row.steps]


Match: TypeAlias = dict[int, RunRow]  # by the index of the run; some runs may be missing

# What two rows may have in common, the surest first. Each is tried on all rows of a run before the next.
_LIKENESSES: tuple[Callable[[RunRow], object], ...] = (
    lambda row: (row.schedule, row.keys),  # the same steps of the same schedule, as in two seeds
    lambda row: (row.written, row.begin_s),
    lambda row: row.written,
    lambda row: (row.names, row.begin_s),
    lambda row: row.names,
    lambda row: row.begin_s,  # one design's crash stands beside another's pause
)


def matched_rows(runs: Sequence[Run]) -> list[Match]:
    """The rows of a table of all these runs, in order of time."""
    matches: list[Match] = []
    for index, run in enumerate(runs):
        unmatched = _rows_of(run)
        for likeness in _LIKENESSES:
            still_unmatched = []
            for row in unmatched:
                match = _match_for(row, index, matches, likeness)
                if match is None:
                    still_unmatched.append(row)
                else:
                    match[index] = row
            unmatched = still_unmatched
        matches += ({index: row} for row in unmatched)
    return sorted(matches, key=_median_begin_ms)


def _median_begin_ms(match: Match) -> float:
    return median_low(run_row.row.begin_ms for run_row in match.values())


def _match_for(
    row: RunRow, run_index: int, matches: Sequence[Match], likeness: Callable[[RunRow], object]
) -> Match | None:
    """The first match that has a row like this one, and none of its run yet."""
    wanted = likeness(row)
    for match in matches:
        if run_index in match or not any(likeness(other) == wanted for other in match.values()):
            continue
        # Different steps of one schedule never match, however alike they are.
        of_same_schedule = [other for other in match.values() if other.schedule == row.schedule]
        if all(other.keys & row.keys for other in of_same_schedule):
            return match
    return None


def _rows_of(run: Run) -> list[RunRow]:
    """A run's own rows. Each untested step is in the first row of its injections, or else in a row of its own."""
    plan, summary = run
    schedule = {key: (step.label or step.name, step.settings) for key, step in steps_by_key(plan.chaos).items()}
    stored = summary.impact.rows if summary.impact else ()
    rows = [RunRow(run, number, row, [], schedule) for number, row in enumerate(stored, 1)]
    for record in summary.steps_called_untested:
        step = _step_of(record, plan.chaos)
        # A row that stands for all steps of one name has that name as its key.
        row = next((row for row in rows if row.keys & {step.key, step.name}), None)
        if row is None:
            begin_ms = inf if record.at_ns is None else record.at_ns / 1e6  # without a time, it comes last
            row = RunRow(run, NO_ROW, StepRow(steps=(step,), begin_ms=begin_ms), [], schedule)
            rows.append(row)
        row.untested.append(record)
    return rows


def steps_by_key(steps: Sequence[Step], prefix: str = "") -> dict[str, Step]:
    """All steps, nested ones too, by the keys of `chaos.schedule.keyed`. Calling that would load a user's faults."""
    by_key = {}
    for index, step in enumerate(steps):
        key = step.key or f"{prefix}{index}"
        by_key[key] = step
        by_key |= steps_by_key(step.children, f"{key}.")
    return by_key


def _step_of(record: StepRecord, steps: Sequence[Step]) -> InjectedStep:
    """The step at a record's place in the schedule, such as `2.0`. The records of earlier releases have no place."""
    key, label = "", ""
    indexes = [int(index) for index in record.place.split(".") if index]
    for index in indexes:
        step = steps[index]
        key = step.key or f"{key}.{index}".lstrip(".")
        label = step.label
        steps = step.children
    return InjectedStep(key or record.fault, label or record.fault)
