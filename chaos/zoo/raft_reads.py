"""Raft mutants whose reads are stale, or never return."""

from splitbrain.actors.client import Command
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.state.configuration import Configuration


class LocalRead(Raft):
    """Zoo 14. A leader answers reads without confirming that it still leads: stale reads (linearizability)."""

    def read(self, client: NodeId, command: Command) -> None:
        """Bug: trusts its own role."""
        if self.role == "leader":
            self.read_here(client, command)
        else:
            super().read(client, command)


class LeaseWithoutMargin(Raft):
    """Zoo 18. A lease that allows for no clock drift: stale reads within the bound on drift (linearizability)."""

    def lease_ns(self) -> int:
        """Bug: assumes that all clocks run at the same rate."""
        return self.settings.election_timeout_ns[0]


class ReadsNumberedAnew(Raft):
    """Numbers its reads from 1 after a restart: a late answer counts for a new one, a stale read (linearizability)."""

    def next_read(self) -> int:
        """Bug: the number leaves out the incarnation."""
        self.reads_asked += 1
        return self.reads_asked


class FreshByHearsay(Raft):
    """Assumes that any leader it hears from still leads: reads are older than their bound (bounded staleness)."""

    def __init__(self, node: Node, settings: RaftSettings) -> None:
        super().__init__(node, settings)
        self.notes_hearing = True

    def is_fresh(self, bound_ns: int) -> bool:
        """Bug: a follower needs only a recent message from a leader, and a leader needs nothing."""
        heard = self.leader is not None and self.node.monotonic_ns() - self.heard_ns <= bound_ns
        return self.role == "leader" or heard


class AnswersBeforeRestored(Raft):
    """Answers stale reads before its state is restored after a restart: values go back in time (monotonic reads)."""

    def is_restored(self) -> bool:
        """Bug: does not wait for the log to be committed again."""
        return True


class ForgetsWhatRotted(Raft):
    """Serves stale reads from a log that corruption has shortened: values go back in time (monotonic reads)."""

    def start(self) -> None:
        """Bug: waits only for the entries that survived, not for those lost to bit rot."""
        super().start()
        self.had = self.log.last_index


class WaitsForWhoLeft(Raft):
    """Keeps reads waiting for a heartbeat answer, though no other server is left (liveness)."""

    def use(self, configuration: Configuration) -> None:
        """Bug: cancels the timer that would check the pending reads against the new configuration."""
        super().use(configuration)
        self.node.cancel_timer("confirm")


class WaitsForNoLeader(Raft):
    """Keeps reads for a leader's answer that never comes: clients of a removed server keep waiting (liveness)."""

    def give_up_reads(self) -> None:
        """Bug: never redirects the waiting clients."""


class ForgetsWhoReads(Raft):
    """Forgets the reads that it forwarded to a leader when the leader changes: clients keep waiting (liveness)."""

    def ask_again(self) -> None:
        """Bug: drops the reads, and leaves the retry to the clients."""
        self.asked.clear()
