"""Outages of regions: when each began, when the directory detected it, and when its users were served again."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Collection, Iterator
from typing import NamedTuple

from splitbrain.actors.errors import is_answered
from splitbrain.actors.events.regions import ChangeHeld, RegionMarked
from splitbrain.actors.history import CallBegan, CallEnded, Operation
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodePaused, NodeResumed, NodeStarted, NodeStopped
from splitbrain.experiments.checkers.held_up import DELAY_NOTHING, end_of
from splitbrain.experiments.metrics.sample import MS, SECOND, NoValue
from splitbrain.experiments.recording import Observed, Recording, of_kinds
from splitbrain.experiments.recording.services import asked_by

CUTS = ("partition", "region_cut", "half_open")
"""Faults that drop all messages from their nodes to the other side, or back."""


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
    for seen in of_kinds(run.events, RegionMarked):
        mark = seen.event
        if not isinstance(mark, RegionMarked) or mark.state != "down":
            continue
        replicated = [name for name, known in run.known_of.items() if ChangeHeld in known.system_events]
        stores = frozenset([mark.service] if mark.service else replicated or topology.services)
        servers = {node for node in topology.servers_in(mark.region) if topology.service_of(node) in stores}
        disruptions = sorted([*_down(run, servers), *_impaired(run, servers, seen.node)])
        if (cause := _cause(disruptions, seen)) is not None:
            end_ns = cause.end_ns
            for one in disruptions:
                if one.is_total and cause.begin_ns <= one.begin_ns <= max(end_ns, seen.time_ns):
                    end_ns = max(end_ns, one.end_ns)
            yield Outage(mark.region, stores, cause.begin_ns, seen.time_ns, end_ns)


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
        if fault.fault in CUTS:
            is_between = not servers <= nodes if directory in nodes else bool(servers & nodes)
            if is_between or servers <= nodes:  # a partition of another shape than two sides names all servers
                yield Disruption(fault.injected_ns, end_of(fault, run), is_total=is_between)
        elif fault.fault not in DELAY_NOTHING and (directory in nodes or servers & nodes):
            yield Disruption(fault.injected_ns, end_of(fault, run), is_total=False)


def _cause(disruptions: list[Disruption], seen: Observed) -> Disruption | None:
    """The disruption that began between the last answered health check and the first failed one; None without any.

    If there is no such disruption, or these times are unknown, it is one that was active when the checks failed.
    """
    mark = seen.event
    assert isinstance(mark, RegionMarked)
    failed_ns = seen.time_ns - max(0, mark.failed_ago_ns)
    answered_ns = seen.time_ns - mark.answered_ago_ns if mark.answered_ago_ns >= 0 else failed_ns
    active = [one for one in disruptions if one.begin_ns <= failed_ns and one.end_ns >= answered_ns]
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
    """The calls to a store during an outage."""

    services: set[str]  # the store, and all that depend on it
    regions: dict[int, list[tuple[int, str]]]  # process -> when it was served by a call, and to which region


def _routes(run: Recording, outage: Outage) -> Routes:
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
                elif service in outage.stores and seen.node in found and seen.time_ns >= outage.begin_ns:
                    regions[cause].append((seen.time_ns, found[seen.node]))
            case CallEnded(process, _, value) if process in look_ups:
                look_ups.remove(process)
                if isinstance(value, tuple) and value and isinstance(value[0], str):
                    found[seen.node] = value[0]
    services = set(outage.stores)
    while more := {run.topology.service_of(node) for name in services for node in callers[name]} - services:
        services |= more
    return Routes(services, regions)


def recovery_ns(run: Recording, outage: Outage) -> int | None:
    """From the start of an outage until the last request that it left unanswered; None if it had no users.

    A request that was not sent to the lost region is left out if a fault that began at another time explains it.
    """
    topology, routes = run.topology, _routes(run, outage)
    users = [node for node in topology.clients if topology.service_of(node) in routes.services]
    others = [one for one in run.faults if one.fault not in DELAY_NOTHING]
    spans = [
        (one.injected_ns, end_of(one, run)) for one in others if not _is_cause(one.earliest_ns, one.injected_ns, outage)
    ]
    has_no_front = _front_is_down(run, outage, routes.services)
    last_ns = None
    for one in asked_by(run.history, users):
        if not outage.begin_ns <= one.invoke_ns < outage.end_ns:
            continue
        regions, is_local = _regions_of(one, routes, run), topology.regions[one.node] == outage.region
        if is_local or outage.region in regions:
            is_explained = any(begin <= (one.ended_ns or run.end_ns) and one.invoke_ns < end for begin, end in spans)
            is_hit = outage.region in regions or (has_no_front and not regions) or not is_explained
            last_ns = max(last_ns or 0, one.invoke_ns - outage.begin_ns if is_hit and not is_answered(one) else 0)
    return last_ns


def _is_cause(earliest_ns: int, injected_ns: int, outage: Outage) -> bool:
    """On Ray a server stops a little before or after its fault's injection is recorded."""
    return earliest_ns - 100 * MS <= outage.begin_ns <= injected_ns + 100 * MS


def _front_is_down(run: Recording, outage: Outage, services: set[str]) -> bool:
    """Whether the outage's own fault also hit the servers through which the region's users reach the store."""
    topology = run.topology
    front = {
        node for node in topology.servers_in(outage.region) if topology.service_of(node) in services - outage.stores
    }
    own = (one for one in run.faults if _is_cause(one.earliest_ns, one.injected_ns, outage))
    return not front or any(front & set(one.nodes) for one in own)


def _regions_of(operation: Operation, routes: Routes, run: Recording) -> set[str]:
    """The regions to which an operation was sent."""
    end_ns = operation.ended_ns or run.end_ns
    calls = routes.regions.get(operation.process, [])
    return {region for _, region in calls[bisect_left(calls, (operation.invoke_ns,)) : bisect_left(calls, (end_ns,))]}
