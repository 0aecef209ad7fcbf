"""Region cut: a region, its servers and its clients, is cut off from all others."""

from random import Random
from typing import ClassVar

from splitbrain.actors.settings import Target
from splitbrain.actors.zones import failure_domains
from splitbrain.chaos.fault import Fault, Injected, NobodyToHit, Resolve
from splitbrain.cluster.control import Control, LinkRule
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.topology import Topology


class RegionCut(Fault, frozen=True):
    """Drop all messages between the nodes of `region`, clients too, and those of other regions."""

    may_target_clients: ClassVar = True
    effects: ClassVar = ("loss",)
    splits_network: ClassVar = True
    wording: ClassVar = BuiltInWording(
        title="{places} cut off",
        link_mark="cut",
        marks_nodes=False,
        title_has_detail=True,
        rewords=(" alone", " cut off"),
    )

    region: Target

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        topology = control.topology
        regions = self._places(resolve(self.region), topology)
        everyone = range(len(topology.regions))
        inside = tuple(node for node in everyone if not regions.isdisjoint(topology.places_of(node)))
        outside = tuple(node for node in everyone if regions.isdisjoint(topology.places_of(node)))
        if not outside:
            raise NobodyToHit("there is no other region")
        outgoing = LinkRule(sources=inside, targets=outside, drop=True)
        incoming = LinkRule(sources=outside, targets=inside, drop=True)
        return Injected(inside, f"{' and '.join(sorted(regions))} alone", control.lay((outgoing, incoming)))

    def _places(self, nodes: tuple[int, ...], topology: Topology) -> set[str]:
        """A node stands for its zone, unless its region is named or drawn, or all zones of that are selected."""
        if "random region" in self.region:
            domains = failure_domains(topology.whole_regions, topology.servers)
            return {domains[node] for node in nodes}
        places = {topology.regions[node] for node in nodes}
        for region in {topology.zones[place] for place in places if place in topology.zones}:
            zones = {topology.regions[server] for server in topology.servers_in(region)}
            is_selected = len(zones) > 1 and zones <= places and zones.isdisjoint(self.region)
            if is_selected or region in self.region:
                places = {region} | {place for place in places if topology.zones.get(place) != region}
        return places
