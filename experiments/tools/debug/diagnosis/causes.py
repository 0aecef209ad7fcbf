"""Attributes the added wait of slow operations to causes, one wait site at a time.

More time at a site is not a cause by itself. A link, a disk or a processor counts if it has become slower. A wait for a
shared resource (a worker, a lock) grows when its holders keep it longer; then the cause is what they do meanwhile.
Otherwise the load on the site must have risen. Anything else stays unexplained.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from functools import cached_property
from typing import Literal, NamedTuple, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.experiments.tools.debug.diagnosis import words
from splitbrain.experiments.tools.debug.diagnosis.inquiry import (
    MIN_RISE_RATIO,
    Ends,
    Growth,
    Rise,
    SpikeInquiry,
    growths,
)
from splitbrain.experiments.tools.debug.diagnosis.losses import FEW_LOSSES, count_lost, longest_cut, scattered_share
from splitbrain.experiments.tools.debug.diagnosis.message_log import Change
from splitbrain.experiments.tools.debug.diagnosis.portions import CLIENTS, OUTAGES, Breakdown, Portion, WaitSite

Cause: TypeAlias = Literal[
    "none",
    "unclear",
    "slow-disk",
    "slow-queries",  # each query takes longer, and their number has not risen
    "slow-processor",  # each request takes more CPU time
    "slow-code",  # requests wait longer inside a function, without delaying other requests
    "saturated-workers",
    "saturated-connections",
    "lock-contention",
    "pause",
    "memory-pressure",  # more reads go to the disk
    "network",  # each message takes longer
    "partition",
    "message-loss",
    "deployment",
    "configuration-change",
    "restart",  # a server was down, and came back unchanged
    "crash",  # a server was down until the clients stopped
    "more-calls",  # services make more calls for each operation
    "traffic-surge",
    "hot-key",
]
DEVICES: dict[str, tuple[str, Cause]] = {
    "network": ("network", "network"),
    "disk write": ("disk write", "slow-disk"),
    "handling": ("handling", "slow-processor"),
    "queue": ("handling", "slow-processor"),
}
"""What was waited for -> the device, and the cause if that has become slower."""
SHARED: dict[str, Cause] = {
    "worker": "saturated-workers",
    "connection": "saturated-connections",
    "lock": "lock-contention",
    "another request": "lock-contention",
    "a flow": "unclear",
    "free client": "unclear",
}
"""Resources that one request holds while others wait -> the cause, if the holders wait for nothing else."""
OF_LINKS = ("network", "partition", "message-loss")
ANYWHERE = (*OF_LINKS, "traffic-surge", "hot-key")  # causes that show in several services at once
OF_CODE = ("slow-queries", "slow-processor", "slow-code", "memory-pressure", "more-calls", *SHARED.values())
"""Causes that a new version or setting can introduce."""

HEAVY_LOAD_RATIO = 1.7  # with this many times the requests, load may well explain why a device takes longer
LONGER = 0.25  # share of the baseline's holding time; a smaller increase explains no queue
MIN_SHARE = 0.05  # share of the slow operations' additional time; smaller parts are ignored
BEYOND_CHANCE = 3.0  # times the baseline's p99; a busy queue does not reach this by chance


class Finding(NamedTuple):
    """A cause, with the added wait that it explains."""

    cause: Cause
    service: str | None
    at: dict[Ends, float]  # the added wait of a slow operation in ns, by node or link
    because: str = ""  # the evidence, as a sentence

    @property
    def more_ns(self) -> float:
        """The total added wait that this finding explains."""
        return sum(self.at.values())

    def scaled(self, factor: float) -> Finding:
        """A copy with the added wait multiplied by `factor`."""
        return self._replace(at={ends: time_ns * factor for ends, time_ns in self.at.items()})


class Attribution:
    """Finds the causes of one spike."""

    def __init__(self, inquiry: SpikeInquiry) -> None:
        self._inquiry = inquiry
        self._topology = inquiry.evidence.topology

    def findings(self) -> list[Finding]:
        """The causes, including `unclear`, sorted by the wait that they explain, largest first."""
        by_cause: dict[tuple[Cause, str | None], list[Finding]] = defaultdict(list)
        for finding in self._of_all(self._inquiry.excess, frozenset()):
            by_cause[finding.cause, None if finding.cause in ANYWHERE else finding.service].append(finding)
        return sorted(map(self._joined, by_cause.values()), key=lambda finding: -finding.more_ns)

    def _joined(self, alike: list[Finding]) -> Finding:
        """Merge findings with the same cause. The service and the evidence come from the largest."""
        top, at = max(alike, key=lambda finding: finding.more_ns), defaultdict[Ends, float](float)
        for finding in alike:
            for ends, time_ns in finding.at.items():
                at[ends] += time_ns
        return top._replace(at=dict(at))

    def _of_all(self, increases: Iterable[Growth], seen: frozenset[WaitSite]) -> Iterator[Finding]:
        for growth in increases:
            if growth.more_ns > 0:
                growth = growth._replace(at=_scaled_to(growth.at, growth.more_ns))
                yield from (self._or_change(finding, growth) for finding in self._of(growth, seen))

    def _of(self, growth: Growth, seen: frozenset[WaitSite]) -> Iterator[Finding]:
        """The causes of the additional time at one site; their waits add up to that time."""
        what = growth.place.what
        if what in OUTAGES:
            yield from self._of_outage(growth)
        elif what in DEVICES:
            yield from self._of_device(growth)
        elif what in SHARED:
            yield from self._of_shared(growth, seen)
        elif what in ("cpu", "disk read", "time"):
            yield self._of_timers(growth) or self._of_work(growth)
        else:
            yield _unexplained(growth)

    # Outages

    def _of_outage(self, growth: Growth) -> Iterator[Finding]:
        inquiry, (what, service, _) = self._inquiry, growth.place
        for ends, time_ns in growth.at.items():
            at, node = {ends: time_ns}, ends[0]
            if what == "standstill":
                cause: Cause = "unclear" if service == CLIENTS else "pause"
                yield Finding(cause, service, at, words.on_standstill(inquiry, node))
            elif what == "down":
                stops = [
                    change
                    for change in inquiry.evidence.changes
                    if change.node == node and change.time_ns <= inquiry.last_ns
                ]
                stop = next((change for change in stops if change.started_ns >= inquiry.spike.begin_ns), stops[-1])
                yield self._of_change(stop, at)
            else:
                yield self._of_loss(ends, time_ns)

    def _of_change(self, change: Change, at: dict[Ends, float]) -> Finding:
        evidence, deployed = self._inquiry.evidence, change.deployed
        cause: Cause = "restart" if change.started_ns < evidence.to_ns else "crash"
        if deployed is not None:
            cause = "configuration-change" if deployed.settings and not deployed.version else "deployment"
        return Finding(cause, self._topology.service_of(change.node), at, words.on_stop(self._topology, change))

    def _of_loss(self, link: Ends, time_ns: float) -> Finding:
        """Classify losses as a partition or as message loss. A link with few losses is judged by the worst link."""
        losses = self._inquiry.losses
        sent = losses.get(link, ())
        if count_lost(sent) < FEW_LOSSES:
            sent = max(losses.values(), key=count_lost, default=())
        if not sent:
            return Finding("unclear", None, {link: time_ns})
        cut = longest_cut(sent, self._loss_share)
        return Finding(
            "partition" if cut else "message-loss", None, {link: time_ns}, words.on_loss(self._topology, cut or sent)
        )

    @cached_property
    def _loss_share(self) -> float:
        return scattered_share(self._inquiry.losses.values())

    @cached_property
    def _outages(self) -> list[Growth]:
        """The outages that slow operations waited for. Each leaves a backlog that needs no other cause."""
        least_ns = MIN_SHARE * self._inquiry.excess_ns
        return [
            growth for growth in self._inquiry.excess if growth.place.what in OUTAGES and growth.more_ns >= least_ns
        ]

    def _of_backlog(self, growth: Growth) -> Finding:
        """Attribute a queue to a stall of its own server, if there was one; otherwise leave it unexplained."""
        for outage in self._outages:
            if outage.place.what == "standstill" and set(growth.nodes) <= set(outage.nodes):
                return next(self._of_outage(outage))._replace(at=growth.at)
        return _unexplained(growth)

    # Devices and shared resources

    def _of_device(self, growth: Growth) -> Iterator[Finding]:
        (device, cause), rest = DEVICES[growth.place.what], dict(growth.at)
        for ends, time_ns in growth.at.items():
            slower = self._inquiry.slowdown((device, *ends))
            if slower is None:
                continue
            # The time on a link includes its queue, which more messages lengthen.
            load = self._inquiry.traffic(ends) if device == "network" else None
            if load is not None and (
                load.times >= HEAVY_LOAD_RATIO or slower.times < MIN_RISE_RATIO * load.times or not slower.steady
            ):
                if (
                    slower.steady or load.times < HEAVY_LOAD_RATIO
                ) and slower.times >= load.times**2:  # either may be the cause
                    yield _unexplained(growth._replace(at={ends: rest.pop(ends)}))
                continue
            slower_ns = growth.spike_ns * max(0, 1 - 1 / max(slower.times, 1e-9))  # the rest is due to more visits
            share = 1.0 if growth.place.what == "queue" else min(1, slower_ns / growth.more_ns)
            rest[ends] -= time_ns * share
            because = words.on_slowdown(self._inquiry, (device, *ends), slower)
            yield Finding(cause, growth.place.service, {ends: time_ns * share}, because)
        if left := {ends: time_ns for ends, time_ns in rest.items() if time_ns > 0}:
            growth = growth._replace(at=left)
            yield self._of_load(growth) or self._of_backlog(growth)

    def _of_shared(self, growth: Growth, seen: frozenset[WaitSite]) -> Iterator[Finding]:
        site = growth.place
        held, load = self.held(site, seen), self._load_of(growth)
        longer = sum(part.spike_ns for part in held) / max(1, sum(part.calm_ns for part in held))
        if longer >= max(1 + LONGER, 0 if load is None else load.times):
            factor = growth.more_ns / sum(max(0, part.more_ns) for part in held)
            yield from (part.scaled(factor) for part in self._of_all(held, seen | {site}))
        elif finding := self._of_load(growth) or (SHARED[site.what] == "lock-contention" and self._of_key(growth)):
            yield finding
        elif self._outages:
            yield self._of_backlog(growth)
        elif self._is_contended(growth):
            yield Finding(SHARED[site.what], site.service, growth.at, words.changed(growth))
        else:
            yield _unexplained(growth)

    def _is_contended(self, growth: Growth) -> bool:
        """Whether a queue is more than a random burst, although neither its load nor its holders explain it."""
        inquiry = self._inquiry
        if not all(item.answered for item in inquiry.during):  # the traces lack a part of the holding time
            return False
        is_deployed = any(item.deployed is not None and item.node in growth.nodes for item in self._changes)
        return is_deployed or inquiry.spike.p99_ns >= BEYOND_CHANCE * inquiry.spike.calm_p99_ns

    def held(self, place: WaitSite, seen: frozenset[WaitSite]) -> list[Growth]:
        """Where the requests that acquired a shared resource spend their time while they hold it."""
        holder = place.detail if place.what == "connection" else place.service
        waits = {(item.what, item.service) for item in (place, *seen)}

        def is_held(portion: Portion) -> bool:
            at = portion.place
            is_inside = (
                holder in portion.within or holder == CLIENTS or (place.what == "connection" and holder in at[1:])
            )
            return is_inside and (at.what, at.service) not in waits

        def has_held(item: Breakdown) -> bool:
            got_ns = max((portion.end_ns for portion in item.portions if portion.place == place), default=0)
            return any(is_held(portion) and portion.begin_ns >= got_ns for portion in item.portions)

        during, calm = (list(filter(has_held, some)) for some in (self._inquiry.during, self._inquiry.calm))
        return growths(during, calm, is_held, of=f"an operation that gets past the wait {words.for_resource(place)}")

    def _of_timers(self, growth: Growth) -> Finding | None:
        """Blame a slow processor, if there is one: it also delays the timers that end a wait."""
        inquiry, service = self._inquiry, growth.place.service
        sites = (WaitSite("queue", service), WaitSite("handling", service))
        if sum(excess.more_ns for excess in inquiry.excess if excess.place in sites) < growth.more_ns / 3:
            return None
        for node in growth.nodes:
            if slower := inquiry.slowdown(device := ("handling", node, node)):
                return Finding("slow-processor", service, growth.at, words.on_slowdown(inquiry, device, slower))
        return None

    def _of_work(self, growth: Growth) -> Finding:
        """Explain time in queries, reads or code. Wait and work are reported as one, so more load hides a slowdown."""
        load, (what, service, _) = self._load_of(growth), growth.place
        is_longer = growth.spike_ns * growth.calm_visits >= MIN_RISE_RATIO * growth.calm_ns * growth.spike_visits
        if load is not None and not is_longer and load.times**2 * growth.calm_visits >= growth.spike_visits:
            return self._of_load(growth) or self._of_backlog(growth)
        if what == "time":
            return Finding(self._queue_in(service), service, growth.at, words.changed(growth))
        if load is not None:
            return (load.times >= HEAVY_LOAD_RATIO and self._of_load(growth)) or self._of_backlog(growth)
        if what == "cpu":
            if self._outages or not is_longer:
                return self._of_backlog(growth)
            return Finding("slow-queries", service, growth.at, words.changed(growth))
        cause: Cause = "memory-pressure" if growth.spike_visits >= MIN_RISE_RATIO * growth.calm_visits else "slow-disk"
        return Finding(cause, service, growth.at, words.changed(growth))

    def _queue_in(self, service: str) -> Cause:
        """The cause if a service's code waits longer: the queue that forms behind it, or else `slow-code`."""
        for growth in self._inquiry.excess:
            is_queue = growth.place.service == service and SHARED.get(growth.place.what, "unclear") != "unclear"
            if is_queue and growth.more_ns >= MIN_SHARE * self._inquiry.excess_ns:
                return SHARED[growth.place.what]
        return "slow-code"

    # Load and changes

    def _servers_of(self, growth: Growth) -> tuple[NodeId, ...]:
        """The servers whose requests load a site; for a link or a connection, those of the called service."""
        what, service, other = growth.place
        if what not in ("network", "connection"):
            return () if service == CLIENTS else growth.nodes
        called = max({service, other} - {CLIENTS}, key=lambda name: (self._inquiry.depths[name], name))
        return tuple(self._topology.services[called])

    @cached_property
    def _surge(self) -> Rise | None:
        return self._inquiry.rise(self._inquiry.of_clients)

    def _load_of(self, growth: Growth) -> Rise | None:
        """The rise in the request rate at a site, or else in the clients' request rate."""
        return self._inquiry.rise(self._inquiry.at(self._servers_of(growth))) or self._surge

    def _of_load(self, growth: Growth) -> Finding | None:
        """Why the load on a site has risen; None if it has not, or the reason is unknown."""
        inquiry, load, servers = self._inquiry, self._load_of(growth), self._servers_of(growth)
        if load is None:
            return None
        service = self._topology.service_of(servers[0]) if servers else None
        if self._surge is not None and self._surge.times**2 >= load.times:
            if self._outages and self._surge.times < HEAVY_LOAD_RATIO:
                return None
            return Finding("traffic-surge", service, growth.at, words.on_rate(inquiry, "clients have", self._surge))
        if finding := self._of_key(growth):
            return finding
        everywhere = self._topology.services[service or ""]
        calls = inquiry.rise(inquiry.at(everywhere))
        if (
            calls is None or self._outages or not self._inquiry.depths[service or ""]
        ):  # requests have only moved between servers, or piled up
            return None
        return Finding("more-calls", service, growth.at, words.on_rate(inquiry, f"{service} is sent", calls))

    def _of_key(self, growth: Growth) -> Finding | None:
        inquiry, servers = self._inquiry, self._servers_of(growth)
        of_clients, of_servers = inquiry.hot_key(inquiry.of_clients), inquiry.hot_key(inquiry.at(servers))
        if of_clients is None or of_servers is None:
            return None
        because = words.on_key(inquiry, self._topology.names(servers), *of_servers)
        return Finding("hot-key", self._topology.service_of(servers[0]), growth.at, because)

    def _or_change(self, finding: Finding, growth: Growth) -> Finding:
        """Blame a restart or a deployment instead, if one fits the finding's time and servers."""
        is_elsewhere = finding.cause == "unclear" and growth.place.what in (*SHARED, "no answer", "no leader")
        if finding.cause not in OF_CODE or is_elsewhere:
            return finding
        is_called = finding.cause == "more-calls"
        for change in self._changes:
            service = self._topology.service_of(change.node)
            fits = service != finding.service if is_called else any(change.node in ends for ends in finding.at)
            if fits and (
                change.deployed is not None or finding.cause == "memory-pressure"
            ):  # a restart empties its cache
                servers = [stop.node for stop in self._changes if self._topology.service_of(stop.node) == service]
                at = {(node, node): finding.more_ns / len(set(servers)) for node in servers}
                return self._of_change(change, at)
        if is_called and self._changes:  # a cache may have restarted, and no trace links its misses to it
            return finding._replace(cause="unclear")
        return finding

    @cached_property
    def _changes(self) -> list[Change]:
        """The server stops that may explain the spike: per service, from its first stop at a plausible start on."""
        inquiry, service_of = self._inquiry, self._topology.service_of
        fit = [change for change in inquiry.evidence.changes if inquiry.may_begin_at(change.time_ns)]
        first_ns = {service_of(change.node): change.time_ns for change in reversed(fit)}
        changes = (change for change in inquiry.evidence.changes if change.time_ns < inquiry.spike.end_ns)
        return [
            change for change in changes if change.time_ns >= first_ns.get(service_of(change.node), change.time_ns + 1)
        ]


def _unexplained(growth: Growth) -> Finding:
    return Finding("unclear", None, growth.at)


def _scaled_to(at: dict[Ends, float], total_ns: float) -> dict[Ends, float]:
    factor = total_ns / (sum(at.values()) or 1)
    return {ends: time_ns * factor for ends, time_ns in at.items()}
