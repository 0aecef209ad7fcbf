"""Matches the steps of several runs, whose schedules may differ, so that a row has the same step in each.

For example, one design has the steps `kill` and `partition`, and another `kill`, `pause` and `partition`. The table has
three rows, and only the second design is in that of `pause`. A step's *key* identifies it within its schedule.
"""

from collections.abc import Callable, Mapping, Sequence
from math import inf
from statistics import median_low
from typing import NamedTuple, TypeAlias

from msgspec.structs import replace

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
    planned: Mapping[str, Step]  # by key, those steps themselves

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

    def with_steps(self, *steps: InjectedStep) -> RunRow:
        """The same row with these steps in place of its own."""
        return self._replace(row=replace(self.row, steps=steps))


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
    return _matched(list(map(_rows_of, runs)))


def matched_steps(runs: Sequence[Run]) -> list[Match]:
    """Like `matched_rows`, with a row of its own for each step, even if it began together with others."""
    return _matched(list(map(_single_steps_of, runs)))


def _matched(rows_by_run: Sequence[Sequence[RunRow]]) -> list[Match]:
    matches: list[Match] = []
    for index, unmatched in enumerate(rows_by_run):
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
    planned = steps_by_key(plan.chaos)
    schedule = {key: (step.label or step.name, step.settings) for key, step in planned.items()}
    stored = summary.impact.rows if summary.impact else ()
    rows = [RunRow(run, number, row, [], schedule, planned) for number, row in enumerate(stored, 1)]
    for record in summary.steps_called_untested:
        row = next((row for row in rows if row.keys & _keys_of(record, run)), None)
        if row is None:
            step = _step_of(record, plan.chaos)
            begin_ms = inf if record.at_ns is None else record.at_ns / 1e6  # without a time, it comes last
            row = RunRow(run, NO_ROW, StepRow(steps=(step,), begin_ms=begin_ms), [], schedule, planned)
            rows.append(row)
        row.untested.append(record)
    return rows


def _single_steps_of(run: Run) -> list[RunRow]:
    """A row for each step of a run, with the time of the step's first row, and the injections of all its rows."""
    by_key: dict[str, RunRow] = {}
    for run_row in _rows_of(run):
        for step in run_row.row.steps:
            untested = [record for record in run_row.untested if step.key in _keys_of(record, run)]
            first = by_key.get(step.key)
            if first is None:
                by_key[step.key] = run_row.with_steps(step)._replace(untested=untested)
            else:
                whole_step = step._replace(labels=first.row.steps[0].labels + step.labels)
                by_key[step.key] = first.with_steps(whole_step)
    return list(by_key.values())


def steps_by_key(steps: Sequence[Step], prefix: str = "") -> dict[str, Step]:
    """All steps, nested ones too, by the keys of `chaos.schedule.keyed`. Calling that would load a user's faults."""
    by_key = {}
    for index, step in enumerate(steps):
        key = step.key or f"{prefix}{index}"
        by_key[key] = step
        by_key |= steps_by_key(step.children, f"{key}.")
    return by_key


def _keys_of(record: StepRecord, run: Run) -> set[str]:
    """The keys that a record's step may have in a row. One that stands for all steps of a name has that as its key."""
    step = _step_of(record, run.plan.chaos)
    return {step.key, step.name}


def _step_of(record: StepRecord, steps: Sequence[Step]) -> InjectedStep:
    """The step at a record's place in the schedule, such as `2.0`. A record may have no place."""
    key, label = "", ""
    indexes = [int(index) for index in record.place.split(".") if index]
    for index in indexes:
        step = steps[index]
        key = step.key or f"{key}.{index}".lstrip(".")
        label = step.label
        steps = step.children
    return InjectedStep(key or record.fault, label or record.fault)
