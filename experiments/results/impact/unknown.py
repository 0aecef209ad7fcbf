"""Says where requests are too few to show that users were unharmed.

If a workload sent only two requests while a fault lasted, and both were answered, "no harm" would claim too much. It
gets an *unknown harm* instead: a `Harm` with `is_unknown`, and without a share.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import UserSet
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.measure.users.spans import clipped, length_ns, union
from splitbrain.experiments.results.harms.evidence.evidence import SLACK_NS, Evidence, Facts
from splitbrain.experiments.results.store.harms import Harm

LEAST_NS = 500_000_000  # a shorter outage or fault may well harm nobody
LEAST_IN_OUTAGE = 3  # the requests that show users to be unharmed during an outage of the cluster
LEAST_IN_FAULTS = 5  # and during the faults


class _RiskyTime(NamedTuple):
    """When a harm is to be expected."""

    fault: str  # the name of the step that would be blamed
    spans: Sequence[Span]
    least_requests: int  # so many requests in the spans show that their users were unharmed


def unknown_harms(evidence: Evidence, usual: Evidence, harms: Sequence[Harm]) -> Iterator[Harm]:
    """At most one unknown harm for each workload that has no harm yet, or only stale reads.

    It is for the first time that the workload can't judge: an outage of the cluster, or else the time of all faults.
    """
    facts = evidence.facts
    times = [time for time in _risky_times(facts) if length_ns(time.spans) >= LEAST_NS]
    harmed_workloads: set[str] = set()
    for harm in harms:
        if harm.kind != "stale":
            harmed_workloads.update(group.workload for group in harm.users)
    for users in facts.workloads():
        _, workload, function = facts.users[min(users)]
        if workload in harmed_workloads or function == DELIVERY:
            continue
        for time in times:
            if not _leaves_to_others(facts, workload, time) and _is_unknown(evidence, usual, users, time):
                yield _unknown_harm(facts, users, time)
                break


def _unknown_harm(facts: Facts, users: UserSet, time: _RiskyTime) -> Harm:
    return Harm(
        kind="failed",
        users=facts.groups(users),
        share=None,
        length_ms=length_ns(time.spans) / 1e6,
        spans_ms=tuple(span.in_ms for span in time.spans),
        cause=None,
        fault=time.fault,
        row=facts.turns.row_at(time.spans[0].begin_ns + SLACK_NS),
        is_unknown=True,
    )


def _risky_times(facts: Facts) -> Iterator[_RiskyTime]:
    """Each outage of the cluster, and then the time of all faults together, within the measured time."""

    def measured(spans: Iterable[Span]) -> list[Span]:
        return union(clipped(span, facts.span) for span in spans)

    for outage in facts.outages:
        yield _RiskyTime(outage.fault, measured(map(Span.from_ms, outage.spans_ms)), LEAST_IN_OUTAGE)
    if lasting := [fault for fault in facts.faults if facts.span.cut(*fault.span)]:
        yield _RiskyTime(lasting[0].step, measured([fault.span for fault in lasting]), LEAST_IN_FAULTS)


def _leaves_to_others(facts: Facts, workload: str, time: _RiskyTime) -> bool:
    """Whether a workload has a rate of 0 all this time, while another has not, and so can show the harm."""

    def is_idle(name: str) -> bool:
        idle = facts.idle_spans.get(name, ())
        return length_ns(union([*idle, *time.spans])) == length_ns(idle)

    return is_idle(workload) and not all(is_idle(group.workload) for group in facts.users)


def _is_unknown(evidence: Evidence, usual: Evidence, users: UserSet, time: _RiskyTime) -> bool:
    """Whether some users sent too little in a time, or sent nothing without faults to compare it with."""
    if not len(usual.requests.of(users)):
        return True
    sent = sum(evidence.requests.sizes[evidence.requests.of(users, span)].sum() for span in time.spans)
    # A closed loop always has requests waiting. If it sends few, it is slow, and its cells show that.
    return bool(sent < time.least_requests) and not evidence.facts.is_closed(users)
