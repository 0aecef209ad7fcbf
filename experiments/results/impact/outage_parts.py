"""The parts that are total outages. An outage goes on through all periods that it lasts."""

from collections.abc import Iterator

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.evidence import SLACK_NS
from splitbrain.experiments.results.impact.part import Part, beside_calm_run, compared, marked_of, workloads_of
from splitbrain.experiments.results.impact.slow_limits import usual_wait
from splitbrain.experiments.results.periods.latencies import slow_from_ns
from splitbrain.experiments.results.periods.marks import Kind, Users
from splitbrain.experiments.results.periods.requests import Requests
from splitbrain.experiments.results.periods.run import CountedRun, RunPeriod


def outage_parts(run: CountedRun, *, started_ns: int, disturbed_ns: int) -> Iterator[Part]:
    """A part for each outage. Only the first fault divides one, since its time before that is no harm of a fault."""
    for workload in workloads_of(run):
        numbers_by_span: dict[Span, list[int]] = {}
        for number, (group, span) in enumerate(run.outages):
            if run.facts.users[group] in workload:
                numbers_by_span.setdefault(span, []).append(number)

        for span, numbers in numbers_by_span.items():
            users = frozenset(run.facts.users[run.outages[number].group] for number in numbers)
            waiting = run.requests.where(np.isin(run.requests.outages, numbers))
            felt_ns = _felt_ns(run, span, waiting)
            if felt_ns < disturbed_ns < span.end_ns:
                is_early = waiting.counted_ns < disturbed_ns
                parts = [
                    _outage_part(run, users, Span(span.begin_ns, disturbed_ns), felt_ns, waiting.where(is_early)),
                    _outage_part(run, users, Span(disturbed_ns, span.end_ns), disturbed_ns, waiting.where(~is_early)),
                ]
            else:
                parts = [_outage_part(run, users, span, felt_ns, waiting)]

            for part in filter(lambda part: part.marked.counts.any(), parts):
                if part.felt_ns >= disturbed_ns or (run.calm and part.span.begin_ns >= started_ns):
                    yield part._replace(is_usual=True) if _is_usual_pause(part) else beside_calm_run(compared(part))
                elif part.slot == "failed" or part.marked.requests.late.any():
                    yield part


def _is_usual_pause(part: Part) -> bool:
    """Whether nothing failed in an outage, and its users wait about as long now and then without any fault."""
    usual_waits = [part.marked.period.run.usual.waits.get(group) for group in part.users]
    limit_ns = max((slow_from_ns(usual.p50_ns, usual) for usual in usual_waits if usual), default=0)
    return part.slot == "slow" and bool(part.marked.requests.waits_ns.max() < limit_ns)


def _felt_ns(run: CountedRun, outage: Span, waiting: Requests) -> int:
    """An outage begins with the last answer, a little before its fault. Users feel it when the next one is overdue."""
    overdue_ns = outage.begin_ns
    if len(waiting.due) and (usual := usual_wait(run, run.facts.users[waiting.groups[0]])):
        overdue_ns = max(overdue_ns, int(waiting.due_ns[0] + min(waiting.waits_ns[0], usual.p50_ns)))
    return min(overdue_ns + SLACK_NS, outage.end_ns - 1)


def _outage_part(run: CountedRun, users: Users, span: Span, felt_ns: int, waiting: Requests) -> Part:
    limits_ns = {group: slow_from_ns(usual.p50_ns if (usual := usual_wait(run, group)) else 0, None) for group in users}
    slot: Kind = "failed" if waiting.failed.any() else "slow"
    marked = marked_of(slot, RunPeriod(run, [span]), waiting, limits_ns)
    return Part(slot, users, span, felt_ns, marked, limits_ns, is_total=True)
