"""A node that comes back drops the partitions that it lost while it was away.

It has missed their deletes, and their tombstones were collected without it. If it kept them as a former owner does, and
gained them again or stood in for an owner meanwhile, deleted values would come back.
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
"""The fact on disk, if the rings change during an absence: a restart must not take them for those from before it."""


class Absence(msgspec.Struct, frozen=True):
    """The partitions of which a node had keys when it went away."""

    owned: tuple[int, ...] = ()  # by the present ring or a former one
    gaining: tuple[int, ...] = ()
    changes: tuple[int, ...] = ()  # by which it was gaining them, see `Rumour.since`


class LostPartitions(RingChanges):
    """Compares the partitions that a node owns before and after an absence."""

    volatile: ClassVar = {**RingChanges.volatile, "absence": Absence, "dropped": list[int]}
    __slots__ = ("absence", "dropped")

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.absence = Absence()
        self.dropped: list[int] = []  # for which others may still take it for an owner

    def start(self) -> None:
        """Go on with an absence that a crash has interrupted."""
        super().start()
        known = self.node.load().facts.get(ABSENCE)
        if known is not None:
            self.absence = msgspec.convert(known, Absence)

    @property
    def owned_before(self) -> list[int]:
        """The partitions that this node owned when it went away, or had just lost."""
        return list(self.absence.owned)

    def ask_for_ring(self) -> None:
        """See `RingView.ask_for_ring`; what it had just lost may have been dropped before a restart."""
        if not self.away:
            me = self.node.id
            planned = (self.next_ring, *self.rings_between())
            gaining = {p for ring in planned for p in ring.owned_by(me) if me not in self.ring.owners(p)}
            owned = [p for p in range(self.layout.partitions) if self.keeps(p) and p not in gaining]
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
        """See `RingView.came_back`. Not at each rumour: the rings in between may never have been in force.

        What was fetched for a change that is still under way must stay: this node may have reported that it has it.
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
        """Answer no reads of these partitions either, as long as this node takes their writes without owning them."""
        every = sorted({*self.dropped, *partitions})
        self.dropped = [p for p in every if self.keeps(p) and self.node.id not in self.ring.owners(p)]

    def owners_changed(self, before: tuple[Ring, ...]) -> None:
        super().owners_changed(before)
        self.stop_reading([])

    def on_read_replica(self, coordinator: NodeId, read: ReadReplica) -> None:
        """See `Reads.on_read_replica`; an empty answer would count for a coordinator that goes by the former ring."""
        if not self.dropped or self.partition(read.key) not in self.dropped:
            super().on_read_replica(coordinator, read)

    handlers: ClassVar = {**RingChanges.handlers, ReadReplica: on_read_replica}
