"""The nodes of a run: servers first, then client nodes, each in a region."""

from collections.abc import Iterable, Mapping, Sequence

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.zones import whole_regions

ALONE = "n"
"""The name of the only service, where a file says `system:`. Its servers are n1, n2..."""


class Topology(msgspec.Struct, frozen=True):
    """All nodes of a run. Ids are positions in `regions`: the servers come first, the client nodes follow.

    The servers of a service have consecutive ids. `Topology.of` makes a topology with several services.
    """

    regions: tuple[str, ...]  # of each node, or its zone if it has one
    server_count: int
    services: dict[str, tuple[NodeId, ...]] = {}  # in order of ids; by default all servers are one service, n
    asked: tuple[str, ...] = ()  # the service that each client node calls; by default the first
    focus: str = ""  # the only service that a checker or a target considers; by default all
    first_number: int = 1  # in the name of a service's first server; programs count from n0
    spares_clients: bool = False  # whether network faults leave the links of client nodes alone, as for programs
    manual_clients: tuple[NodeId, ...] = ()  # the client nodes that send only the requests of the schedule
    nearest: dict[str, str] = {}  # a region with only clients -> the nearest one with servers
    racks: dict[NodeId, str] = {}  # a server -> the name of its rack within its region, if its system has racks
    zones: dict[str, str] = {}  # a zone among `regions` -> its region

    def __post_init__(self) -> None:
        if not self.services:
            msgspec.structs.force_setattr(self, "services", {ALONE: tuple(self.servers)})

    @classmethod
    def of(
        cls, services: Mapping[str, Sequence[str]], clients: Sequence[tuple[str, str]] = (), *, first_number: int = 1
    ) -> Topology:
        """Make a topology of services that call one another.

        Args:
            services: name -> the region of each of its servers.
            clients: for each client node its region and the service that it calls.
        """
        regions: list[str] = []
        ids = {}
        for name, placed in services.items():
            ids[name] = tuple(range(len(regions), len(regions) + len(placed)))
            regions += placed
        called = tuple(service for _, service in clients)
        return cls((*regions, *(region for region, _ in clients)), len(regions), ids, called, first_number=first_number)

    def only(self, service: str) -> Topology:
        """The same topology, with `servers` restricted to one service."""
        return msgspec.structs.replace(self, focus=service)

    @property
    def servers(self) -> range:
        """All servers, or those of the service in focus."""
        if not self.focus:
            return range(self.server_count)
        nodes = self.services[self.focus]
        return range(nodes[0], nodes[-1] + 1)

    @property
    def clients(self) -> range:
        """The ids of the client nodes."""
        return range(self.server_count, len(self.regions))

    def service_of(self, node: NodeId) -> str:
        """The service that a server belongs to, or that a client node calls."""
        if node >= self.server_count:
            return self.asked[node - self.server_count] if self.asked else next(iter(self.services))
        return next(name for name, nodes in self.services.items() if nodes and node <= nodes[-1])

    def peers(self, node: NodeId) -> Sequence[NodeId]:
        """The servers of a node's service, itself included; for a client node, the servers that it calls."""
        return self.servers if len(self.services) == 1 else self.services[self.service_of(node)]

    def fellows(self, servers: Iterable[NodeId]) -> tuple[NodeId, ...]:
        """All servers of the services to which any of `servers` belongs."""
        return tuple(sorted({fellow for server in servers for fellow in self.peers(server)}))

    def name(self, node: NodeId) -> str:
        """The service and a number for a server, such as n1 or web2; c1.. for client nodes."""
        if node >= self.server_count:
            return f"c{node - self.server_count + 1}"
        service = self.service_of(node)
        return f"{service}{node - self.services[service][0] + self.first_number}"

    def names(self, nodes: Iterable[NodeId]) -> str:
        """The nodes' names in order of id, separated by commas; "nobody" if there are none."""
        return ",".join(self.name(node) for node in sorted(nodes)) or "nobody"

    @property
    def whole_regions(self) -> tuple[str, ...]:
        """The region of each node, also of one in a zone. Protocols see these."""
        return whole_regions(self.regions, self.zones)

    def places_of(self, node: NodeId) -> tuple[str, ...]:
        """A node's zone, if it has one, and its region."""
        place = self.regions[node]
        return (place, self.zones[place]) if place in self.zones else (place,)

    def servers_in(self, region: str) -> tuple[NodeId, ...]:
        """The servers of a zone, or of a region with all its zones."""
        regions = self.regions if region in self.zones else self.whole_regions
        return tuple(node for node in self.servers if regions[node] == region)

    def with_clients(self, side: Sequence[NodeId], other: Sequence[NodeId]) -> tuple[NodeId, ...]:
        """The servers of one side of a partition, plus the client nodes that belong to it.

        A client belongs to the side with more servers of its region, or else of the nearest region that has servers; on
        a tie, to the side with the first server, if any. A client node that is on a side already stays there.
        """
        free = (client for client in self.clients if client not in side and client not in other)
        joined = tuple(client for client in free if self._weight(client, side) > self._weight(client, other))
        return (*side, *joined)

    def _weight(self, client: NodeId, side: Sequence[NodeId]) -> tuple[int, bool]:
        region = self.nearest.get(self.regions[client], self.regions[client])
        near = sum(region in self.places_of(node) for node in side if node < self.server_count)
        return near, min(side, default=len(self.regions)) == 0


def with_racks(topology: Topology, service: str, system: type, racks: object) -> Topology:
    """The topology with the racks by which a service places replicas, if it has several.

    Args:
        racks: the system's setting of that name, which may mean anything in a user's own system.
    """
    rack_of = getattr(system, "_rack_of", None)
    if rack_of is None or not isinstance(racks, int) or racks < 2:
        return topology
    added = {node: rack_of(index, racks) for index, node in enumerate(topology.services[service])}
    return msgspec.structs.replace(topology, racks=topology.racks | added)
