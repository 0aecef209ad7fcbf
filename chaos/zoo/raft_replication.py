"""Raft mutants with bugs in log replication and commit."""

from typing import ClassVar

from splitbrain.actors.client import Command
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.raft.messages import Appended, AppendEntries, Forwarded, Rejected
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.state.key_value import Answer, KeyValue


class CommitWithoutMajority(Raft):
    """Commits what the leader alone holds: an acknowledged write is lost with its leader (linearizability)."""

    def advance_commit(self) -> None:
        """Bug: needs no follower's copy."""
        self.commit_up_to(self.log.last_index)

    def on_replicate(self) -> None:
        """Bug: commits as soon as it has sent the entries."""
        super().on_replicate()
        if self.role == "leader":
            self.advance_commit()


class CommitsOldTerm(Raft):
    """Zoo 3. Commits an entry of an earlier term by counting its copies (state-machine safety, figure 8)."""

    def is_of_own_term(self, index: int) -> bool:
        """Bug: an entry of any term counts."""
        return True


class CommitGoesBack(Raft):
    """Zoo 5. A late AppendEntries lowers the commit index (commit safety). Source: SandTable's collection."""

    def commit_up_to(self, index: int) -> None:
        """Bug: follows the last message, even backwards."""
        if index < self.commit:
            self.commit = self.applied = max(index, self.log.start)
        super().commit_up_to(index)


class MatchGoesBack(Raft):
    """Zoo 6. A late answer lowers a follower's match index (waste; with a commit that follows it, commit safety)."""

    def on_appended(self, peer: NodeId, reply: Appended) -> None:
        """Bug: follows the last reply, even backwards."""
        if self.role == "leader" and reply.term == self.term and peer in self.progress:
            follower = self.progress[peer]
            follower.match = min(follower.match, reply.match)
        super().on_appended(peer, reply)


class TruncatesOnLength(Raft):
    """Zoo 7. Truncates its log after each AppendEntries, even without a conflict (completeness)."""

    def take_entries(self, request: AppendEntries) -> None:
        """Bug: truncates the log to the end of the message."""
        super().take_entries(request)
        end = request.previous.index + len(request.entries)
        if request.entries and end < self.log.last_index:
            self.cut(end)


class CommitStopsAtOldTerm(Raft):
    """Zoo 8. Walks up from its commit index and stops at an entry of an earlier term: no commit ever (liveness)."""

    def advance_commit(self) -> None:
        """Bug: gives up if the first uncommitted entry is of an earlier term."""
        if self.log.term_at(min(self.commit + 1, self.log.last_index)) == self.term:
            super().advance_commit()


class NextNotAboveMatch(Raft):
    """Zoo 13. Lowers a follower's next index to its match index or below: entries are sent again (waste under loss)."""

    def on_rejected(self, peer: NodeId, reply: Rejected) -> None:
        """Bug: ignores the follower's match index."""
        follower = self.progress.get(peer)
        if follower is not None and reply.term == self.term:
            follower.probe(max(1, min(reply.hint, reply.previous - 1) + 1, self.log.start + 1))
            self.send_entries([(peer, follower)])
            return
        super().on_rejected(peer, reply)


class Forgetful(KeyValue):
    """A state machine without sessions."""

    def apply(self, command: Command, at: int = 0) -> Answer:
        """Bug: applies every command, duplicates included."""
        self.sessions.pop(command.process, None)
        return super().apply(command, at)


class NoSessions(Raft):
    """Zoo 20. Applies a command as often as it comes: a client's retry takes effect twice (exactly once)."""

    volatile: ClassVar = {**Raft.volatile, "machine": Forgetful}

    def __init__(self, node: Node, settings: RaftSettings) -> None:
        super().__init__(node, settings)
        self.machine: KeyValue = Forgetful()


class RefusesUnasked(Raft):
    """Sends the refusal of a forwarded command straight to the client, which ignores it and waits (liveness)."""

    def on_forwarded(self, follower: NodeId, request: Forwarded) -> None:
        """Bug: bypasses the follower that forwarded the command."""
        if self.role == "leader":
            self.propose(request.client, request.command)
        else:
            self.redirect(request.client, request.command, self.leader)
