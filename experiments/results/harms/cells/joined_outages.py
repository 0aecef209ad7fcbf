"""Sums up the total outages of a cell in at most two: for the users who went longest without answers, and for the next.

A *total outage* is a harm in which some users got no answer at all. A cell may cover many, with overlapping users and
times. A joined outage claims only the time in which all of its users were without answers.

For example, eu has no answers from 0 to 10 s, us from 0 to 9.5 s, and ap from 0 to 2 s. The first joined outage is that
of eu and us for 9.5 s, which is nearly all of eu's. The second is that of everyone for 2 s.
"""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.results.harms.measure.severity import severity
from splitbrain.experiments.results.store.harms import Harm, SpanMs, longest_span_ms
from splitbrain.experiments.results.store.timeline import UserGroup

NEARLY_AS_LONG = 0.9  # a downtime with this share of another's length may be stated in its place
KEPT_SPAN = 0.7  # further users may cut a downtime's longest span to this share of its length


class _Downtime(NamedTuple):
    """Some users, and the times in which none of them got an answer."""

    users: frozenset[UserGroup]
    spans_ms: Sequence[SpanMs]

    @property
    def length_ms(self) -> float:
        return sum(end_ms - begin_ms for begin_ms, end_ms in self.spans_ms)


def joined_outages(outages: Sequence[Harm]) -> tuple[Harm, ...]:
    """One or two outages that stand for all of these, the longer first. The second may include the first's users."""
    if len(outages) == 1:
        return tuple(outages)
    downtimes = _downtimes(outages)
    # Of downtimes that are about as long in all, an unbroken one is worse than one in many short spans.
    longest_ms = downtimes[0].length_ms
    about_longest = [downtime for downtime in downtimes if downtime.length_ms >= NEARLY_AS_LONG * longest_ms]
    first = _with_more_users(_with_longest_span(about_longest), downtimes)
    of_other_users = [downtime for downtime in downtimes if not downtime.users <= first.users]
    if not of_other_users:
        return (_as_harm(first, outages),)
    second = _with_more_users(_with_longest_span(of_other_users), downtimes)
    return _as_harm(first, outages), _as_harm(second, outages)


def _with_longest_span(downtimes: Sequence[_Downtime]) -> _Downtime:
    return max(downtimes, key=lambda downtime: longest_span_ms(downtime.spans_ms))


def _downtimes(outages: Sequence[Harm]) -> list[_Downtime]:
    """A downtime for each set of users who were without answers at the same times, the longest first."""
    spans_by_group: dict[UserGroup, list[SpanMs]] = {}
    for outage in outages:
        for group in outage.users:
            spans_by_group.setdefault(group, []).extend(outage.spans_ms)
    users_by_spans: dict[tuple[SpanMs, ...], set[UserGroup]] = {}
    for group in sorted(spans_by_group):
        users_by_spans.setdefault(_union(spans_by_group[group]), set()).add(group)
    downtimes = [_Downtime(frozenset(users), spans_ms) for spans_ms, users in users_by_spans.items()]
    return sorted(downtimes, key=lambda downtime: -downtime.length_ms)


def _with_more_users(downtime: _Downtime, others: Sequence[_Downtime]) -> _Downtime:
    """A downtime with all other users who share nearly all of it, shortened to the time that they share."""
    least_length_ms = NEARLY_AS_LONG * downtime.length_ms
    least_span_ms = KEPT_SPAN * longest_span_ms(downtime.spans_ms)
    widest = downtime
    for other in others:
        shared = _Downtime(widest.users | other.users, _overlaps(widest.spans_ms, other.spans_ms))
        if shared.length_ms >= least_length_ms and longest_span_ms(shared.spans_ms) >= least_span_ms:
            widest = shared
    return widest


def _as_harm(downtime: _Downtime, all_outages: Sequence[Harm]) -> Harm:
    """The harm of a downtime. Its other fields, such as the cause, are those of the worst outage that it overlaps."""
    outages = [
        outage
        for outage in all_outages
        if downtime.users.intersection(outage.users) and _overlaps(downtime.spans_ms, outage.spans_ms)
    ]
    # Like a single outage, it counts its failed requests if it has any. The other requests only waited.
    with_failures = [outage for outage in outages if outage.kind == "failed" and outage.count]
    counted = with_failures or outages
    count = sum(outage.count for outage in counted)
    unrecovered_users: set[UserGroup] = set()
    traffic_shares: dict[UserGroup, float] = {}
    for outage in outages:
        if outage.lasts_to_end:
            unrecovered_users.update(outage.users)
        for group in outage.users:  # only their sum is stored, so each group gets an equal part
            traffic_shares[group] = outage.traffic_share / len(outage.users)
    worst = max(outages, key=lambda outage: (outage.count > 0, severity(outage)))
    return replace(
        worst,
        kind=counted[0].kind,
        users=tuple(sorted(downtime.users)),
        spans_ms=tuple(downtime.spans_ms),
        length_ms=downtime.length_ms,
        count=count,
        waited=sum(outage.count + outage.waited for outage in outages) - count,
        traffic_share=sum(traffic_shares[group] for group in sorted(downtime.users)),
        lasts_to_end=downtime.users <= unrecovered_users,
        follows_heal=all(outage.follows_heal for outage in outages),
    )


def _union(spans_ms: Iterable[SpanMs]) -> tuple[SpanMs, ...]:
    """The time that some spans cover, in order."""
    joined: list[SpanMs] = []
    for begin_ms, end_ms in sorted(spans_ms):
        if joined:
            last_begin_ms, last_end_ms = joined[-1]
            if begin_ms <= last_end_ms:
                joined[-1] = (last_begin_ms, max(last_end_ms, end_ms))
                continue
        joined.append((begin_ms, end_ms))
    return tuple(joined)


def _overlaps(spans_ms: Sequence[SpanMs], others_ms: Sequence[SpanMs]) -> list[SpanMs]:
    """The times that both lists of spans cover."""
    overlaps_ms = []
    for begin_ms, end_ms in spans_ms:
        for other_begin_ms, other_end_ms in others_ms:
            if begin_ms < other_end_ms and other_begin_ms < end_ms:
                overlaps_ms.append((max(begin_ms, other_begin_ms), min(end_ms, other_end_ms)))
    return overlaps_ms
