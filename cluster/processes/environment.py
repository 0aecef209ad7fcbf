"""The variables that a container's commands and its connection get, besides the user's own environment."""

import re
import sys
from pathlib import Path

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.addresses import address_of
from splitbrain.actors.real.server import RealServer, RealSettings
from splitbrain.cluster.processes.preflight import search_path
from splitbrain.cluster.topology import Topology


def variables_of(node: NodeId, topology: Topology, kind: type[RealServer], settings: RealSettings) -> dict[str, str]:
    """The variables of a server, or of a client of its service."""
    peers = topology.peers(node)
    variables = {
        "NAME": topology.name(node),
        "ADDRESS": address_of(node),
        "FIRST": address_of(peers[0]),
        "SERVERS": " ".join(map(topology.name, peers)),
        "PYTHON": sys.executable,
    }
    for service, servers in topology.services.items():
        variables[f"SERVERS_{re.sub(r'[^A-Z0-9]', '_', service.upper())}"] = " ".join(map(topology.name, servers))
    if (client_file := kind.connection(settings).rpartition(":")[0]).endswith(".py"):
        variables["CLIENT_DIR"] = str(Path(client_file).absolute().parent)
    return variables | settings.environment() | {"PATH": search_path(kind, settings)}
