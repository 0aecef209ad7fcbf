"""The links and nodes of a cluster's picture that a fault marks."""

from collections.abc import Sequence
from itertools import permutations, product
from string import ascii_uppercase
from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.cluster.fault_description import ActionKind, LinkMark
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord
from splitbrain.experiments.results.overview.default_wording import link_mark_of, sides_of_cuts
from splitbrain.experiments.results.overview.fault_words import sides_of, wording_of
from splitbrain.experiments.views.report.cluster_picture import Site

TAKE_DOWN: tuple[ActionKind, ...] = ("crash", "kill", "pause")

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
    return {"effect": _link_mark(fault, topology), "links": links, "nodes": _node_signs(fault, topology, sites)}


def _link_mark(fault: FaultRecord, topology: Topology) -> LinkMark | None:
    return wording_of(fault, topology).link_mark or link_mark_of(fault)


def rules(fault: FaultRecord, topology: Topology) -> list[Rule]:
    """The links that get a fault's mark. Unless it declares one, they are those to which it did its worst."""
    mark = _link_mark(fault, topology)
    if mark is None:
        return []
    worst = [(action.nodes, action.targets) for action in fault.actions or () if action.kind == mark]
    links = worst if worst and not wording_of(fault, topology).link_mark else fault.links or ()
    return [(frozenset(sources), frozenset(targets)) for sources, targets in links]


def _node_signs(fault: FaultRecord, topology: Topology, sites: Sequence[Site]) -> dict[NodeId, str]:
    if not wording_of(fault, topology).marks_nodes:
        return {}
    sides = sides_of(fault, topology) or sides_of_cuts(fault)
    if sides and not fault.traits.mutes_nodes:
        letters = {node: letter for letter, side in zip(ascii_uppercase, sides, strict=False) for node in side}
        of_sites = ({*map(letters.get, site.servers), *filter(None, map(letters.get, site.clients))} for site in sites)
        return letters if any(len(of_site) > 1 for of_site in of_sites) else {}
    if fault.traits.takes_down:
        return {}
    down = {node for action in fault.actions or () if action.kind in TAKE_DOWN for node in action.nodes}
    return {node: "!" for node in fault.nodes if node not in down}
