"""Mutants of multi-Raft that lose no data, but leave keys unavailable."""

from typing import Any

from splitbrain.actors.client import Command
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.multi_raft.messages import Absorb, Removed
from splitbrain.actors.protocols.multi_raft.multi_raft import MultiRaft
from splitbrain.actors.protocols.multi_raft.neighbours import LivePeer, Load, Neighbours
from splitbrain.actors.protocols.multi_raft.ranges import Range
from splitbrain.actors.protocols.multi_raft.replica import Replica
from splitbrain.actors.protocols.multi_raft.sleep import Sleep
from splitbrain.actors.protocols.raft.elections import Elections
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.chaos.zoo.fact import Fact
from splitbrain.chaos.zoo.multi_raft import SPLITBRAIN


class LeavesOthersInError(MultiRaft):
    """Does not correct a server that contacts the wrong group: a merge is retried for ever (liveness)."""

    def set_right(self, asker: NodeId, group: int, place: int) -> Range:
        return self.directory.find(place)


class KeepsAllCopies(MultiRaft):
    """Forwards every duplicate of a command in search of a leader: messages flood (availability)."""

    def route_later(self, client: NodeId, command: Command) -> None:
        pending = self.lost.get((command.process, command.serial))
        super().route_later(client, command)
        if pending is not None:
            self.lost[command.process, -len(self.lost)] = pending


class SleepsOnOfferReplica(Replica):
    """The replica of `SleepsOnOffer`."""

    def is_idle(self) -> bool:
        return Sleep.is_idle(self)


class SleepsOnOffer(MultiRaft):
    """A group that is closed for a merge goes idle too early: no group serves its keys (liveness)."""

    replica_type = SleepsOnOfferReplica


class AbsorbsWhileClosedReplica(Replica):
    """The replica of `AbsorbsWhileClosed`."""

    def may_absorb(self, offer: Absorb) -> bool:
        return self.machine.end == offer.first


class AbsorbsWhileClosed(MultiRaft):
    """A closed group appends a no-op for each merge offer of its neighbour, and never makes its own (liveness)."""

    replica_type = AbsorbsWhileClosedReplica


class LeaderAloneDismissesReplica(Replica):
    """The replica of `LeaderAloneDismisses`."""

    def dismiss(self, candidate: NodeId) -> None:
        if self.role == "leader":
            super().dismiss(candidate)


class LeaderAloneDismisses(MultiRaft):
    """Only a leader notifies a removed replica, which never contacts the new leader (liveness)."""

    replica_type = LeaderAloneDismissesReplica


class LateDismissalCountsReplica(Replica):
    """The replica of `LateDismissalCounts`."""

    def on_removed(self, sender: NodeId, told: Removed) -> None:
        super().on_removed(sender, Removed(self.log.last_id))


class LateDismissalCounts(MultiRaft):
    """Obeys a late notice of removal after it has rejoined: it never runs for leader (liveness)."""

    replica_type = LateDismissalCountsReplica


class LearnerWaitsReplica(Replica):
    """The replica of `LearnerWaits`."""

    def on_election(self) -> None:
        Elections.on_election(self)


class LearnerWaits(MultiRaft):
    """A learner that was dropped keeps commands for a leader that will never contact it (availability)."""

    replica_type = LearnerWaitsReplica


class KeepsReadsReplica(Replica):
    """The replica of `KeepsReads`."""

    def leave(self) -> None:
        self.is_removed = True
        self.node.cancel_timer("election")


class KeepsReads(MultiRaft):
    """A removed replica lets reads wait for a leader that no longer knows it (availability)."""

    replica_type = KeepsReadsReplica


class RemembersLostOfferReplica(Replica):
    """The replica of `RemembersLostOffer`."""

    def begin_leading(self) -> None:
        taking = getattr(self, "taking", {})
        super().begin_leading()
        self.taking = taking


class RemembersLostOffer(MultiRaft):
    """Waits for a merge entry in its log that a later leader has overwritten (liveness)."""

    replica_type = RemembersLostOfferReplica


class WaitsForLostNewcomerReplica(Replica):
    """The replica of `WaitsForLostNewcomer`."""

    def replace_missing(self) -> None:
        if self.goal is None:
            super().replace_missing()


class WaitsForLostNewcomer(MultiRaft):
    """The server that is to replace a lost one is lost as well, and the group waits for it (availability)."""

    replica_type = WaitsForLostNewcomerReplica


class MissesItselfNeighbours(Neighbours):
    """The failure detector of `MissesItself`, which monitors its own server like any other."""

    def hear(self, server: NodeId, incarnation: int, load: Load) -> bool:
        if server == self.node.id:
            now_ns = self.node.monotonic_ns()
            self.missing.pop(server, None)
            self.heard[server] = LivePeer(incarnation, now_ns, now_ns, load)
        return super().hear(server, incarnation, load)


class MissesItself(MultiRaft):
    """Counts itself as dead when it gets no message from itself, and gives its groups away (availability)."""

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self.neighbours = MissesItselfNeighbours(self.node, self.settings)


class SleeperForgetsLeaderReplica(Replica):
    """The replica of `SleeperForgetsLeader`."""

    def wake(self, *, is_led: bool = True) -> None:
        super().wake(is_led=False)


class SleeperForgetsLeader(MultiRaft):
    """A follower of an idle group votes for any candidate: each restart unseats the leader (availability)."""

    replica_type = SleeperForgetsLeaderReplica


class SleepersDoNotCountReplica(Replica):
    """The replica of `SleepersDoNotCount`."""

    def on_quorum(self) -> None:
        Elections.on_quorum(self)


class SleepersDoNotCount(MultiRaft):
    """A leader counts the followers of its idle group as unreachable, and steps down (availability)."""

    replica_type = SleepersDoNotCountReplica


class NewGroupWaitsReplica(Replica):
    """The replica of `NewGroupWaits`."""

    def start(self) -> None:
        Raft.start(self)


class NewGroupWaits(MultiRaft):
    """Refuses its vote to a new group's first leader, as if it had just heard from another leader (availability)."""

    replica_type = NewGroupWaitsReplica


LIVENESS: dict[str, type[Actor]] = {
    "leaves-others-in-error": LeavesOthersInError,
    "keeps-all-copies": KeepsAllCopies,
    "sleeps-on-offer": SleepsOnOffer,
    "absorbs-while-closed": AbsorbsWhileClosed,
    "leader-alone-dismisses": LeaderAloneDismisses,
    "late-dismissal-counts": LateDismissalCounts,
    "learner-waits": LearnerWaits,
    "keeps-reads": KeepsReads,
    "remembers-lost-offer": RemembersLostOffer,
    "waits-for-lost-newcomer": WaitsForLostNewcomer,
    "misses-itself": MissesItself,
    "sleeper-forgets-leader": SleeperForgetsLeader,
    "sleepers-do-not-count": SleepersDoNotCount,
    "new-group-waits": NewGroupWaits,
}

LIVENESS_FACTS: dict[str, Fact] = {  # not hunted: each needs a scenario that the hunt seldom draws
    "leaves-others-in-error": Fact("liveness", SPLITBRAIN, hunted=False),
    "keeps-all-copies": Fact("availability", SPLITBRAIN, hunted=False),
    "sleeps-on-offer": Fact("liveness", SPLITBRAIN, hunted=False),
    "absorbs-while-closed": Fact("liveness", SPLITBRAIN),
    "leader-alone-dismisses": Fact("liveness", SPLITBRAIN, hunted=False),
    "late-dismissal-counts": Fact("liveness", SPLITBRAIN, hunted=False),
    "learner-waits": Fact("availability", SPLITBRAIN, hunted=False),
    "keeps-reads": Fact("availability", SPLITBRAIN, hunted=False),
    "remembers-lost-offer": Fact("liveness", SPLITBRAIN, hunted=False),
    "waits-for-lost-newcomer": Fact("availability", SPLITBRAIN, hunted=False),
    "misses-itself": Fact("availability", SPLITBRAIN, hunted=False),
    "sleeper-forgets-leader": Fact("availability", SPLITBRAIN, hunted=False),
    "sleepers-do-not-count": Fact("availability", SPLITBRAIN, hunted=False),
    "new-group-waits": Fact("availability", SPLITBRAIN, hunted=False),
}
