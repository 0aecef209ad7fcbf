"""The harms that failed, refused, stale and slow requests make. Those of three times are kept apart:

- *start*: requests failed or were late before the cluster's first answer, as during the first election.
- *usual*: it came before the first fault, and there is no calm run. If there is one, its harms are the usual ones.
- any other harm is blamed on a step.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Facts
from splitbrain.experiments.results.harms.severity import worst_first
from splitbrain.experiments.results.impact import machine_lag
from splitbrain.experiments.results.impact.joining import joined
from splitbrain.experiments.results.impact.measure import harm_of
from splitbrain.experiments.results.impact.outage_parts import outage_parts
from splitbrain.experiments.results.impact.part import OF_OUTAGES, Part
from splitbrain.experiments.results.impact.period_parts import parts_of
from splitbrain.experiments.results.impact.unknown import unknown_harms
from splitbrain.experiments.results.periods.intervals import BEFORE_FAULTS
from splitbrain.experiments.results.periods.marks import Kind
from splitbrain.experiments.results.periods.run import CountedRun
from splitbrain.experiments.results.periods.usual import first_answer_ns
from splitbrain.experiments.results.store.harms import NO_ROW, AsUsual, Harm, Impact, Slot


class _Times(NamedTuple):
    """The measured time before the first fault, in two spans that may be empty."""

    start: Span  # until the cluster's first answer
    usual: Span


def harms_of_requests(plan: Plan, evidence: Evidence, usual: Evidence, calm: Evidence | None) -> Impact:
    """Beside a calm run, what exceeds it before the first fault is a harm too; slowness only if there is no fault."""
    run = CountedRun(plan, evidence.facts, lambda: evidence, lambda: calm, least_outage_ns=0)
    facts, times = run.facts, _times_of(run)
    as_usual, late_times, at_start, before_faults, under_faults = [], [], [], [], []
    for part in _all_parts(run, times):
        is_before_faults = part.felt_ns < times.usual.end_ns
        if part.is_usual:
            as_usual.append(part)
        elif machine_lag.is_due_to_lag(part):
            late_times.append(machine_lag.late_time_of(facts, part))
        elif is_before_faults and part.slot in OF_OUTAGES and part.span.begin_ns < times.start.end_ns:
            at_start.append(part)
        elif is_before_faults and (calm is None or (part.slot == "slow" and facts.faults)):
            before_faults.append(part)
        else:
            under_faults.append(part)

    def measured(parts: list[Part], within: Span, *, has_rows: bool = False) -> tuple[Harm, ...]:
        return worst_first(harm_of(run, harm, usual, within=within) for harm in joined(facts, parts, has_rows=has_rows))

    harms = measured(under_faults, facts.span, has_rows=True)
    return Impact(
        harms=(*harms, *(unknown_harms(run.evidence, usual, harms) if facts.faults or calm else ())),
        usual_harms=() if calm else measured(before_faults, times.usual),
        start_harms=measured(at_start, facts.span),
        as_usual=_counts_as_usual(facts, as_usual, disturbed_ns=times.usual.end_ns),
        machine_late=tuple(filter(None, late_times)),
    )


def _counts_as_usual(facts: Facts, parts: list[Part], *, disturbed_ns: int) -> tuple[AsUsual, ...]:
    """How many failed, refused and stale requests these usual parts have under each step."""
    counts: Counter[tuple[Slot, str, int]] = Counter()
    for part in parts:
        if part.felt_ns < disturbed_ns:
            fault, row = "", NO_ROW
        else:
            fault, row = facts.fault_before(part.felt_ns), facts.turns.row_in_force(part.felt_ns)
        if part.slot != "slow":
            counts[part.slot, fault, row] += part.marked.tally.hits
    return tuple(AsUsual(slot=slot, fault=fault, count=count, row=row) for (slot, fault, row), count in counts.items())


def _times_of(run: CountedRun) -> _Times:
    (begin_ns, end_ns), steps = run.intervals[0]
    disturbed_ns = end_ns if steps == BEFORE_FAULTS else begin_ns
    started_ns = min(max(begin_ns, first_answer_ns(run.evidence)), disturbed_ns)
    return _Times(start=Span(begin_ns, started_ns), usual=Span(started_ns, disturbed_ns))


def _all_parts(run: CountedRun, times: _Times) -> Iterator[Part]:
    """A slow start explains no stale read and no refusal. Beside a calm run, no answer before a fault is slow."""
    has_calm = run.calm is not None
    yield from outage_parts(run, started_ns=times.start.end_ns, disturbed_ns=times.usual.end_ns)
    yield from parts_of(run, [times.start], OF_OUTAGES, is_compared=False)
    early_slots: Sequence[Kind] = ["failed"] if has_calm and run.facts.faults else OF_OUTAGES
    yield from parts_of(run, [times.usual], early_slots, is_compared=has_calm)
    yield from parts_of(run, times, ["refused", "stale"], is_compared=has_calm)
    for steps, spans in run.spans_by_steps().items():
        if steps != BEFORE_FAULTS:
            yield from parts_of(run, spans, ["failed", "refused", "stale", "slow"], is_compared=True)
