"""Says at which time each request counts: when it was due, with one exception.

A request counts at the beginning of a fault if it was in flight and not yet late then, and failed or became late
afterwards. Otherwise the period before a fault would get its first victims. A request is *late* once it has waited for
its group's p99 before the first fault, or the p90 of all answers in the second before this one, whichever is more.
After half a second it is late in any case, or else a backlog would move to the next fault.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

import numpy as np

from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.measure.percentiles import weighted_percentile
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import Column, Indexes, Mask
from splitbrain.experiments.measure.users.outages import GroupOutage
from splitbrain.experiments.results.harms.chance import Tally
from splitbrain.experiments.results.harms.evidence.classes import classify
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.periods.intervals import Interval

NO_OUTAGE = -1
LATE_NS = 500 * MS  # the longest wait that an earlier fault can excuse
STALL_NS = 100 * MS  # no shorter wait is a stall


class Requests(NamedTuple):
    """Requests as columns of one length. In a very long run an index stands for several, as in `RequestColumns`."""

    groups: Column  # an index into `Facts.users`
    due_ns: Column
    counted_ns: Column
    waits_ns: Column
    lag_ns: Column  # how much of the wait the machine's lag can explain
    due: Column  # how many requests the index stands for
    failed: Column
    refused: Column
    answered: Column  # the others
    stale: Column  # of the answered ones
    late: Column  # of the answered ones, those beyond the workload's `late_margin`
    errors: Column  # an index into `Facts.errors`
    causes: Column  # an index into `Facts.causes`
    outages: Column  # the index of the first outage in which it waited, or NO_OUTAGE

    def where(self, is_chosen: Mask) -> Requests:
        return self.at(is_chosen.nonzero()[0])

    def at(self, indexes: Indexes) -> Requests:
        """Consecutive requests, as of a healthy period, share their memory with these."""
        are_consecutive = len(indexes) and (np.diff(indexes) == 1).all()
        chosen = slice(indexes[0], indexes[-1] + 1) if are_consecutive else indexes
        return Requests._make(column[chosen] for column in self)

    def is_during(self, span: Span) -> Mask:
        return np.asarray((span.begin_ns <= self.counted_ns) & (self.counted_ns < span.end_ns))

    def during(self, span: Span) -> Requests:
        return self.where(self.is_during(span))

    @property
    def ended_ns(self) -> Column:
        return self.due_ns + self.waits_ns

    @property
    def answers(self) -> Requests:
        return self.where(self.answered > 0)

    @property
    def responses(self) -> Requests:
        """The answers and the refusals. Either ends an outage."""
        return self.where(self.failed == 0)

    def slower_than(self, wait_ms: float) -> Tally:
        return Tally(int(self.due[self.waits_ns > wait_ms * MS].sum()), int(self.due.sum()))

    def least_p50_ns(self) -> float:
        """The median wait without the machine's lag."""
        return weighted_percentile(self.waits_ns - self.lag_ns, self.due, 500)

    def wait_ns(self, percent: int) -> float:
        """A percentile of the waits, by nearest rank. There must be a request."""
        return weighted_percentile(self.waits_ns, self.due, 10 * percent)


class Arrivals:
    """When some answers of a whole run arrived."""

    def __init__(self, times_ns: Column, counts: Column) -> None:
        order = times_ns.argsort()
        self._times_ns = times_ns[order]
        self._totals: Column = np.r_[0, counts[order].cumsum()]  # before each of those times, and after the last

    def counts_between(self, edges_ns: Column) -> Column:
        """How many arrived from each edge until just before the next."""
        return np.diff(self._totals[self._times_ns.searchsorted(edges_ns)])

    def count_in(self, span: Span) -> int:
        return int(self.counts_between(np.array(span))[0])


def concatenated(parts: Iterable[Requests]) -> Requests:
    """The requests of one or more parts."""
    return Requests._make(map(np.concatenate, zip(*parts, strict=True)))


def requests_as_due(evidence: Evidence) -> Requests:
    """All requests of some evidence, each counted when it was due."""
    columns, classes = evidence.requests, classify(evidence)
    return Requests(
        groups=columns.users,
        due_ns=columns.due_ns,
        counted_ns=columns.due_ns,
        waits_ns=columns.waits_ns,
        lag_ns=columns.lag_ns,
        due=columns.sizes,
        failed=classes.failed,
        refused=classes.refused,
        answered=classes.answered,
        stale=classes.stale,
        late=np.minimum(columns.late, classes.answered),
        errors=columns.errors,
        causes=columns.causes,
        outages=np.full(len(columns.users), NO_OUTAGE),
    )


def measured_requests(evidence: Evidence, intervals: Sequence[Interval], outages: Sequence[GroupOutage]) -> Requests:
    """The requests that were due in the measured time, each with the time at which it counts."""
    requests = requests_as_due(evidence)
    counted_ns = requests.due_ns.copy()
    for begin_ns, indexes in _under_way(evidence, requests, intervals):
        counted_ns[indexes] = begin_ns
    is_measured = requests.is_during(evidence.facts.span)  # these still count when they were due
    return requests._replace(counted_ns=counted_ns, outages=_first_outages(requests, outages)).where(is_measured)


def _first_outages(requests: Requests, outages: Sequence[GroupOutage]) -> Column:
    """For each request, the index of the first outage of its group in which it waited, or NO_OUTAGE."""
    first_outages = requests.outages.copy()
    due_ns = requests.due_ns
    waiting_until_ns = np.maximum(requests.ended_ns, due_ns + (requests.failed > 0))  # one may fail without any wait
    for group in sorted({outage.group for outage in outages}):
        numbers = np.array([number for number, outage in enumerate(outages) if outage.group == group])
        begins_ns, ends_ns = np.array([outages[number].span for number in numbers.tolist()]).T
        indexes = np.flatnonzero((requests.groups == group) & (due_ns < ends_ns[-1]))
        next_outages = ends_ns.searchsorted(due_ns[indexes], "right")
        is_met = waiting_until_ns[indexes] > begins_ns[next_outages]
        first_outages[indexes[is_met]] = numbers[next_outages[is_met]]
    return first_outages


def _under_way(evidence: Evidence, requests: Requests, intervals: Sequence[Interval]) -> Iterator[tuple[int, Column]]:
    """Each time at which a fault began, with the indexes of the requests that count at that time instead."""
    due_ns, ended_ns = evidence.requests.due_ns, evidence.requests.ended_ns
    begins_ns = [span.begin_ns for span, steps in intervals if any(step.load_from_ns is None for step in steps.begun)]
    if not begins_ns:
        return
    undisturbed = requests.where(evidence.ended_undisturbed() & (due_ns >= evidence.facts.span.begin_ns)).answers
    p99s_ns = np.zeros(len(evidence.facts.users))
    for group in np.flatnonzero(np.bincount(undisturbed.groups)):
        p99s_ns[group] = undisturbed.where(undisturbed.groups == group).wait_ns(99)

    by_arrival = np.flatnonzero(requests.answered)
    by_arrival = by_arrival[ended_ns[by_arrival].argsort()]
    arrivals_ns = ended_ns[by_arrival]
    for begin_ns in begins_ns:
        recent = by_arrival[slice(*arrivals_ns.searchsorted([begin_ns - SECOND, begin_ns], "right"))]
        p90_ns = weighted_percentile(requests.waits_ns[recent], requests.due[recent], 900) if len(recent) else 0
        expected_ns = np.maximum(p99s_ns, min(p90_ns, LATE_NS))
        nearby = np.arange(*due_ns.searchsorted([begin_ns - int(expected_ns.max(initial=0)), begin_ns]))
        late_from_ns = due_ns[nearby] + expected_ns[requests.groups[nearby]]
        is_in_time = begin_ns < np.minimum(late_from_ns, ended_ns[nearby])
        is_harmed = (requests.answered[nearby] == 0) | (ended_ns[nearby] > late_from_ns)
        yield begin_ns, nearby[is_in_time & is_harmed]
