"""Mistakes in two-phase commit with presumed abort."""

from splitbrain.actors.client import Command
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.settings import MS
from splitbrain.benchmarks.blind.two_phase_commit import (
    Ack,
    Committing,
    Inquire,
    Lock,
    Outcome,
    TransactionId,
    TwoPhaseCommit,
)


class GivesUpInDoubt(TwoPhaseCommit):
    """A participant that has heard no outcome for a second presumes an abort."""

    def resolve_doubt(self, key: str, lock: Lock) -> None:
        if self.node.monotonic_ns() - lock.since_ns > 1000 * MS:
            self.log_and_apply(Outcome(lock.prepare.transaction, key, False))
        else:
            super().resolve_doubt(key, lock)


class PresumesAbortWhileVoting(TwoPhaseCommit):
    """An inquiry is answered from the table of commits alone, also while votes are still being collected."""

    def on_inquire(self, participant: NodeId, inquire: Inquire) -> None:
        self.node.send(participant, self.outcome_for(inquire))


class CountsAcks(TwoPhaseCommit):
    """A commit is forgotten after as many acknowledgements as there are servers, whoever sent them."""

    def have_all_acked(self, committing: Committing) -> bool:
        return len(committing.acks) == len(self.node.peers)


class CommitsWhoeverHoldsTheLock(TwoPhaseCommit):
    """A commit is matched by its key: all have voted for it, so it must be the one that holds the lock."""

    def is_awaited(self, outcome: Outcome) -> bool:
        return outcome.key in self.locks if outcome.is_commit else super().is_awaited(outcome)


class IdsStartAgain(TwoPhaseCommit):
    """Transactions are numbered from 1 after each restart, skipping only the commits that are still open."""

    def next_id(self, command: Command) -> TransactionId:
        self.begun = max([self.begun, *(number for _, _, number in self.committing)]) + 1
        return self.node.id, 0, self.begun


class RetryKeepsItsId(TwoPhaseCommit):
    """A transaction is named after its command, so a retry has the id of the attempt that aborted."""

    def next_id(self, command: Command) -> TransactionId:
        return self.node.id, command.process, command.serial


class AcksRepeatedCommitAtOnce(TwoPhaseCommit):
    """A commit that was already applied is acknowledged without waiting for the disk."""

    def on_outcome(self, coordinator: NodeId, outcome: Outcome) -> None:
        if outcome.is_commit and not self.is_awaited(outcome):
            self.node.send_unsaved(coordinator, Ack(outcome.transaction))
        else:
            super().on_outcome(coordinator, outcome)


class AnswersInquiryAtOnce(TwoPhaseCommit):
    """An inquiry writes nothing, so its answer does not wait for the disk."""

    def on_inquire(self, participant: NodeId, inquire: Inquire) -> None:
        if inquire.transaction not in self.voting:
            self.node.send_unsaved(participant, self.outcome_for(inquire))


MISTAKES: tuple[type[Actor], ...] = (
    GivesUpInDoubt,
    PresumesAbortWhileVoting,
    CountsAcks,
    CommitsWhoeverHoldsTheLock,
    IdsStartAgain,
    RetryKeepsItsId,
    AcksRepeatedCommitAtOnce,
    AnswersInquiryAtOnce,
)
RELEASED_CPU_S: dict[str, float | None] = {
    "GivesUpInDoubt": None,
    "PresumesAbortWhileVoting": 1.6,
    "CountsAcks": 2.7,
    "CommitsWhoeverHoldsTheLock": 1.0,
    "IdsStartAgain": 3.4,
    "RetryKeepsItsId": 1.5,
    "AcksRepeatedCommitAtOnce": 8.3,
    "AnswersInquiryAtOnce": None,
}
