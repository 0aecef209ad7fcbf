"""Locates a cause: its service, and the affected servers."""

from collections import Counter
from collections.abc import Collection

from splitbrain.actors.message import NodeId
from splitbrain.experiments.tools.debug.diagnosis.causes import OF_LINKS, Finding
from splitbrain.experiments.tools.debug.diagnosis.inquiry import SpikeInquiry

NEARLY_ALL = 0.9  # share of the wait on links that a common end must account for


def locate(inquiry: SpikeInquiry, finding: Finding) -> tuple[str | None, tuple[NodeId, ...]]:
    """The service of a cause and its affected servers; () if all of them are affected."""
    topology = inquiry.evidence.topology
    if finding.cause in OF_LINKS:
        hit = _shared_end(inquiry, finding)
        service = max(map(topology.service_of, hit), key=inquiry.depths.__getitem__, default=None)
    else:
        service, of_node = finding.service, Counter[NodeId]()
        for ends, time_ns in finding.at.items():
            of_node.update(dict.fromkeys(ends, round(time_ns)))
        servers = topology.services.get(service or "", ())
        most_ns = max((of_node[node] for node in servers), default=0)
        hit = tuple(node for node in servers if of_node[node] >= most_ns / 10)
    return service, () if hit == tuple(topology.services.get(service or "", ())) else hit


def _shared_end(inquiry: SpikeInquiry, finding: Finding) -> tuple[NodeId, ...]:
    """The servers that the affected links have in common; () if there are none.

    Among several candidates, those with the largest share of bad links win, then those with the most. Both ends of a
    link are returned if nothing shows which is at fault.
    """
    topology = inquiry.evidence.topology

    def is_shared(nodes: Collection[NodeId]) -> bool:
        time_ns = sum(time_ns for (source, target), time_ns in finding.at.items() if source in nodes or target in nodes)
        return time_ns >= NEARLY_ALL * finding.more_ns

    candidates: list[tuple[NodeId, ...]] = []
    for servers in topology.services.values():
        single = [(node,) for node in servers if is_shared((node,))]
        candidates += single or ([tuple(servers)] if is_shared(servers) else [])
    bad = {nodes: _bad_links(inquiry, finding, nodes) for nodes in candidates}
    return tuple(node for nodes in candidates if bad[nodes] == max(bad.values()) for node in nodes)


def _bad_links(inquiry: SpikeInquiry, finding: Finding, nodes: Collection[NodeId]) -> tuple[float, int]:
    """The share and the number of these servers' active links that lose messages or have become slower."""
    spike, servers = inquiry.spike, inquiry.evidence.topology.servers
    during = (sent for sent in inquiry.evidence.messages if spike.begin_ns <= sent.left_ns <= spike.end_ns)
    links = {(sent.source, sent.target) for sent in during if sent.source in nodes or sent.target in nodes}
    if finding.cause == "network":
        bad = [
            inquiry.slowdown(("network", source, target)) is not None for source, target in links if source != target
        ]
    else:  # clients may reach both sides of a partition
        between = {frozenset(link) for link in links if link[0] != link[1] and all(end in servers for end in link)}
        cut = set(map(frozenset, inquiry.losses))
        bad = [link in cut for link in between]
    return round(sum(bad) / max(1, len(bad)), 1), sum(bad)
