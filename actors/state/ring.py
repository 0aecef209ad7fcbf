"""The owners of keys: partitions of the key space, and the preference list of each.

The space of hashes is cut into partitions, which never change; only their owners change with the membership.
A node has many tokens on the ring, and a partition belongs to the first distinct nodes met clockwise from its end
(Dynamo §4.2 and §6.2). The partitions are equal (strategy 2), or one ends at each token of each node that may ever be
a member (strategy 1, as in Cassandra), so that every member owns some. The other partitioners are for
comparison: `modulo` assigns hash partitions round-robin, `hash` in equal blocks, and `range` partitions keys by their
first letter. With replicas by region, each region chooses its owners from a ring of its own members.

Everything is a pure function of frozen values; one `Ring` is shared by all nodes that see the same members.
"""

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Sequence
from functools import cached_property, lru_cache
from hashlib import blake2b
from itertools import chain, islice
from typing import Literal, TypeAlias

import msgspec

from splitbrain.actors.message import NodeId

Partition: TypeAlias = int
Spread: TypeAlias = Literal["nodes", "racks", "regions"]
Partitioner: TypeAlias = Literal["ring", "modulo", "hash", "range"]

SPACE = 1 << 64
LETTERS = "abcdefghijklmnopqrstuvwxyz"


class Member(msgspec.Struct, frozen=True, order=True):
    """A node that owns keys. `seat` determines its tokens: its own id, or that of the node it replaced."""

    node: NodeId
    seat: int
    region: str = ""
    rack: str = ""


class Layout(msgspec.Struct, frozen=True):
    """The way in which keys are assigned to members."""

    replicas: int  # N
    partitions: int = 128
    tokens: int = 16  # virtual nodes of each member
    spread: Spread = "racks"
    partitioner: Partitioner = "ring"
    by_region: tuple[tuple[str, int], ...] = ()  # (region, its replicas), which add up to N; (): anywhere
    seats: tuple[int, int] | None = None  # the first and last seat whose tokens end the partitions; None: equal ones

    def scaled_to(self, nodes: Sequence[NodeId]) -> Layout:
        """This layout with a partition for each token of these consecutive nodes."""
        seats = (nodes[0], nodes[-1]) if self.partitioner == "ring" else None
        return msgspec.structs.replace(self, partitions=len(nodes) * self.tokens, seats=seats)


@lru_cache(maxsize=1 << 16)
def hash_of(text: str) -> int:
    """A position on the ring, 0..2^64-1, the same on every machine."""
    return int.from_bytes(blake2b(text.encode(), digest_size=8).digest(), "big")


@lru_cache(maxsize=1 << 12)
def _tokens_of(seat: int, count: int) -> tuple[int, ...]:
    return tuple(hash_of(f"token {seat}/{number}") for number in range(count))


@lru_cache(maxsize=16)
def _partition_ends(seats: tuple[int, int], tokens: int) -> list[int]:
    """The last position of each partition. The first partition wraps around."""
    first, last = seats
    return sorted(token for seat in range(first, last + 1) for token in _tokens_of(seat, tokens))


def partition_of(key: str, layout: Layout) -> Partition:
    """The partition of a key; it never changes."""
    if layout.partitioner == "range":
        letter_index = LETTERS.find(key[:1].lower())
        return max(letter_index, 0) * layout.partitions // len(LETTERS)
    if layout.seats:
        return bisect_left(_partition_ends(layout.seats, layout.tokens), hash_of(key)) % layout.partitions
    return hash_of(key) * layout.partitions >> 64


class Ring:
    """The owners of all partitions, for these members."""

    def __init__(self, members: tuple[Member, ...], layout: Layout) -> None:
        """Compute the tokens of `members`, which must be sorted and not empty."""
        self.members = members
        self.layout = layout
        holders = {
            token: member
            for member in (members if layout.partitioner == "ring" else ())
            for token in _tokens_of(member.seat, layout.tokens)
        }
        self._positions = sorted(holders)
        self._holders = [holders[token] for token in self._positions]
        self._spread = _SpreadRule(members, layout)
        self._owners: dict[Partition, tuple[NodeId, ...]] = {}
        self._walks: dict[Partition, tuple[NodeId, ...]] = {}
        self._regional = [
            Ring(local, msgspec.structs.replace(layout, replicas=replicas, by_region=()))
            for region, replicas in layout.by_region
            if (local := tuple(member for member in members if member.region == region))
        ]

    def owners(self, partition: Partition) -> tuple[NodeId, ...]:
        """The preference list: the N nodes that store the partition's keys, in order."""
        owners = self._owners.get(partition)
        if owners is None:
            owners = self._owners[partition] = self._choose(partition)
        return owners

    def stand_ins(self, partition: Partition) -> tuple[NodeId, ...]:
        """The fallback nodes for owners that are down: the next N nodes on the ring that are not owners."""
        fallbacks = self._walks.get(partition)
        if fallbacks is None:
            owners = self.owners(partition)
            after: list[NodeId] = []
            for ring in self._regional or [self]:
                others = (member.node for member in ring._walk(partition) if member.node not in owners)
                after += islice(others, ring.layout.replicas)
            fallbacks = self._walks[partition] = tuple(after)
        return fallbacks

    def owned_by(self, node: NodeId) -> tuple[Partition, ...]:
        """All partitions that a node owns."""
        return self._owned.get(node, ())

    @cached_property
    def _owned(self) -> dict[NodeId, tuple[Partition, ...]]:
        owned: dict[NodeId, list[Partition]] = {member.node: [] for member in self.members}
        for partition in range(self.layout.partitions):
            for owner in self.owners(partition):
                owned[owner].append(partition)
        return {node: tuple(partitions) for node, partitions in owned.items()}

    def _walk(self, partition: Partition) -> Iterator[Member]:
        """Distinct members in the order in which a partition prefers them."""
        layout, members = self.layout, self.members
        if layout.seats:
            return self._clockwise(_partition_ends(layout.seats, layout.tokens)[partition])
        if layout.partitioner == "ring":
            return self._clockwise(((partition + 1) * SPACE) // layout.partitions)
        first = partition if layout.partitioner == "modulo" else partition * len(members) // layout.partitions
        return (members[(first + offset) % len(members)] for offset in range(len(members)))

    def _clockwise(self, position: int) -> Iterator[Member]:
        start = bisect_left(self._positions, position)
        visited = set()
        for index in range(start - len(self._holders), start):  # negative until the walk wraps around
            member = self._holders[index]
            if member.node not in visited:
                visited.add(member.node)
                yield member
                if len(visited) == len(self.members):
                    return

    def _choose(self, partition: Partition) -> tuple[NodeId, ...]:
        """The owners. By region, others make up for a region with too few members, those with replicas first."""
        if not self._regional:
            return self._spread.choose(self._walk(partition))
        owners = {node for ring in self._regional for node in ring._choose(partition)}
        named = dict(self.layout.by_region)
        ranked = chain(
            islice((member.node for member in self._walk(partition) if member.node in owners), len(owners)),
            (member.node for member in self._walk(partition) if member.node not in owners and member.region in named),
            (member.node for member in self._walk(partition) if member.region not in named),
        )
        return tuple(islice(ranked, self.layout.replicas))


class _SpreadRule:
    """Spreads a partition's owners over racks or regions.

    A zone is a region if owners are spread over regions, and else the whole ring. It has room for an equal share.
    """

    def __init__(self, members: tuple[Member, ...], layout: Layout) -> None:
        self._replicas = layout.replicas
        self._places = {  # node -> its zone and rack
            member.node: (
                member.region if layout.spread == "regions" else "",
                "" if layout.spread == "nodes" else f"{member.region}/{member.rack}",
            )
            for member in members
        }
        sizes = Counter(zone for zone, _ in self._places.values())
        racks = Counter(zone for zone, _ in dict.fromkeys(self._places.values()))
        share = -(-layout.replicas // len(sizes))
        self._room = {zone: min(share, size) for zone, size in sizes.items()}
        self._most_racks = min(layout.replicas, sum(min(share, count) for count in racks.values()))
        self._most_fitting = min(layout.replicas, sum(self._room.values()))

    def choose(self, walk: Iterator[Member]) -> tuple[NodeId, ...]:
        """The first N members: those in a new rack of a zone with room, then others in such a zone, then any."""
        room = self._room.copy()
        by_rack: dict[str, NodeId] = {}
        skipped: list[NodeId] = []
        for member in walk:
            zone, rack = self._places[member.node]
            if rack in by_rack or not room[zone]:
                skipped.append(member.node)
                continue
            by_rack[rack] = member.node
            room[zone] -= 1
            if len(by_rack) == self._most_racks:
                break
        if len(by_rack) == self._replicas:
            return tuple(by_rack.values())
        chosen, surplus = list(by_rack.values()), []
        remaining = chain(skipped, (member.node for member in walk))
        while len(chosen) < self._most_fitting:
            zone, _ = self._places[node := next(remaining)]
            if room[zone]:
                room[zone] -= 1
                chosen.append(node)
            else:
                surplus.append(node)
        return tuple(islice(chain(chosen, surplus, remaining), self._replicas))


@lru_cache(maxsize=8)
def changed_partitions(before: Ring, after: Ring) -> tuple[Partition, ...]:
    """The partitions whose preference lists differ between two rings of one layout."""
    return tuple(number for number in range(after.layout.partitions) if before.owners(number) != after.owners(number))


@lru_cache(maxsize=64)
def ring_of(members: tuple[Member, ...], layout: Layout) -> Ring:
    """The ring of these members; one object for all nodes of a process with the same view."""
    return Ring(tuple(sorted(members)), layout)
