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
from splitbrain.experiments.metrics.sample import MS, SECOND, NoValue
from splitbrain.experiments.recording import FaultRecord, Observed, Recording, of_kinds
from splitbrain.experiments.recording.intervals import Intervals
from splitbrain.experiments.recording.long_history import LongHistory
from splitbrain.experiments.recording.services import asked_by

"""Faults that drop all messages from their nodes to the other side, or back."""
NEAR_NS = round(100 * MS)
"""On Ray a server stops up to this long before or after its fault's injection is recorded."""


class Disruption(NamedTuple):
    """A time in which a region's health checks may fail."""

    begin_ns: int
    end_ns: int
    is_total: bool  # a server is down, paused or cut off from the directory, and not only impaired


class Outage(NamedTuple):
    """A region that the directory marked as down because of a fault."""

    region: str
    stores: frozenset[str]  # the services that the directory checks
    begin_ns: int
    marked_ns: int
    end_ns: int


def outages(run: Recording) -> Iterator[Outage]:
    """Raises NoValue if it is not known with which fault one began."""
    topology = run.topology

    @cache
    def disruptions_of(region: str, stores: frozenset[str], directory: NodeId) -> Intervals[Disruption]:
        servers = {node for node in topology.servers_in(region) if topology.service_of(node) in stores}
        return Intervals(sorted([*_down(run, servers), *_impaired(run, servers, directory)]), itemgetter(0, 1))

    for seen in of_kinds(run.events, RegionMarked):
        mark = seen.event
        if not isinstance(mark, RegionMarked) or mark.state != "down":
            continue
        replicated = [name for name, known in run.known_of.items() if ChangeHeld in known.system_events]
        stores = frozenset([mark.service] if mark.service else replicated or topology.services)
        disruptions = disruptions_of(mark.region, stores, seen.node)
        if (cause := _cause(disruptions, seen)) is not None:
            end_ns = _end_ns(cause, disruptions.items, seen.time_ns)
            yield Outage(mark.region, stores, cause.begin_ns, seen.time_ns, end_ns)


def _end_ns(cause: Disruption, disruptions: Sequence[Disruption], marked_ns: int) -> int:
    """When an outage ended: total disruptions that follow its cause without a gap, or before the mark, extend it."""
    end_ns = cause.end_ns
    for index in range(bisect_left(disruptions, (cause.begin_ns,)), len(disruptions)):
        one = disruptions[index]
        if one.begin_ns > max(end_ns, marked_ns):
            break
        if one.is_total:
            end_ns = max(end_ns, one.end_ns)
    return end_ns


def _down(run: Recording, servers: Collection[NodeId]) -> Iterator[Disruption]:
    """The times in which one of the servers was stopped or paused."""
    since_ns: dict[NodeId, int] = {}
    for seen in of_kinds(run.events, NodeStopped, NodePaused, NodeStarted, NodeResumed):
        if seen.node in servers and isinstance(seen.event, NodeStopped | NodePaused):
            since_ns.setdefault(seen.node, seen.time_ns)
        elif seen.node in since_ns:
            yield Disruption(since_ns.pop(seen.node), seen.time_ns, is_total=True)
    yield from (Disruption(begin_ns, run.end_ns, is_total=True) for begin_ns in since_ns.values())


def _impaired(run: Recording, servers: set[NodeId], directory: NodeId) -> Iterator[Disruption]:
    """The faults that may keep the servers' answers from the directory."""
    for fault in run.faults:
        nodes = set(fault.nodes)
        if fault.traits.splits_network or fault.traits.mutes_nodes:
            is_between = not servers <= nodes if directory in nodes else bool(servers & nodes)
            if is_between or servers <= nodes:  # a partition of another shape than two sides names all servers
                yield Disruption(fault.injected_ns, run.delay_end_ns(fault), is_total=is_between)
        elif fault.traits.delays_work and (directory in nodes or servers & nodes):
            yield Disruption(fault.injected_ns, run.delay_end_ns(fault), is_total=False)


def _cause(disruptions: Intervals[Disruption], seen: Observed) -> Disruption | None:
    """The disruption that began between the last answered health check and the first failed one; None without any.

    If there is no such disruption, or these times are unknown, it is one that was active when the checks failed.
    """
    mark = seen.event
    assert isinstance(mark, RegionMarked)
    failed_ns = seen.time_ns - max(0, mark.failed_ago_ns)
    answered_ns = seen.time_ns - mark.answered_ago_ns if mark.answered_ago_ns >= 0 else failed_ns
    active = disruptions.overlapping(answered_ns, failed_ns)
    recent = [one for one in active if one.begin_ns >= answered_ns]
    if total := [one for one in recent if one.is_total]:
        return next((one for one in total if one.end_ns >= failed_ns), total[0])
    suspects = recent or [one for one in active if one.is_total] or active
    if len({one.begin_ns for one in suspects}) > 1:
        raise NoValue(
            f"several faults may have made the health checks of {mark.region} fail before {seen.time_ns / SECOND:.1f} s"
        )
    return max(suspects, default=None)


class Routes(NamedTuple):
    """The calls to a store from its first outage on."""

    services: set[str]  # the store, and all that depend on it
    regions: dict[int, list[tuple[int, str]]]  # process -> when it was served by a call, and to which region


def _routes(run: Recording, stores: frozenset[str], since_ns: int) -> Routes:
    """A browser calls the region that its last look-up gave."""
    callers: dict[str, set[NodeId]] = defaultdict(set)
    regions: dict[int, list[tuple[int, str]]] = defaultdict(list)
    look_ups: set[int] = set()
    found: dict[NodeId, str] = {}
    for seen in of_kinds(run.events, CallBegan, CallEnded):
        match seen.event:
            case CallBegan(process, cause, function=function, service=service) if cause >= 0:
                callers[service].add(seen.node)
                if function == "find":
                    look_ups.add(process)
                elif service in stores and seen.node in found and seen.time_ns >= since_ns:
                    regions[cause].append((seen.time_ns, found[seen.node]))
            case CallEnded(process, _, value) if process in look_ups:
                look_ups.remove(process)
                if isinstance(value, tuple) and value and isinstance(value[0], str):
                    found[seen.node] = value[0]
    services = set(stores)
    while more := {run.topology.service_of(node) for name in services for node in callers[name]} - services:
        services |= more
    return Routes(services, regions)


def recoveries_ns(run: Recording) -> Iterator[int]:
    """For each outage that had users: from its start until the last request that it left unanswered.

    Raises: as `outages`.
    """
    of_stores: dict[frozenset[str], list[Outage]] = defaultdict(list)
    for outage in outages(run):
        of_stores[outage.stores].append(outage)
    for stores, those in of_stores.items():
        users = _Users(run, _routes(run, stores, min(one.begin_ns for one in those)))
        yield from (found_ns for found_ns in map(users.recovery_ns, those) if found_ns is not None)


class _Users:
    """The requests that depend on a store, and the faults that they met, indexed by time for all of its outages."""

    def __init__(self, run: Recording, routes: Routes) -> None:
        self._run, self._routes = run, routes
        nodes = [node for node in run.topology.clients if run.topology.service_of(node) in routes.services]
        asked = asked_by(run.history, nodes)
        self._requests = asked if isinstance(asked, LongHistory) else sorted(asked, key=attrgetter("invoke_ns"))
        ends = ((one, run.delay_end_ns(one)) for one in run.faults if one.traits.delays_work)
        self._delaying = Intervals(ends, lambda pair: (pair[0].injected_ns, pair[1] - 1))
        self._injections = Intervals(run.faults, lambda one: (one.earliest_ns - NEAR_NS, one.injected_ns + NEAR_NS))

    def recovery_ns(self, outage: Outage) -> int | None:
        """From the start of an outage until the last request that it left unanswered; None if it had no users.

        A request that was not sent to the lost region is left out if a fault that began at another time explains it.
        """
        run, causes = self._run, self._injections.overlapping(outage.begin_ns, outage.begin_ns)
        has_no_front = self._front_is_down(outage, causes)
        last_ns = None
        for one in self._during(outage):
            regions = _regions_of(one, self._routes, run)
            if run.topology.regions[one.node] == outage.region or outage.region in regions:
                met = self._delaying.overlapping(one.invoke_ns, one.ended_ns or run.end_ns)
                is_explained = any(fault not in causes for fault, _ in met)
                is_hit = outage.region in regions or (has_no_front and not regions) or not is_explained
                last_ns = max(last_ns or 0, one.invoke_ns - outage.begin_ns if is_hit and not is_answered(one) else 0)
        return last_ns

    def _during(self, outage: Outage) -> Iterable[Operation]:
        requests, span_ns = self._requests, (outage.begin_ns, outage.end_ns)
        if isinstance(requests, LongHistory):
            return (one for _, one in requests.placed("invoke_ns >= ? AND invoke_ns < ?", *span_ns))
        first, last = (bisect_left(requests, at_ns, key=attrgetter("invoke_ns")) for at_ns in span_ns)
        return requests[first:last]

    def _front_is_down(self, outage: Outage, causes: Iterable[FaultRecord]) -> bool:
        """Whether the outage's own fault also hit the servers through which the region's users reach the store."""
        topology, services = self._run.topology, self._routes.services - outage.stores
        front = {node for node in topology.servers_in(outage.region) if topology.service_of(node) in services}
        return not front or any(front & set(one.nodes) for one in causes)


def _regions_of(operation: Operation, routes: Routes, run: Recording) -> set[str]:
    """The regions to which an operation was sent."""
    end_ns = operation.ended_ns or run.end_ns
    calls = routes.regions.get(operation.process, [])
    return {region for _, region in calls[bisect_left(calls, (operation.invoke_ns,)) : bisect_left(calls, (end_ns,))]}
