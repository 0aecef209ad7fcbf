"""How much of each request's wait the machine's lag can explain, from what the hosts of a run on Ray have reported.

The record does not show which hosts a request needed, so it gets the lag of the host that had most during its wait.

A host reports *samples*: intervals, each with the lag in it. A *stall* is a sample that is mostly lag, so that the
host hardly ran. Unlike the stalls of `causes/`, it has nothing to do with disks or faults.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby, pairwise

import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from splitbrain.cluster.fabric import LONGEST_SLEEP_NS
from splitbrain.cluster.journal import HostLag
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metrics.phases import phases_in
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import Column, RequestColumns
from splitbrain.experiments.measure.users.spans import covered_ns, union, without
from splitbrain.experiments.results.harms.causes.states import ServiceState, states_of
from splitbrain.experiments.results.harms.evidence.evidence import SLACK_NS, Evidence
from splitbrain.experiments.results.harms.evidence.lag_effect import lag_factors, lag_margin_ns, nears_timeout
from splitbrain.experiments.results.store.harms import Outage
from splitbrain.experiments.results.store.lag import WAKE_UPS

Samples = NDArray[np.int64]  # (samples, 3), in order: a begin, an end and the lag between them, in ns

STALL_NS = 50_000_000  # a third of Raft's shortest election timeout; a shorter lag makes no timeout expire
LEAST_FAILING_LAG_NS = STALL_NS // 2  # less lag than this explains no failure
ELECTION_NS = 1_000_000_000  # enough for a few split votes


def with_lag(evidence: Evidence, plan: Plan, recording: Recording, metrics: Mapping[str, float]) -> Evidence:
    """The evidence with each request's `lag_ns` and its effect, and without the outages that a stall has begun."""
    hosts = _samples_by_host(recording)
    if not hosts or not len(evidence.requests.sizes):
        return evidence
    before_wait = before_final_wait(recording)
    stalls = union(stall for samples in hosts for stall in _stalls(samples))
    services = states_of(plan, before_wait).values()
    elections = union(span for states in services for span in _elections_after(stalls, states))
    requests = evidence.requests._replace(lag_ns=_lag_of_requests(evidence, hosts, stalls=stalls, elections=elections))
    facts = replace(
        evidence.facts,
        outages=tuple(outage for outage in evidence.facts.outages if not _begins_in(elections, outage)),
        lag_factors=lag_factors(Evidence(evidence.facts, requests), metrics, phases_in(before_wait)),
        lag_margin_ms=lag_margin_ns(requests, stalls, elections) / 1e6,
        lag_nears_timeout=nears_timeout(plan, metrics),
    )
    return Evidence(facts, requests)


def _lag_of_requests(
    evidence: Evidence, hosts: Sequence[Samples], *, stalls: Sequence[Span], elections: Sequence[Span]
) -> Column:
    """The lag of each request. Each of the rules below overrides those before it."""
    facts, requests = evidence
    lag_ns = np.max([_lag_during(samples, requests) for samples in hosts], axis=0)
    # A failure needs a timeout, the request's own or one that a stall has made expire.
    has_failed = (requests.answered < requests.sizes) | (evidence.refusals() > 0)
    lag_ns[has_failed & (lag_ns < LEAST_FAILING_LAG_NS)] = 0
    # All of a wait that lay in a stall counts as lag.
    lag_ns = np.maximum(lag_ns, _time_in(stalls, requests))
    # If a fault explains a request's wait, the lag is not blamed for it.
    is_of_fault = np.array([cause is not None and cause.kind != "saturated" for cause in facts.causes])
    lag_ns[is_of_fault[requests.causes]] = 0
    # If a request met an election that a stall caused, its whole wait counts.
    return np.where(_time_in(elections, requests) > 0, requests.waits_ns, lag_ns)


def _samples_by_host(recording: Recording) -> list[Samples]:
    samples: dict[str, list[tuple[int, int, int]]] = defaultdict(list)
    for observed in of_kinds(recording.events, HostLag):
        assert isinstance(observed.event, HostLag)
        for begin_ns, end_ns, lag_ns in observed.event.samples:
            samples[observed.event.host].append((observed.time_ns + begin_ns, observed.time_ns + end_ns, lag_ns))
    return [np.array(sorted(host_samples), np.int64) for host_samples in samples.values()]


def _lag_during(samples: Samples, requests: RequestColumns) -> Column:
    """One host's lag during each request's wait. It may lie anywhere in its sample, so as much counts as fits."""
    begins_ns, ends_ns, lags_ns = samples.T
    firsts = ends_ns.searchsorted(requests.due_ns, "right")
    stops = begins_ns.searchsorted(requests.ended_ns)
    lag_ns = np.zeros(len(firsts), np.int64)
    for index in np.flatnonzero(firsts < stops).tolist():
        during = slice(firsts[index], stops[index])
        overlap_begins_ns = begins_ns[during].clip(min=requests.due_ns[index])
        overlap_ends_ns = ends_ns[during].clip(max=requests.ended_ns[index])
        parts_ns = np.minimum(overlap_ends_ns - overlap_begins_ns, lags_ns[during])
        lag_ns[index] = _lag_of_wait(parts_ns, wait_ns=requests.ended_ns[index] - requests.due_ns[index])
    return lag_ns


def _lag_of_wait(parts_ns: Column, *, wait_ns: int) -> int:
    """How much of a host's lag, which came in these parts, delayed a request that waited so long.

    However long a request takes, it needs the host to wake up only WAKE_UPS times. One of these is taken to be the
    latest, and the others to be as late as the host's wake-ups were on average.
    """
    total_ns = int(parts_ns.sum())
    all_wake_ups = len(parts_ns) + (wait_ns - total_ns) // LONGEST_SLEEP_NS
    return min(total_ns, int(parts_ns.max()) + (WAKE_UPS - 1) * total_ns // all_wake_ups)


def _stalls(samples: Samples) -> Iterator[Span]:
    """The samples that are at least half lag. Each is extended by its lag, which the host needs to catch up.

    A sample from 0 to 100 ms with 60 ms of lag is a stall from 0 to 160 ms.
    """
    _, _, lags_ns = samples.T
    for begin_ns, end_ns, lag_ns in samples[lags_ns >= STALL_NS].tolist():
        if 2 * lag_ns >= end_ns - begin_ns:
            yield Span(begin_ns, end_ns + lag_ns)


def _elections_after(stalls: Sequence[Span], states: Sequence[ServiceState]) -> Iterator[Span]:
    """The times without a leader that began with a stall, that no fault explains, and that ended soon after one."""
    recoveries = [Span(stall.begin_ns, stall.end_ns + ELECTION_NS) for stall in stalls]
    periods = [list(period) for _, period in groupby(states, key=lambda state: "no_leader" in state.lacks)]
    for before, during in pairwise(periods):
        if "no_leader" not in during[0].lacks:
            continue
        span = Span(during[0].span.begin_ns, during[-1].span.end_ns)
        is_undisturbed = all(before[-1].condition.includes(state.condition) for state in during)
        follows_stall = any(stall.begin_ns <= span.begin_ns < stall.end_ns + SLACK_NS for stall in stalls)
        if is_undisturbed and follows_stall and not without(span, recoveries):
            yield span


def _time_in(spans: Sequence[Span], requests: RequestColumns) -> Column:
    """How much of each request's wait lay in some spans, which are in order and apart."""
    return np.asarray(np.rint(covered_ns(spans, requests.due_ns, requests.ended_ns)), np.int64)


def _begins_in(spans: Sequence[Span], outage: Outage) -> bool:
    begin_ns, _ = Span.from_ms(outage.spans_ms[0])
    return any(span.begin_ns <= begin_ns < span.end_ns for span in spans)
