"""Figures of replicated stores, computed from a recording, for the metrics."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence

from splitbrain.actors.events.replicas import Background, Held, Hinted, Owned, Trips
from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.checkers.fates import JUDGED, Judged, judge_siblings
from splitbrain.experiments.checkers.replicas import final_state, last_disturbance_ns
from splitbrain.experiments.recording import Observed, Recording, of_kinds
from splitbrain.experiments.recording.long_history import of_functions

MS = 1e6  # ns
PAUSE_NS = 100_000_000  # after this long without a batch, no keys are moving


def judged(history: Sequence[Operation], events: Iterable[Observed] = ()) -> Judged | None:
    """Lost, stale and resurrected writes, if the history has gets and puts. The events show what was sent twice."""
    asked = of_functions(history, *JUDGED)
    found = judge_siblings(asked, events) if asked else None
    return found if found is not None and found.writes else None


def background(events: Iterable[Observed], work: str, what: str) -> int | None:
    """Keys or bytes that background work of a kind sent; None if there was none."""
    batches = [one.event for one in of_kinds(events, Background) if getattr(one.event, "work", None) == work]
    return sum(getattr(event, what) for event in batches) if batches else None


def hints(events: Iterable[Observed]) -> int | None:
    """Writes kept for owners that were down."""
    hinted = (one.event for one in of_kinds(events, Hinted))
    return sum(event.keys for event in hinted if isinstance(event, Hinted) and event.keys > 0) or None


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


def shares(recording: Recording) -> list[int] | None:
    """How many keys each server holds in the end; a server outside the ring is left out."""
    return [count for counts in shares_by_service(recording) for count in counts] or None


def shares_by_service(recording: Recording) -> list[list[int]]:
    """Like `shares`, for each service that holds keys."""
    counts = Counter(node for marks in final_state(recording.events).holds.values() for node in marks)
    if not counts:
        return []
    owned = {seen.node: getattr(seen.event, "partitions", 0) for seen in of_kinds(recording.events, Owned)}
    stores = (nodes for nodes in recording.topology.services.values() if any(counts[node] for node in nodes))
    return [[counts[node] for node in nodes if counts[node] or owned.get(node)] for nodes in stores]


def converged_ms(recording: Recording) -> float | None:
    """From the last end of a write or a fault to the last change of a replica; None if replicas differ in the end."""
    final = final_state(recording.events)
    if not final.holds or _apart(final.holds, recording.topology):
        return None
    return max(0, final.changed_ns - last_disturbance_ns(recording.history, recording.faults)) / MS


def keys_apart(events: Iterable[Observed], topology: Topology | None = None) -> int | None:
    """Keys whose replicas differ in the end. With a topology, each service has keys of its own."""
    holds = final_state(events).holds
    return _apart(holds, topology) if holds else None


def _apart(holds: Mapping[str, Mapping[NodeId, Held]], topology: Topology | None) -> int:
    fingerprints: dict[tuple[str, str], set[int]] = defaultdict(set)
    for key, held in holds.items():
        for node, event in held.items():
            fingerprints[topology.service_of(node) if topology else "", key].add(event.fingerprint)
    return sum(len(those) > 1 for those in fingerprints.values())


def trips_by_link(events: Iterable[Observed]) -> dict[tuple[NodeId, NodeId], list[int]]:
    """The round trips in ns that coordinators reported, by coordinator and replica; none to itself."""
    found: dict[tuple[NodeId, NodeId], list[int]] = defaultdict(list)
    for observed in of_kinds(events, Trips):
        if isinstance(observed.event, Trips):
            for replica, trip_ns in observed.event.trips_ns:
                if replica != observed.node:
                    found[observed.node, replica].append(trip_ns)
    return found


def scan_shards(history: Sequence[Operation]) -> float | None:
    """The mean number of servers that a scan asked."""
    asked = [one.result[1] for one in of_functions(history, "scan") if isinstance(one.result, tuple)]
    return sum(shards for shards in asked if isinstance(shards, int)) / len(asked) if asked else None


def moved_share(events: Sequence[Observed]) -> float | None:
    """Copies fetched because the ring changed, as a share of the keys that existed when the first was fetched."""
    first_ns = min(_transfers_ns(events), default=None)
    if first_ns is None:
        return None
    keys = {
        seen.event.key for seen in of_kinds(events, Held) if seen.time_ns <= first_ns and isinstance(seen.event, Held)
    }
    return (background(events, "transfer", "keys") or 0) / len(keys) if keys else None


def rebalancing(events: Iterable[Observed]) -> list[tuple[int, int]]:
    """When keys moved because nodes joined or left: (first batch, last batch) of each series without a pause."""
    spans: list[tuple[int, int]] = []
    for at_ns in _transfers_ns(events):
        if spans and at_ns - spans[-1][1] <= PAUSE_NS:
            spans[-1] = spans[-1][0], at_ns
        else:
            spans.append((at_ns, at_ns))
    return spans


def _transfers_ns(events: Iterable[Observed]) -> list[int]:
    """When batches of keys were sent because the ring changed."""
    return [seen.time_ns for seen in of_kinds(events, Background) if getattr(seen.event, "work", None) == "transfer"]
