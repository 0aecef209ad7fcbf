"""The links and nodes of a cluster's picture that a fault marks.

The runs of earlier releases have a fault's links only in its description.
"""

import re
from collections.abc import Sequence
from itertools import permutations, product
from string import ascii_uppercase
from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord
from splitbrain.experiments.results.overview.fault_words import sides_of
from splitbrain.experiments.views.report.cluster_picture import Site

EFFECTS = {
    **dict.fromkeys(("partition", "region_cut", "half_open"), "cut"),
    **dict.fromkeys(("delay", "jitter", "bandwidth", "reorder"), "slow"),
    **dict.fromkeys(("loss", "bursty_loss", "corrupt", "flapping", "swizzle_clog"), "lossy"),
}
_ENDS = re.compile(r"(?:, (incoming|outgoing))?(?: with (\S+))?$")

Rule = tuple[frozenset[NodeId], frozenset[NodeId]]  # the links from each of the first nodes to each of the second


def marks(fault: FaultRecord, topology: Topology, sites: Sequence[Site]) -> dict[str, Any]:
    """What the picture shows while a fault lasts.

    Returns: "effect": cut, slow or lossy; "links": for each "SOURCE TARGET" pair of sites, 1 if the fault affects all
        links between their servers, and 0 if only some; "nodes": the letter of each node's side if a partition divides
        a site, else "!" for the nodes that it hits, unless links or the nodes' states show that.
    """
    affected = rules(fault, topology)
    links = {}
    for (source, one), (target, other) in permutations(enumerate(sites), 2):
        senders, receivers = set(one.servers or one.clients), set(other.servers or other.clients)
        hit = {pair for sources, targets in affected for pair in product(senders & sources, receivers & targets)}
        if hit:
            links[f"{source} {target}"] = int(len(hit) == len(senders) * len(receivers))
    return {"effect": EFFECTS.get(fault.fault), "links": links, "nodes": _node_signs(fault, topology, sites)}


def rules(fault: FaultRecord, topology: Topology) -> list[Rule]:
    """The links that a fault cuts, slows or makes lossy."""
    nodes, everyone = frozenset(fault.nodes), frozenset(range(len(topology.regions)))
    if fault.fault not in EFFECTS:
        return []
    if fault.links is not None:
        return [(frozenset(sources), frozenset(targets)) for sources, targets in fault.links]
    if fault.sides:
        both = list(permutations(map(frozenset, sides_of(fault, topology)), 2))
        return [(a, b) for a, b in {"|": both, "-x->": both[:1], "<-x-": both[1:]}[fault.sides.sign]]
    if fault.fault == "partition":
        return [(frozenset([server]), _beyond_majority(server, topology)) for server in topology.servers]
    if fault.fault == "region_cut":
        return [(nodes, everyone - nodes), (everyone - nodes, nodes)]
    ends = _ENDS.search(fault.detail)
    assert ends
    direction = "outgoing" if fault.fault == "half_open" else ends[1]
    peers = frozenset(node for node in everyone if not ends[2] or topology.name(node) in ends[2].split(","))
    return [
        rule for way, rule in (("outgoing", (nodes, peers)), ("incoming", (peers, nodes))) if direction in (None, way)
    ]


def _beyond_majority(server: NodeId, topology: Topology) -> frozenset[NodeId]:
    """The servers that a server does not reach when its service is partitioned into a ring."""
    peers = topology.peers(server)
    near = (len(peers) // 2 + 1) // 2
    return frozenset(peer for peer in peers if near < (peer - server) % len(peers) < len(peers) - near)


def _node_signs(fault: FaultRecord, topology: Topology, sites: Sequence[Site]) -> dict[NodeId, str]:
    if fault.sides:
        sides = zip(ascii_uppercase, sides_of(fault, topology), strict=False)
        letters = {node: letter for letter, side in sides for node in side}
        of_sites = ({*map(letters.get, site.servers), *filter(None, map(letters.get, site.clients))} for site in sites)
        return letters if any(len(of_site) > 1 for of_site in of_sites) else {}
    return {} if fault.traits.takes_down or fault.fault == "region_cut" else dict.fromkeys(fault.nodes, "!")
