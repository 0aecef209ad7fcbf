"""The outages of services: when one lacked a leader, enough replicas, or any server.

They come from the servers' record (`states.py`), so they don't depend on what clients sent or how long they waited.
Requests serve only as a cross-check: a time in which clients did get their answers is no outage.

A time without a leader is a *failover* if a fault began it and an election ended it. It is a *handover*, and no outage,
if it is short and no fault began it.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple, get_args

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import READS
from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.span import Span, measured
from splitbrain.experiments.measure.users.requests import OK, Requests, merged
from splitbrain.experiments.measure.users.spans import clipped
from splitbrain.experiments.results.harms.causes.calls import called_services, needed_services, shown_name
from splitbrain.experiments.results.harms.causes.conditions import Condition, Nodes
from splitbrain.experiments.results.harms.causes.states import ServiceState, states_of
from splitbrain.experiments.results.store.harms import Outage, OutageKind

SHORT_FAULT_NS = 2 * SECOND  # a failover includes the wait for servers that are back this soon
RECOVERY_NS = SECOND // 10  # a shorter recovery ends no outage, as when a leader resumes and is deposed at once
HANDOVER_NS = SECOND // 2  # enough for a vote between continents
HELD_FACTOR = 2  # an outage held up a request that took over so many times as long as any answered during it


class _Lack(NamedTuple):
    """A time in which a service lacked something, with its states."""

    before: ServiceState | None  # None if the run begins with the lack
    during: Sequence[ServiceState]  # with any brief recoveries
    after: ServiceState | None  # None if the run ends with it

    @property
    def span(self) -> Span:
        return Span(self.during[0].span.begin_ns, self.during[-1].span.end_ns)


def outages_of(plan: Plan, recording: Recording) -> tuple[Outage, ...]:
    """The outages in the measured time, in order, each with one span."""
    outages: list[Outage] = []
    for service in states_of(plan, recording):
        for kind in get_args(OutageKind):
            outages += _outages(plan, recording, service, kind)
    return tuple(sorted(outages, key=lambda outage: outage.spans_ms))


def _outages(plan: Plan, recording: Recording, service: str, kind: OutageKind) -> Iterator[Outage]:
    """A service's outages of one kind."""
    measured_span = measured(recording)
    for lack in _lacks(states_of(plan, recording)[service], kind):
        counts_from_ns = lack.span.begin_ns if lack.before else _first_election_outage_ns(lack.during, measured_span)
        begin_ns, end_ns = clipped(Span(counts_from_ns, lack.span.end_ns), measured_span)
        if begin_ns >= end_ns or (kind == "no_leader" and _is_handover(lack)):
            continue
        span = Span(_confirmed_begin_ns(plan, recording, service, lack.during[0], Span(begin_ns, end_ns)), end_ns)
        if span.length_ns <= 0:
            continue
        staying_leaders = _staying_leaders(lack) if kind == "no_leader" else ()
        yield Outage(
            kind=kind,
            length_ms=span.length_ns / 1e6,
            spans_ms=(span.in_ms,),
            service=shown_name(recording, service),
            is_failover=kind == "no_leader" and span == lack.span and _is_failover(lack),
            lasts_to_end=end_ns == measured_span.end_ns,
            is_of_some_keys=any(state.short_keys for state in lack.during),
            stalled_leaders=tuple(map(recording.topology.name, sorted(staying_leaders))),
        )


def _confirmed_begin_ns(plan: Plan, recording: Recording, service: str, first_state: ServiceState, span: Span) -> int:
    """When an outage began, given the answers that clients got in its span; the span's end if those disprove it."""
    is_stall = not first_state.condition.stalled.isdisjoint(recording.topology.services[service])
    requests = _affected_requests(plan, recording, service, span, with_indirect=is_stall)
    if not requests:
        return span.begin_ns
    answered_until_ns = _answered_until_ns(merged(requests), span)
    # A buffer may take writes for a while after a disk stalls, so such an outage begins when the answers stop. In any
    # other outage, early answers are those of other keys, and only answers up to its end disprove it.
    if is_stall or answered_until_ns == span.end_ns:
        return answered_until_ns
    return span.begin_ns


def _staying_leaders(lack: _Lack) -> Nodes:
    """The stalled leaders that kept their role throughout a time without a leader, and that nobody then replaced."""
    leaders = lack.during[0].stalled_leaders
    for state in lack.during:
        if "no_leader" in state.lacks:
            leaders &= state.stalled_leaders
    if lack.after:
        leaders &= lack.after.answering or frozenset()
    return leaders


def _affected_requests(
    plan: Plan, recording: Recording, service: str, span: Span, *, with_indirect: bool
) -> list[Requests]:
    """The requests that an outage would hit, by group. If clients write, an answered read does not disprove it."""
    table = table_of(recording)
    callers = set()
    for workload in {group.workload for group in table.requests}:
        services = needed_services(plan, recording, workload) if with_indirect else called_services(plan, workload)
        if service in services:
            callers.add(workload)
    in_span = {group: requests.due_in(span) for group, requests in table.requests.items() if group.workload in callers}
    writes = [requests for group, requests in in_span.items() if group.function not in READS]
    failed_reads = [requests.where(~requests.served) for group, requests in in_span.items() if group.function in READS]
    return writes + failed_reads if writes else list(in_span.values())


def _answered_until_ns(requests: Requests, span: Span) -> int:
    """Until when all requests that were due in a span got answers without waiting for its end."""
    is_ok = requests.served & (requests.outcomes == OK)
    is_answered_in_span = is_ok & (requests.ended_ns < span.end_ns)
    waits_ns = requests.ended_ns - requests.due_ns
    # The last requests end after the span even if nothing holds them up.
    is_held = ~requests.served | (waits_ns > HELD_FACTOR * waits_ns[is_answered_in_span].max(initial=0))
    if is_answered_in_span.any() and not is_held.any():
        return span.end_ns
    first_held_ns = requests.due_ns[is_held].min(initial=span.end_ns)
    is_earlier = is_answered_in_span & (requests.due_ns < first_held_ns)
    return int(requests.ended_ns[is_earlier].max(initial=span.begin_ns))


def _lacks(states: Sequence[ServiceState], kind: OutageKind) -> Iterator[_Lack]:
    """Each time in which a service lacked something."""
    times: list[slice] = []  # for each lack, the indexes of its states
    for index, state in enumerate(states):
        if kind not in state.lacks:
            continue
        if times and state.span.begin_ns - states[times[-1].stop - 1].span.end_ns < RECOVERY_NS:
            times[-1] = slice(times[-1].start, index + 1)
        else:
            times.append(slice(index, index + 1))
    for time in times:
        before = states[time.start - 1] if time.start > 0 else None
        after = states[time.stop] if time.stop < len(states) else None
        yield _Lack(before, states[time], after)


def _first_election_outage_ns(states: Sequence[ServiceState], span: Span) -> int:
    """From when a lack with which the run begins, as in the first election, counts as an outage.

    It counts from the start if it outlasts the measured `span`, and else from when a fault first hinders it. If none
    does, the result is its end, so that nothing of it counts.
    """
    end_ns = states[-1].span.end_ns
    if end_ns >= span.end_ns:
        return 0
    for state in states:
        if state.condition != Condition():
            return state.span.begin_ns
    return end_ns


def _is_handover(lack: _Lack) -> bool:
    """Whether connected servers changed their leader with one vote, as in a deploy."""
    before, during, after = lack
    if before is None or after is None:
        return False
    is_short = lack.span.length_ns < HANDOVER_NS
    has_new_fault = not before.condition.includes(during[0].condition)
    return is_short and not has_new_fault and not during[0].condition.cuts


def _is_failover(lack: _Lack) -> bool:
    """Whether a fault began a time without a leader, and an election ended it."""
    before, during, after = lack
    if before is None or after is None:
        return False
    begins_with_fault = not before.condition.includes(during[0].condition)
    ends_with_heal = not after.condition.includes(during[-1].condition)
    heals_ns = [now.span.begin_ns for then, now in pairwise(during) if not now.condition.includes(then.condition)]
    has_late_heal = any(heal_ns > lack.span.begin_ns + SHORT_FAULT_NS for heal_ns in heals_ns)
    return begins_with_fault and not ends_with_heal and not has_late_heal
