"""Raft and its clients (§8): how commands reach the leader, and how clients get replies.

The state machine ensures exactly-once execution (`splitbrain.actors.state.key_value`): a command that arrives twice is
applied once.
"""

from splitbrain.actors.client import Command, Redirect, Reply, Request
from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.raft.base import RaftBase
from splitbrain.actors.protocols.raft.messages import Forwarded, NotTaken
from splitbrain.actors.protocols.raft.pending import Waiting
from splitbrain.actors.state.log import Entry, size_bytes


class Clients(RaftBase):
    """Handles clients' commands."""

    def on_request(self, client: NodeId, request: Request) -> None:
        """Propose a client's command if this is the leader; else forward the command, or redirect the client."""
        command = request.command
        if not self.reads_by_log and command.function == "read":
            self.read(client, command)
        elif self.role == "leader":
            self.propose(client, command)
        elif self.settings.forward and self.leader is not None:
            self.node.send(self.leader, Forwarded(client, command))
        else:
            self.redirect(client, command, self.leader)

    def on_forwarded(self, follower: NodeId, request: Forwarded) -> None:
        """Propose a command that a follower forwarded, or return it; it is never forwarded twice."""
        if self.role != "leader":
            self.node.send(follower, NotTaken(request.client, request.command, self.leader))
        elif self.transferee is not None:
            self.node.send(follower, NotTaken(request.client, request.command, None))
        else:
            self.propose(request.client, request.command)

    def on_not_taken(self, _: NodeId, refused: NotTaken) -> None:
        """Redirect the client, which accepts a redirect only from the server that it sent the request to."""
        self.redirect(refused.client, refused.command, refused.leader)

    def propose(self, client: NodeId, command: Command) -> None:
        """Append a command, unless a transfer is under way or too much is uncommitted."""
        if self.transferee is not None:
            self.redirect(client, command, None)
            return
        entry = Entry(self.term, command)
        size = 0 if self.settings.uncommitted_kb is None else size_bytes(entry)
        if size and not self.has_room_for(size):
            self.node.send(client, Reply(command.process, command.serial, "busy", None))
            return
        self.uncommitted_bytes += size
        self.add(entry)
        self.waiting[self.log.last_index] = Waiting(client, command.process, command.serial, size)

    def has_room_for(self, size: int) -> bool:
        """Whether a command fits the limit on uncommitted bytes; a single one always does."""
        bound = 1000 * (self.settings.uncommitted_kb or 0)
        return not self.uncommitted_bytes or self.uncommitted_bytes + size <= bound

    def redirect(self, client: NodeId, command: Command, leader: NodeId | None) -> None:
        """Redirect a client to the leader, if it is known.

        Removed servers no longer hear from a leader. If only one voter is left, they redirect to it: otherwise a client
        whose request to it timed out once would try only the others for a whole time-out.
        """
        if leader is None and len(self.configuration.voters) == 1 and self.node.id not in self.configuration.voters:
            (leader,) = self.configuration.voters
        self.node.send(client, Redirect(command.process, command.serial, leader))

    def give_up_waiting(self) -> None:
        """On stepping down, reply to waiting commands that their outcome is unknown, and redirect waiting reads."""
        for waiting in self.waiting.values():
            self.node.send(waiting.client, Reply(waiting.process, waiting.serial, "leadership-lost", None))
        for reading in (*self.early_reads, *self.unconfirmed):
            if reading.command is not None:
                self.redirect(reading.asker, reading.command, None)
