"""Divides the measured time of a run at each beginning and end of a fault, and at each change of load."""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import pairwise
from math import inf
from typing import Literal, NamedTuple

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.evidence import Facts
from splitbrain.experiments.results.store.harms import LOAD_CHANGE

TOGETHER_NS = 150_000_000  # changes within this time begin one interval, so a shorter fault is momentary


class Step(NamedTuple):
    """A step of the schedule with all its repetitions, or one change of load."""

    key: str  # as in `InjectedStep`
    name: str
    load_from_ns: int | None = None  # when the load changed


class Steps(NamedTuple):
    """The steps of an interval. Intervals with equal steps are one period. Before the first fault, all are empty."""

    in_force: frozenset[Step] = frozenset()
    begun: frozenset[Step] = frozenset()  # as the interval began, with the momentary ones
    healed: frozenset[Step] = frozenset()  # likewise, but only if none began

    @property
    def has_fault(self) -> bool:
        """Whether a fault is in force, or a momentary one began the interval. A change of load is none."""
        return any(step.load_from_ns is None for step in self.in_force | self.begun)


BEFORE_FAULTS = Steps()


class Interval(NamedTuple):
    span: Span
    steps: Steps


class Load(NamedTuple):
    workload: str
    from_ns: int
    ops_s: float


class _Change(NamedTuple):
    at_ns: int
    kind: Literal["begin", "heal", "moment"]
    step: Step


def intervals_of(facts: Facts, plan: Plan) -> list[Interval]:
    """The intervals in order of time. They cover the measured time without a gap or an overlap."""
    begin_ns, end_ns = facts.span
    steps_by_begin_ns = {}
    injections: Counter[Step] = Counter()  # those in force
    all_changes = sorted((*_changes_of_faults(facts), *_changes_of_load(facts, plan)), key=lambda change: change.at_ns)
    for at_ns, changes in _together(all_changes, begin_ns).items():
        injections.update(change.step for change in changes if change.kind == "begin")
        injections.subtract(change.step for change in changes if change.kind == "heal")
        injections = +injections  # without the healed steps
        steps_by_begin_ns[at_ns] = _steps_after(changes, in_force=frozenset(injections))
    ends_ns = [*list(steps_by_begin_ns)[1:], end_ns]
    spans = map(Span, steps_by_begin_ns, ends_ns)
    return [Interval(span, steps) for span, steps in zip(spans, steps_by_begin_ns.values(), strict=True)]


def _changes_of_faults(facts: Facts) -> Iterator[_Change]:
    """In real time an injection or a heal takes a while, and counts from its beginning.

    A heal in the last TOGETHER_NS of the run begins no interval, and neither does a new load.
    """
    if not facts.faults:
        return
    for batch in facts.turns.batches:
        begin_ns = batch[0].span.begin_ns
        for fault in batch:
            step = Step(facts.turns.step_keys[fault], fault.step)
            if step.key == LOAD_CHANGE:
                continue
            planned = facts.planned.get(fault.label)
            heal_ns = fault.span.end_ns - (planned.heal_took_ns if planned else 0)
            if heal_ns - fault.span.begin_ns < TOGETHER_NS:
                yield _Change(begin_ns, "moment", step)
                continue
            yield _Change(begin_ns, "begin", step)
            if heal_ns < facts.span.end_ns - TOGETHER_NS:
                yield _Change(heal_ns, "heal", step)


def _changes_of_load(facts: Facts, plan: Plan) -> Iterator[_Change]:
    """The facts have only each workload's first change. What comes before the first of those is the run's start."""
    first_ns = min((fault.span.begin_ns for fault in facts.faults if fault.step == LOAD_CHANGE), default=inf)
    for at_ns in sorted({load.from_ns for load in later_loads(plan)}):
        if first_ns <= at_ns < facts.span.end_ns - TOGETHER_NS:
            yield _Change(at_ns, "moment", Step(LOAD_CHANGE, LOAD_CHANGE, load_from_ns=at_ns))


def later_loads(plan: Plan) -> Iterator[Load]:
    """Each phase of each workload whose rate differs from that of the phase before it."""
    for workload in plan.workloads:
        for (_, earlier_ops_s), (from_ns, ops_s) in pairwise(workload.phase_rates):
            if ops_s != earlier_ops_s:
                yield Load(workload.called, from_ns, ops_s)


def _together(changes: Sequence[_Change], begin_ns: int) -> dict[int, list[_Change]]:
    """The changes that begin each interval, by its beginning. All those of the warm-up begin the first."""
    by_begin_ns: dict[int, list[_Change]] = {begin_ns: []}
    for change in changes:
        if change.at_ns >= begin_ns + TOGETHER_NS:
            begin_ns = change.at_ns
        by_begin_ns.setdefault(begin_ns, []).append(change)
    return by_begin_ns


def _steps_after(changes: Sequence[_Change], *, in_force: frozenset[Step]) -> Steps:
    """A fault that began and ended within the warm-up counts as healed."""
    begun = {change.step for change in changes if change.kind == "begin" and change.step in in_force}
    begun |= {change.step for change in changes if change.kind == "moment"}
    if begun:
        return Steps(in_force, begun=frozenset(begun))
    return Steps(in_force, healed=frozenset(change.step for change in changes if change.kind == "heal"))
