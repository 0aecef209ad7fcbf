"""The requests that meet a criterion and belong to no harm yet. This is all the state that the search changes."""

from bisect import bisect_left, bisect_right
from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Indexes, Mask, UserSet
from splitbrain.experiments.results.harms.evidence.spans import union, without
from splitbrain.experiments.results.harms.search.criteria import Criterion, Marked
from splitbrain.experiments.results.harms.search.fragment import Fragment


class Taken(NamedTuple):
    """A fragment of harm that the search has found."""

    fragment: Fragment
    due: Span  # when its requests were due


class Remainder:
    """The requests that no harm has taken yet.

    A harm takes a span of its users' time, with all requests of its kind that were due in it. So none is in two harms.

    Attributes:
        marked: at each index, how many requests are still harmed, and how many could have been. `take`
            and `remove` set both counts to 0 in place, so whoever holds these arrays sees the change at once.
        taken: the fragments found so far, by this criterion and the earlier ones.
    """

    def __init__(self, evidence: Evidence, criterion: Criterion, is_searched: Mask, taken: list[Taken]) -> None:
        """`taken` has the fragments that earlier criteria have found."""
        self.criterion = criterion
        self.taken = list(taken)
        self._requests = evidence.requests
        harmed, judged = criterion.mark_for_search(evidence)
        self.marked = Marked(np.where(is_searched, harmed, 0), judged.copy())
        if criterion.slot == "slow":
            # Against a calm run, the time before the first fault is searched too, since every failed, refused or stale
            # request must be counted. Slow ones need not be, and no fault can have slowed these.
            self.marked.harmed[evidence.requests.ended_ns < (evidence.facts.disturbed_ns or 0)] = 0
        self._measured = evidence.facts.span
        # For each group of users, the spans that harms have taken: in order, and apart from each other.
        self._taken_times: list[list[Span]] = [[] for _ in evidence.facts.users]
        for fragment, due in taken:
            if fragment.excludes(criterion, fragment.users):
                self._occupy(fragment.users, due)

    def harmed(self, users: UserSet, span: Span) -> Indexes:
        """Some users' requests that were due in a span, and meet the criterion."""
        indexes = self._requests.of(users, span)
        return indexes[self.marked.harmed[indexes] > 0]

    def free_parts(self, users: UserSet, span: Span) -> list[Span]:
        """The parts of a span that no harm of any of these users has taken."""
        taken: set[Span] = set()
        for group in users:
            times = self._taken_times[group]
            taken.update(times[_overlapping(times, span)])
        return without(span, taken)

    def widened(self, users: UserSet, free: Span) -> Span:
        """A free span of some users, extended to their harms before and after it."""
        begin_ns, end_ns = self._measured
        for group in users:
            times = self._taken_times[group]
            following = _overlapping(times, free).stop
            if following > 0:
                begin_ns = max(begin_ns, times[following - 1].end_ns)
            if following < len(times):
                end_ns = min(end_ns, times[following].begin_ns)
        return Span(begin_ns, end_ns)

    def take(self, fragment: Fragment, due: Span) -> None:
        """Records a fragment, and unmarks all requests of its users that were due in a span."""
        self.taken.append(Taken(fragment, due))
        self._occupy(fragment.users, due)

    def remove(self, users: UserSet, span: Span) -> None:
        """Leaves the requests that were due in a span out of the further search. Unlike `take`, it takes no time."""
        indexes = self._requests.of(users, span)
        self.marked.harmed[indexes] = 0
        self.marked.judged[indexes] = 0

    def _occupy(self, users: UserSet, span: Span) -> None:
        """Removes the requests of a span, and keeps later harms of these users out of that time."""
        self.remove(users, span)
        for group in users:
            times = self._taken_times[group]
            overlapping = _overlapping(times, span)
            times[overlapping] = union([span, *times[overlapping]])


def _overlapping(times: list[Span], span: Span) -> slice:
    """The indexes of those of some ordered spans that overlap a span."""
    first = bisect_right(times, span.begin_ns, key=lambda time: time.end_ns)
    return slice(first, bisect_left(times, span.end_ns, key=lambda time: time.begin_ns))
