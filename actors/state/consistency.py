"""Consistency levels: the replies that a request needs.

A level becomes requirements: (replicas, how many of them) pairs that must all be met. With R + W > N every read quorum
intersects every write quorum, provided that the quorums are strict: one set of owners, and no fallback nodes.
"""

from collections import Counter
from collections.abc import Collection, Sequence
from typing import Literal, TypeAlias

from splitbrain.actors.guarantees import Quorums
from splitbrain.actors.message import NodeId

Named: TypeAlias = Literal["any", "one", "two", "quorum", "all", "local-one", "local-quorum", "each-quorum"]
Level: TypeAlias = int | Named
"""A number of replicas, or a name."""

Requirements: TypeAlias = tuple[tuple[tuple[NodeId, ...], int], ...]


def majority(of: int) -> int:
    """The size of a majority: any two majorities share a member."""
    return of // 2 + 1


def requirements(level: Level | str, owners: Sequence[NodeId], regions: Sequence[str], here: str) -> Requirements:
    """The requirements of a level.

    Args:
        owners: the replicas of the key.
        regions: the region of every node, by id.
        here: the coordinator's region. A local level in a region without replicas applies to all replicas instead.

    Raises: ValueError for a name that is no level.
    """
    everyone = tuple(owners)
    local = tuple(node for node in owners if regions[node] == here) or everyone
    counts = {"any": 1, "one": 1, "two": min(2, len(owners)), "quorum": majority(len(owners)), "all": len(owners)}
    if isinstance(level, int):
        return ((everyone, min(level, len(everyone))),)
    if level in counts:
        return ((everyone, counts[level]),)
    if level == "local-one":
        return ((local, 1),)
    if level == "local-quorum":
        return ((local, majority(len(local))),)
    if level == "each-quorum":
        owner_regions = sorted({regions[node] for node in owners})
        by_region = [tuple(node for node in owners if regions[node] == region) for region in owner_regions]
        return tuple((nodes, majority(len(nodes))) for nodes in by_region)
    raise ValueError(f"there is no consistency level {level!r}")


def met(needs: Requirements, answered: Collection[NodeId]) -> bool:
    """Whether these replicas' replies meet all requirements."""
    for nodes, count in needs:
        for node in nodes:
            count -= node in answered
        if count > 0:
            return False
    return True


def quorums_of(r: Level, w: Level, n: int, regions: Sequence[str]) -> Quorums:
    """What two levels guarantee on a strict store, whichever N of the servers own a key and whoever coordinates.

    Args:
        regions: the region of each server.
    """
    reads, writes = (_fewest_answers(level, n, regions) for level in (r, w))
    in_each_region = {r, w} == {"local-quorum", "each-quorum"}
    return Quorums(reads, writes, w != "any" and (reads + writes > n or in_each_region))


def _fewest_answers(level: Level, n: int, regions: Sequence[str]) -> int:
    """The fewest of a key's N owners that can meet a level."""
    least_owners = [n - (len(regions) - servers) for servers in Counter(regions).values()]  # of each region
    if level == "local-quorum":
        return majority(max(1, min(least_owners)))
    if level == "each-quorum":
        return max(majority(n), sum(majority(owners) for owners in least_owners if owners > 0))
    ((_, count),) = requirements(level, range(n), ("",) * n, "")
    return count
