"""Measures all of a cell's fragments of one kind together, so that one phrase can stand for any number of them.

There are at most two sums of a kind: that of the users who were harmed longest, and that of the others. One length for
both would make a short harm look long.

A *cell* is what one design suffered in one row of the table, and a *slot* is a kind of harm. For example, requests fail
in `eu` for 10 s. If they fail in `us` for 6.5 s, one sum covers both regions. If only for 5.5 s, each gets its own.
"""

from collections.abc import Iterator, Sequence
from itertools import product
from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.classes import classify
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Facts, UserSet
from splitbrain.experiments.results.harms.evidence.spans import length_ns, union
from splitbrain.experiments.results.harms.measure.harm import HarmMeasure
from splitbrain.experiments.results.harms.search.criteria import Criterion, Marked
from splitbrain.experiments.results.harms.search.fragment import Fragment
from splitbrain.experiments.results.store.harms import DELIVERY, Harm, Slot

AS_LONG = 0.6  # users who were harmed for this share of the longest time were harmed about as long
WITHIN_OUTAGES = 0.85  # lost throughput gets no sum if total outages last this share of its time, since they say it all
LEAST_NS = 200_000_000  # a shorter time shows no throughput
SLOTS: tuple[Slot, ...] = ("failed", "refused", "stale", "slow")


class _Sender(NamedTuple):
    """What is equal for groups that can share the first sum. All open loops can."""

    closed_loop: str | None  # the name of the workload, if it is a closed loop, since that has its own throughput
    is_delivery: bool  # deliveries are apart, since no client sends them


def sums_of(measure: HarmMeasure, fragments: Sequence[Fragment]) -> Iterator[Harm]:
    """The sums of a cell. Each pause, a time without answers that spans several fragments, is a sum of its own."""
    yield from (measure.harm(fragment) for fragment in fragments if fragment.is_pause)
    for slot in SLOTS:
        slot_fragments = [fragment for fragment in fragments if _adds_time(measure.evidence.facts, fragment, slot)]
        yield from _sums_of_slot(measure, slot, slot_fragments)


def _sums_of_slot(measure: HarmMeasure, slot: Slot, fragments: Sequence[Fragment]) -> Iterator[Harm]:
    """The sums of one kind. There are none if a single fragment says it all.

    A closed loop, whose clients wait for each answer, has its lost throughput as its slow sum, if it lost any. Even a
    single fragment gets that sum.
    """
    facts = measure.evidence.facts
    is_of_throughput = slot == "slow" and any(facts.is_closed(fragment.users) for fragment in fragments)
    if len(fragments) < 2 and not is_of_throughput:
        return
    for users in _by_length(facts, fragments):
        their_fragments = [fragment for fragment in fragments if fragment.users & users]
        if slot == "slow" and facts.is_closed(users):
            lost_throughput = _lost_throughput(measure, users, their_fragments)
            if lost_throughput:
                yield measure.harm(lost_throughput)
                continue
        counted = [fragment for fragment in their_fragments if _adds_requests(fragment, slot)]
        if counted:
            summed = _summed(measure.evidence, slot, users, counted)
            if len(summed.harmed):
                yield measure.harm(summed)


def _adds_requests(fragment: Fragment, slot: Slot) -> bool:
    """Whether a fragment's requests count in a slot's sum. Those that waited out a total outage don't."""
    return fragment.slot == slot and not fragment.is_pause and not (slot == "slow" and fragment.is_total)


def _adds_time(facts: Facts, fragment: Fragment, slot: Slot) -> bool:
    """Whether a slot's sum may cover a fragment's time. A closed loop's slow sum covers all that cost throughput."""
    if slot == "slow" and facts.is_closed(fragment.users):
        return fragment.slot != "stale"
    return _adds_requests(fragment, slot)


def _by_length(facts: Facts, fragments: Sequence[Fragment]) -> list[UserSet]:
    """The users who were harmed about as long as any, and then the others, if there are any."""
    everyone: UserSet = frozenset().union(*(fragment.users for fragment in fragments))
    lengths_ns = {group: length_ns(_time_of(group, fragments)) for group in sorted(everyone)}
    longest = max(lengths_ns, key=lengths_ns.__getitem__)
    peers = [group for group in range(len(facts.users)) if _sender(facts, group) == _sender(facts, longest)]
    least_ns = AS_LONG * lengths_ns[longest]
    harmed_long = [facts.users[group] for group in peers if lengths_ns.get(group, 0) >= least_ns]
    # Whole regions, workloads and functions have short names, which other sets of groups lack. So the readers in `eu`
    # and the writers in `us` are completed to the readers and writers in both.
    regions, workloads, functions = map(set, zip(*harmed_long, strict=True))
    nameable = set(product(regions, workloads, functions))
    main = frozenset(group for group in peers if facts.users[group] in nameable)
    return [users for users in (main, everyone - main) if users]


def _time_of(group: int, fragments: Sequence[Fragment]) -> list[Span]:
    """When one group of users was in any of some fragments."""
    theirs = (fragment for fragment in fragments if group in fragment.users)
    return union(span for fragment in theirs for span in fragment.spans)


def _sender(facts: Facts, group: int) -> _Sender:
    _, workload, function = facts.users[group]
    closed_loop = workload if facts.is_closed(frozenset([group])) else None
    return _Sender(closed_loop, is_delivery=function == DELIVERY)


def _lost_throughput(measure: HarmMeasure, users: UserSet, fragments: Sequence[Fragment]) -> Fragment | None:
    """The times at which a closed loop had less throughput; None if there are none beside its total outages."""
    summed = _summed(measure.evidence, "slow", users, fragments)
    low = measure.shortfalls.within(users, summed.spans)
    if length_ns(low) < LEAST_NS:
        return None
    outages = [fragment for fragment in fragments if fragment.is_total]
    least_unanswered_ns = min(length_ns(_time_of(group, outages)) for group in users)
    if least_unanswered_ns >= WITHIN_OUTAGES * length_ns(low):
        return None
    return summed._replace(spans=tuple(low))


def _summed(evidence: Evidence, slot: Slot, users: UserSet, fragments: Sequence[Fragment]) -> Fragment:
    """One fragment with the spans of several, and with those of their requests that are of these users."""
    classes = classify(evidence)
    # Any fresh answer may be in a slow fragment, since the search has lower limits than the workload's `late_margin`.
    counts = classes.slow + classes.fine if slot == "slow" else getattr(classes, slot)
    is_harmed = np.zeros(len(counts), bool)
    for fragment in fragments:
        if _adds_requests(fragment, slot):
            is_harmed[fragment.harmed] = True
    is_harmed &= np.isin(evidence.requests.users, list(users))
    marked = Marked(np.where(is_harmed, counts, 0), evidence.requests.sizes)
    first = min(fragments, key=lambda fragment: fragment.felt_ns)
    return first._replace(
        criterion=Criterion(slot, lambda _: marked),
        users=users,
        spans=tuple(union(span for fragment in fragments for span in fragment.spans)),
        harmed=np.flatnonzero(is_harmed),
        is_total=False,
    )
