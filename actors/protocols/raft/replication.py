"""Raft's log replication and its commit rule (§5.3, §5.4.2).

A leader pipelines: it keeps sending without waiting for the last answer, up to a window, and probes one message at a
time after a follower has rejected one. With `parallel_write` it sends entries while its own disk still writes them
(Ongaro's thesis, 2014, §10.2.1); its own copy then counts only once its disk has confirmed it.
"""

from collections.abc import Callable, Iterable
from typing import ClassVar

import msgspec

from splitbrain.actors.client import Command, Reply
from splitbrain.actors.events.logs import Committed, LogChanged
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.protocols.raft.base import FORCED_TERMS, RaftBase, names, without_payload
from splitbrain.actors.protocols.raft.messages import Appended, AppendEntries, LogStored, Rejected
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.key_value import NO_PAYLOAD
from splitbrain.actors.state.log import Entry, LogId, size_bytes
from splitbrain.actors.state.progress import Progress


class Replication(RaftBase):
    """Replicates the leader's log, commits entries, and applies them to the state machine."""

    replies_as_follower: ClassVar = False

    # the leader sends

    def add(self, entry: Entry) -> None:
        """Append to the leader's log; a timer that fires at once sends all new entries together."""
        after = self.log.last_index
        self.log.extend((entry,))
        self.node.append("log", (entry,))
        self.node.emit(LogChanged(after, names((entry,))))
        if type(entry.command) is Configuration:
            self.reach(entry.command, after + 1)
        self.node.set_timer("replicate", 0)

    def on_replicate(self) -> None:
        """Send all followers the new entries."""
        if self.role != "leader":
            return
        if self.settings.parallel_write:
            self.node.send(self.node.id, LogStored(self.term, self.log.last_index))
        self.send_entries(self.progress.items(), only_news=True)
        if len(self.configuration.voters) == 1 or self._has_own_quorums:
            self.advance_commit()  # the leader may be a quorum by itself

    def send_heartbeats(self) -> None:
        """Send every follower a message, with the entries that it lacks if its window is open."""
        if self.settings.counts_rounds and self.version > 1:
            self.round += 1
            self.sent_rounds[self.round] = self.node.monotonic_ns()
        self.send_entries(self.progress.items(), heartbeat=True)

    def send_entries(
        self, followers: Iterable[tuple[NodeId, Progress]], *, only_news: bool = False, heartbeat: bool = False
    ) -> None:
        """Send each follower the entries that it lacks, as its window allows, or a snapshot if they are compacted.

        Args:
            only_news: skip followers that were sent everything or are being probed.
            heartbeat: send an empty message to followers whose window is full.
        """
        node, log, batch, limit = self.node, self.log, self.settings.batch, self.window_bytes
        messages: dict[int, AppendEntries] = {}  # by first entry: followers that lack the same share a message
        for peer, follower in followers:
            first, probing = follower.next, follower.probing
            if (only_news and (probing or first > log.last_index)) or node.fails("raft.send-entries"):
                continue
            if follower.snapshot is not None or first <= log.start:
                self.send_snapshot(peer, follower)
                continue
            if not probing and follower.is_full(self.window, limit):
                if heartbeat:
                    self.post(peer, self.entries_from(first, 0, peer))
                continue
            while True:
                message = messages.get(first)
                if message is None:
                    message = self.entries_from(first, batch, peer)
                    if not self.configuration.witnesses:
                        messages[first] = message
                self.post(peer, message)
                if probing or not message.entries:
                    break
                size = 0 if limit is None else sum(map(size_bytes, message.entries))
                first += len(message.entries)
                follower.sent(first - 1, size)
                if first > log.last_index or follower.is_full(self.window, limit):
                    break

    def entries_from(self, first: int, most: int, peer: NodeId) -> AppendEntries:
        """A message with at most `most` entries, from `first` on."""
        entries = self.log.after(first - 1, most)
        if peer in self.configuration.witnesses:
            entries = self.for_witness(peer, entries, first)
        return AppendEntries(self.term, self.log.id_at(first - 1), entries, self.commit, self.round)

    def for_witness(self, peer: NodeId, entries: tuple[Entry, ...], first: int) -> tuple[Entry, ...]:
        """Remove the payload of entries that follow the configuration that makes a server a witness.

        Earlier entries keep their payload: if that configuration is truncated, the server is a full member again.
        """
        as_witness = (index for index, configuration in self.configurations if peer in configuration.witnesses)
        with_payload = next(as_witness, self.log.last_index) - first + 1
        return entries[: max(0, with_payload)] + tuple(map(without_payload, entries[max(0, with_payload) :]))

    def post(self, peer: NodeId, message: Message) -> None:
        """Send to a follower; with `parallel_write`, without waiting for the leader's own disk.

        But not before the disk has confirmed an entry of this term, and so the term (until then `stored` is 0): else a
        leader elected by its own vote alone might forget the term in a crash.
        """
        if self.stored:
            self.node.send_unsaved(peer, message)
        else:
            self.node.send(peer, message)

    def on_log_stored(self, _: NodeId, stored: LogStored) -> None:
        """Note how much of its log the leader's own disk holds, unless the message is from an earlier term."""
        if self.role == "leader" and stored.term == self.term and stored.index > self.stored:
            self.stored = stored.index
            self.advance_commit()

    # the follower's side

    def on_append_entries(self, leader: NodeId, request: AppendEntries) -> None:
        """Accept the leader's entries if our log holds the entry before them (§5.3)."""
        previous = request.previous
        if request.term < self.term:
            self.node.send(leader, Rejected(self.term, previous.index, 0))
            return
        self.follow(leader, request.term)
        answered = request.round if self.version > 1 else 0
        if previous.index <= self.commit and self.is_denied(previous, request.entries):
            self.start_over(self.new_end(request))
            self.node.send(leader, Rejected(self.term, previous.index, 0, answered, lost=True))
            return
        if previous.index < self.log.start:
            request = self.behind_base(request)
            previous = request.previous
        if not self.log.holds(previous):
            self.node.send(
                leader,
                Rejected(self.term, previous.index, self.hint(previous.index), answered, self.rotten is not None),
            )
            return
        if request.entries:
            self.take_entries(request)
        match, commit = self.new_end(request), request.commit
        self.commit_up_to(commit if commit < match else match)
        if self.rotten is not None:
            self.regain()
        self.acknowledge(leader, Appended(self.term, match, answered))
        if self.freshness is not None:
            self.freshness.on_round(self, leader, answered)

    def is_denied(self, previous: LogId, entries: tuple[Entry, ...] = ()) -> bool:
        """Whether the leader's log conflicts with an entry committed here; only a forced quorum can cause that."""
        log = self.log
        if previous.index + len(entries) < log.start:
            # The leader's log may end before this one begins, if a quorum was forced since. But once this log ends with
            # an entry of the leader's own term, the two logs agree, and the message is only late.
            is_older = log.start_term // FORCED_TERMS < self.term // FORCED_TERMS
            return is_older and log.last_id.term < self.term
        if log.start <= previous.index and log.term_at(previous.index) != previous.term:
            return True
        committed = zip(range(previous.index + 1, self.commit + 1), entries, strict=False)
        return any(log.start <= index and log.term_at(index) != entry.term for index, entry in committed)

    def new_end(self, request: AppendEntries) -> int:
        """The last index known to agree with the leader's log: the last new entry, not this log's end (figure 2)."""
        return request.previous.index + len(request.entries)

    def acknowledge(self, leader: NodeId, reply: Appended) -> None:
        """Answer the leader; the reply leaves once the entries are on disk."""
        self.node.send(leader, reply)

    def behind_base(self, request: AppendEntries) -> AppendEntries:
        """The part of a message that follows the compacted entries, which were committed and so agree."""
        base = self.log.base
        entries = request.entries[base.index - request.previous.index :]
        return msgspec.structs.replace(request, previous=base, entries=entries)

    def take_entries(self, request: AppendEntries) -> None:
        """Truncate the log where it conflicts with the leader's, never where it is only longer; then append."""
        log, node, after, fresh = self.log, self.node, request.previous.index, request.entries
        if after < log.last_index:
            conflict = log.first_conflict(after, fresh)
            if conflict is None:
                return
            if conflict:
                after, fresh = after + conflict, fresh[conflict:]
            if after < log.last_index:
                self.cut(after)
        if self.configuration.witnesses and self.is_witness:
            fresh = tuple(map(without_payload, fresh))  # the leader may not know when this server became a witness
        log.extend(fresh)
        node.append("log", fresh)
        node.emit(LogChanged(after, names(fresh)))
        for entry in fresh:
            after += 1
            if type(entry.command) is Configuration:
                self.reach(entry.command, after)

    def cut(self, last: int) -> None:
        """Drop the entries after `last`, with their configurations (§6)."""
        self.log.cut(last)
        self.had = min(self.had, last)
        self.node.cut("log", last - self.log.start)
        self.revert_configurations(last)

    def hint(self, previous: int) -> int:
        """The last index at which the logs may agree: before all of this node's entries of the conflicting term."""
        if previous > self.log.last_index:
            return self.log.last_index
        return self.log.start_of_term(previous) - 1

    # the leader's side: replies

    def heard_from(self, peer: NodeId, term: int, answered: int) -> Progress | None:
        """Note that a follower answered. Returns its progress; None if the answer is out of date."""
        if term != self.term:
            if term > self.term:
                self.become_follower(term)
            return None
        follower = self.progress.get(peer)  # empty unless this server leads
        if follower is not None:
            follower.active = True
            if answered > follower.round:
                follower.round = answered
                self.round_answered()
        return follower

    def on_appended(self, peer: NodeId, reply: Appended) -> None:
        """Advance a follower's match index, which only grows within a term; then commit and send what that allows."""
        follower = self.heard_from(peer, reply.term, reply.round)
        if follower is None or reply.match > self.log.last_index:
            return  # only after a forced quorum can a follower hold more than its leader
        if follower.agree(reply.match):
            if reply.match > self.commit:
                self.advance_commit()
            if self.goal is not None or self.transferee is not None:
                self.go_on_with_changes()
                self.go_on_with_transfer(peer, follower)
        if follower.next <= self.log.last_index and self.role == "leader":
            self.send_entries([(peer, follower)])

    def on_rejected(self, peer: NodeId, reply: Rejected) -> None:
        """Back up to where the logs may agree, and probe from there: the follower lacks the previous entry."""
        follower = self.heard_from(peer, reply.term, reply.round)
        if follower is None or follower.snapshot is not None:
            return
        if reply.lost and reply.hint < follower.match:
            follower.lose(reply.hint)
            self.send_entries([(peer, follower)])
        elif follower.refuse(reply.previous, reply.hint):
            self.send_entries([(peer, follower)])

    # the commit rule (§5.3, §5.4.2) and the state machine

    def own_match(self) -> int:
        """The last index that this leader's own disk holds.

        Without `parallel_write` that is all of its log: entries leave only once they are on disk.
        """
        return self.stored if self.settings.parallel_write else self.log.last_index

    def advance_commit(self) -> None:
        """Commit what a commit quorum holds, but count replicas only for entries of this term (§5.4.2)."""
        configuration, commit, ahead = self.configuration, self.commit, 1
        for follower in self.progress.values():
            if follower.match > commit:
                ahead += 1
        if 2 * ahead <= len(configuration.voters) and not self._has_own_quorums:
            return  # too few for any majority: most answers end here
        reached = {peer: follower.match for peer, follower in self.progress.items()}
        reached[self.node.id] = self.own_match()
        index = self.quorum_system.agreed(configuration, reached)
        if index > commit and self.is_of_own_term(index):
            self.commit_up_to(index)

    def is_of_own_term(self, index: int) -> bool:
        """Whether an entry is of this term: only then may counting replicas commit it and all before it (figure 8)."""
        return self.log.term_at(index) == self.term

    def commit_up_to(self, index: int) -> None:
        """Apply what is newly committed, in order, and answer the clients that wait for it."""
        if index <= self.commit:
            return
        log, at, expiry = self.log, self.commit, self.settings.session_entries
        fresh = log.entries[at - log.start : index - log.start]
        self.commit = index
        self.node.emit(Committed(self.term, index))
        may_reply = self.waiting or self.replies_as_follower
        apply: Callable[[Command, int], object] = self.apply if may_reply else self.machine.apply
        if self.configuration.witnesses and self.is_witness:
            apply = self.keep
        reconfigured = 0
        for entry in fresh:
            at += 1
            command = entry.command
            if type(command) is Command:
                apply(command, at)
            else:
                reconfigured = at  # a configuration, or a term's first entry: its leader continues the last change
            if expiry is not None and at % max(1, expiry // 4) == 0:
                self.machine.expire(at - expiry)  # every quarter, at the same entries everywhere (thesis §6.3)
        self.applied = at
        if reconfigured or self.early_reads or self.later_reads or self.goal is not None or self.compacts:
            self.after_commit(reconfigured)

    def after_commit(self, reconfigured: int) -> None:
        """Continue what waits for commits: changes, reads, compaction."""
        if reconfigured:
            self.configuration_committed(reconfigured)
        if self.early_reads:
            self.begin_early_reads()
        if self.later_reads:
            self.answer_later_reads()
        if self.goal is not None:
            self.go_on_with_changes()
        every = self.settings.snapshot_every
        if every is not None and self.applied - (self.snapshot.last.index if self.snapshot else 0) >= every:
            self.take_snapshot()

    def apply(self, command: Command, at: int) -> None:
        """Apply one committed command, and reply to its client if this leader accepted it."""
        error, value = self.machine.apply(command, at)
        if self.waiting:
            waiting = self.waiting.pop(at, None)
            if waiting is not None:
                self.uncommitted_bytes -= waiting.size_bytes
                self.post(waiting.client, Reply(command.process, command.serial, error, value))

    def keep(self, command: Command, at: int) -> None:
        """Apply a command on a witness, if it has a payload: it came before the server was a witness."""
        if command.function != NO_PAYLOAD:
            self.machine.apply(command, at)


def as_pair(id_: LogId) -> tuple[int, int]:
    """A log id in the form in which it is saved on disk."""
    return id_.term, id_.index
