"""Computations behind the metrics of replicated stores: convergence, hints, clock sizes and rebalancing."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from operator import itemgetter

from splitbrain.actors.events.members import PlaceChanged
from splitbrain.actors.events.regions import CaughtUp
from splitbrain.actors.events.replicas import Background, Configured, Held, Hinted, Owned, Trips
from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStarted
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.checker import SIBLINGS
from splitbrain.experiments.measure.checkers.final_state.write_anomalies import JUDGED, Judged, judge_siblings
from splitbrain.experiments.measure.checkers.internal.replicas import final_state, last_disturbance_ns
from splitbrain.experiments.measure.recording import Observed, Recording, derived_from, of_kinds
from splitbrain.experiments.measure.recording.long_history import of_functions
from splitbrain.experiments.measure.recording.services import calls, of_workloads, sent_by

MS = 1e6  # ns
PAUSE_NS = 100_000_000  # transfers of two ring changes that are no further apart count as one span


def with_siblings(run: Recording) -> Sequence[Operation]:
    """The operations of the workloads whose gets return siblings. Others may have functions of the same names."""
    names = [name for name, model in run.models.items() if model in SIBLINGS]
    return run.history if len(names) == len(run.models) else of_workloads(run.history, names)


def judged(history: Sequence[Operation], events: Iterable[Observed] = ()) -> Judged | None:
    """Lost, stale and resurrected writes, if the history has gets and puts. The events show what was sent twice."""
    operations = of_functions(history, *JUDGED)
    findings = judge_siblings(operations, events) if operations else None
    return findings if findings is not None and findings.writes else None


def background(events: Iterable[Observed], work: str, what: str) -> int | None:
    """The total of the field `what` (keys or bytes) over one kind of background work; None if there was none."""
    totals = _background_totals(events)
    return totals[work][what] if work in totals else None


def _background_totals(events: Iterable[Observed]) -> dict[str, dict[str, int]]:
    """For each kind of background work that was done, its keys and bytes."""
    known = derived_from(events)
    if _background_totals not in known:
        sums: dict[str, dict[str, int]] = defaultdict(lambda: {"keys": 0, "bytes": 0})
        for observed in of_kinds(events, Background):
            if isinstance(event := observed.event, Background):
                sums[event.work]["keys"] += event.keys
                sums[event.work]["bytes"] += event.bytes
        known[_background_totals] = dict(sums)
    totals: dict[str, dict[str, int]] = known[_background_totals]
    return totals


def hints(events: Iterable[Observed]) -> int | None:
    """The number of hints: writes and repairs kept for owners that were down."""
    hinted = (observed.event for observed in of_kinds(events, Hinted))
    return sum(event.keys for event in hinted if isinstance(event, Hinted) and event.keys > 0) or None


def handed_off(events: Iterable[Observed]) -> int | None:
    """The number of hints handed off to their owners. A batch that is sent again counts once."""
    hinted = (observed.event for observed in of_kinds(events, Hinted))
    return -sum(event.keys for event in hinted if isinstance(event, Hinted) and event.keys < 0) or None


def clock_entries(events: Iterable[Observed]) -> float | None:
    """The mean number of (actor, counter) pairs of the clocks held in the end."""
    held = [event for marks in final_state(events).holds.values() for event in marks.values()]
    return sum(event.entries for event in held) / len(held) if held else None


def vector_entries(events: Iterable[Observed]) -> float | None:
    """The mean number of pairs for each sibling, so that the number of siblings does not matter."""
    held = [event for marks in final_state(events).holds.values() for event in marks.values()]
    return sum(event.entries / max(event.siblings, 1) for event in held) / len(held) if held else None


def clock_bytes(events: Iterable[Observed]) -> float | None:
    """The mean size of the clocks held in the end, values left out."""
    held = [event for marks in final_state(events).holds.values() for event in marks.values()]
    return sum(event.clock_bytes for event in held) / len(held) if held else None


def shares_by_service(recording: Recording) -> list[list[int]]:
    """For each service that holds keys: how many each server holds in the end, unless it is outside the ring."""
    counts = Counter(node for marks in final_state(recording.events).holds.values() for node in marks)
    if not counts:
        return []
    rings = [
        (observed.node, observed.event)
        for observed in of_kinds(recording.events, Owned)
        if isinstance(observed.event, Owned)
    ]
    owned = {node: ring.partitions for node, ring in rings}
    members = {recording.topology.service_of(node): ring.members for node, ring in rings}
    counts_by_service = []
    for service, nodes in recording.topology.services.items():
        if held := [counts[node] for node in nodes if counts[node] and owned.get(node, 1)]:
            counts_by_service.append(
                held + [0] * (members.get(service, 0) - len(held))
            )  # a member may own no partition
    return counts_by_service


def converged_ms(recording: Recording) -> float | None:
    """The time from the last write or fault to the last change of a replica; None if replicas differ in the end.

    With several stores it is the longest of their times.
    """
    if keys_apart(recording.events, recording.topology) != 0:
        return None
    changes_ns = _last_changes_ns(recording)
    waits_ns = (at_ns - _disturbed_ns(recording, service, at_ns) for service, at_ns in changes_ns.items())
    return max([0, *waits_ns]) / MS


def _last_changes_ns(run: Recording) -> dict[str, int]:
    """For each store, when a replica last took a new value. Loading from disk and dropping a key don't count."""
    loaded_ns: dict[NodeId, int | None] = {}  # when a restarted node reported its disk's contents; None: not yet
    changed_ns: dict[NodeId, int] = {}
    for observed in of_kinds(run.events, Held, NodeStarted, Owned, CaughtUp):
        if isinstance(observed.event, NodeStarted):
            loaded_ns[observed.node] = None if observed.event.incarnation else -1
        elif loaded_ns.get(observed.node, -1) is None:
            loaded_ns[observed.node] = observed.time_ns
        elif (
            isinstance(observed.event, Held)
            and observed.event.fingerprint
            and observed.time_ns != loaded_ns.get(observed.node)
        ):
            changed_ns[observed.node] = observed.time_ns
    return {run.topology.service_of(node): at_ns for node, at_ns in sorted(changed_ns.items(), key=itemgetter(1))}


def _disturbed_ns(run: Recording, store: str, changed_ns: int) -> int:
    """The last end of a write to a store, or of a fault that had kept its replicas apart until before this change."""
    topology = run.topology
    servers = set(topology.services[store])
    history = run.history
    if len(topology.services) > 1 and not topology.focus:
        clients = [node for node in topology.clients if topology.service_of(node) == store]
        history = calls(run)[store].collected.told(sent_by(history, clients))
    hit = (fault for fault in run.faults if fault.traits.delays_replication and not servers.isdisjoint(fault.nodes))
    return last_disturbance_ns(
        history, [fault for fault in hit if (fault.healed_ns or fault.injected_ns) <= changed_ns]
    )


def keys_apart(events: Iterable[Observed], topology: Topology | None = None) -> int | None:
    """Count the keys whose replicas differ in the end, or that a replica lacks. A topology separates services."""
    events = list(events) if isinstance(events, Iterator) else events
    service_of = topology.service_of if topology else lambda _: ""
    copies: dict[tuple[str, str], list[Held]] = defaultdict(list)
    for key, held in final_state(events).holds.items():
        for node, event in held.items():
            copies[service_of(node), key].append(event)
    replicas: dict[str, int] = {}
    members: dict[str, int] = {}
    if copies:
        for observed in of_kinds(events, Configured, Owned):
            if isinstance(observed.event, Configured):
                replicas[service_of(observed.node)] = observed.event.n
            elif isinstance(observed.event, Owned):
                members[service_of(observed.node)] = observed.event.members
    needed = {store: min(n, members.get(store, n)) for store, n in replicas.items()}
    return (
        sum(_are_apart(key_copies, needed.get(store, 0)) for (store, _), key_copies in copies.items())
        if copies
        else None
    )


def _are_apart(copies: Sequence[Held], needed: int) -> bool:
    """Whether the copies of a key differ, or are too few. A replica need not have a deleted key."""
    return len({copy.fingerprint for copy in copies}) > 1 or (copies[0].siblings > 0 and len(copies) < needed)


def trips_by_link(events: Iterable[Observed]) -> dict[tuple[NodeId, NodeId], list[int]]:
    """The round trips in ns that coordinators reported, by coordinator and replica; none to itself."""
    trips: dict[tuple[NodeId, NodeId], list[int]] = defaultdict(list)
    for observed in of_kinds(events, Trips):
        if isinstance(observed.event, Trips):
            for replica, trip_ns in observed.event.trips_ns:
                if replica != observed.node:
                    trips[observed.node, replica].append(trip_ns)
    return trips


def scan_shards(history: Sequence[Operation]) -> float | None:
    """The mean number of servers that a scan queried."""
    results = (scan.result for scan in of_functions(history, "scan"))
    shards = [
        result[1] for result in results if isinstance(result, tuple) and len(result) == 2 and type(result[1]) is int
    ]
    return sum(shards) / len(shards) if shards else None


def moved_share(events: Sequence[Observed], topology: Topology | None = None) -> float | None:
    """Copies sent because a ring changed, as a share of the keys that its store had when the first was sent."""
    if (moved := background(events, "transfer", "keys")) is None:
        return None
    service_of = topology.service_of if topology else lambda _: ""
    first_ns: dict[str, int] = {}
    for observed in of_kinds(events, Background):
        if _is_transfer(observed):
            first_ns.setdefault(service_of(observed.node), observed.time_ns)
    held: set[tuple[NodeId, str]] = set()
    for observed in of_kinds(events, Held):
        if isinstance(observed.event, Held) and observed.time_ns <= first_ns.get(service_of(observed.node), -1):
            (held.add if observed.event.fingerprint else held.discard)((observed.node, observed.event.key))
    keys = {(service_of(node), key) for node, key in held}
    return moved / len(keys) if keys else None


def rebalancing(events: Iterable[Observed], topology: Topology | None = None) -> list[tuple[int, int]]:
    """The spans in which keys moved because nodes joined or left: (first batch, last batch), overlaps merged."""
    spans = sorted(
        span for service_spans in rebalancing_by_service(events, topology).values() for span in service_spans
    )
    joined = spans[:1]
    for begin_ns, end_ns in spans[1:]:
        if begin_ns <= joined[-1][1]:
            joined[-1] = joined[-1][0], max(end_ns, joined[-1][1])
        else:
            joined.append((begin_ns, end_ns))
    return joined


def rebalancing_by_service(events: Iterable[Observed], topology: Topology | None) -> dict[str, list[tuple[int, int]]]:
    """Like `rebalancing`, for each service.

    Throttled batches, and those between regions, are far apart. So a pause ends a span only if a ring or a node's
    membership state changed during it.
    """
    events = list(events) if isinstance(events, Iterator) else events
    if "transfer" not in _background_totals(events):
        return {}
    spans: dict[str, list[tuple[int, int]]] = defaultdict(list)
    changed: set[str] = set()  # the services whose membership changed since their last batch
    rings: dict[NodeId, Owned] = {}  # a node reports its ring again at each start
    for observed in of_kinds(events, Background, Owned, PlaceChanged):
        service, event = topology.service_of(observed.node) if topology else "", observed.event
        if isinstance(event, PlaceChanged) or (
            isinstance(event, Owned) and rings.setdefault(observed.node, event) != event
        ):
            changed.add(service)
        if isinstance(event, Owned):
            rings[observed.node] = event
        elif _is_transfer(observed):
            service_spans = spans[service]
            if service_spans and (service not in changed or observed.time_ns - service_spans[-1][1] <= PAUSE_NS):
                service_spans[-1] = service_spans[-1][0], observed.time_ns
            else:
                service_spans.append((observed.time_ns, observed.time_ns))
            changed.discard(service)
    return dict(spans)


def _is_transfer(observed: Observed) -> bool:
    return isinstance(observed.event, Background) and observed.event.work == "transfer"
