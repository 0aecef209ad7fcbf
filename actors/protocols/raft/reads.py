"""Reads that bypass the log (Ongaro's thesis, 2014, §6.4). The five modes, from the safest to the cheapest:

- *log*: a read is a command like any other.
- *read-index*: the leader notes its commit index, confirms by a round of heartbeats that it still led after the read
  came, and replies once it has applied the log up to that index.
- *lease*: a round that a quorum acknowledged rules out other leaders for an election time-out, so a read needs no round
  of its own. If clocks drift beyond their bound, reads can be stale.
- *follower*: any server requests the read index from the leader, and replies from its own state.
- *stale*: any server replies at once; with a staleness bound, only if a leader confirmed its state within that time
  (see `freshness`).

A round needs a commit quorum, since no leader can be elected without one of its servers.

One test by the clock protects a lease: for the shortest election time-out after a leader's message, and after a start,
a server votes for nobody, not even for itself. Only `TimeoutNow` overrides that, and its sender gives up its lease.
"""

import msgspec

from splitbrain.actors.client import Command, Reply
from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.raft.base import RaftBase
from splitbrain.actors.protocols.raft.messages import ReadAt, ReadIndex
from splitbrain.actors.protocols.raft.pending import Reading

ASK_THE_LEADER = -1  # not an index: the follower must redirect its client to the leader
READS = 1 << 32  # more reads than one incarnation of a server ever sends to leaders


class Reads(RaftBase):
    """Handles reads that don't go through the log."""

    def read(self, client: NodeId, command: Command) -> None:
        """Serve a client's read in the mode that the settings select."""
        if self.settings.reads == "stale" and self.may_answer():
            self.read_here(client, command)
        elif self.role == "leader":
            self.read_as_leader(Reading(client, 0, command))
        elif self.settings.asks_leaders and self.leader is not None and not self.is_witness:
            number = self.next_read()
            self.asked[number] = Reading(client, number, command, asked_ns=self.node.monotonic_ns())
            self.node.send(self.leader, ReadIndex(number))
        else:
            self.redirect(client, command, self.leader)

    def next_read(self) -> int:
        """A new number for a read: answers to reads of a former incarnation may still arrive."""
        self.reads_asked += 1
        return self.node.incarnation * READS + self.reads_asked

    # the leader's side

    def read_as_leader(self, reading: Reading) -> None:
        """Answer with the state committed now, once this server is sure that it still leads (§6.4, steps 1 to 5)."""
        if self.log.term_at(self.commit) != self.term:
            self.early_reads.append(reading)  # a leader knows earlier commits only after its first commit
        elif not self.understands_rounds():
            self.read_through_log(reading)
        elif self.holds_lease():
            self.answer(self.at_commit(reading))
        else:
            self.unconfirmed.append(self.at_commit(reading))
            self.node.set_timer("confirm", 0)

    def at_commit(self, reading: Reading) -> Reading:
        """The read with the commit index, and with the next round, whose heartbeats leave after the read came."""
        return Reading(reading.asker, reading.number, reading.command, self.commit, self.round + 1)

    def begin_early_reads(self) -> None:
        """Start the reads that waited for this term's first commit."""
        if self.role == "leader" and self.log.term_at(self.commit) == self.term:
            early, self.early_reads = self.early_reads, []
            for reading in early:
                self.read_as_leader(reading)

    def understands_rounds(self) -> bool:
        """Whether a quorum has answered a round, which servers of message version 1 don't."""
        if self.version <= 1:
            return False
        return self.answered_round > 0 or self.quorum_system.commits(self.configuration, [self.node.id])

    def read_through_log(self, reading: Reading) -> None:
        """Fall back to the log while servers of version 1 are around; a follower must redirect its client here."""
        if reading.command is not None:
            self.propose(reading.asker, reading.command)
        else:
            self.node.send(reading.asker, ReadAt(reading.number, ASK_THE_LEADER))

    def on_confirm(self) -> None:
        """Send one round of heartbeats for all waiting reads."""
        if self.role == "leader" and self.unconfirmed:
            self.send_heartbeats()
            self.round_answered()  # the leader may be a quorum by itself

    def round_answered(self) -> None:
        """Answer the reads whose round a quorum has answered (step 3); a lease counts from when that round was sent."""
        rounds = {peer: follower.round for peer, follower in self.progress.items()}
        rounds[self.node.id] = self.round
        answered = self.quorum_system.agreed(self.configuration, rounds)
        if answered > self.answered_round:
            for number in range(self.answered_round, answered):
                self.sent_rounds.pop(number, None)
            self.answered_round = answered
        while self.unconfirmed and self.unconfirmed[0].round <= self.answered_round:
            self.answer(self.unconfirmed.pop(0))
        if self.freshness is not None:
            self.freshness.on_round_answered(self)

    def holds_lease(self) -> bool:
        """Whether no other server can lead yet, if clocks keep their bound; False after a transfer has begun."""
        if self.settings.reads != "lease" or self.handed_over:
            return False
        since_ns = self.sent_rounds.get(self.answered_round)
        return since_ns is not None and self.node.monotonic_ns() - since_ns < self.lease_ns()

    def lease_ns(self) -> int:
        """How long a lease lasts by this server's clock."""
        return self.settings.lease_ns

    def answer(self, reading: Reading) -> None:
        """Reply as the leader: with the value to a client, with the read index to a follower."""
        if reading.command is not None:
            self.read_here(reading.asker, reading.command)
        else:
            self.node.send(reading.asker, ReadAt(reading.number, reading.index))

    # a follower's side (thesis §6.4, last paragraphs)

    def on_read_index(self, follower: NodeId, request: ReadIndex) -> None:
        """Serve a follower's request for the read index; only a leader replies."""
        if self.role == "leader":
            self.read_as_leader(Reading(follower, request.number, None))

    def on_read_at(self, _: NodeId, reply: ReadAt) -> None:
        """Record the leader's read index for one of this server's reads."""
        reading = self.asked.pop(reply.number, None)
        if reading is None or reading.command is None:
            return
        if reply.index == ASK_THE_LEADER:
            self.redirect(reading.asker, reading.command, self.leader)
        else:
            self.later_reads.append(msgspec.structs.replace(reading, index=reply.index))
            self.answer_later_reads()

    def ask_again(self) -> None:
        """Resubmit the reads that the last leader left unanswered to the new leader, which may be this server."""
        unanswered, self.asked = self.asked, {}
        for reading in unanswered.values():
            if reading.command is not None:
                self.read(reading.asker, reading.command)

    def give_up_reads(self) -> None:
        """Redirect the clients whose reads have waited a whole time-out for the leader's answer or for entries.

        These may never come: a removed server hears from no further leader, and gets no further entries.
        """
        since_ns = self.node.monotonic_ns() - self.settings.election_timeout_ns[1]
        waiting = [*self.asked.values(), *self.later_reads]
        self.asked = {number: reading for number, reading in self.asked.items() if reading.asked_ns > since_ns}
        self.later_reads = [reading for reading in self.later_reads if reading.asked_ns > since_ns]
        for reading in waiting:
            if reading.asked_ns <= since_ns and reading.command is not None:
                self.redirect(reading.asker, reading.command, None)

    def redirect_open_requests(self) -> None:
        """Redirect all clients that wait at this server, which is no longer a member."""
        for reading in (*self.asked.values(), *self.later_reads):
            if reading.command is not None:
                self.redirect(reading.asker, reading.command, None)
        self.asked, self.later_reads = {}, []

    def answer_later_reads(self) -> None:
        """Answer the reads whose index is now applied."""
        later, self.later_reads = self.later_reads, []
        for reading in later:
            if reading.index > self.applied:
                self.later_reads.append(reading)
            elif reading.command is not None:
                self.confirmed_ns = max(self.confirmed_ns or 0, reading.asked_ns)
                self.read_here(reading.asker, reading.command)

    # any server's part

    def read_here(self, client: NodeId, command: Command) -> None:
        """Answer from this server's state."""
        if self.is_witness:
            self.redirect(client, command, self.leader)
            return
        self.node.send(client, Reply(command.process, command.serial, None, self.machine.peek(command.key)))

    def may_answer(self) -> bool:
        """Whether this server may answer a stale read at once.

        Not before it has applied again all that it had applied before its restart, and only as a member.
        """
        if self.settings.sends_removal_notices and self.is_outside_cluster():
            return False
        bound_ns = self.settings.staleness_ns
        return self.is_restored() and (bound_ns is None or self.is_fresh(bound_ns))

    def is_restored(self) -> bool:
        """Whether all of the log from before the restart is committed again; the commit index is not on disk."""
        return self.commit >= self.had

    def is_fresh(self, bound_ns: int) -> bool:
        """Whether everything that was committed more than `bound_ns` ago is applied here.

        A recent message from a leader does not prove that: the leader may have been deposed without knowing. A leader
        has all commits up to when it sent the last round of heartbeats that a quorum answered; a follower, up to when
        it requested the last read index that its leader confirmed.
        """
        return self.confirmed_ns is not None and self.node.monotonic_ns() - self.confirmed_ns <= bound_ns
