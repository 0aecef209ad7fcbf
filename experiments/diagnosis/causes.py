"""Traces slow operations to their cause: the resource that they waited for, and why it was held longer than before.

A wait for a shared resource (a worker, a lock, the processor) is not a cause by itself. It grows when more requests
need the resource, or when its holders keep it longer; then the cause is what they do meanwhile.
"""

from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Sequence
from functools import cached_property
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.diagnosis.evidence import Change, Evidence
from splitbrain.experiments.diagnosis.portions import CLIENTS, Place, Portion, Spent
from splitbrain.experiments.diagnosis.spike import Spike, surprise

SHARED = ("worker", "connection", "lock", "another request", "a flow", "free client")
"""Resources that one request holds while others wait, and keeps while it waits for something else."""
MORE = 1.3  # times as many requests, reads or calls: less may be chance
LONGER = 0.25  # of the earlier holding time; a smaller increase explains no queue
AS_WELL = 0.8  # of a spike's surprise: another start with this much is as plausible
PART = 0.05  # of the slow operations' additional time; smaller parts are ignored


Counts: TypeAlias = Callable[[Portion], bool]


class Growth(NamedTuple):
    """The time spent at a place during the spike and in calm time, per operation and per visit."""

    place: Place
    spike_ns: float  # per operation
    calm_ns: float
    spike_visits: float  # per operation
    calm_visits: float

    @property
    def more_ns(self) -> float:
        """The additional time per operation."""
        return self.spike_ns - self.calm_ns

    @property
    def visit_ns(self) -> tuple[float, float]:
        """How long one visit takes: in the spike, in calm time."""
        return self.spike_ns / (self.spike_visits or 1), self.calm_ns / (self.calm_visits or 1)


class Inquiry:
    """One spike, with the operations inside and outside it."""

    def __init__(self, evidence: Evidence, spike: Spike) -> None:
        self.evidence = evidence
        self.spike = spike
        counted = [one for one in evidence.operations if evidence.from_ns <= one.begin_ns < evidence.to_ns]
        self.counted = counted
        self.during = [one for one in counted if spike.begin_ns <= one.begin_ns <= spike.end_ns]
        self.calm = [one for one in counted if not spike.begin_ns <= one.begin_ns <= spike.end_ns]
        self.slow = [one for one in self.during if one.took_ns > spike.calm_p99_ns]

    @cached_property
    def excess(self) -> list[Growth]:
        """Where slow operations spend more time than operations did in calm time, most first."""
        return growths(self.slow, self.calm)

    @property
    def excess_ns(self) -> float:
        """The additional time of a slow operation."""
        return sum(growth.more_ns for growth in self.excess)

    def chain(self) -> list[Growth]:
        """The chain of waits: what slow operations waited for, what its holders waited for, and so on to the cause."""
        found = [self.excess[0]]
        while found[-1].place.what in SHARED:
            held = self._held_for(found[-1].place, {one.place for one in found})
            if held is None:
                break
            found.append(held)
        return found

    def _held_for(self, place: Place, known: set[Place]) -> Growth | None:
        """Where the holders of a resource spend more time than before; None if they don't hold it much longer."""
        holder = place.detail if place.what == "connection" else place.service

        def is_held(portion: Portion) -> bool:
            own = portion.place.what == place.what and portion.place.service == place.service
            return not own and (holder in portion.within or holder == CLIENTS)

        found = growths(self.during, self.calm, is_held)
        before_ns = sum(growth.calm_ns for growth in found)
        if not found or found[0].place in known or found[0].more_ns < LONGER * before_ns:
            return None
        return found[0]

    def queue_behind(self, place: Place) -> Growth | None:
        """The queue that forms because requests take longer at a place; None if that delays no other request."""
        for growth in self.excess:
            if growth.place.what in SHARED and growth.place.service == place.service:
                return growth if growth.more_ns >= PART * self.excess_ns else None
        return None

    def servers(self, place: Place) -> tuple[str, ...]:
        """The servers of a service at which its additional time is spent; () if that is all of them."""
        topology, more_ns = self.evidence.topology, defaultdict[int, float](float)
        for operations, sign in ((self.slow, 1), (self.calm, -1)):
            for one in operations:
                for portion in one.portions:
                    if portion.place == place:
                        more_ns[portion.node] += sign * (portion.end_ns - portion.begin_ns) / max(1, len(operations))
        most_ns = max(more_ns.values(), default=0)
        hit = tuple(sorted(node for node, time_ns in more_ns.items() if time_ns >= most_ns / 10))
        there = topology.services.get(place.service, ())
        return () if len(hit) >= len(there) else tuple(map(topology.name, hit))

    def end_of_slow_links(self) -> str:
        """The service that slow links have in common; of two, the one that is called."""
        more_ns, depth = Counter[str](), dict[str, int]()
        for growth in self.excess:
            if growth.place.what == "network":
                for end in (growth.place.service, growth.place.detail):
                    more_ns[end] += round(growth.more_ns) if end != CLIENTS else 0
        for one in self.slow:
            for portion in one.portions:
                depth.update({service: place for place, service in enumerate(portion.within)})
        most_ns = max(more_ns.values())
        return max((end for end in more_ns if more_ns[end] >= 0.9 * most_ns), key=lambda end: (depth.get(end, 0), end))

    # changes in load and in servers

    def requests(self, service: str) -> tuple[float, float]:
        """Requests per second to a service: in the spike, in calm time. Those of clients count for CLIENTS."""
        begins_ns = self.evidence.requests.get(service, ())
        if service == CLIENTS:
            begins_ns = [*(one.begin_ns for one in self.evidence.operations), *self.evidence.unanswered_ns]
        begin_ns, end_ns = self.spike.begin_ns, self.spike.end_ns
        during = sum(begin_ns <= time_ns <= end_ns for time_ns in begins_ns)
        counted = sum(self.evidence.from_ns <= time_ns < self.evidence.to_ns for time_ns in begins_ns)
        rest_ns = self.evidence.to_ns - self.evidence.from_ns - (end_ns - begin_ns)
        return during * 1e9 / max(1, end_ns - begin_ns), (counted - during) * 1e9 / max(1, rest_ns)

    def on_the_way(self) -> set[str]:
        """The services that slow operations passed through."""
        return {service for one in self.slow for portion in one.portions for service in portion.within}

    def changes(self) -> list[Change]:
        """The restarts of servers on the path of slow operations, at times when the spike may have begun."""
        way, service_of = self.on_the_way(), self.evidence.topology.service_of
        return [
            change
            for change in self.evidence.changes
            if service_of(change.node) in way and self.may_begin_at(change.time_ns)
        ]

    def may_begin_at(self, time_ns: int) -> bool:
        """Whether slow operations cluster about as clearly from this time on as from the start of the spike."""
        if time_ns >= self.spike.end_ns:
            return False
        begins_ns = [one.begin_ns for one in self.counted]
        slow = [one.took_ns > self.spike.limit_ns for one in self.counted]
        begin, end = bisect_left(begins_ns, time_ns), bisect_right(begins_ns, self.spike.end_ns)
        return surprise(slow, begin, end) >= AS_WELL * self.spike.surprise


def growths(spike: Sequence[Spent], calm: Sequence[Spent], counts: Counts = lambda _: True) -> list[Growth]:
    """The time per operation at each place, in two sets of operations; the largest difference first."""
    (spike_ns, spike_visits), (calm_ns, calm_visits) = (_spent(one, counts) for one in (spike, calm))
    found = [
        Growth(
            place,
            spike_ns[place] / max(1, len(spike)),
            calm_ns[place] / max(1, len(calm)),
            spike_visits[place] / max(1, len(spike)),
            calm_visits[place] / max(1, len(calm)),
        )
        for place in sorted(spike_ns | calm_ns)
    ]
    return sorted(found, key=lambda growth: -growth.more_ns)


def _spent(operations: Iterable[Spent], counts: Counts) -> tuple[Counter[Place], Counter[Place]]:
    times_ns, visits = Counter[Place](), Counter[Place]()
    for one in operations:
        for portion in one.portions:
            if counts(portion):
                times_ns[portion.place] += portion.end_ns - portion.begin_ns
                visits[portion.place] += 1
    return times_ns, visits
