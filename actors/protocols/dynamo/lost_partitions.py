"""A node that comes back drops the partitions that it lost while it was away.

It has missed their deletes, and their tombstones were collected without it. If it kept them as a former owner does, and
gained them again or stood in for an owner meanwhile, deleted values would come back.
"""

from typing import ClassVar

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo.messages import ReadReplica
from splitbrain.actors.protocols.dynamo.ring_changes import RingChanges
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.state.ring import Ring


class LostPartitions(RingChanges):
    """Compares the partitions that a node owns before and after an absence."""

    volatile: ClassVar = {**RingChanges.volatile, "owned_before": list[int], "dropped": list[int]}
    __slots__ = ("dropped", "owned_before")

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.owned_before: list[int] = []  # when this node went away
        self.dropped: list[int] = []  # for which others may still take it for an owner

    def ask_for_ring(self) -> None:
        """See `RingView.ask_for_ring`."""
        if not self.away:
            self.owned_before = list(self.ring.owned_by(self.node.id))
        super().ask_for_ring()

    def came_back(self) -> None:
        """See `RingView.came_back`. Not at each rumour: the rings in between may never have been in force."""
        lost = [partition for partition in self.owned_before if self.node.id not in self.ring.owners(partition)]
        self.dropped += lost
        for partition in lost:
            for key in sorted(self.tree(partition)):
                self.forget(key)
        if lost and not set(lost).isdisjoint(self.gains(self.node.id)):
            self.change = 0
            self.begin_change()

    def owners_changed(self, before: tuple[Ring, ...]) -> None:
        """See `RingView.owners_changed`."""
        super().owners_changed(before)
        self.dropped = [p for p in self.dropped if self.keeps(p) and self.node.id not in self.ring.owners(p)]

    def on_read_replica(self, coordinator: NodeId, read: ReadReplica) -> None:
        """See `Reads.on_read_replica`; an empty answer would count for a coordinator that goes by the former ring."""
        if not self.dropped or self.partition(read.key) not in self.dropped:
            super().on_read_replica(coordinator, read)

    handlers: ClassVar = {**RingChanges.handlers, ReadReplica: on_read_replica}
