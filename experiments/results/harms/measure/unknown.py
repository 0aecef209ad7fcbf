"""Says where requests are too few to show that users were unharmed."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.baseline import Baseline
from splitbrain.experiments.results.harms.evidence.evidence import SLACK_NS, Evidence, Facts, UserSet
from splitbrain.experiments.results.harms.evidence.spans import clipped, length_ns, union
from splitbrain.experiments.results.store.harms import DELIVERY, Harm

LEAST_NS = 500_000_000  # a shorter outage or fault may well harm nobody
LEAST_IN_OUTAGE = 3  # the requests that show users to be unharmed during an outage of the cluster
LEAST_IN_FAULTS = 5  # and during the faults
MOST_DISTURBED = 0.75  # of a run; otherwise its lower quartile shows the usual wait


class _Time(NamedTuple):
    """When a harm is to be expected."""

    fault: str
    spans: Sequence[Span]
    least_requests: int


def unknown_harms(evidence: Evidence, baseline: Baseline, harms: Sequence[Harm]) -> Iterator[Harm]:
    """An unknown harm for each unharmed workload that sent too little in an outage, under faults, or without."""
    facts = evidence.facts
    times = [time for time in _times(facts) if length_ns(time.spans) >= LEAST_NS]
    harmed_workloads: set[str] = set()
    for harm in harms:
        if harm.kind != "stale":
            harmed_workloads.update(group.workload for group in harm.users)
    for users in facts.workloads():
        _, workload, function = facts.users[min(users)]
        if workload in harmed_workloads or function == DELIVERY:
            continue
        for time in times:
            if not _leaves_to_others(facts, workload, time) and _is_unknown(evidence, baseline, users, time):
                yield _unknown_harm(facts, users, time)
                break


def _unknown_harm(facts: Facts, users: UserSet, time: _Time) -> Harm:
    return Harm(
        kind="failed",
        users=facts.groups(users),
        share=None,
        length_ms=length_ns(time.spans) / 1e6,
        spans_ms=tuple((begin_ns / 1e6, end_ns / 1e6) for begin_ns, end_ns in time.spans),
        cause=None,
        fault=time.fault,
        row=facts.turns.at(time.spans[0].begin_ns + SLACK_NS).row,
        is_unknown=True,
    )


def _times(facts: Facts) -> Iterator[_Time]:
    """Each outage of the cluster, and then the time of all faults together, within the measured time."""

    def measured(spans: Sequence[Span]) -> list[Span]:
        return union(clipped(span, facts.span) for span in spans)

    for outage in facts.outages:
        spans = [Span(round(begin_ms * 1e6), round(end_ms * 1e6)) for begin_ms, end_ms in outage.spans_ms]
        yield _Time(outage.fault, measured(spans), LEAST_IN_OUTAGE)
    if lasting := [fault for fault in facts.faults if facts.span.cut(*fault.span)]:
        yield _Time(lasting[0].step, measured([fault.span for fault in lasting]), LEAST_IN_FAULTS)


def _leaves_to_others(facts: Facts, workload: str, time: _Time) -> bool:
    """Whether a workload has a rate of 0 all this time, while another has not."""

    def is_idle(name: str) -> bool:
        idle = facts.idle_spans.get(name, ())
        return length_ns(union([*idle, *time.spans])) == length_ns(idle)

    return is_idle(workload) and not all(is_idle(group.workload) for group in facts.users)


def _is_unknown(evidence: Evidence, baseline: Baseline, users: UserSet, time: _Time) -> bool:
    """Whether some users sent too little in a time, or sent nothing without faults to compare it with."""
    usual = baseline.usual.requests
    if not len(usual.of(users)) and length_ns(time.spans) > MOST_DISTURBED * length_ns([evidence.facts.span]):
        return True
    sent = sum(evidence.requests.sizes[evidence.requests.of(users, span)].sum() for span in time.spans)
    return bool(sent < time.least_requests) and not evidence.facts.is_closed(users)
