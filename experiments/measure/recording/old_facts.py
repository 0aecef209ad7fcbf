"""Facts that the runs of earlier releases lack, guessed from words as those releases did, so that verdicts stay."""

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording.sides import Sides

if TYPE_CHECKING:
    from splitbrain.experiments.measure.recording.recording import FaultRecord

TIMEOUT_WORDS = ("timeout", "session", "lease", "idle", "patience", "visibility", "transaction", "lag", "ask", "pause")


def sides(fault: "FaultRecord") -> Sides | None:
    """The sides that a partition's description names."""
    match fault.fault, fault.detail.split():
        case "partition", [first, "|" | "-x->" | "<-x-" as sign, second, *more]:
            others = tuple(tuple(group.split(",")) for group in more[1::2])
            return Sides(tuple(first.split(",")), sign, tuple(second.split(",")), others)
    return None


def hinders_clients(fault: "FaultRecord", callers: set[NodeId], topology: Topology) -> bool:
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
