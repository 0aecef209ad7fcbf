"""A node that comes back drops the partitions that it lost while it was away.

It has missed their deletes, and their tombstones were collected without it. If it kept them for a while, as other
former owners do, and meanwhile regained them or acted as a fallback node, deleted values would come back.
"""

from typing import ClassVar

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo.messages import ReadReplica
from splitbrain.actors.protocols.dynamo.ring_changes import RingChanges
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.state.ring import Ring

ABSENCE = "absence"
"""The key of the `Absence` on disk.

It is saved if the rings change during an absence, so that a restart does not mistake the new rings for the old ones.
"""


class Absence(msgspec.Struct, frozen=True):
    """The partitions of which a node had keys when it went away."""

    owned: tuple[int, ...] = ()  # by the current ring or a former one
    gaining: tuple[int, ...] = ()
    changes: tuple[int, ...] = ()  # the ring changes by which it was gaining them, see `Rumour.since`


class LostPartitions(RingChanges):
    """The layer that compares the partitions that a node owns before and after an absence."""

    volatile: ClassVar = {**RingChanges.volatile, "absence": Absence, "dropped": list[int]}
    __slots__ = ("absence", "dropped")

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.absence = Absence()
        self.dropped: list[int] = []  # dropped partitions, of which others may still consider it an owner

    def start(self) -> None:
        """Resume an absence that a crash has interrupted."""
        super().start()
        saved = self.node.load().facts.get(ABSENCE)
        if saved is not None:
            self.absence = msgspec.convert(saved, Absence)

    @property
    def owned_before(self) -> list[int]:
        """The partitions that this node owned when it went away, or had just lost."""
        return list(self.absence.owned)

    def ask_for_ring(self) -> None:
        """Record the partitions held as the absence begins. Those just lost may have been dropped before a restart."""
        if not self.away:
            me = self.node.id
            planned = (self.next_ring, *self.rings_between())
            gaining = {p for ring in planned for p in ring.owned_by(me) if me not in self.ring.owners(p)}
            written = {p for ring in self.write_rings() for p in ring.owned_by(me)}
            owned = sorted(filter(self.keeps, written - gaining))
            self.absence = Absence(tuple(owned), tuple(sorted(gaining)), self.changes())
            self.stop_reading(owned)
        super().ask_for_ring()

    def changes(self) -> tuple[int, ...]:
        """The numbers of the changes that are under way."""
        return tuple(self.record_of(node).since for node in self.changers())

    def remember_rings(self) -> None:
        super().remember_rings()
        if self.away:
            self.node.save(**{ABSENCE: self.absence})

    def came_back(self) -> None:
        """Drop the lost partitions only now, not at each rumour: intermediate rings may never have been in force.

        Keys fetched for a change that is still under way must stay: this node may have reported that it has them.
        """
        are_over = set(self.absence.changes).isdisjoint(self.changes())
        held = (*self.owned_before, *(self.absence.gaining if are_over else ()))
        lost = [partition for partition in held if self.node.id not in self.ring.owners(partition)]
        self.stop_reading(lost)
        for partition in lost:
            for key in sorted(self.tree(partition)):
                self.forget(key)
        if any(record.since for record in self.records.values()):
            self.node.save(**{ABSENCE: None})
        if lost and not set(lost).isdisjoint(self.gains(self.node.id)):
            self.change = 0
            self.begin_change()

    def stop_reading(self, partitions: list[int]) -> None:
        """Ignore reads of these partitions too, for as long as this node accepts their writes without owning them."""
        candidates = sorted({*self.dropped, *partitions})
        self.dropped = [p for p in candidates if self.keeps(p) and self.node.id not in self.ring.owners(p)]

    def owners_changed(self, before: tuple[Ring, ...]) -> None:
        super().owners_changed(before)
        self.stop_reading([])

    def on_read_replica(self, coordinator: NodeId, read: ReadReplica) -> None:
        """Ignore reads of dropped partitions: an empty reply would count for a coordinator that uses the old ring."""
        if not self.dropped or self.partition(read.key) not in self.dropped:
            super().on_read_replica(coordinator, read)

    handlers: ClassVar = {**RingChanges.handlers, ReadReplica: on_read_replica}
