"""Nodes join, leave or replace a lost node while the store serves requests.

A node announces its new membership state (joining, leaving) by gossip. After `ring_delay`, when all nodes should know
of it, every node that gains partitions fetches them in batches. The source is the owner that loses the partition, which
has every write of the quorums that included it; or all owners, if none loses it or the losing owner is down. If a
region loses an owner without gaining one, all next owners fetch from all. Meanwhile writes go to the old and the new
owners (`ring`). Once all fetching nodes have reported that they are done, the changing node becomes normal or left, and
after a while the old owners drop the partitions that they no longer own.

Nodes change one at a time: a node waits while another changes, and of two that began at once the one with the lower id
proceeds. Otherwise reads would use an intermediate ring, in which no write has needed a quorum.

Source: Dynamo §4.8-4.9; Cassandra's pending ranges and consistent range movement, which also moves one node at a time.
"""

from collections import Counter
from typing import ClassVar

import msgspec

from splitbrain.actors.events.replicas import Background
from splitbrain.actors.incarnations import first_number
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo.membership_gossip import (
    DEAD,
    JOINING,
    LEAVING,
    LEFT,
    NORMAL,
    OUT,
    Rumour,
)
from splitbrain.actors.protocols.dynamo.messages import Fetch, Fetched, Moved, Record
from splitbrain.actors.protocols.dynamo.replica import encode
from splitbrain.actors.protocols.dynamo.ring import SETTLE, seat_of
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.protocols.dynamo.tombstones import Tombstones
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.state.consistency import met
from splitbrain.actors.state.fingerprint import fingerprint_of
from splitbrain.actors.state.ring import Ring, changed_partitions

FETCH_AGAIN_NS = 500 * MS  # the retry interval for a batch that did not arrive
CLEAN_EVERY_NS = 20 * MS


class RingChanges(Tombstones):
    """The layer that joins and leaves the ring, fetches gained partitions, and drops lost ones."""

    volatile: ClassVar = {
        **Tombstones.volatile,
        "change": int,
        "pulls": list[tuple[int, NodeId]],
        "pulled_upto": str,
        "fetch": int,
        "moved": list[NodeId],
        "cleans_soon": bool,
    }
    __slots__ = ("change", "cleans_soon", "fetch", "moved", "pulled_upto", "pulls")

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.change = 0  # see `present_change`; 0: none is under way
        self.pulls: list[tuple[int, NodeId]] = []  # (partition, source) still to fetch, the current one first
        self.pulled_upto = ""  # the last key received of that partition
        self.fetch = first_number(node)  # the number of the current request for a batch
        self.cleans_soon = False
        self.moved: list[NodeId] = []  # the nodes that have reported holding all their new partitions

    def start(self) -> None:
        """Schedule this node's join or leave from the settings, and resume a change that is under way."""
        super().start()
        settings, count = self.settings, len(self.node.peers)
        place = self.record_of(self.node.id).place
        spare = self.rank - (count - settings.spares)
        if place == OUT and spare >= 0 and settings.join_after_ns:
            self.node.set_timer("join", settings.join_after_ns + spare * settings.join_every_ns)
        if place == NORMAL and self.rank < settings.leavers and settings.leave_after_ns:
            self.node.set_timer("leave", settings.leave_after_ns)
        self.clean_soon()  # a crash may have interrupted the last cleanup
        self.tell_owned()
        self.begin_change()

    def others_change(self) -> bool:
        """Whether another node is joining or leaving."""
        return any(
            record.place in (JOINING, LEAVING) for record in self.records.values() if record.node != self.node.id
        )

    def follows_settings(self, place: int) -> bool:
        """Whether `join_after` or `leave_after` still applies: this node is in the state that it starts from.

        Without a detector there is no gossip, so no other node would learn of the change.
        """
        return self.record_of(self.node.id).place == place and self.settings.detector != "none"

    def on_join(self) -> None:
        """Begin to join, with new token ranges or those of the replaced node. Wait while another node changes."""
        if not self.follows_settings(OUT):
            return
        if self.others_change():
            self.node.set_timer("join", self.settings.ring_delay_ns)
            return
        seat = self.seat_to_replace()
        self.describe_self(place=JOINING, seat=self.free_seat() if seat is None else seat)

    def seat_to_replace(self) -> NodeId | None:
        """The token ranges that the setting `replaces` assigns to this node, if any."""
        peers, replaces = self.node.peers, self.settings.replaces
        return peers[0] + replaces - 1 if replaces and self.rank == len(peers) - self.settings.spares else None

    def free_seat(self) -> int:
        """An id of unused token ranges: this node's id or, if that is taken, the next that only it may choose."""
        me, count = self.node.id, len(self.node.peers)
        taken = {
            seat_of(record)
            for record in map(self.record_of, self.node.peers)
            if record.node != me and record.place in (JOINING, NORMAL, LEAVING)
        }
        return next(seat for seat in range(me, me + count * (count + 1), count) if seat not in taken)

    def on_leave(self) -> None:
        """Begin to leave. Wait while another node joins or leaves, or while this node is the only member."""
        if not self.follows_settings(NORMAL):
            return
        if self.others_change() or len(self.ring.members) == 1:
            self.node.set_timer("leave", self.settings.ring_delay_ns)
            return
        self.describe_self(place=LEAVING)

    def step_back(self) -> None:
        """Cancel this node's join or leave. That is safe, as no read uses the next ring."""
        was_member = self.record_of(self.node.id).place == LEAVING
        self.describe_self(place=NORMAL if was_member else OUT, seat=None if was_member else -1)

    def give_way(self) -> None:
        """Cancel this node's change in favour of another node's, and retry later if the settings scheduled it."""
        joins = self.record_of(self.node.id).place == JOINING
        self.step_back()
        if self.settings.join_after_ns if joins else self.settings.leave_after_ns:
            self.node.set_timer("join" if joins else "leave", self.settings.ring_delay_ns)

    def record_changed(self, former: Rumour, rumour: Rumour) -> None:
        """Begin or end a ring change when a node's membership state changes."""
        super().record_changed(former, rumour)
        changes = (JOINING, LEAVING)
        if former.place != rumour.place:
            self.begin_change()
            if rumour.place in (NORMAL, LEFT):
                self.tell_owned()
            mine = self.record_of(self.node.id)
            if rumour.node < mine.node and rumour.place in changes and mine.place in changes:
                self.give_way()
        elif former.since != rumour.since and rumour.place in changes:
            self.begin_anew()
        elif former.since != rumour.since:
            self.begin_change()  # its change is over; keys fetched for another change must stay

    def owners_changed(self, before: tuple[Ring, ...]) -> None:
        """Schedule the cleanup of partitions that this node lost."""
        super().owners_changed(before)
        self.clean_soon()

    def keep(self, key: str, record: Record) -> None:
        """Schedule a cleanup if this node doesn't own the key: a coordinator with another ring may send such keys."""
        super().keep(key, record)
        if not self.keeps(self.partition(key)):
            self.clean_soon()

    def clean_soon(self) -> None:
        if not self.cleans_soon:
            self.cleans_soon = True
            self.node.set_timer("clean", CLEAN_EVERY_NS)

    def begin_change(self) -> None:
        """If a new change is under way, schedule the fetching for when all nodes should know of it."""
        if self.next_ring is self.ring:
            self.change, self.pulls = 0, []
            return
        change = self.present_change()
        if change != self.change:
            self.change, self.pulls, self.moved = change, [], []
            self.node.cancel_timer("fetch_again")  # a stale timer would report the empty list as complete
            self.node.set_timer("change", self.settings.ring_delay_ns)

    def present_change(self) -> int:
        """The fingerprint of the change that is under way; reports count only for the change that they name.

        The next members alone don't identify a change. A later change may lead to the same members. And if one of two
        changes ends, the other still leads to the same members, but from another ring, so other nodes fetch and send.
        """
        since = [self.record_of(node).since for node in self.changers()]
        return fingerprint_of(encode((since, self.ring.members, self.next_ring.members)))

    def begin_anew(self) -> None:
        """Restart the fetching: another node cancelled its change and began again, and this node missed the cancel.

        In between this node got no writes and no deletes, so what it fetched for the first change is out of date.
        """
        for partition in self.gains(self.node.id):
            for key in sorted(self.tree(partition)):
                self.forget(key)
        self.begin_change()

    def gains(self, node: NodeId) -> list[int]:
        """The partitions that a node owns after the change and not before."""
        before, after = self.ring, self.next_ring
        return [p for p in after.owned_by(node) if node not in before.owners(p)]

    def must_fetch(self, node: NodeId, partition: int) -> bool:
        """Whether a next owner must fetch a partition: it gains it, or a region's loss changes its quorums."""
        return node not in self.ring.owners(partition) or self.region_loses(partition)

    def region_loses(self, partition: int) -> bool:
        """Whether some region has fewer owners of a partition after the change."""
        before, after, regions = self.ring.owners(partition), self.next_ring.owners(partition), self.node.regions
        return before != after and not Counter(regions[n] for n in before) <= Counter(regions[n] for n in after)

    def to_fetch(self) -> list[int]:
        """The partitions that this node fetches for the change."""
        me = self.node.id
        return [partition for partition in self.next_ring.owned_by(me) if self.must_fetch(me, partition)]

    def on_change(self) -> None:
        """List the partitions to fetch, with their sources."""
        if not self.change:
            return
        self.pulls = [(partition, source) for partition in self.to_fetch() for source in self.sources(partition)]
        self.ask_behind("")
        self.on_fetch_again()

    def sources(self, partition: int) -> list[NodeId]:
        """The nodes to fetch from: the losing owner or, if it is down, the others, if they form a read quorum.

        Only these choices miss no write of a quorum. If too few of the others are up, the source is still the losing
        owner, unless all owners that are down are dead and being removed: then the remaining ones suffice, as in
        Cassandra's `removenode`.
        """
        before, after = self.ring.owners(partition), self.next_ring.owners(partition)
        losers = [node for node in before if node not in after]
        gainers = [node for node in after if node not in before]
        index = gainers.index(self.node.id) if self.node.id in gainers else 0
        if index < len(losers) and self.is_up(losers[index]) and not self.region_loses(partition):
            return [losers[index]]
        up = [node for node in before if self.is_up(node)]
        all_remain = bool(up) and all(node in up or self.is_given_up(node) for node in before)
        if all_remain or met(self.read_needs(before, None), up):
            return [node for node in up if node != self.node.id]
        if self.region_loses(partition):  # no single owner suffices; those that are down come first, to wait for them
            return sorted((node for node in before if node != self.node.id), key=self.is_up)
        return list(losers[index : index + 1] or before[:1])

    def is_given_up(self, node: NodeId) -> bool:
        """Whether a member is dead, and the current change removes or replaces it."""
        return self.record_of(node).health == DEAD and all(member.node != node for member in self.next_ring.members)

    def on_fetch_again(self) -> None:
        """Request the next batch, or report that fetching is done. Repeats on a timer, since messages get lost."""
        if not self.change:
            return
        self.node.set_timer("fetch_again", FETCH_AGAIN_NS)
        if not self.knows_ring():
            return  # it may yet drop its keys of these partitions, see `lost_partitions`
        if self.pulls and not self.is_up(self.pulls[0][1]):
            self.ask_others()
        if self.pulls:
            partition, source = self.pulls[0]
            self.node.send(source, Fetch(partition, self.pulled_upto, self.fetch))
        elif self.to_fetch():
            for node in self.changers():
                self.node.send(node if self.is_up(node) else self.deputy(), Moved(self.change))
        else:
            self.complete_if_moved()  # no report comes if no node fetches; and the leaving node may die

    def ask_behind(self, key: str) -> None:
        """Move the fetch cursor past this key; replies to earlier requests no longer count."""
        self.pulled_upto = key
        self.fetch += 1

    def changers(self) -> list[NodeId]:
        """The nodes that are joining or leaving: at most one, except briefly."""
        return [node for node in self.node.peers if self.record_of(node).place in (JOINING, LEAVING)]

    def deputy(self) -> NodeId:
        """The node that acts for dead nodes: the first that this node considers alive."""
        return next(node for node in self.node.peers if node == self.node.id or self.is_up(node))

    def ask_others(self) -> None:
        """Restart the current partition with other sources, because its source is down."""
        partition = self.pulls[0][0]
        rest = [pull for pull in self.pulls if pull[0] != partition]
        self.pulls = [*((partition, source) for source in self.sources(partition)), *rest]
        self.ask_behind("")

    def writes_to(self, node: NodeId, partition: int) -> bool:
        """Whether a node gets the writes of a partition, in this node's view."""
        return any(node in ring.owners(partition) for ring in self.write_rings())

    def on_fetch(self, gainer: NodeId, fetch: Fetch) -> None:
        """Send the next batch of a partition in key order, but only once this node sends the requester its writes.

        A former owner sends nothing: it may have dropped the keys, and the requester has missed a change.
        """
        if self.node.id not in self.ring.owners(fetch.partition) or not self.writes_to(gainer, fetch.partition):
            return
        remaining = sorted(key for key in self.tree(fetch.partition) if key > fetch.after)
        batch = remaining[: self.settings.batch]
        answer = Fetched(fetch.partition, self.copies(batch), len(batch) == len(remaining), fetch.number)
        self.node.send(gainer, answer)
        if batch:
            self.node.emit(Background("transfer", len(batch), len(encode(answer))))

    def on_fetched(self, source: NodeId, fetched: Fetched) -> None:
        """Merge a batch and request the next, within the limit `transfer_bytes_s`."""
        if not self.pulls or self.pulls[0] != (fetched.partition, source) or fetched.number != self.fetch:
            return
        for key, clock in fetched.copies:
            self.merge(key, clock)
        if fetched.last:
            self.pulls.pop(0)
            self.ask_behind("")
        else:
            self.ask_behind(fetched.copies[-1][0])
        if self.settings.transfer_bytes_s and fetched.copies:
            size_bytes = len(encode(fetched))
            self.node.set_timer("fetch_again", size_bytes * SECOND // self.settings.transfer_bytes_s)
        else:
            self.on_fetch_again()

    def on_moved(self, gainer: NodeId, moved: Moved) -> None:
        if moved.change != self.change:
            return
        if gainer not in self.moved:
            self.moved.append(gainer)
        self.complete_if_moved()  # also on a duplicate report: a changing node may have died since

    def complete_if_moved(self) -> None:
        """Finish the join or leave once all fetching nodes hold their new partitions.

        For a dead node that is removed, any node that has all the reports announces it. A live node never finishes its
        change during another's: the other node would own partitions that it has not fetched.
        """
        me, changers = self.node.id, self.changers()
        dead = [node for node in changers if self.is_dead_leaver(node)]
        if not self.change or (me not in changers and dead != changers) or self.awaited():
            return
        if changers == [me]:
            self.describe_self(place=NORMAL if self.record_of(me).place == JOINING else LEFT)
        elif me not in changers:
            self.move_dead(self.record_of(dead[0]), LEFT)
        elif dead or me != changers[0]:
            self.give_way()

    def is_dead_leaver(self, node: NodeId) -> bool:
        record = self.record_of(node)
        return (record.health, record.place) == (DEAD, LEAVING)

    def awaited(self) -> set[NodeId]:
        """The nodes that fetch partitions, and have not reported yet that they hold them."""
        owned = ((node, p) for p in changed_partitions(self.ring, self.next_ring) for node in self.next_ring.owners(p))
        return {node for node, partition in owned if self.must_fetch(node, partition)} - set(self.moved)

    def move_dead(self, record: Rumour, place: int) -> None:
        """Announce the new membership state of a dead node, which learns of it when it comes back."""
        seat = -1 if place == OUT else record.seat
        self.take_up(msgspec.structs.replace(record, place=place, seat=seat, since=self.next_change()))

    # cleaning up

    def on_clean(self) -> None:
        """Drop a batch of keys that this node doesn't own. Repeats on a timer, since a late write may still come.

        Drops nothing until a peer has sent the current ring since this node's start.
        """
        again_ns, self.cleans_soon = FETCH_AGAIN_NS, False
        if self.exchanged:
            again_ns = SETTLE * self.settings.ring_delay_ns
            unowned = self.strange_keys()
            for key in unowned[: self.settings.batch]:
                self.forget(key)
            again_ns = CLEAN_EVERY_NS if len(unowned) > self.settings.batch else again_ns
        self.node.set_timer("clean", again_ns)

    def strange_keys(self) -> list[str]:
        """The keys that this node holds but owns in no ring."""
        held = sorted(partition for partition, tree in self.trees.items() if len(tree))
        return [key for partition in held if not self.keeps(partition) for key in sorted(self.trees[partition])]

    handlers: ClassVar = {
        **Tombstones.handlers,
        Fetch: on_fetch,
        Fetched: on_fetched,
        Moved: on_moved,
    }
    timers: ClassVar = {
        **Tombstones.timers,
        "join": on_join,
        "leave": on_leave,
        "change": on_change,
        "fetch_again": on_fetch_again,
        "clean": on_clean,
    }
    events: ClassVar[tuple[type[Event], ...]] = Tombstones.events
