"""Which servers hold a range's replicas.

One rule holds at the start and for each move: no region gets a majority of the replicas, if the available servers allow
that. Among the servers that the rule leaves, a replica goes to the one that holds fewest.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from math import inf
from typing import Literal, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.actors.state.ring import hash_of

Spread: TypeAlias = Literal["regions", "nodes"]


class RegionLimit:
    """The most replicas of one range that a region may hold: half, or any number if a majority is unavoidable."""

    def __init__(self, replicas: int, available: Iterable[NodeId], regions: Sequence[str], spread: Spread) -> None:
        half, sizes = replicas // 2, Counter(regions[server] for server in available)
        is_feasible = sum(min(size, half) for size in sizes.values()) >= replicas
        self.most = half if is_feasible and spread == "regions" else inf
        self.regions = regions

    def allowed(self, candidates: Iterable[NodeId], members: Sequence[NodeId]) -> list[NodeId]:
        """The candidates of which any one may join these members."""
        taken = [self.regions[member] for member in members]
        full = {region for region in taken if taken.count(region) >= self.most}
        return [server for server in candidates if self.regions[server] not in full and server not in members]

    def excess(self, members: Sequence[NodeId]) -> list[NodeId]:
        """The members whose region is already full with earlier ones."""
        taken = [self.regions[member] for member in members]
        return [member for rank, member in enumerate(members) if taken[:rank].count(taken[rank]) >= self.most]


def first_members(
    groups: int, replicas: int, servers: Sequence[NodeId], limit: RegionLimit, *, scatter: bool
) -> list[tuple[NodeId, ...]]:
    """The members of each range at the start, its leader first.

    Without `scatter` they are consecutive servers, if all ranges then obey the limit. Correcting only the ranges that
    don't would load the servers of a region unevenly.
    """
    consecutive = [
        tuple(servers[(number + step) % len(servers)] for step in range(replicas)) for number in range(groups)
    ]
    if scatter or any(map(limit.excess, consecutive[: len(servers)])):
        return list(_by_load(groups, replicas, servers, limit, scatter=scatter))
    return consecutive


def _by_load(
    groups: int, replicas: int, servers: Sequence[NodeId], limit: RegionLimit, *, scatter: bool
) -> Iterator[tuple[NodeId, ...]]:
    """Ties go to the first server, or with `scatter` to any: by a hash, since all servers must choose the same."""
    held, led = dict.fromkeys(servers, 0), dict.fromkeys(servers, 0)
    for number in range(groups):
        members: list[NodeId] = []
        for replica in range(replicas):
            tied = _fewest(limit.allowed(servers, members) if members else _fewest(servers, led), held)
            members.append(tied[hash_of(f"{number}/{replica}") % len(tied) if scatter else 0])
            held[members[-1]] += 1
        led[members[0]] += 1
        yield tuple(members)


def _fewest(servers: Sequence[NodeId], counts: Mapping[NodeId, int]) -> list[NodeId]:
    least = min(counts[server] for server in servers)
    return [server for server in servers if counts[server] == least]
