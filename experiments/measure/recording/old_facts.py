"""Facts that the runs of earlier releases lack, guessed from words as those releases did, so that verdicts stay."""

import re
from collections.abc import Collection, Iterator
from itertools import permutations
from typing import TYPE_CHECKING, Any

from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording.sides import Sides

if TYPE_CHECKING:
    from splitbrain.experiments.measure.recording.recording import FaultRecord

LinkEnds = tuple[frozenset[NodeId], frozenset[NodeId]]  # the links from each of the first nodes to each of the second

_ENDS = re.compile(r"(?:, (incoming|outgoing))?(?: with (\S+))?$")
TIMEOUT_WORDS = ("timeout", "session", "lease", "idle", "patience", "visibility", "transaction", "lag", "ask", "pause")


def sides(fault: FaultRecord) -> Sides | None:
    """The sides that a partition's description names."""
    match fault.fault, fault.detail.split():
        case "partition", [first, "|" | "-x->" | "<-x-" as sign, second, *more]:
            others = tuple(tuple(group.split(",")) for group in more[1::2])
            return Sides(tuple(first.split(",")), sign, tuple(second.split(",")), others)
    return None


def links(fault: FaultRecord, topology: Topology) -> list[LinkEnds]:
    """The links that the description of a built-in fault on links names."""
    nodes, everyone = frozenset(fault.nodes), frozenset(range(len(topology.regions)))

    def named(names: Collection[str]) -> frozenset[NodeId]:
        return frozenset(node for node in everyone if topology.name(node) in names)

    if fault.sides:
        both = list(permutations(map(named, fault.sides.groups), 2))
        return [(a, b) for a, b in {"|": both, "-x->": both[:1], "<-x-": both[1:]}[fault.sides.sign]]
    if fault.fault == "partition":
        return [(frozenset([server]), _beyond_majority(server, topology)) for server in topology.servers]
    if fault.fault == "region_cut":
        return [(nodes, everyone - nodes), (everyone - nodes, nodes)]
    ends = _ENDS.search(fault.detail)
    assert ends
    direction = "outgoing" if fault.fault == "half_open" else ends[1]
    peers = named(ends[2].split(",")) if ends[2] else everyone
    by_direction = {"outgoing": (nodes, peers), "incoming": (peers, nodes)}
    return [by_direction[direction]] if direction else list(by_direction.values())


def _beyond_majority(server: NodeId, topology: Topology) -> frozenset[NodeId]:
    """The servers that a server does not reach when its service is partitioned into a ring."""
    peers = topology.peers(server)
    near = (len(peers) // 2 + 1) // 2
    return frozenset(peer for peer in peers if near < (peer - server) % len(peers) < len(peers) - near)


def hinders_clients(fault: FaultRecord, callers: set[NodeId], topology: Topology) -> bool:
    """Whether a fault is aimed at these client nodes, by the names in its description."""
    named = set(re.split("[ ,]", fault.detail))
    if callers.isdisjoint(fault.nodes) and named.isdisjoint(map(topology.name, callers)):
        return False
    if not fault.traits.splits_network or callers.issubset(fault.nodes):
        return True
    return sides(fault) is not None and not named.issuperset(map(topology.name, topology.servers))


def timeouts_ns(settings: dict[str, Any]) -> Iterator[int]:
    """The durations in `settings`, nested ones too, whose names mark them as time-outs."""
    for name, value in settings.items():
        if isinstance(value, dict):
            yield from timeouts_ns(value)
        elif str(name).endswith("_ns") and any(word in name.split("_") for word in TIMEOUT_WORDS):
            yield from (
                item for item in (value if isinstance(value, list | tuple) else [value]) if isinstance(item, int)
            )
