"""Wrong Rafts whose reads are stale. Each overrides correct code, and names the property that it breaks."""

from splitbrain.actors.client import Command
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.state.configuration import Configuration


class LocalRead(Raft):
    """Zoo 14. A leader answers reads without asking whether it still leads: stale reads (linearizability)."""

    def read(self, client: NodeId, command: Command) -> None:
        """See `Reads.read`; this one believes that it leads."""
        if self.role == "leader":
            self.read_here(client, command)
        else:
            super().read(client, command)


class LeaseWithoutMargin(Raft):
    """Zoo 18. A lease that allows for no clock drift: stale reads within the bound on drift (linearizability)."""

    def lease_ns(self) -> int:
        """See `Reads.lease_ns`; this one assumes that all clocks run at one rate."""
        return self.settings.election_timeout_ns[0]


class ReadsNumberedAnew(Raft):
    """Numbers its reads from 1 after a restart: a late answer counts for a new one, a stale read (linearizability)."""

    def next_read(self) -> int:
        """See `Reads.next_read`; this one ignores its incarnation."""
        self.reads_asked += 1
        return self.reads_asked


class FreshByHearsay(Raft):
    """Assumes that any leader it hears still leads: reads are older than their bound (bounded staleness)."""

    def __init__(self, node: Node, settings: RaftSettings) -> None:
        super().__init__(node, settings)
        self.notes_hearing = True

    def is_fresh(self, bound_ns: int) -> bool:
        """See `Reads.is_fresh`; this one needs only a recent message of a leader, and a leader needs nothing."""
        heard = self.leader is not None and self.node.monotonic_ns() - self.heard_ns <= bound_ns
        return self.role == "leader" or heard


class AnswersBeforeRestored(Raft):
    """Answers stale reads before its state is restored after a restart: values go back in time (monotonic reads)."""

    def is_restored(self) -> bool:
        """See `Reads.is_restored`; this one does not wait."""
        return True


class ForgetsWhatRotted(Raft):
    """Serves stale reads from a log that corruption has shortened: values go back in time (monotonic reads)."""

    def start(self) -> None:
        """See `RaftBase.start`; this one asks the log alone."""
        super().start()
        self.had = self.log.last_index


class WaitsForWhoLeft(Raft):
    """Keeps reads waiting for a heartbeat answer, though no other server is left (liveness)."""

    def use(self, configuration: Configuration) -> None:
        """See `Membership.use`; this one does not ask again."""
        super().use(configuration)
        self.node.cancel_timer("confirm")


class WaitsForNoLeader(Raft):
    """Keeps reads for a leader's answer that never comes: clients of a removed server keep waiting (liveness)."""

    def give_up_reads(self) -> None:
        """See `Reads.give_up_reads`."""


class ForgetsWhoReads(Raft):
    """Forgets the reads that it asked a leader about when the leader changes: clients keep waiting (liveness)."""

    def ask_again(self) -> None:
        """See `Reads.ask_again`; this one leaves that to the clients."""
        self.asked.clear()
