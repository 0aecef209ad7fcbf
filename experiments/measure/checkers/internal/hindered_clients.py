"""Whether a fault keeps clients from servers in a way that the servers can't repair by failing over."""

from collections.abc import Sequence

from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import Links
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord


def hinders_clients(fault: FaultRecord, topology: Topology) -> bool:
    """Whether a fault is aimed at clients. A split is not, if it leaves some of them with all the other servers."""
    callers = {node for node in topology.clients if topology.focus in ("", topology.service_of(node))}
    callers -= set(topology.manual_clients)
    outgoing = fault.links or ()
    hit, servers = set(fault.nodes), set(topology.servers)
    if callers & hit:
        ends = {node for sources, targets in outgoing for node in (*sources, *targets)}
        return not fault.traits.splits_network or callers <= hit or not servers <= ends
    incoming = [(targets, sources) for sources, targets in outgoing]
    return any(_singles_out(callers, links, servers=servers, hit=hit) for links in (outgoing, incoming))


def _singles_out(callers: set[NodeId], links: Sequence[Links], *, servers: set[NodeId], hit: set[NodeId]) -> bool:
    """Whether a server's link to a caller is among these, unless it is hit and so are its links to healthy servers."""
    healthy = servers - hit or servers
    for server in servers:
        peers = {node for sources, targets in links if server in sources for node in targets}
        is_isolated = server in hit and not peers.isdisjoint(servers) and healthy - {server} <= peers
        if callers & peers and not is_isolated:
            return True
    return False
