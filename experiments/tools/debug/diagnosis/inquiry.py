"""Compares a spike with the baseline: where operations wait longer, which devices are slower, which load has risen."""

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
from splitbrain.experiments.tools.debug.diagnosis.evidence import Arrival, Device, Evidence
from splitbrain.experiments.tools.debug.diagnosis.portions import Breakdown, Portion, WaitSite
from splitbrain.experiments.tools.debug.diagnosis.spike import Spike, surprise_of
from splitbrain.experiments.views.exporters.causes import Message

MIN_RISE_RATIO = 1.3  # times the baseline's request rate; a smaller rise explains no spike
SLOWER = 1.15  # times a device's baseline time per use; near its capacity that is enough for a queue
SIGMAS = 4.0  # standard errors: a smaller rise may be chance
PLAUSIBLE_SHARE = 0.8  # share of a spike's `surprise`; another start time that reaches it is equally plausible
STEADY = 0.6  # least ratio of the lower quartile to the upper one; times in a queue vary more

Counts: TypeAlias = Callable[[Portion], bool]
Ends: TypeAlias = tuple[NodeId, NodeId]
"""The two ends of a link, or the same node twice."""


class Growth(NamedTuple):
    """The time per operation that is spent at one wait site, during the spike and in the baseline."""

    place: WaitSite
    spike_ns: float
    calm_ns: float
    spike_visits: float
    calm_visits: float
    at: dict[Ends, float]  # the additional time, by node or link, where it is positive
    of: str  # which operations of the spike were measured, as a phrase for messages

    @property
    def more_ns(self) -> float:
        """The additional time per operation."""
        return self.spike_ns - self.calm_ns

    @property
    def visit_ns(self) -> tuple[float, float]:
        """The duration of one visit: (in the spike, in the baseline)."""
        return self.spike_ns / (self.spike_visits or 1), self.calm_ns / (self.calm_visits or 1)

    @property
    def nodes(self) -> tuple[NodeId, ...]:
        """The nodes with at least a tenth of the additional time of the worst node or link."""
        most_ns = max(self.at.values(), default=0)
        return tuple(sorted({node for (node, _), time_ns in self.at.items() if time_ns >= most_ns / 10}))


class Rise(NamedTuple):
    """A rate per second or a mean time in ns: `now` from the spike's start to `until_ns`, `before` in the baseline."""

    now: float
    before: float
    until_ns: int
    steady: bool = True  # whether the long times are about equal

    @property
    def times(self) -> float:
        """The ratio of `now` to `before`."""
        return self.now / max(self.before, 1e-9)


class SpikeInquiry:
    """One spike, with the operations inside and outside it."""

    def __init__(self, evidence: Evidence, spike: Spike) -> None:
        self.evidence = evidence
        self.spike = spike
        self.counted = [
            operation for operation in evidence.operations if evidence.from_ns <= operation.begin_ns < evidence.to_ns
        ]
        self.during = [operation for operation in self.counted if spike.begin_ns <= operation.begin_ns <= spike.end_ns]
        self.calm = [operation for operation in self.counted if spike.is_calm(operation.begin_ns)]
        self.slow = [operation for operation in self.during if operation.took_ns > spike.calm_p99_ns]
        self.last_ns = max(operation.end_ns for operation in self.slow)
        self._slowdowns: dict[Device, Rise | None] = {}

    @cached_property
    def excess(self) -> list[Growth]:
        """Where slow operations spend more time than operations do in the baseline, largest increase first."""
        return growths(self.slow, self.calm, of="a slow operation")

    @cached_property
    def excess_ns(self) -> float:
        """How much longer a slow operation takes than one in the baseline, on average."""
        return fmean(operation.took_ns for operation in self.slow) - fmean(operation.took_ns for operation in self.calm)

    def slowdown(self, device: Device) -> Rise | None:
        """The mean time of a device's uses, if they take clearly longer than uses of the same kinds in the baseline."""
        if device not in self._slowdowns:
            self._slowdowns[device] = self._slowdown(device)
        return self._slowdowns[device]

    def _slowdown(self, device: Device) -> Rise | None:
        uses, baseline = self.evidence.uses.get(device, ()), defaultdict[tuple[str, int], list[int]](list)
        for use in uses:
            if self._is_calm(use.time_ns) and not self.spike.begin_ns <= use.time_ns <= self.last_ns:
                baseline[use.kind].append(use.took_ns)
        if not baseline and device[0] == "disk write" and not self.evidence.syncs_take_time:
            baseline["", 0].append(0)
        if not baseline:
            return None
        usual_ns = {kind: fmean(times_ns) for kind, times_ns in baseline.items()}
        deviation_ns = sqrt(
            fmean((took_ns - usual_ns[kind]) ** 2 for kind, times_ns in baseline.items() for took_ns in times_ns)
        )
        for until_ns in self._ends_ns(self.last_ns):
            every = [use for use in uses if self.spike.begin_ns - use.took_ns <= use.time_ns <= until_ns]
            now = [use for use in every if use.kind in baseline]
            if not now:
                continue
            now_ns, before_ns = fmean(use.took_ns for use in now), fmean(usual_ns[use.kind] for use in now)
            if now_ns > max(SLOWER * before_ns, before_ns + SIGMAS * deviation_ns / sqrt(len(now))):
                long_ns = sorted(use.took_ns for use in now if use.took_ns > SLOWER * usual_ns[use.kind])
                steady = long_ns[len(long_ns) // 4] >= STEADY * long_ns[len(long_ns) * 3 // 4]
                baseline_ns = fmean(took_ns for times_ns in baseline.values() for took_ns in times_ns)
                return Rise(fmean(use.took_ns for use in every), baseline_ns, until_ns, steady)
        return None

    @cached_property
    def depths(self) -> dict[str, int]:
        """How many calls away from the clients each service is; those off the path of operations come last."""
        paths = sorted({portion.within for operation in self.during for portion in operation.portions})
        depths = {service: depth for path in paths for depth, service in enumerate(path)}
        return dict.fromkeys(self.evidence.topology.services, len(depths)) | depths

    @cached_property
    def losses(self) -> dict[Ends, Sequence[Message]]:
        """The messages of each link from its first loss in the spike to its last."""
        sent, lost = defaultdict[Ends, list[Message]](list), dict[Ends, int]()
        for message in self.evidence.messages:
            link = message.source, message.target
            if self.spike.begin_ns <= message.left_ns <= self.last_ns and (message.due_ns is None or link in lost):
                sent[link].append(message)
                if message.due_ns is None:
                    lost[link] = len(sent[link])
        return {link: sorted(sent[link][:count], key=lambda message: message.left_ns) for link, count in lost.items()}

    @cached_property
    def of_clients(self) -> list[Arrival]:
        """The starts of operations."""
        return [Arrival(operation.begin_ns, operation.key) for operation in self.counted]

    def at(self, nodes: Iterable[NodeId]) -> list[Arrival]:
        """The requests to these servers."""
        return [arrival for node in nodes for arrival in self.evidence.arrivals.get(node, ())]

    def rate(self, arrivals: Collection[Arrival], until_ns: int) -> Rise:
        """The rate of these requests from the spike's start to `until_ns`, and in the baseline."""
        spike, evidence = self.spike, self.evidence
        busy_ns = sum(end - begin for begin, end in ((spike.begin_ns, spike.end_ns), *spike.others))
        baseline_ns = evidence.to_ns - evidence.from_ns - busy_ns
        now = sum(spike.begin_ns <= arrival.time_ns <= until_ns for arrival in arrivals)
        before = sum(self._is_calm(arrival.time_ns) for arrival in arrivals)
        return Rise(now * 1e9 / max(1, until_ns - spike.begin_ns), before * 1e9 / max(1, baseline_ns), until_ns)

    def rise(self, arrivals: Collection[Arrival]) -> Rise | None:
        """The most significant rise in the rate of these requests; None if there is none."""

        def sigmas(rise: Rise) -> float:
            length_s = (rise.until_ns - self.spike.begin_ns) / 1e9
            return 2 * (
                sqrt(rise.now * length_s) - sqrt(rise.before * length_s)
            )  # the square root of a Poisson count has a standard deviation of 1/2

        clearest = max((self.rate(arrivals, until_ns) for until_ns in self._ends_ns(self.spike.end_ns)), key=sigmas)
        return clearest if clearest.times >= MIN_RISE_RATIO and sigmas(clearest) >= SIGMAS else None

    def traffic(self, link: Ends) -> Rise | None:
        """The rise in the rate of a link's messages; None if there is none."""
        return self.rise([Arrival(use.time_ns, None) for use in self.evidence.uses.get(("network", *link), ())])

    def hot_key(self, arrivals: Collection[Arrival]) -> tuple[str, Rise] | None:
        """The key whose share of these requests has risen significantly, with that share; None if there is none."""
        before = Counter(
            arrival.key for arrival in arrivals if arrival.key is not None and self._is_calm(arrival.time_ns)
        )
        for until_ns in self._ends_ns(self.spike.end_ns):
            keys = (arrival.key for arrival in arrivals if self.spike.begin_ns <= arrival.time_ns <= until_ns)
            now = Counter(key for key in keys if key is not None)
            for key, count in now.most_common(1):
                share = Rise(count / now.total(), before[key] / max(1, before.total()), until_ns)
                is_clear = 2 * (sqrt(count) - sqrt(share.before * now.total())) >= SIGMAS
                if is_clear and share.times >= MIN_RISE_RATIO and share.now - share.before >= 0.1:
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
        surprise = surprise_of(slow[end] - slow[begin], end - begin, total=slow[-1], count=len(self.counted))
        return surprise >= PLAUSIBLE_SHARE * self.spike.surprise

    @cached_property
    def _slow_counts(self) -> list[int]:
        """[n]: how many of the first n operations exceed the spike's limit."""
        return list(accumulate((operation.took_ns > self.spike.limit_ns for operation in self.counted), initial=0))


def growths(
    spike: Sequence[Breakdown], calm: Sequence[Breakdown], counts: Counts = lambda _: True, *, of: str = "an operation"
) -> list[Growth]:
    """The time per operation at each wait site, in two sets of operations; the largest difference first."""
    (spike_ns, spike_visits), (calm_ns, calm_visits) = (_spent(operations, counts) for operations in (spike, calm))
    by_site = []
    for site in sorted(spike_ns | calm_ns):
        now, before = spike_ns[site], calm_ns[site]
        at = {ends: more_ns for ends in sorted(now) if (more_ns := now[ends] - before.get(ends, 0)) > 0}
        by_site.append(
            Growth(site, sum(now.values()), sum(before.values()), spike_visits[site], calm_visits[site], at, of)
        )
    return sorted(by_site, key=lambda growth: -growth.more_ns)


def _spent(
    operations: Sequence[Breakdown], counts: Counts
) -> tuple[dict[WaitSite, dict[Ends, float]], dict[WaitSite, float]]:
    times_ns: dict[WaitSite, dict[Ends, float]] = defaultdict(lambda: defaultdict(float))
    visits: dict[WaitSite, float] = defaultdict(float)
    for operation in operations:
        for portion in filter(counts, operation.portions):
            times_ns[portion.place][portion.node, portion.target] += (portion.end_ns - portion.begin_ns) / len(
                operations
            )
            visits[portion.place] += 1 / len(operations)
    return times_ns, visits
