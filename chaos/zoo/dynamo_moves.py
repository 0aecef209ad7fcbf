"""Wrong Dynamo-style stores: keys and hints that move while a server is away."""

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.membership_gossip import Rumour
from splitbrain.chaos.zoo.fact import Fact


class KeepsLostPartitions(Dynamo):
    """Keeps the partitions that it lost while it was away, and gains them again (deleted values come back)."""

    def came_back(self) -> None:
        """See `LostPartitions.came_back`."""


class HeartbeatsWithoutRing(Dynamo):
    """Lets a node that was cut off go by its old ring when heartbeats come again (reads miss writes)."""

    def all_moved(self) -> list[Rumour]:
        """See `RingView.all_moved`."""
        return []


class DropsHintsEarly(Dynamo):
    """Drops an owner's hints as soon as a change begins (they are lost if it is taken back)."""

    def has_lost(self, owner: NodeId, partition: int) -> bool:
        """See `HintedHandoff.has_lost`."""
        return owner not in self.next_ring.owners(partition)


class TakesAnyHint(Dynamo):
    """Takes a hint for a key that it is losing, or does not know that it gains, and forgets it (the write is lost)."""

    def takes_hint(self, key: str) -> bool:
        """See `HintedHandoff.takes_hint`."""
        return True


class SendsBeforeHearing(Dynamo):
    """Sends a partition to a node whose join it has not heard of (the writes that it takes next are lost)."""

    def writes_to(self, node: NodeId, partition: int) -> bool:
        """See `RingChanges.writes_to`."""
        return True


class IgnoresRegions(Dynamo):
    """Moves a replica to another region as it is, though that region's quorum never had it (reads miss writes)."""

    def region_loses(self, partition: int) -> bool:
        """See `RingChanges.region_loses`; this one counts the owners of all regions together."""
        return len(self.next_ring.owners(partition)) < len(self.ring.owners(partition))


MOVES: dict[str, type[Actor]] = {
    "keeps-lost-partitions": KeepsLostPartitions,
    "heartbeats-without-ring": HeartbeatsWithoutRing,
    "drops-hints-early": DropsHintsEarly,
    "takes-any-hint": TakesAnyHint,
    "sends-before-hearing": SendsBeforeHearing,
    "ignores-regions": IgnoresRegions,
}

NOTICED = "this store, until it was noticed"

MOVES_FACTS: dict[str, Fact] = {
    "keeps-lost-partitions": Fact("deletes are final", NOTICED),
    "heartbeats-without-ring": Fact("reads see acknowledged writes", NOTICED),
    "drops-hints-early": Fact("acknowledged writes are kept", NOTICED),
    "takes-any-hint": Fact("acknowledged writes are kept", NOTICED),
    "sends-before-hearing": Fact("acknowledged writes are kept", NOTICED),
    "ignores-regions": Fact("reads see acknowledged writes", NOTICED),
}
