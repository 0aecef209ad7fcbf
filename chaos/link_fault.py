"""The base class of faults on links: they affect what nodes send, receive, or both."""

from collections.abc import Iterator
from random import Random
from typing import ClassVar, Literal, TypeAlias

from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.chaos.region_ends import are_regions, with_their_clients
from splitbrain.chaos.target_resolver import resolve_apart
from splitbrain.cluster.control import Control, LinkRule

Nodes: TypeAlias = tuple[int, ...]
ONE_WAY = {"both": "", "in": ", incoming", "out": ", outgoing"}


def link_ends(nodes: Target, peers: Target | None, control: Control, resolve: Resolve) -> list[Nodes]:
    """The nodes at the two ends of a fault's links. Without `peers`, all servers and clients are at the second."""
    if peers is None:
        return [resolve(nodes), (*control.topology.servers, *control.topology.clients)]
    first, second = resolve_apart(resolve, (nodes, peers))
    topology = control.topology
    if are_regions((nodes, peers), topology) and set(first).isdisjoint(second):
        return [with_their_clients(nodes, first, topology), with_their_clients(peers, second, topology)]
    return [first, second]


class LinkFault(Fault, frozen=True):
    """A fault on the links between `nodes` and all other nodes, servers and clients, or only `peers`.

    `direction` is relative to `nodes`: `out` affects what they send, `in` what they receive. If `nodes` and `peers`
    name different regions, the clients in those regions are at the two ends too.
    """

    may_target_clients: ClassVar = True
    is_on_links: ClassVar = True

    nodes: Target
    direction: Literal["both", "in", "out"] = "both"
    peers: Target | None = None

    def rule(self, sources: tuple[int, ...], targets: tuple[int, ...]) -> LinkRule:
        """The rule for the links from `sources` to `targets`."""
        raise NotImplementedError

    def detail(self) -> str:
        """A description of the fault, without its nodes."""
        raise NotImplementedError

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes, peers = link_ends(self.nodes, self.peers, control, resolve)
        rules = [self.rule(*ways) for ways in self._directions(nodes, peers)]
        return Injected(
            nodes,
            f"{control.topology.names(nodes)} {self.detail()}{ONE_WAY[self.direction]}{self._suffix(peers, control)}",
            control.lay(tuple(rules)),
        )

    def _directions(self, nodes: Nodes, peers: Nodes) -> Iterator[tuple[Nodes, Nodes]]:
        """(sources, targets) of the links, each link only once: two rules on a link would both apply."""
        if self.direction != "in":
            yield nodes, peers
        if self.direction == "in":
            yield peers, nodes
        elif self.direction == "both":
            yield tuple(node for node in peers if node not in nodes), nodes
            if rest := tuple(node for node in nodes if node not in peers):
                yield tuple(node for node in peers if node in nodes), rest

    def _suffix(self, peers: tuple[int, ...], control: Control) -> str:
        """The end of the description that names the peers, if the fault has any."""
        return "" if self.peers is None else f" with {control.topology.names(peers)}"
