"""A node's view of the ring: the current, next and former owners of each partition.

While members join or leave there are two rings, and for a settling time afterwards the former rings as well. Writes go
to the owners of all rings and need a quorum of each; reads go to the owners of the current ring. So every read quorum
intersects every write quorum, whichever ring its coordinator uses, provided that the coordinator learns of each change
within the settling time.

The membership states are on disk: a node that restarts resumes with the rings that it knew, not the initial ones.
"""

from collections.abc import Sequence
from functools import lru_cache
from operator import attrgetter
from typing import ClassVar, NamedTuple, TypeAlias

import msgspec

from splitbrain.actors.events.replicas import Owned
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo.membership_gossip import (
    ALIVE,
    DEAD,
    JOINING,
    LEAVING,
    LEFT,
    NORMAL,
    OUT,
    Exchange,
    Rumour,
)
from splitbrain.actors.protocols.dynamo.phi_detector import ACCRUAL, PhiDetector
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.protocols.dynamo.startup import seeds_for
from splitbrain.actors.state.consistency import Level, Requirements, requirements
from splitbrain.actors.state.ring import Member, Ring, partition_of, ring_of
from splitbrain.actors.zones import zones_of

SETTLE = 2  # the settling time, in units of ring_delay: how long the former owners still get writes


Move: TypeAlias = tuple[NodeId, int, int]
"""(node, membership state, token ranges) of a node that is no longer in its initial state."""

RINGS = "rings"
"""The key on disk for the records of the nodes that have changed state, and the former rings."""


class FormerRing(NamedTuple):
    """A former ring, as the state changes that led to it, and the time until which its owners still get writes."""

    moves: tuple[Move, ...]
    until_ns: int  # this node's monotonic clock


class SavedRings(msgspec.Struct, frozen=True):
    """The rings that a node keeps on disk, for after a restart."""

    moved: tuple[Rumour, ...]
    formers: tuple[tuple[Move, ...], ...]


def rack_of(index: int, racks: int) -> str:
    """The target that names a server's rack within its region, by the server's index in its service."""
    return f"rack{index % racks + 1}"


@lru_cache(maxsize=64)
def members_of(
    regions: tuple[str, ...],
    founders: int,
    racks: int,
    places: tuple[int, ...],
    moves: tuple[Move, ...],
    first: NodeId = 0,
    zones: tuple[str, ...] = (),
) -> tuple[Member, ...]:
    """The members whose state is in `places`, after `moves`. A joining node displaces the member that it replaces.

    A zone is a rack. Pure and cached: a thousand nodes that know the same moves compute it once.
    """
    moved = {node: (place, seat) for node, place, seat in moves}
    has_zones = zones not in ((), regions)
    by_tokens: dict[int, Member] = {}
    for node, region in enumerate(regions, first):
        place, seat = moved.get(node, (NORMAL if node - first < founders else OUT, -1))
        tokens = node if seat < 0 else seat
        if place in places and (place == JOINING or tokens not in by_tokens):
            # These racks count from 0, unlike targets: digests cover the members' fingerprint.
            rack = zones[node - first] if has_zones else f"rack{(node - first) % racks}"
            by_tokens[tokens] = Member(node, tokens, region, rack)
    return tuple(sorted(by_tokens.values()))


def first_members(settings: DynamoSettings, servers: Sequence[NodeId], regions: Sequence[str]) -> tuple[Member, ...]:
    """The members at the start of a run. `regions` is as in `Node`."""
    ids, founders = slice(servers[0], servers[-1] + 1), len(servers) - settings.spares
    zones = tuple(zones_of(regions)[ids])
    return members_of(tuple(regions[ids]), founders, settings.racks, (NORMAL,), (), servers[0], zones)


class RingView(PhiDetector):
    """The layer that computes the rings from the membership records."""

    settings: DynamoSettings
    _rack_of = staticmethod(rack_of)  # so that faults can target racks
    settings_type: ClassVar = DynamoSettings
    volatile: ClassVar = {**PhiDetector.volatile, "formers": list[FormerRing], "away": bool}
    __slots__ = ("_needs", "_write_rings", "away", "formers", "here", "layout", "moves", "next_ring", "ring")

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings._resolved_for(node.peers))  # they need not come from a plan
        self.layout = self.settings.layout()
        regions = node.regions
        self.here = regions[node.id]
        self._needs: dict[tuple[Level | str, tuple[NodeId, ...]], Requirements] = {}
        self.formers: list[FormerRing] = []  # the oldest first
        self.away = False  # whether it was down, paused or cut off, and has not learned the current ring since
        self.rings_changed()

    def start(self) -> None:
        """Load the rings from disk; the owners in former rings get writes for another settling time."""
        saved = self.node.load().facts.get(RINGS)
        if saved is not None:
            remembered = msgspec.convert(saved, SavedRings)
            self.records |= {record.node: record for record in remembered.moved}
            self.formers = [FormerRing(moves, self.settled_ns()) for moves in remembered.formers]
        super().start()
        self.rings_changed()
        self.await_settled()
        if self.node.incarnation:
            self.ask_for_ring()

    # catching up after an absence

    def ask_for_ring(self) -> None:
        """Request the current ring: this node was away, and may have been removed meanwhile.

        Tombstones are collected without waiting for a removed node, so its old copies would resurrect deleted values.
        """
        if self.settings.detector != "none":
            self.away = True
            self._request_records(seeds_for(self.node, self.settings))

    def on_exchange(self, peer: NodeId, exchange: Exchange) -> None:
        """End an absence once a peer has replied. Until then, query each peer that sends a request, since it is up."""
        self.hear_from_heir(peer, exchange.rumours)
        super().on_exchange(peer, exchange)
        self.ask_heirs(exchange.rumours)
        if self.away and self.exchanged:
            self.away = False
            self.came_back()
        if self.away and exchange.answer:
            self._request_again(peer)

    def hear(self, rumours: tuple[Rumour, ...]) -> None:
        """A node that learns late of a ring change was cut off, and so counts as away too."""
        if rumours and not self.away and any(map(self.is_late_news, rumours)):
            self.ask_for_ring()
            self._widen_request()  # the seeds may have been cut off with it, and not know that yet
        super().hear(rumours)

    def is_late_news(self, rumour: Rumour) -> bool:
        """Whether others have changed this node's state, or a node has joined or left without this node noticing."""
        if not rumour.since or not rumour.moved_after(current := self.record_of(rumour.node)):
            return False
        was_alive = rumour.health != DEAD or current.place == JOINING  # others finish a dead node's leave, not its join
        was_unheard = current.place not in (JOINING, LEAVING) or (current.health == DEAD and was_alive)
        has_changed = (current.place in (NORMAL, LEAVING)) != (rumour.place in (NORMAL, LEAVING))
        is_late = (was_unheard and has_changed) or self.may_have_missed_end(rumour)
        return (rumour.node == self.node.id or is_late) and self.may_move(rumour)

    def may_have_missed_end(self, rumour: Rumour) -> bool:
        """Whether a live node changed state while this node considered it dead, and a change seems to be under way.

        That change may have been cancelled long ago. Keys fetched for it must not count for the next change.
        """
        was_unheard = self.record_of(rumour.node).health == DEAD and rumour.health != DEAD
        return was_unheard and self.next_ring is not self.ring

    def rumours_for(self, peer: NodeId) -> tuple[Rumour, ...]:
        """With phi-accrual, add all state changes: a node that was cut off resumes at the first heartbeat it gets."""
        rumours = super().rumours_for(peer)
        return (*rumours, *self.all_moved()) if self.settings.detector in ACCRUAL else rumours

    def all_moved(self) -> list[Rumour]:
        """The records of the nodes that have ever changed their membership state."""
        return sorted([record for record in self.records.values() if record.since], key=attrgetter("node"))

    def came_back(self) -> None:
        """Called when this node has learned the current ring after an absence; layers above override it."""

    def stood_still_ns(self) -> int:
        """After a pause in which the ring may have changed, also request the current ring."""
        late_ns = super().stood_still_ns()
        if late_ns > self.settings.ring_delay_ns:
            self.ask_for_ring()
        return late_ns

    def knows_ring(self) -> bool:
        """Whether this node may rely on its ring: it is current, or no peer is up to provide a newer one."""
        if self.due_ns and self.node.monotonic_ns() - self.due_ns > self.settings.ring_delay_ns:
            return False  # it has just resumed, and requests the ring when its next period begins
        return not self.away or not any(map(self.is_up, self.others))

    def initial(self, node: NodeId) -> Rumour:
        """The initial record: spares are outside the ring."""
        peers = self.node.peers
        spare = node - peers[0] >= len(peers) - self.settings.spares
        return Rumour(node, place=OUT if spare else NORMAL)

    def record_changed(self, former: Rumour, rumour: Rumour) -> None:
        """Recompute the rings if the node's membership state or token ranges have changed."""
        super().record_changed(former, rumour)
        if (former.place, former.seat) == (rumour.place, rumour.seat):
            if former.since != rumour.since:
                self.remember_rings()
            return
        self.vacate(seat_of(rumour))
        before, moves, old_write_rings = self.ring, self.moves, self.write_rings()
        self.rings_changed()
        if self.ring.members != before.members:
            self.formers = [*self.formers, FormerRing(moves, self.settled_ns())]
            self.rings_changed()
            self.await_settled()
        self.remember_rings()
        self.owners_changed(old_write_rings)

    def vacate(self, seat: int) -> None:
        """Leave these token ranges to the node that took them last, and mark their earlier holders as left.

        Each node derives this itself, since a replaced node may be dead. It is not gossiped: if such a rumour arrived
        before that of the replacement, the ranges would have no owner for a while.
        """
        holders = [
            record
            for record in map(self.record_of, self.node.peers)
            if seat_of(record) == seat and record.place in (NORMAL, LEAVING, LEFT)
        ]
        last = max(holders, key=lambda record: (record.since, record.place != LEFT, record.node), default=None)
        for record in holders:
            if record is not last and record.place != LEFT and last is not None:
                self.replaced(record, last.since)

    def replaced(self, record: Rumour, since: int) -> None:
        """Mark a node as left: ring change `since` gave its token ranges to another node."""
        if record.node == self.node.id:
            self.describe_self(place=LEFT, since=since)
        else:
            self.records[record.node] = msgspec.structs.replace(record, place=LEFT, since=since)

    def may_move(self, rumour: Rumour) -> bool:
        """A replaced node stays a member until its replacement has taken over, see `vacate`."""
        return rumour.place != LEFT or not self.is_being_replaced(rumour)

    def ask_heirs(self, records: tuple[Rumour, ...]) -> None:
        """If a peer reports that a member has left while its replacement is still joining, query the replacement."""
        for record in records:
            if record.place == LEFT and record.moved_after(self.record_of(record.node)) and not self.may_move(record):
                for other in map(self.record_of, self.others):
                    if other.place == JOINING and seat_of(other) == seat_of(record):
                        self.exchange_with(other.node)

    def hear_from_heir(self, peer: NodeId, records: tuple[Rumour, ...]) -> None:
        """Believe a joining peer that reports that the holder of its token ranges has left: this node missed that.

        Otherwise the two would see different changes, and the peer would wait for this node's report for ever.
        """
        if self.record_of(peer).place != JOINING:
            return
        seats = [seat_of(record) for record in records if (record.node, record.place) == (peer, JOINING)]
        for record in records:
            current = self.record_of(record.node)
            if seat_of(record) in seats and record.moved_after(current) and not self.may_move(record):
                if not self.away:
                    self.ask_for_ring()
                    self._widen_request()
                if record.node == self.node.id:
                    self.hear_of_self(record, current, moved=True)
                else:
                    self.take_up(current.moved_as(record))

    def is_being_replaced(self, record: Rumour) -> bool:
        """Whether a third node is joining to take a member's token ranges; False if the member was leaving anyway.

        A joining node itself knows that it has not taken over yet, so for it the member has left for another reason.
        """
        both = (record.node, self.node.id)
        joining = (other for other in self.records.values() if other.place == JOINING and other.node not in both)
        return self.record_of(record.node).place != LEAVING and seat_of(record) in map(seat_of, joining)

    def remember_rings(self) -> None:
        """Save the rings, so that a restarted node does not mistake former owners for current ones."""
        moved = (record for _, record in sorted(self.records.items()) if self.has_ever_moved(record))
        healthy = tuple(msgspec.structs.replace(record, health=ALIVE) for record in moved)
        formers = tuple(former.moves for former in self.formers)
        self.node.save(**{RINGS: SavedRings(healthy, formers)})

    def owners_changed(self, before: tuple[Ring, ...]) -> None:
        """Called after the rings have changed, with the write rings from before; layers above override it."""

    def rings_changed(self) -> None:
        """Compute the current ring, the next one (after joins and leaves), and the former ones."""
        moved = [record for record in self.records.values() if self.has_moved(record)]
        self.moves: tuple[Move, ...] = tuple(sorted((record.node, record.place, record.seat) for record in moved))
        self.ring = self.ring_with((NORMAL, LEAVING), self.moves)
        self.next_ring = self.ring_with((NORMAL, JOINING), self.moves) if self.moves else self.ring
        formers = [self.ring_with((NORMAL, LEAVING), former.moves) for former in self.formers]
        self._keeps: dict[int, bool] = {}
        rings = (self.ring, self.next_ring, *self.rings_between(), *formers)
        self._write_rings = tuple(dict.fromkeys(rings))  # `ring_of` gives equal members the same ring

    def rings_between(self) -> list[Ring]:
        """If several changes seem to be under way, the ring that each of them alone would produce.

        A rumour of a change may overtake that of the end of the previous one, whose fetched keys must stay.
        """
        undone = {JOINING: OUT, LEAVING: NORMAL}
        changers = [node for node, place, _ in self.moves if place in undone]
        alone = (
            tuple(
                (node, place if node == changer else undone.get(place, place), seat) for node, place, seat in self.moves
            )
            for changer in changers
        )
        return [self.ring_with((NORMAL, JOINING), moves) for moves in alone] if len(changers) > 1 else []

    def has_moved(self, record: Rumour) -> bool:
        """Whether a node's membership state or token ranges differ from the initial ones."""
        initial = self.initial(record.node)
        return (record.place, record.seat) != (initial.place, initial.seat)

    def has_ever_moved(self, record: Rumour) -> bool:
        """Whether a node has ever changed state. Even if it changed back, old rumours of the change must not count."""
        return record.since > 0 or self.has_moved(record)

    def ring_with(self, places: tuple[int, ...], moves: tuple[Move, ...]) -> Ring:
        """The ring of all nodes in these membership states; if there are none, this node alone as a placeholder."""
        settings, node = self.settings, self.node
        first, count = node.peers[0], len(node.peers)
        regions = tuple(node.regions[first : first + count])
        zones = tuple(zones_of(node.regions)[first : first + count])
        members = members_of(regions, count - settings.spares, settings.racks, places, moves, first, zones)
        return ring_of(members or (Member(node.id, node.id, self.here, ""),), self.layout)

    def settled_ns(self) -> int:
        """The time by which all nodes know of a change that this node learns of now."""
        return self.node.monotonic_ns() + SETTLE * self.settings.ring_delay_ns

    def await_settled(self) -> None:
        if self.formers:
            self.node.set_timer("settled", max(0, self.formers[0].until_ns - self.node.monotonic_ns()) + 1)

    def on_settled(self) -> None:
        """Drop the former rings whose settling time is over."""
        now, before = self.node.monotonic_ns(), self.write_rings()
        self.formers = [former for former in self.formers if former.until_ns > now]
        self.rings_changed()
        self.remember_rings()
        self.owners_changed(before)
        self.await_settled()

    def needs(self, level: Level | str, owners: tuple[NodeId, ...]) -> Requirements:
        """How many replies of these owners a consistency level needs, seen from this region; cached."""
        needs = self._needs.get((level, owners))
        if needs is None:
            regions = self.node.regions
            needs = requirements(level, owners, regions, self.here)
            may_be_remote = self.settings.remote_fallback or level not in ("local-one", "local-quorum")
            if not may_be_remote and all(regions[owner] != self.here for owner in owners):
                needs = (((), 1),)  # which no replies meet
            self._needs[level, owners] = needs
        return needs

    def partition(self, key: str) -> int:
        return partition_of(key, self.layout)

    def write_rings(self) -> tuple[Ring, ...]:
        """All rings in which a write needs a quorum, the current one first."""
        return self._write_rings

    def keeps(self, partition: int) -> bool:
        """Whether this node accepts writes of a partition: it is an owner in one of the write rings."""
        is_owner = self._keeps.get(partition)
        if is_owner is None:
            is_owner = self._keeps[partition] = any(
                self.node.id in ring.owners(partition) for ring in self.write_rings()
            )
        return is_owner

    def tell_owned(self) -> None:
        self.node.emit(Owned(len(self.ring.members), len(self.ring.owned_by(self.node.id))))

    handlers: ClassVar = {**PhiDetector.handlers, Exchange: on_exchange}
    timers: ClassVar = {**PhiDetector.timers, "settled": on_settled}
    events: ClassVar[tuple[type[Event], ...]] = (*PhiDetector.events, Owned)


def seat_of(record: Rumour) -> int:
    """The id of the token ranges that a node holds, or held last."""
    return record.node if record.seat < 0 else record.seat
