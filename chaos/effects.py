"""What a fault does, in the terms of a search of orders, and where it does it. Faults declare `Fault.effects`."""

from collections.abc import Iterable, Iterator
from itertools import combinations

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import TargetGroups, targets_in
from splitbrain.chaos.fault import Effect, Fault, outage_of
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.faults.region_cut import RegionCut
from splitbrain.chaos.faults.region_outage import RegionOutage
from splitbrain.chaos.targets import REST, fixed_servers, is_known, may_select, region_mates
from splitbrain.cluster.topology import Topology


def declares_effects(kind: type[Fault]) -> bool:
    """Whether a user's fault sets `effects` itself, and so lets a hunt draw its settings."""
    owner = next(base for base in kind.__mro__ if "effects" in vars(base))
    return isinstance(kind.effects, tuple | list) and not owner.__module__.startswith("splitbrain.chaos.")


def effects_of(kind: type[Fault]) -> tuple[Effect, ...]:
    """The effects that a fault declares, or else those that follow from what it declares for checkers."""
    if isinstance(kind.effects, tuple | list):  # a user's fault may have a setting of that name
        return tuple(kind.effects)
    effects: list[Effect] = []
    if kind.delays_work:
        effects.append("delay")
    if kind.repeats_messages:
        effects.append("duplicate")
    return tuple(effects)


def restarts_with_all_writes(fault: Fault) -> bool:
    """Whether a fault stops its nodes without warning, as a crash does, but need not lose any of their writes."""
    kind = type(fault)
    if outage_of(kind) is None or not kind.stops or "restart" in effects_of(kind):
        return False
    return not kind.loses_saved_data and not getattr(fault, "grace_ns", 0)


def servers_hit(fault: Fault, topology: Topology) -> frozenset[NodeId]:
    """The servers that a fault may hit: those of its targets other than `peers`, or all if it has none."""
    if isinstance(fault, Partition):
        return _selected(fault.isolate or (), topology)
    if isinstance(fault, RegionCut | RegionOutage):
        return frozenset(region_mates(_selected(fault.region, topology), topology))
    return _selected((word for field, word in targets_in(fault) if field != "peers"), topology)


def links_hit(fault: Fault, topology: Topology) -> Iterator[tuple[frozenset[NodeId], frozenset[NodeId]]]:
    """(senders, receivers) of the links between servers that a fault may hit, by its `peers` and its `direction`."""
    if isinstance(fault, Partition) and fault.between is not None:
        groups = list(_groups(fault.between, topology))
    else:
        groups = [servers_hit(fault, topology), _selected(_peers(fault), topology)]
    for nodes, peers in combinations(groups, 2):
        if _direction(fault) != "in":
            yield nodes, peers
        if _direction(fault) != "out":
            yield peers, nodes


def _groups(targets: TargetGroups, topology: Topology) -> Iterator[frozenset[NodeId]]:
    """The servers that may be in each group of a partition."""
    for target in targets:
        servers = _selected(target, topology)
        if REST in target and not is_known(REST, topology):
            servers = servers.difference(*(fixed_servers(other, topology) for other in targets))
        yield servers


def hits_requests(fault: Fault, topology: Topology) -> bool:
    """Whether a fault on links also hits what clients send to its servers."""
    return not topology.spares_clients and not _peers(fault) and _direction(fault) != "out"


def _peers(fault: Fault) -> list[str]:
    return [word for field, word in targets_in(fault) if field == "peers"]


def _direction(fault: Fault) -> object:
    return getattr(fault, "direction", "both")


def _selected(words: Iterable[str], topology: Topology) -> frozenset[NodeId]:
    return frozenset(node for word in list(words) or ["all"] for node in may_select(word, topology))
