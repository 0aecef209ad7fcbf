"""The sides of a partition."""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import Links
from splitbrain.cluster.topology import Topology


class Sides(NamedTuple):
    """The names of the nodes that a partition separates."""

    first: tuple[str, ...]
    sign: str  # "|" drops messages both ways, "-x->" those from the first side, "<-x-" those to it
    second: tuple[str, ...]
    others: tuple[tuple[str, ...], ...] = ()  # the further groups, if there are more than two

    @property
    def groups(self) -> tuple[tuple[str, ...], ...]:
        return (self.first, self.second, *self.others)

    def separates(self, names: set[str]) -> bool:
        """Whether some of these nodes are in different groups."""
        return sum(not names.isdisjoint(group) for group in self.groups) > 1


def sides_of_links(links: Sequence[Links], hit: Sequence[NodeId], topology: Topology) -> Sides | None:
    """The groups that these cut links separate; None if there are none, as in a ring.

    The first side of a one-way cut is the one that is `hit`.
    """

    def names(nodes: Sequence[NodeId]) -> tuple[str, ...]:
        return tuple(map(topology.name, sorted(nodes)))

    if len(links) == 1:
        senders, receivers = map(names, links[0])
        return Sides(senders, "-x->", receivers) if senders == names(hit) else Sides(receivers, "<-x-", senders)
    everyone = {node for sources, _ in links for node in sources}
    if not links or any(set(targets) != everyone.difference(sources) for sources, targets in links):
        return None
    first, second, *others = (names(sources) for sources, _ in links)
    return Sides(first, "|", second, tuple(others))
