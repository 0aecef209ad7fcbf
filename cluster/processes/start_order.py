"""The order in which containers start before a run."""

from collections.abc import Iterator
from graphlib import TopologicalSorter

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.server import RealServer, RealSettings
from splitbrain.cluster.fabric import Setup

FAILED_START = "a server failed to start, so the run had no operations and no faults"


def system_of(setup: Setup, node: NodeId) -> tuple[type[RealServer], RealSettings]:
    """The class and the settings of a server, or of the servers that a client calls."""
    spec = setup.actors[setup.topology.peers(node)[0]]
    assert issubclass(spec.kind, RealServer)
    assert isinstance(spec.settings, RealSettings)
    return spec.kind, spec.settings


def stages_of(setup: Setup) -> Iterator[tuple[NodeId, ...]]:
    """The nodes that start once the earlier stages are ready. Clients are in the first stage."""
    services, clients = setup.topology.services, tuple(setup.topology.clients)
    order: TopologicalSorter[str] = TopologicalSorter()
    for name, servers in services.items():
        order.add(name, *system_of(setup, servers[0])[1].after)
    order.prepare()
    while names := order.get_ready():
        yield (*(node for name in names for node in services[name]), *clients)
        clients = ()
        order.done(*names)


def initial_primaries(setup: Setup, stage: tuple[NodeId, ...]) -> tuple[NodeId, ...]:
    """The servers of a stage that must answer before the others start, or a slow start would cause a failover.

    Only real time needs this: in virtual time a busy machine delays no server.
    """
    first_servers = (node for node in stage if node == setup.topology.peers(node)[0])
    return tuple(node for node in first_servers if system_of(setup, node)[0]._first_is_primary)
