"""Faults on the links between regions, which also hit the clients there.

A region's name selects only its servers. But if every end of a fault names regions, the fault is about the network
between them, which the requests of their clients cross too. `all in REGION` names only the servers.
"""

from collections.abc import Sequence

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import Target
from splitbrain.actors.zones import failure_domains
from splitbrain.chaos.targets import NOT, clients_named, split_service
from splitbrain.cluster.topology import Topology

RANDOM_REGION = "random region"


def are_regions(ends: Sequence[Target], topology: Topology) -> bool:
    """Whether each end names regions or zones, and no servers in another way. Never for programs' spared clients."""
    return not topology.spares_clients and all(_names_regions(end, topology) for end in ends)


def _names_regions(end: Target, topology: Topology) -> bool:
    of_servers = [word for word in end if not clients_named(word, topology)]
    return bool(of_servers) and all(_is_region(word, topology) for word in of_servers)


def _is_region(word: str, topology: Topology) -> bool:
    place = split_service(word, topology)[0].removeprefix(NOT)
    return place == RANDOM_REGION or bool(topology.servers_in(place))


def with_their_clients(end: Target, nodes: Sequence[NodeId], topology: Topology) -> tuple[NodeId, ...]:
    """The nodes of an end that names regions, and the client nodes in those regions."""
    clients: set[NodeId] = set()
    for word in end:
        if not clients_named(word, topology):
            clients.update(_clients_in(word, nodes, topology))
    return tuple(sorted(clients.union(nodes)))


def _clients_in(word: str, nodes: Sequence[NodeId], topology: Topology) -> list[NodeId]:
    """The clients in the regions of a word; with `of SERVICE`, only those that call this service."""
    word, service = split_service(word, topology)
    clients = [client for client in topology.clients if service in (None, topology.service_of(client))]
    place = word.removeprefix(NOT)
    if place == RANDOM_REGION:
        drawn = regions_of_servers(nodes, topology)
        return [client for client in clients if any(region in drawn for region in topology.places_of(client))]
    if word.startswith(NOT):
        return [client for client in clients if place not in topology.places_of(client)]
    return [client for client in clients if place in topology.places_of(client)]


def regions_of_servers(nodes: Sequence[NodeId], topology: Topology) -> tuple[str, ...]:
    """The regions of the servers among these nodes; their zones if all servers share a region."""
    domains = failure_domains(topology.whole_regions, topology.servers)
    return tuple(dict.fromkeys(domains[node] for node in nodes if node in topology.servers))
