"""Mutants of the Dynamo-style store that mishandle keys and hints which change owners while a server is away."""

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.lost_partitions import Absence
from splitbrain.actors.protocols.dynamo.membership_gossip import DEAD, JOINING, Rumour
from splitbrain.actors.protocols.dynamo.messages import Fetch, Fetched
from splitbrain.actors.protocols.dynamo.ring import RingView
from splitbrain.chaos.zoo.fact import Fact


class KeepsLostPartitions(Dynamo):
    """Keeps the partitions that it lost while it was away, and gains them again (deleted values come back)."""

    def came_back(self) -> None:
        """Bug: drops no partition."""


class HeartbeatsWithoutRing(Dynamo):
    """Lets a node that was cut off keep using its old ring when heartbeats resume (reads miss writes)."""

    def all_moved(self) -> list[Rumour]:
        return []


class DropsHintsEarly(Dynamo):
    """Drops an owner's hints as soon as a change begins (they are lost if it is cancelled)."""

    def has_lost(self, owner: NodeId, partition: int) -> bool:
        return owner not in self.next_ring.owners(partition)


class TakesAnyHint(Dynamo):
    """Accepts a hint for a key that it is losing, or does not know that it gains, and drops it (the write is lost)."""

    def takes_hint(self, key: str) -> bool:
        return True


class SendsBeforeHearing(Dynamo):
    """Sends a partition to a node before it learns of that node's join (the writes that it accepts next are lost)."""

    def writes_to(self, node: NodeId, partition: int) -> bool:
        return True


class IgnoresRegions(Dynamo):
    """Moves a replica to another region unrepaired, though that region's quorum never had it (reads miss writes)."""

    def region_loses(self, partition: int) -> bool:
        """Bug: counts the owners of all regions together."""
        return len(self.next_ring.owners(partition)) < len(self.ring.owners(partition))


class SendsAfterLeaving(Dynamo):
    """After leaving, sends its emptied partitions to a successor that missed the leave (keys are lost)."""

    def on_fetch(self, gainer: NodeId, fetch: Fetch) -> None:
        """Bug: a former owner replies too, with whatever it still has."""
        if self.node.id in self.ring.owners(fetch.partition):
            super().on_fetch(gainer, fetch)
        elif self.writes_to(gainer, fetch.partition):
            behind = sorted(key for key in self.tree(fetch.partition) if key > fetch.after)
            self.node.send(gainer, Fetched(fetch.partition, self.copies(behind), True, fetch.number))


class OneSourceWillDo(Dynamo):
    """Copies a replica to another region from the departing owner alone if the others are down (reads miss writes)."""

    def sources(self, partition: int) -> list[NodeId]:
        """Bug: does not wait for a quorum of owners."""
        sources, after = super().sources(partition), self.next_ring.owners(partition)
        if all(map(self.is_up, sources)):
            return sources
        return [node for node in sources if node not in after][:1] or sources


class HintsByPassingRing(Dynamo):
    """While catching up, drops a hint because of an intermediate ring that was never in force (the write is lost)."""

    def is_stray(self, owner: NodeId, key: str) -> bool:
        return self.has_lost(owner, self.partition(key))


class MissesJoinOfTheDead(Dynamo):
    """Does not notice that it was cut off during a join if the newcomer has died since (deleted values come back)."""

    def is_late_news(self, rumour: Rumour) -> bool:
        is_dead_joiner = rumour.health == DEAD and self.record_of(rumour.node).place == JOINING
        return super().is_late_news(rumour) and (rumour.node == self.node.id or not is_dead_joiner)


class MissesStepBack(Dynamo):
    """Reuses keys fetched for a change that was cancelled while it was cut off (deleted values come back)."""

    def may_have_missed_end(self, rumour: Rumour) -> bool:
        return False


class DropsOnlyWhatItOwned(Dynamo):
    """After an absence, keeps partitions that it had just lost or was gaining (deleted values come back)."""

    def ask_for_ring(self) -> None:
        """Bug: records only the partitions that it owns in the current ring."""
        was_away = self.away
        super().ask_for_ring()
        if not was_away:
            self.absence = Absence(tuple(self.ring.owned_by(self.node.id)))


class KeepsLateHints(Dynamo):
    """Keeps a late hint for a former owner, which refuses it for ever (the writes queued behind it are lost)."""

    def pass_on_strays(self) -> None:
        """Bug: does nothing here, so hints are forwarded only when the ring changes."""


class ForgetsAbsence(Dynamo):
    """Mistakes the rings that it saw while catching up for those before its absence (deleted values come back)."""

    def remember_rings(self) -> None:
        """Bug: saves only the rings, so a restart ends the absence."""
        RingView.remember_rings(self)


class DoubtsTheHeir(Dynamo):
    """Misses a member's leave, and mistakes a join at its token ranges for a replacement (the join never ends)."""

    def hear_from_heir(self, peer: NodeId, records: tuple[Rumour, ...]) -> None:
        """Bug: ignores the joining node's report that the member has left."""


MOVES: dict[str, type[Actor]] = {
    "keeps-lost-partitions": KeepsLostPartitions,
    "heartbeats-without-ring": HeartbeatsWithoutRing,
    "drops-hints-early": DropsHintsEarly,
    "takes-any-hint": TakesAnyHint,
    "sends-before-hearing": SendsBeforeHearing,
    "ignores-regions": IgnoresRegions,
    "sends-after-leaving": SendsAfterLeaving,
    "one-source-will-do": OneSourceWillDo,
    "hints-by-passing-ring": HintsByPassingRing,
    "misses-join-of-the-dead": MissesJoinOfTheDead,
    "misses-step-back": MissesStepBack,
    "drops-only-what-it-owned": DropsOnlyWhatItOwned,
    "keeps-late-hints": KeepsLateHints,
    "forgets-absence": ForgetsAbsence,
    "doubts-the-heir": DoubtsTheHeir,
}

NOTICED = "a bug fixed in splitbrain"

MOVES_FACTS: dict[str, Fact] = {
    "keeps-lost-partitions": Fact("deletes are final", NOTICED),
    "heartbeats-without-ring": Fact("reads see acknowledged writes", NOTICED),
    "drops-hints-early": Fact("acknowledged writes are kept", NOTICED),
    "takes-any-hint": Fact("acknowledged writes are kept", NOTICED),
    "sends-before-hearing": Fact("acknowledged writes are kept", NOTICED),
    "ignores-regions": Fact("reads see acknowledged writes", NOTICED),
    "sends-after-leaving": Fact("acknowledged writes are kept", NOTICED),
    "one-source-will-do": Fact("reads see acknowledged writes", NOTICED),
    "hints-by-passing-ring": Fact("acknowledged writes are kept", NOTICED),
    "misses-join-of-the-dead": Fact("deletes are final", NOTICED),
    "misses-step-back": Fact("deletes are final", "a bug fixed in splitbrain, found by a hunt"),
    "drops-only-what-it-owned": Fact("deletes are final", NOTICED),
    "keeps-late-hints": Fact("acknowledged writes are kept", NOTICED),
    "forgets-absence": Fact("deletes are final", NOTICED),
    "doubts-the-heir": Fact("operators are obeyed", NOTICED),
}
