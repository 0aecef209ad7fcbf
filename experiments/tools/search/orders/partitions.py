"""Draws the partition of each round.

Most leave a bare majority that overlaps little with the last one, because a protocol loses data when the servers that
know least must go on alone.
"""

from collections.abc import Callable, Iterable, Sequence
from itertools import combinations, permutations
from random import Random
from typing import NamedTuple, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.experiments.tools.search.orders.round_style import RoundStyle

Link: TypeAlias = tuple[NodeId, NodeId]
"""(sender, receiver)."""

USUAL_WEIGHTS, OTHER_WEIGHTS = (1, 3, 8), (0, 0, 1, 3)  # of a shape; each order draws one


class Partition(NamedTuple):
    """The state of the network for one round."""

    cut: frozenset[Link] = frozenset()
    minority: Sequence[NodeId] = ()
    paused: Sequence[NodeId] = ()  # they get no messages, and their timers don't fire
    restarts_leader: bool = False


HEALED = Partition()


class Partitions:
    """The shapes of one order's partitions. It needs two servers or more."""

    def __init__(self, servers: Sequence[NodeId], hub: NodeId | None, style: RoundStyle, rng: Random) -> None:
        self._servers, self._hub, self._style, self._rng = servers, hub, style, rng
        self._members = [server for server in servers if server != hub]
        self._last, self._leader, self._active = HEALED, 0, 0
        usual = self._swap, self._without_leader, self._without_active
        others = self._around_leader, self._no_quorum, self._star, self._random, self._one_link, self._same, Partition
        self._shapes: list[Callable[[], Partition]] = [*usual, *others]
        self._weights = rng.choices(USUAL_WEIGHTS, k=len(usual)) + rng.choices(OTHER_WEIGHTS, k=len(others))

    def after(self, last: Partition, *, leader: NodeId, active: NodeId) -> Partition:
        """The next partition. `active` is the server whose step has ended the last round."""
        self._last, self._leader, self._active = last, leader, active
        return self._rng.choices(self._shapes, self._weights)[0]()

    def _swap(self) -> Partition:
        """The last minority joins the majority, and mostly the leader leaves it."""
        majority = self._last_majority()
        if self._rng.random() < 0.7:
            majority.sort(key=lambda server: server != self._leader)
        return self._split(majority[: self._minority_size()])

    def _without_leader(self) -> Partition:
        return self._split([self._leader, *self._others(self._leader, self._minority_size() - 1)])

    def _without_active(self) -> Partition:
        return self._split([self._active, *self._others(self._active, self._minority_size() - 1)])

    def _around_leader(self) -> Partition:
        return self._split(self._others(self._rng.choice((self._leader, self._active)), self._minority_size()))

    def _no_quorum(self) -> Partition:
        """The leader loses one more server, which may leave a quorum of a smaller configuration."""
        followers = [server for server in self._last_majority() if server != self._leader]
        return self._split([*self._last.minority, followers[0]] if len(followers) > 1 else self._last_majority())

    def _star(self) -> Partition:
        """Only one server, of the last minority, reaches a majority."""
        centre = self._rng.choice(self._last.minority or self._servers)
        others = [server for server in self._servers if server != centre]
        reached = self._rng.sample(others, len(self._servers) // 2)
        minority = [server for server in others if server not in reached]
        cut = frozenset(permutations(self._servers, 2)) - _both_ways((centre, server) for server in reached)
        return Partition(cut, minority, minority if self._rng.random() < self._style.pause else ())

    def _random(self) -> Partition:
        return Partition(_both_ways(link for link in combinations(self._servers, 2) if self._rng.random() < 0.4))

    def _one_link(self) -> Partition:
        """One link of the active server is cut or healed."""
        other = self._rng.choice([server for server in self._servers if server != self._active])
        links = [(self._active, other), (other, self._active)]
        changed = {self._rng.choice(links)} if self._rng.random() < self._style.one_way else set(links)
        return self._last._replace(cut=self._last.cut ^ changed, restarts_leader=False)

    def _same(self) -> Partition:
        return self._last._replace(restarts_leader=True)

    def _split(self, minority: list[NodeId]) -> Partition:
        """Cut a minority off: wholly, in one direction, or only from the hub or from all but the hub."""
        random, style = self._rng.random, self._style
        outward = frozenset((one, other) for one in minority for other in self._servers if other not in minority)
        cut, paused = _both_ways(outward), []
        if random() < style.one_way:
            cut = outward if random() < 0.5 else cut - outward
        elif self._hub is not None and random() < 0.5:
            is_from_hub = random() < 0.4
            cut = frozenset(link for link in cut if (self._hub in link) == is_from_hub)
        elif random() < style.pause and outward:
            paused = minority
        if random() < style.adds and len(self._last.cut) <= 2 * len(self._servers):
            cut |= self._last.cut
        return Partition(cut, minority, paused)

    def _minority_size(self) -> int:
        """Of an even number of servers, a minority is sometimes half."""
        if self._rng.random() >= self._style.bare_quorum:
            return 1
        return max(1, (len(self._members) - (self._rng.random() < 0.7)) // 2)

    def _others(self, excluded: NodeId, count: int) -> list[NodeId]:
        return self._rng.sample([server for server in self._members if server != excluded], count)

    def _last_majority(self) -> list[NodeId]:
        """In random order."""
        majority = [server for server in self._members if server not in self._last.minority]
        self._rng.shuffle(majority)
        return majority


def _both_ways(links: Iterable[Link]) -> frozenset[Link]:
    return frozenset(link for one, other in links for link in ((one, other), (other, one)))
