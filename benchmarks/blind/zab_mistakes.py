"""Mistakes planted in Zab."""

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.benchmarks.blind.zab import Ack, AckEpoch, Commit, NewLeader, Zab


class ChoosesByLastZxid(Zab):
    """The new leader takes the history with the highest last zxid, whatever epoch its owner synchronised with."""

    def recency(self, promise: AckEpoch) -> tuple[int, ...]:
        return promise.history[-1].zxid if promise.history else (0, 0)


class ForgetsAcceptedEpoch(Zab):
    """Only the current epoch is saved, so a restart forgets a promise."""

    def promise(self, epoch: int, leader: NodeId) -> None:
        self.accepted, self.leader = epoch, leader


class PromisesEpochTwice(Zab):
    """A follower acknowledges the epoch that it has accepted again, for any leader."""

    def may_promise(self, epoch: int) -> bool:
        return epoch >= self.accepted


class AcksNewLeaderBeforeSync(Zab):
    """A follower acknowledges the leader's history before it is on its disk."""

    def ack_new_leader(self, leader: NodeId, ack: Ack) -> None:
        self.node.send_unsaved(leader, ack)


class SynchronisesAgain(Zab):
    """A follower adopts the history of every copy of the new leader's proposal."""

    def needs(self, proposal: NewLeader) -> bool:
        return proposal.epoch >= self.current


class CountsEarlierPromise(Zab):
    """A prospective leader counts a promise for an epoch that it proposed earlier."""

    def awaits(self, promise: AckEpoch) -> bool:
        return self.phase == "discovery"


class CommitsBeforeSynchronised(Zab):
    """A follower obeys commits of the epoch that it has accepted, before it has that epoch's history."""

    def on_commit(self, _: NodeId, commit: Commit) -> None:
        if commit.epoch == self.accepted:
            self.deliver(commit.length)


class TruncatesOnlyInMemory(Zab):
    """Transactions that the new leader lacks stay on the follower's disk."""

    def truncate(self, length: int) -> None:
        del self.history[length:]


MISTAKES: tuple[type[Actor], ...] = (
    ChoosesByLastZxid,
    ForgetsAcceptedEpoch,
    PromisesEpochTwice,
    AcksNewLeaderBeforeSync,
    SynchronisesAgain,
    CountsEarlierPromise,
    CommitsBeforeSynchronised,
    TruncatesOnlyInMemory,
)
RELEASED_CPU_S: dict[str, float | None] = {
    "ChoosesByLastZxid": 1.4,
    "ForgetsAcceptedEpoch": None,
    "PromisesEpochTwice": 15.8,
    "AcksNewLeaderBeforeSync": 53.7,
    "SynchronisesAgain": None,
    "CountsEarlierPromise": 55.4,
    "CommitsBeforeSynchronised": 25.5,
}
