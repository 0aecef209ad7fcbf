"""Groups the servers of a service by region."""

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Node


def by_region(node: Node, service: str) -> dict[str, list[NodeId]]:
    """Region -> the servers of a service there."""
    servers: dict[str, list[NodeId]] = {}
    for server in node.services[service]:
        servers.setdefault(node.regions[server], []).append(server)
    return servers
