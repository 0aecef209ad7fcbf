"""Compares a spike with calm time: where operations wait longer, which devices are slower, which load has risen."""

from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import cached_property
from itertools import accumulate
from math import sqrt
from operator import attrgetter
from statistics import fmean
from typing import NamedTuple, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.experiments.diagnosis.evidence import Arrival, Device, Evidence
from splitbrain.experiments.diagnosis.portions import Place, Portion, Spent
from splitbrain.experiments.diagnosis.spike import Spike, surprise_of
from splitbrain.experiments.exporters.causes import Message

MORE = 1.3  # times as many requests: fewer explain no spike
SLOWER = 1.15  # times as long a use of a device; near its capacity that is enough for a queue
SIGMAS = 4.0  # standard errors: a smaller rise may be chance
AS_WELL = 0.8  # of a spike's surprise: another start with this much is as plausible
STEADY = 0.6  # the lower quartile as a share of the upper one: the times in a queue vary more

Counts: TypeAlias = Callable[[Portion], bool]
Ends: TypeAlias = tuple[NodeId, NodeId]
"""The ends of a link, or a node twice."""


class Growth(NamedTuple):
    """The time spent at a place during the spike and in calm time, per operation."""

    place: Place
    spike_ns: float
    calm_ns: float
    spike_visits: float
    calm_visits: float
    at: dict[Ends, float]  # the additional time, where there is any
    of: str  # the operations of the spike that it is about, in words

    @property
    def more_ns(self) -> float:
        """The additional time per operation."""
        return self.spike_ns - self.calm_ns

    @property
    def visit_ns(self) -> tuple[float, float]:
        """How long one visit takes: in the spike, in calm time."""
        return self.spike_ns / (self.spike_visits or 1), self.calm_ns / (self.calm_visits or 1)

    @property
    def nodes(self) -> tuple[NodeId, ...]:
        """The nodes at which a fair part of the additional time is spent."""
        most_ns = max(self.at.values(), default=0)
        return tuple(sorted({node for (node, _), time_ns in self.at.items() if time_ns >= most_ns / 10}))


class Rise(NamedTuple):
    """A rate per second or a mean time in ns, from the spike's begin until some time, and in calm time."""

    now: float
    before: float
    until_ns: int
    steady: bool = True  # whether the long times are about equal

    @property
    def times(self) -> float:
        """How many times as high it is."""
        return self.now / max(self.before, 1e-9)


class SpikeInquiry:
    """One spike, with the operations inside and outside it."""

    def __init__(self, evidence: Evidence, spike: Spike) -> None:
        self.evidence = evidence
        self.spike = spike
        self.counted = [one for one in evidence.operations if evidence.from_ns <= one.begin_ns < evidence.to_ns]
        self.during = [one for one in self.counted if spike.begin_ns <= one.begin_ns <= spike.end_ns]
        self.calm = [one for one in self.counted if spike.is_calm(one.begin_ns)]
        self.slow = [one for one in self.during if one.took_ns > spike.calm_p99_ns]
        self.last_ns = max(one.end_ns for one in self.slow)
        self._slowdowns: dict[Device, Rise | None] = {}

    @cached_property
    def excess(self) -> list[Growth]:
        """Where slow operations spend more time than operations did in calm time, most first."""
        return growths(self.slow, self.calm, of="a slow operation")

    @cached_property
    def excess_ns(self) -> float:
        """How much longer a slow operation takes than a calm one, on average."""
        return fmean(one.took_ns for one in self.slow) - fmean(one.took_ns for one in self.calm)

    def slowdown(self, device: Device) -> Rise | None:
        """The mean time of a device's uses, if they take clearly longer than those of the same kinds in calm time."""
        if device not in self._slowdowns:
            self._slowdowns[device] = self._slowdown(device)
        return self._slowdowns[device]

    def _slowdown(self, device: Device) -> Rise | None:
        uses, calm = self.evidence.uses.get(device, ()), defaultdict[tuple[str, int], list[int]](list)
        for use in uses:
            if self._is_calm(use.time_ns) and not self.spike.begin_ns <= use.time_ns <= self.last_ns:
                calm[use.kind].append(use.took_ns)
        if not calm and device[0] == "disk write" and not self.evidence.syncs_take_time:
            calm["", 0].append(0)
        if not calm:
            return None
        usual_ns = {kind: fmean(times_ns) for kind, times_ns in calm.items()}
        deviation_ns = sqrt(fmean((one - usual_ns[kind]) ** 2 for kind, times_ns in calm.items() for one in times_ns))
        for until_ns in self._ends_ns(self.last_ns):
            every = [use for use in uses if self.spike.begin_ns - use.took_ns <= use.time_ns <= until_ns]
            now = [use for use in every if use.kind in calm]
            if not now:
                continue
            now_ns, before_ns = fmean(use.took_ns for use in now), fmean(usual_ns[use.kind] for use in now)
            if now_ns > max(SLOWER * before_ns, before_ns + SIGMAS * deviation_ns / sqrt(len(now))):
                long_ns = sorted(use.took_ns for use in now if use.took_ns > SLOWER * usual_ns[use.kind])
                steady = long_ns[len(long_ns) // 4] >= STEADY * long_ns[len(long_ns) * 3 // 4]
                calm_ns = fmean(one for times_ns in calm.values() for one in times_ns)
                return Rise(fmean(use.took_ns for use in every), calm_ns, until_ns, steady)
        return None

    @cached_property
    def depths(self) -> dict[str, int]:
        """How many calls away from the clients each service is; those off the path of operations come last."""
        paths = sorted({portion.within for one in self.during for portion in one.portions})
        found = {service: depth for path in paths for depth, service in enumerate(path)}
        return dict.fromkeys(self.evidence.topology.services, len(found)) | found

    @cached_property
    def losses(self) -> dict[Ends, Sequence[Message]]:
        """The messages of each link from its first loss in the spike to its last."""
        sent, lost = defaultdict[Ends, list[Message]](list), dict[Ends, int]()
        for one in self.evidence.messages:
            link = one.source, one.target
            if self.spike.begin_ns <= one.left_ns <= self.last_ns and (one.due_ns is None or link in lost):
                sent[link].append(one)
                if one.due_ns is None:
                    lost[link] = len(sent[link])
        return {link: sorted(sent[link][:count], key=lambda one: one.left_ns) for link, count in lost.items()}

    @cached_property
    def of_clients(self) -> list[Arrival]:
        """The starts of operations."""
        return [Arrival(one.begin_ns, one.key) for one in self.counted]

    def at(self, nodes: Iterable[NodeId]) -> list[Arrival]:
        """The requests to some servers."""
        return [one for node in nodes for one in self.evidence.arrivals.get(node, ())]

    def rate(self, arrivals: Collection[Arrival], until_ns: int) -> Rise:
        """The rate of some requests."""
        spike, evidence = self.spike, self.evidence
        busy_ns = sum(end - begin for begin, end in ((spike.begin_ns, spike.end_ns), *spike.others))
        calm_ns = evidence.to_ns - evidence.from_ns - busy_ns
        now = sum(spike.begin_ns <= one.time_ns <= until_ns for one in arrivals)
        before = sum(self._is_calm(one.time_ns) for one in arrivals)
        return Rise(now * 1e9 / max(1, until_ns - spike.begin_ns), before * 1e9 / max(1, calm_ns), until_ns)

    def rise(self, arrivals: Collection[Arrival]) -> Rise | None:
        """The clearest rise in the rate of some requests; None if there is none."""

        def sigmas(rise: Rise) -> float:
            length_s = (rise.until_ns - self.spike.begin_ns) / 1e9
            return 2 * (
                sqrt(rise.now * length_s) - sqrt(rise.before * length_s)
            )  # a Poisson count's root varies by 1/2

        found = max((self.rate(arrivals, until_ns) for until_ns in self._ends_ns(self.spike.end_ns)), key=sigmas)
        return found if found.times >= MORE and sigmas(found) >= SIGMAS else None

    def traffic(self, link: Ends) -> Rise | None:
        """The rise in the rate of a link's messages; None if there is none."""
        return self.rise([Arrival(use.time_ns, None) for use in self.evidence.uses.get(("network", *link), ())])

    def hot_key(self, arrivals: Collection[Arrival]) -> tuple[str, Rise] | None:
        """The key whose share of some requests has clearly risen, with that share."""
        before = Counter(one.key for one in arrivals if one.key is not None and self._is_calm(one.time_ns))
        for until_ns in self._ends_ns(self.spike.end_ns):
            keys = (one.key for one in arrivals if self.spike.begin_ns <= one.time_ns <= until_ns)
            now = Counter(key for key in keys if key is not None)
            for key, count in now.most_common(1):
                share = Rise(count / now.total(), before[key] / max(1, before.total()), until_ns)
                is_clear = 2 * (sqrt(count) - sqrt(share.before * now.total())) >= SIGMAS
                if is_clear and share.times >= MORE and share.now - share.before >= 0.1:
                    return key, share
        return None

    def _ends_ns(self, end_ns: int) -> list[int]:
        """The ends of the spike and of its first half and quarter: a cause may be over long before its queue is."""
        return [self.spike.begin_ns + (end_ns - self.spike.begin_ns) // parts for parts in (1, 2, 4)]

    def _is_calm(self, time_ns: int) -> bool:
        return self.evidence.from_ns <= time_ns < self.evidence.to_ns and self.spike.is_calm(time_ns)

    def may_begin_at(self, time_ns: int) -> bool:
        """Whether slow operations cluster about as clearly from this time on as from the start of the spike."""
        if time_ns >= self.spike.end_ns:
            return False
        begin = bisect_left(self.counted, time_ns, key=attrgetter("begin_ns"))
        end = bisect_right(self.counted, self.spike.end_ns, key=attrgetter("begin_ns"))
        slow = self._slow_counts
        found = surprise_of(slow[end] - slow[begin], end - begin, total=slow[-1], count=len(self.counted))
        return found >= AS_WELL * self.spike.surprise

    @cached_property
    def _slow_counts(self) -> list[int]:
        """[n]: how many of the first n operations exceed the spike's limit."""
        return list(accumulate((one.took_ns > self.spike.limit_ns for one in self.counted), initial=0))


def growths(
    spike: Sequence[Spent], calm: Sequence[Spent], counts: Counts = lambda _: True, *, of: str = "an operation"
) -> list[Growth]:
    """The time per operation at each place, in two sets of operations; the largest difference first."""
    (spike_ns, spike_visits), (calm_ns, calm_visits) = (_spent(one, counts) for one in (spike, calm))
    found = []
    for place in sorted(spike_ns | calm_ns):
        now, before = spike_ns[place], calm_ns[place]
        at = {ends: more_ns for ends in sorted(now) if (more_ns := now[ends] - before.get(ends, 0)) > 0}
        found.append(
            Growth(place, sum(now.values()), sum(before.values()), spike_visits[place], calm_visits[place], at, of)
        )
    return sorted(found, key=lambda growth: -growth.more_ns)


def _spent(operations: Sequence[Spent], counts: Counts) -> tuple[dict[Place, dict[Ends, float]], dict[Place, float]]:
    times_ns: dict[Place, dict[Ends, float]] = defaultdict(lambda: defaultdict(float))
    visits: dict[Place, float] = defaultdict(float)
    for one in operations:
        for portion in filter(counts, one.portions):
            times_ns[portion.place][portion.node, portion.target] += (portion.end_ns - portion.begin_ns) / len(
                operations
            )
            visits[portion.place] += 1 / len(operations)
    return times_ns, visits
