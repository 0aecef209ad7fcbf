"""The order in which containers start before a run."""

from collections.abc import Iterator
from graphlib import TopologicalSorter

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.server import RealSettings
from splitbrain.cluster.fabric import Setup


def stages_of(setup: Setup) -> Iterator[tuple[NodeId, ...]]:
    """The nodes that start together, once the earlier stages are ready. Clients are in the first stage."""
    services, clients = setup.topology.services, tuple(setup.topology.clients)
    order: TopologicalSorter[str] = TopologicalSorter()
    for name, servers in services.items():
        settings = setup.actors[servers[0]].settings
        assert isinstance(settings, RealSettings)
        order.add(name, *settings.after)
    order.prepare()
    while names := order.get_ready():
        yield (*(node for name in names for node in services[name]), *clients)
        clients = ()
        order.done(*names)
