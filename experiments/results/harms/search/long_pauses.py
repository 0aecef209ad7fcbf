"""Finds the long times without answers that no single fragment shows, since several share their requests.

A region can be without answers for ten seconds, while all users have failures at first, and then a short outage.
"""

from collections.abc import Iterator, Sequence

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.evidence import SLACK_NS, Evidence, Indexes, UserSet
from splitbrain.experiments.results.harms.evidence.spans import length_ns, union
from splitbrain.experiments.results.harms.search.arrivals import LONG_PAUSE_NS, Arrivals, are_failures_by_chance
from splitbrain.experiments.results.harms.search.fragment import Fragment
from splitbrain.experiments.results.harms.search.spared import by_function, by_region


def long_pauses(evidence: Evidence, fragments: Sequence[Fragment]) -> list[Fragment]:
    """The *pauses* of each workload, region and function: total outages whose requests other fragments count.

    The given fragments have their rows, and a pause takes the row of the one in which it began.
    """
    harms = [fragment for fragment in fragments if fragment.slot in ("failed", "slow")]
    outages = [fragment for fragment in harms if fragment.is_total]
    pauses: list[Fragment] = []
    for users in _nameable_users(evidence):
        harms_of_users = [fragment for fragment in harms if fragment.users & users]
        if not harms_of_users:
            continue
        for span in Arrivals(evidence, evidence.requests.sizes, users).long_pauses(evidence.facts.span):
            during = [fragment for fragment in harms_of_users if span.cut(*fragment.span)]
            if (
                not during
                or _is_known_outage(users, span, [*outages, *pauses])
                or _is_chance(evidence, users, span, during)
            ):
                continue
            pauses.append(_pause(users, span, _fragment_at_beginning(span, during)))
    return pauses


def _pause(users: UserSet, span: Span, first: Fragment) -> Fragment:
    """A pause with the criterion and the row of the fragment in which it began."""
    no_requests = first.harmed[:0]  # the other fragments count them
    # The last answer comes a little before the fault, and the pause must not seem to precede its fault.
    felt_ns = max(span.begin_ns + SLACK_NS, first.felt_ns)
    return first._replace(users=users, spans=(span,), harmed=no_requests, felt_ns=felt_ns, is_total=True)


def _nameable_users(evidence: Evidence) -> Iterator[UserSet]:
    """The sets of users that have a short name: each workload, and each of its regions and functions."""
    for users in evidence.facts.workloads():
        yield from dict.fromkeys((users, *by_region(evidence.facts, users), *by_function(evidence.facts, users)))


def _is_known_outage(users: UserSet, pause: Span, outages: Sequence[Fragment]) -> bool:
    """Whether known outages cover all but less than a second of a pause, for each of its users.

    They need not cover all of it, since fewer users always wait a little longer for their next answer than all do.
    """
    during = [outage for outage in outages if pause.cut(*outage.span)]
    for group in users:
        known = union(outage.span for outage in during if group in outage.users)
        covered_ns = max((pause.cut(*span) for span in known), default=0)
        if length_ns([pause]) - covered_ns >= LONG_PAUSE_NS:
            return False
    return True


def _is_chance(evidence: Evidence, users: UserSet, pause: Span, during: Sequence[Fragment]) -> bool:
    """Whether the failures around a pause explain those of its requests that are in no known outage."""
    partial = [fragment for fragment in during if fragment.slot == "failed" and not fragment.is_total]
    if not partial:
        return False
    outages = [fragment for fragment in during if fragment.is_total and users <= fragment.users]
    in_pause = evidence.requests.of(users, pause)
    unanswered = np.setdiff1d(in_pause, _indexes_in(evidence, outages))
    others = np.setdiff1d(_indexes_in(evidence, partial), in_pause)
    return are_failures_by_chance(evidence, users, unanswered, among=others)


def _indexes_in(evidence: Evidence, fragments: Sequence[Fragment]) -> Indexes:
    """The requests, harmed or not, that the users of some fragments had due in them."""
    indexes = [evidence.requests.of(fragment.users, span) for fragment in fragments for span in fragment.spans]
    return np.concatenate([np.zeros(0, np.intp), *indexes])


def _fragment_at_beginning(span: Span, during: Sequence[Fragment]) -> Fragment:
    """The fragment that has most of a pause's first second; of several, the newest. If none has, the oldest."""
    beginning = Span(span.begin_ns, span.begin_ns + LONG_PAUSE_NS)
    early = [fragment for fragment in during if 2 * beginning.cut(*fragment.span) >= LONG_PAUSE_NS]
    if early:
        return max(early, key=lambda fragment: fragment.felt_ns)
    return min(during, key=lambda fragment: fragment.felt_ns)
