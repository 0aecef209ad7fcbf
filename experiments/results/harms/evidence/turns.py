"""Divides a run's time among the rows of its table: one row for each step, or for the steps that begin together.

A *step* is an entry of the schedule, and a *fault* is one injection of it. A fault is *in force* until it is healed.
A *batch* is the faults that began together.

A row's *turn* lasts from one of its batches until the next step begins, so a step that repeats has several turns. If a
row's faults are healed and an earlier fault is healed after them, that heal begins another turn of the earlier row.
For example, with a partition from 2 s to 9 s and a crash from 4 s to 6 s, the partition's row has the turn from 2 s
to 4 s, the crash's row that until 9 s, and the partition's row the rest.

In real time, injections and heals take a while, and users may feel either from its start. So a turn begins when its
injection or its heal begins, though a fault is in force until its heal has ended.
"""

from bisect import bisect_right
from collections import Counter, deque
from collections.abc import Mapping, Sequence
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.spans import union
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.results.harms.evidence.evidence import SLACK_NS, Planned
from splitbrain.experiments.results.store.harms import MOST_STEP_ROWS, NO_ROW, InjectedStep, StepRow

TOGETHER_NS = 10_000_000  # faults that begin within this time are one batch
PLANNED_TOGETHER_NS = 1_000_000_000  # the same for faults planned for one time, since one can hold up the next
MOST_LABELS = 50  # a timeline has the titles of no more faults than this

_Batch: TypeAlias = list[FaultSpan]


class Turn(NamedTuple):
    """A time that belongs to one row. It lasts until the next turn begins."""

    row: int  # counts from 1
    begin_ns: int
    is_of_heal: bool = False  # a heal began it, not an injection


class RowTurns:
    """The rows and the turns of one run."""

    def __init__(self, faults: Sequence[FaultSpan], planned: Mapping[str, Planned], end_ns: int) -> None:
        """`faults` are in order of time. `planned` has their places in the schedule, by their labels."""
        faults = [_with_command_as_moment(fault, planned.get(fault.label), end_ns) for fault in faults]
        self.step_keys = _step_keys(faults, planned)
        self.batches = _batches(faults, planned)
        self._batches_by_row = dict(enumerate(_grouped_into_rows(self.batches, self.step_keys), start=1))
        self.numbers = list(self._batches_by_row)  # of the rows

        self._in_force = {row: union(fault.span for fault in self.faults_of(row)) for row in self.numbers}
        self.all: list[Turn] = []  # in order of time
        for turn in self._possible_turns(_heal_lengths_ns(faults, planned), end_ns):
            if not self.all or self._takes_over(turn, self.all[-1]):
                self.all.append(turn)

    def row_at(self, at_ns: float) -> int:
        """The row of the turn at some time. Before the first fault, it is the first row; NO_ROW without faults."""
        if not self.all:
            return NO_ROW
        begun = bisect_right(self.all, at_ns, key=lambda turn: turn.begin_ns)
        return self.all[max(0, begun - 1)].row

    def row_in_force(self, at_ns: int) -> int:
        """The row of the turn at some time; but once that is healed, the newest row that is still in force, if any."""
        row = self.row_at(at_ns)
        if not self.is_healed(row, at_ns):
            return row
        in_force = [other for other in self.numbers if self.is_in_force(other, at_ns)]
        return max(in_force, key=lambda other: (self.last_in_force(other, at_ns), other), default=row)

    def faults_of(self, row: int) -> list[FaultSpan]:
        return [fault for batch in self._batches_by_row.get(row, ()) for fault in batch]

    def last_in_force(self, row: int, at_ns: int) -> Span | None:
        """The latest span in which a row's faults were in force, of those that have begun by some time.

        It is None if the faults are momentary, or have not begun.
        """
        return _last_begun(self._in_force.get(row, ()), at_ns)

    def is_in_force(self, row: int, at_ns: int) -> bool:
        span = self.last_in_force(row, at_ns)
        return span is not None and at_ns < span.end_ns

    def is_healed(self, row: int, at_ns: int) -> bool:
        """Whether a row's faults have ended. A momentary step, such as the removal of a server, is never healed."""
        span = self.last_in_force(row, at_ns)
        return span is not None and span.end_ns <= at_ns

    def rows(self) -> tuple[StepRow, ...]:
        """The rows as a summary stores them, in the order of their numbers."""
        spans_by_step = {}
        for key, faults in self._faults_by_step(list(self.step_keys)).items():
            spans_by_step[key] = union(fault.span for fault in faults)

        not_begun = deque(spans_by_step)  # in the order of their first beginnings, like the rows
        unfinished: list[str] = []  # the steps that have begun, and whose last fault is not yet healed
        rows = []
        for row, batches in self._batches_by_row.items():
            faults_by_step = self._faults_by_step(self.faults_of(row))
            begins_ns = [_begin_ns(batch) for batch in batches]
            while not_begun and spans_by_step[not_begun[0]][0].begin_ns <= begins_ns[0]:
                unfinished.append(not_begun.popleft())
            unfinished = [key for key in unfinished if spans_by_step[key][-1].end_ns > begins_ns[0]]
            # The step of another row counts as in force only if it was so whenever a batch of this row began.
            other_steps = [key for key in unfinished if key not in faults_by_step]
            in_force = [key for key in other_steps if _covers_all(spans_by_step[key], begins_ns)]
            steps = [_injected_step(key, faults) for key, faults in faults_by_step.items()]
            rows.append(StepRow(steps=tuple(steps), in_force=tuple(in_force), begin_ms=begins_ns[0] / 1e6))
        return tuple(rows)

    def _faults_by_step(self, faults: Sequence[FaultSpan]) -> dict[str, list[FaultSpan]]:
        faults_by_step: dict[str, list[FaultSpan]] = {}
        for fault in faults:
            faults_by_step.setdefault(self.step_keys[fault], []).append(fault)
        return faults_by_step

    def _possible_turns(self, heal_lengths_ns: Mapping[int, int], end_ns: int) -> list[Turn]:
        """A turn for each batch and each heal, in order. At the same time, heals come last."""
        turns = []
        for row, batches in self._batches_by_row.items():
            turns += [Turn(row, _begin_ns(batch)) for batch in batches]
            for injected_ns, healed_ns in self._in_force[row]:
                if injected_ns < healed_ns < end_ns:
                    turns.append(Turn(row, healed_ns - heal_lengths_ns.get(healed_ns, 0), is_of_heal=True))
        return sorted(turns, key=lambda turn: (turn.begin_ns, turn.is_of_heal))

    def _takes_over(self, turn: Turn, current: Turn) -> bool:
        """Whether a possible turn ends the current one. A heal does so only if the current row was healed before."""
        if turn.row == current.row:
            return False
        if turn.is_of_heal:
            return self.is_healed(current.row, turn.begin_ns - SLACK_NS)
        return True


def _with_command_as_moment(fault: FaultSpan, place: Planned | None, end_ns: int) -> FaultSpan:
    """Gives an operator's command that is never undone a length of 0, since it does not stay in force like a fault."""
    if place and place.is_command and fault.span.end_ns >= end_ns:
        return fault._replace(span=Span(fault.span.begin_ns, fault.span.begin_ns))
    return fault


def _heal_lengths_ns(faults: Sequence[FaultSpan], planned: Mapping[str, Planned]) -> dict[int, int]:
    """How long each heal took, by the time at which it ended."""
    return {fault.span.end_ns: planned[fault.label].heal_took_ns for fault in faults if fault.label in planned}


def _step_keys(faults: Sequence[FaultSpan], planned: Mapping[str, Planned]) -> dict[FaultSpan, str]:
    """For each fault, the key of its step, which the repetitions of that step share.

    If a schedule has too many steps for a table, all steps of one name count as repetitions of one.
    """
    keys = {}
    for fault in faults:
        place = planned.get(fault.label)
        keys[fault] = place.key if place and place.key else fault.step
    if len(set(keys.values())) > MOST_STEP_ROWS:
        return {fault: fault.step for fault in faults}
    return keys


def _batches(faults: Sequence[FaultSpan], planned: Mapping[str, Planned]) -> list[_Batch]:
    """Groups the faults that began together, in order of time."""

    def are_together(first: FaultSpan, later: FaultSpan) -> bool:
        apart_ns = later.span.begin_ns - first.span.begin_ns
        first_place = planned.get(first.label)
        later_place = planned.get(later.label)
        if first_place and later_place and first_place.at_ns == later_place.at_ns:
            return apart_ns <= PLANNED_TOGETHER_NS
        return apart_ns <= TOGETHER_NS

    batches: list[_Batch] = []
    for fault in faults:
        if batches and are_together(batches[-1][0], fault):
            batches[-1].append(fault)
        else:
            batches.append([fault])
    return batches


def _grouped_into_rows(batches: Sequence[_Batch], step_keys: Mapping[FaultSpan, str]) -> list[list[_Batch]]:
    """The batches of each row.

    Steps that repeat share one row if they ever begin together. A batch with a step that comes only once has its own.
    """
    steps_of_batches = [frozenset(step_keys[fault] for fault in batch) for batch in batches]
    batch_counts = Counter(key for steps in steps_of_batches for key in steps)

    def all_repeat(steps: frozenset[str]) -> bool:
        return all(batch_counts[key] > 1 for key in steps)

    # Each step starts alone in a row. A batch of repeating steps merges the rows of all its steps.
    row_steps_by_key = {key: frozenset([key]) for key in batch_counts}
    for steps in dict.fromkeys(steps_of_batches):
        if all_repeat(steps):
            merged = frozenset().union(*(row_steps_by_key[key] for key in steps))
            for key in merged:
                row_steps_by_key[key] = merged

    batches_by_row_steps: dict[frozenset[str], list[_Batch]] = {}
    for batch, steps in zip(batches, steps_of_batches, strict=True):
        any_key = min(steps)
        row_steps = row_steps_by_key[any_key] if all_repeat(steps) else steps
        batches_by_row_steps.setdefault(row_steps, []).append(batch)
    return list(batches_by_row_steps.values())


def _injected_step(key: str, faults: Sequence[FaultSpan]) -> InjectedStep:
    labels = tuple(fault.label for fault in faults[:MOST_LABELS])
    return InjectedStep(key, name=faults[0].step, labels=labels)


def _begin_ns(batch: _Batch) -> int:
    return batch[0].span.begin_ns


def _last_begun(spans: Sequence[Span], at_ns: int) -> Span | None:
    """The last of some ordered spans to have begun by a time; None if there is none, or if it is only a moment."""
    begun_count = bisect_right(spans, at_ns, key=lambda span: span.begin_ns)
    if begun_count == 0:
        return None
    span = spans[begun_count - 1]
    return span if span.length_ns > 0 else None


def _covers_all(spans: Sequence[Span], times_ns: Sequence[int]) -> bool:
    """Whether each of the times lies in one of some ordered spans, and not just before its end."""
    for at_ns in times_ns:
        span = _last_begun(spans, at_ns)
        if span is None or span.end_ns <= at_ns + SLACK_NS:
            return False
    return True
