"""The harms to a run's requests, which are those that the cells of its periods state. Three times are kept apart:

- *start*: requests failed or were slow before the cluster's first answer, as during the first election.
- *usual*: the period before the first step. If there is a calm run, its harms are the usual ones instead.
- any other harm belongs to the step that began its period.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TypeAlias

import numpy as np
from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.severity import worst_first
from splitbrain.experiments.results.impact import machine_lag
from splitbrain.experiments.results.impact.outages import outages_stated_in
from splitbrain.experiments.results.impact.stated import Stated, stated_in
from splitbrain.experiments.results.impact.unknown import unknown_harms
from splitbrain.experiments.results.periods.cell import cell_of
from splitbrain.experiments.results.periods.intervals import TOGETHER_NS
from splitbrain.experiments.results.periods.run import CountedRun, RunPeriod
from splitbrain.experiments.results.periods.usual import first_answer_ns
from splitbrain.experiments.results.store.harms import NO_ROW, AsUsual, Impact, Slot, SlowAnswers

_Counts: TypeAlias = Counter[tuple[Slot, str, int]]  # of requests, by their slot, fault and row


def harms_of_requests(plan: Plan, evidence: Evidence, usual: Evidence, calm: Evidence | None) -> Impact:
    """`usual` has the requests without faults."""
    run = CountedRun(plan, evidence.facts, lambda: evidence, lambda: calm)
    periods = [RunPeriod(run, spans) for spans in run.spans_by_steps().values()]
    # If nothing was injected, the run can still differ from its calm run.
    usual_periods = [] if periods[0].has_steps or (calm and not run.facts.faults) else periods[:1]
    before_steps, as_usual = _stated_in(usual_periods, is_usual_period=True)
    under_steps, as_usual_later = _stated_in(periods[len(usual_periods) :], is_usual_period=False)

    started_ns = first_answer_ns(evidence)
    start_harms, usual_harms, harms, late_times = [], [], [], []
    for stated in (*before_steps, *under_steps):
        fault, row = _step_of(stated.period)
        if machine_lag.is_due_to_lag(stated):
            late_times.append(machine_lag.late_time_of(stated, row))
        elif not stated.period.has_steps and _is_of_start(stated, started_ns):
            start_harms.append(stated.harm)
        elif stated.period not in usual_periods:
            harms.append(replace(stated.harm, fault=fault, row=row))
        elif calm is None:
            usual_harms.append(stated.harm)
        elif stated.harm.kind != "slow":
            as_usual[stated.harm.slot, fault, row] += stated.harm.count

    unknown = unknown_harms(evidence, usual, harms) if run.facts.faults or calm else ()
    return Impact(
        harms=(*worst_first(harms), *unknown),
        usual_harms=worst_first(usual_harms),
        start_harms=worst_first(start_harms),
        as_usual=tuple(_as_usual(as_usual + as_usual_later)),
        machine_late=tuple(filter(None, late_times)),
        slow_answers=tuple(_slow_answers([*before_steps, *under_steps])),
    )


def _stated_in(periods: Sequence[RunPeriod], *, is_usual_period: bool) -> tuple[list[Stated], _Counts]:
    """The harms that the cells of some periods state, and the failed, refused and stale requests that are usual."""
    stated = list(outages_stated_in(periods))
    as_usual: _Counts = Counter()
    for period in periods:
        cell = cell_of([period], is_usual_period=is_usual_period)
        stated += stated_in(cell, is_usual_period=is_usual_period)
        for share in cell.shares:
            if not share.is_harm and share.kind != "slow":
                as_usual[share.kind, *_step_of(period)] += share.requests
    return stated, as_usual


def _as_usual(counts: _Counts) -> Iterator[AsUsual]:
    for (slot, fault, row), count in counts.items():
        yield AsUsual(slot=slot, fault=fault, count=count, row=row)


def _step_of(period: RunPeriod) -> tuple[str, int]:
    """The name of the step that last began or ended as a period began, and the row of the step in force then."""
    if not period.has_steps:
        return "", NO_ROW
    facts, (begin_ns, end_ns) = period.run.facts, period.spans[0]
    at_ns = min(begin_ns + TOGETHER_NS, end_ns) - 1  # after all changes that began the period
    is_any_in_force = period.run.interval_at(at_ns).steps.in_force
    return facts.fault_before(at_ns), facts.turns.row_in_force(at_ns) if is_any_in_force else facts.turns.row_at(at_ns)


def _is_of_start(stated: Stated, started_ns: int) -> bool:
    """Whether a harm is over with the cluster's first answer. A slow start explains no stale read and no refusal."""
    harm = stated.harm
    if harm.is_total:
        return harm.spans_ms[-1][0] * 1e6 < started_ns
    return harm.slot in ("failed", "slow") and harm.count > 0 and bool(stated.requests.due_ns.max() < started_ns)


def _slow_answers(all_stated: Sequence[Stated]) -> Iterator[SlowAnswers]:
    """The limits of the slow answers of each group in each span of a harm."""
    for harm, _, _, answers in all_stated:
        if answers is None or not len(answers.due):
            continue
        later_begins_ms = [begin_ms for begin_ms, _ in harm.spans_ms[1:]]
        span_numbers = np.searchsorted(later_begins_ms, answers.counted_ns / 1e6, "right")
        keys = answers.groups * len(harm.spans_ms) + span_numbers
        order = keys.argsort(kind="stable")
        for indexes in np.split(order, np.flatnonzero(np.diff(keys[order])) + 1):
            alike = answers.at(indexes)
            yield SlowAnswers(
                group=int(alike.groups[0]),
                first_due_ns=int(alike.due_ns.min()),
                last_due_ns=int(alike.due_ns.max()),
                first_ended_ns=int(alike.ended_ns.min()),
                least_wait_ns=int(alike.waits_ns.min()),
            )
