"""Mistakes planted in chain replication."""

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.benchmarks.blind.chain import Ack, Chain, Config, Forward


class ChecksNeighbourNotEpoch(Chain):
    """Accepts updates and acknowledgements from its present neighbours, whatever their epoch."""

    def accepts(self, sender: NodeId, message: Forward | Ack) -> bool:
        return sender == self.neighbour(-1 if isinstance(message, Forward) else 1)


class TrustsOldHeartbeat(Chain):
    """The master believes that a member has caught up, even if it said so before it was added again."""

    def has_caught_up(self, replica: NodeId) -> bool:
        heartbeat = self.heartbeats.get(replica)
        return heartbeat is not None and heartbeat.caught_up and heartbeat.joined is not None


class MissesItsRemoval(Chain):
    """A replica starts to catch up only if it has seen a chain without itself."""

    def is_added_by(self, config: Config) -> bool:
        return self.node.id in config.chain and self.node.id not in self.config.chain


class AnnouncesBeforeSync(Chain):
    """The master announces an epoch before it is on its disk."""

    def announce(self) -> None:
        for replica in self.replicas:
            self.node.send_unsaved(replica, self.config)


class ForwardsBeforeSync(Chain):
    """A replica forwards updates while it is still writing them."""

    def send_forward(self, successor: NodeId, forward: Forward) -> None:
        self.node.send_unsaved(successor, forward)


class ForgetsCatchingUp(Chain):
    """A new tail keeps only in memory that it has not caught up yet."""

    def set_caught_up(self, caught_up: bool) -> None:
        self.caught_up = caught_up


class DropsOnlyInMemory(Chain):
    """A returning replica leaves its uncommitted updates on disk."""

    def drop_uncommitted(self) -> None:
        del self.history[self.committed :]


class RemovesLastCompleteReplica(Chain):
    """The master takes a member for complete as soon as it knows that it was added."""

    def has_caught_up(self, replica: NodeId) -> bool:
        heartbeat = self.heartbeats.get(replica)
        return heartbeat is not None and heartbeat.joined == self.config.joined_in(replica)


MISTAKES: tuple[type[Actor], ...] = (
    ChecksNeighbourNotEpoch,
    TrustsOldHeartbeat,
    MissesItsRemoval,
    AnnouncesBeforeSync,
    ForwardsBeforeSync,
    ForgetsCatchingUp,
    DropsOnlyInMemory,
    RemovesLastCompleteReplica,
)
RELEASED_CPU_S: dict[str, float | None] = {
    "ChecksNeighbourNotEpoch": 49.6,
    "TrustsOldHeartbeat": 53.5,
    "MissesItsRemoval": 12.7,
    "AnnouncesBeforeSync": None,
    "ForwardsBeforeSync": 6.6,
    "ForgetsCatchingUp": 3.5,
    "DropsOnlyInMemory": 0.8,
}
