"""Outages of regions: when each began, when the directory detected it, and when its users were served again."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import cache
from operator import attrgetter, itemgetter
from typing import NamedTuple

from splitbrain.actors.errors import is_answered
from splitbrain.actors.events.regions import ChangeHeld, RegionMarked
from splitbrain.actors.history import CallBegan, CallEnded, Operation
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodePaused, NodeResumed, NodeStarted, NodeStopped
from splitbrain.experiments.measure.metrics.sample import MS, SECOND, NoValue
from splitbrain.experiments.measure.recording import FaultRecord, Observed, Recording, of_kinds
from splitbrain.experiments.measure.recording.intervals import Intervals
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.services import sent_by

NEAR_NS = round(100 * MS)
"""On Ray a server stops up to this long before or after its fault's injection is recorded."""


class Disruption(NamedTuple):
    """An interval in which a region's health checks may fail."""

    begin_ns: int
    end_ns: int
    is_total: bool  # a server is down, paused or cut off from the directory, and not only impaired


class RegionOutage(NamedTuple):
    """A region that the directory marked as down because of a fault."""

    region: str
    stores: frozenset[str]  # the services that the directory checks
    begin_ns: int
    marked_ns: int
    end_ns: int


def outages(run: Recording) -> Iterator[RegionOutage]:
    """Yield the outages of a run. Raises NoValue if it is unclear which fault started one of them."""
    topology = run.topology

    @cache
    def disruptions_of(region: str, stores: frozenset[str], directory: NodeId) -> Intervals[Disruption]:
        servers = {node for node in topology.servers_in(region) if topology.service_of(node) in stores}
        return Intervals(sorted([*_down(run, servers), *_impaired(run, servers, directory)]), itemgetter(0, 1))

    for observed in of_kinds(run.events, RegionMarked):
        mark = observed.event
        if not isinstance(mark, RegionMarked) or mark.state != "down":
            continue
        replicated = [name for name, service in run.known_of.items() if ChangeHeld in service.system_events]
        stores = frozenset([mark.service] if mark.service else replicated or topology.services)
        disruptions = disruptions_of(mark.region, stores, observed.node)
        if (cause := _cause(disruptions, observed)) is not None:
            end_ns = _end_ns(cause, disruptions.items, observed.time_ns)
            yield RegionOutage(mark.region, stores, cause.begin_ns, observed.time_ns, end_ns)


def _end_ns(cause: Disruption, disruptions: Sequence[Disruption], marked_ns: int) -> int:
    """When an outage ended: total disruptions that follow its cause without a gap, or before the mark, extend it."""
    end_ns = cause.end_ns
    for index in range(bisect_left(disruptions, (cause.begin_ns,)), len(disruptions)):
        disruption = disruptions[index]
        if disruption.begin_ns > max(end_ns, marked_ns):
            break
        if disruption.is_total:
            end_ns = max(end_ns, disruption.end_ns)
    return end_ns


def _down(run: Recording, servers: Collection[NodeId]) -> Iterator[Disruption]:
    """The intervals in which one of the servers was stopped or paused."""
    since_ns: dict[NodeId, int] = {}
    for observed in of_kinds(run.events, NodeStopped, NodePaused, NodeStarted, NodeResumed):
        if observed.node in servers and isinstance(observed.event, NodeStopped | NodePaused):
            since_ns.setdefault(observed.node, observed.time_ns)
        elif observed.node in since_ns:
            yield Disruption(since_ns.pop(observed.node), observed.time_ns, is_total=True)
    yield from (Disruption(begin_ns, run.end_ns, is_total=True) for begin_ns in since_ns.values())


def _impaired(run: Recording, servers: set[NodeId], directory: NodeId) -> Iterator[Disruption]:
    """The intervals of faults that may keep the servers' answers from reaching the directory."""
    for fault in run.faults:
        nodes = set(fault.nodes)
        if fault.traits.splits_network or fault.traits.mutes_nodes:
            is_between = not servers <= nodes if directory in nodes else bool(servers & nodes)
            if (sides := fault.sides) and sides.others:
                is_between = any(sides.separates(set(map(run.topology.name, (directory, node)))) for node in servers)
            if is_between or servers <= nodes:  # a partition that is not two-sided lists all servers
                yield Disruption(fault.injected_ns, run.delay_end_ns(fault), is_total=is_between)
        elif fault.traits.delays_work and (directory in nodes or servers & nodes):
            yield Disruption(fault.injected_ns, run.delay_end_ns(fault), is_total=False)


def _cause(disruptions: Intervals[Disruption], observed: Observed) -> Disruption | None:
    """The disruption that began between the last answered health check and the first failed one; None without any.

    If there is no such disruption, or these times are unknown, take one that was active when the checks failed.
    """
    mark = observed.event
    assert isinstance(mark, RegionMarked)
    failed_ns = observed.time_ns - max(0, mark.failed_ago_ns)
    answered_ns = observed.time_ns - mark.answered_ago_ns if mark.answered_ago_ns >= 0 else failed_ns
    active = disruptions.overlapping(answered_ns, failed_ns)
    recent = [disruption for disruption in active if disruption.begin_ns >= answered_ns]
    if total := [disruption for disruption in recent if disruption.is_total]:
        return next((disruption for disruption in total if disruption.end_ns >= failed_ns), total[0])
    suspects = recent or [disruption for disruption in active if disruption.is_total] or active
    if len({disruption.begin_ns for disruption in suspects}) > 1:
        marked_s = observed.time_ns / SECOND
        raise NoValue(f"several faults may have made the health checks of {mark.region} fail before {marked_s:.1f} s")
    return max(suspects, default=None)


class Routes(NamedTuple):
    """The calls to a store from its first outage on."""

    services: set[str]  # the store, and all that depend on it
    regions: dict[int, list[tuple[int, str]]]  # process -> (time, target region) of each call made on its behalf


def _routes(run: Recording, stores: frozenset[str], since_ns: int) -> Routes:
    """Reconstruct where calls to the stores went: a browser calls the region that its last look-up returned."""
    callers: dict[str, set[NodeId]] = defaultdict(set)
    regions: dict[int, list[tuple[int, str]]] = defaultdict(list)
    look_ups: set[int] = set()
    resolved: dict[NodeId, str] = {}
    for observed in of_kinds(run.events, CallBegan, CallEnded):
        match observed.event:
            case CallBegan(process, cause, function=function, service=service) if cause >= 0:
                callers[service].add(observed.node)
                if function == "find":
                    look_ups.add(process)
                elif service in stores and observed.node in resolved and observed.time_ns >= since_ns:
                    regions[cause].append((observed.time_ns, resolved[observed.node]))
            case CallEnded(process, _, value) if process in look_ups:
                look_ups.remove(process)
                if isinstance(value, tuple) and value and isinstance(value[0], str):
                    resolved[observed.node] = value[0]
    services = set(stores)
    while more := {run.topology.service_of(node) for name in services for node in callers[name]} - services:
        services |= more
    return Routes(services, regions)


def recoveries_ns(run: Recording) -> Iterator[int]:
    """For each outage that had users: from its start until the last request that it left unanswered.

    Raises: as `outages`.
    """
    of_stores: dict[frozenset[str], list[RegionOutage]] = defaultdict(list)
    for outage in outages(run):
        of_stores[outage.stores].append(outage)
    for stores, store_outages in of_stores.items():
        users = _Users(run, _routes(run, stores, min(outage.begin_ns for outage in store_outages)))
        yield from (recovery_ns for recovery_ns in map(users.recovery_ns, store_outages) if recovery_ns is not None)


class _Users:
    """The requests that depend on a store, and the faults that they met, indexed by time for all of its outages."""

    def __init__(self, run: Recording, routes: Routes) -> None:
        self._run, self._routes = run, routes
        nodes = [node for node in run.topology.clients if run.topology.service_of(node) in routes.services]
        requests = sent_by(run.history, nodes)
        self._requests = (
            requests if isinstance(requests, LongHistory) else sorted(requests, key=attrgetter("invoke_ns"))
        )
        ends = ((fault, run.delay_end_ns(fault)) for fault in run.faults if fault.traits.delays_work)
        self._delaying = Intervals(ends, lambda pair: (pair[0].injected_ns, pair[1] - 1))
        self._injections = Intervals(
            run.faults, lambda fault: (fault.earliest_ns - NEAR_NS, fault.injected_ns + NEAR_NS)
        )

    def recovery_ns(self, outage: RegionOutage) -> int | None:
        """From the start of an outage until the last request that it left unanswered; None if it had no users.

        A request that was not sent to the lost region is left out if a fault that began at another time explains it.
        """
        run, causes = self._run, self._injections.overlapping(outage.begin_ns, outage.begin_ns)
        has_no_front = self._front_is_down(outage, causes)
        last_ns = None
        for request in self._during(outage):
            regions = _regions_of(request, self._routes, run)
            if run.topology.whole_regions[request.node] == outage.region or outage.region in regions:
                overlapping = self._delaying.overlapping(request.invoke_ns, request.ended_ns or run.end_ns)
                is_explained = any(fault not in causes for fault, _ in overlapping)
                is_hit = outage.region in regions or (has_no_front and not regions) or not is_explained
                last_ns = max(
                    last_ns or 0, request.invoke_ns - outage.begin_ns if is_hit and not is_answered(request) else 0
                )
        return last_ns

    def _during(self, outage: RegionOutage) -> Iterable[Operation]:
        requests, span_ns = self._requests, (outage.begin_ns, outage.end_ns)
        if isinstance(requests, LongHistory):
            return (request for _, request in requests.placed("invoke_ns >= ? AND invoke_ns < ?", *span_ns))
        first, last = (bisect_left(requests, at_ns, key=attrgetter("invoke_ns")) for at_ns in span_ns)
        return requests[first:last]

    def _front_is_down(self, outage: RegionOutage, causes: Iterable[FaultRecord]) -> bool:
        """Whether the fault behind the outage also hit the servers through which the region's users reach the store."""
        topology, services = self._run.topology, self._routes.services - outage.stores
        front = {node for node in topology.servers_in(outage.region) if topology.service_of(node) in services}
        return not front or any(front & set(fault.nodes) for fault in causes)


def _regions_of(operation: Operation, routes: Routes, run: Recording) -> set[str]:
    """The regions to which an operation was sent."""
    end_ns = operation.ended_ns or run.end_ns
    calls = routes.regions.get(operation.process, [])
    return {region for _, region in calls[bisect_left(calls, (operation.invoke_ns,)) : bisect_left(calls, (end_ns,))]}
