"""Zab, ZooKeeper's atomic broadcast: discovery, synchronisation and broadcast.

A server that hears no leader for a random time becomes a prospective leader. Reads are broadcast like writes.

Source: Junqueira, Reed and Serafini, "Zab: high-performance broadcast for primary-backup systems", 2011.
"""

from collections.abc import Mapping
from typing import Any, ClassVar, Literal

from splitbrain.actors.client import Command, Redirect, Reply, Request
from splitbrain.actors.election import RoleChanged
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.settings import MS, Settings
from splitbrain.actors.state.key_value import KeyValue

TICK_NS = 50 * MS

Phase = Literal["following", "looking", "discovery", "synchronisation", "broadcast"]


class Transaction(Message, frozen=True):
    """An entry of the history."""

    zxid: tuple[int, int]  # (epoch, index in the history)
    client: NodeId
    command: Command


class Looking(Message, frozen=True):
    """A prospective leader asks for the last epoch that a server has accepted."""


class CurrentEpoch(Message, frozen=True):
    """The last epoch that the sender has accepted."""

    accepted: int


class NewEpoch(Message, frozen=True):
    """A prospective leader proposes an epoch above those of a quorum."""

    epoch: int


class AckEpoch(Message, frozen=True):
    """A promise to follow no earlier epoch, with the sender's history and the epoch that it last synchronised with."""

    epoch: int
    current: int
    history: tuple[Transaction, ...]


class NewLeader(Message, frozen=True):
    """The history with which a follower enters the epoch."""

    epoch: int
    history: tuple[Transaction, ...]


class Propose(Message, frozen=True):
    """The leader's history from index `start` on; also its heartbeat."""

    epoch: int
    start: int
    transactions: tuple[Transaction, ...]


class Ack(Message, frozen=True):
    """The follower has this much of the leader's history on disk."""

    epoch: int
    length: int


class Commit(Message, frozen=True):
    """A quorum has this much of the leader's history."""

    epoch: int
    length: int


class Zab(Actor):
    """A server."""

    logs: ClassVar = {"history": Transaction}
    events: ClassVar = (RoleChanged,)

    def __init__(self, node: Node, settings: Settings) -> None:
        super().__init__(node, settings)
        self.others = [peer for peer in node.peers if peer != node.id]
        self.quorum = len(node.peers) // 2 + 1
        self.accepted = 0  # the last epoch promised
        self.leader: NodeId | None = None  # to whom
        self.current = 0  # the last epoch synchronised with
        self.history: list[Transaction] = []
        self.phase: Phase = "following"
        self.epochs: dict[NodeId, int] = {}
        self.promises: dict[NodeId, AckEpoch] = {}
        self.acked: dict[NodeId, int] = {}
        self.delivered: list[Transaction] = []
        self.machine = KeyValue()

    def start(self) -> None:
        stored = self.node.load()
        self.current, self.leader = stored.facts.get("current", 0), stored.facts.get("leader")
        self.accepted = stored.facts.get("accepted", self.current)
        self.history = list(stored.logs.get("history", []))
        self.wait_for_leader()

    def wait_for_leader(self) -> None:
        self.node.set_timer("election", self.node.random("election").randint(150, 300) * MS)

    def broadcast(self, message: Message) -> None:
        for peer in self.others:
            self.node.send(peer, message)

    def promise(self, epoch: int, leader: NodeId) -> None:
        self.accepted, self.leader = epoch, leader
        self.node.save(accepted=epoch, leader=leader)

    def follow(self) -> None:
        if self.phase == "broadcast":
            self.node.emit(RoleChanged("follower", self.accepted))
        self.phase = "following"
        self.node.cancel_timer("tick")
        self.wait_for_leader()

    # phase 1: discovery

    def on_election(self) -> None:
        self.follow()
        self.phase, self.epochs = "looking", {self.node.id: self.accepted}
        self.broadcast(Looking())

    def on_looking(self, candidate: NodeId, _: Looking) -> None:
        self.node.send(candidate, CurrentEpoch(self.accepted))

    def on_current_epoch(self, follower: NodeId, answer: CurrentEpoch) -> None:
        if self.phase != "looking":
            return
        self.epochs[follower] = answer.accepted
        if len(self.epochs) >= self.quorum:
            self.promise(max(self.epochs.values()) + 1, self.node.id)
            self.phase, self.promises = "discovery", {self.node.id: self.ack_epoch()}
            self.broadcast(NewEpoch(self.accepted))

    def ack_epoch(self) -> AckEpoch:
        return AckEpoch(self.accepted, self.current, tuple(self.history))

    def may_promise(self, epoch: int) -> bool:
        return epoch > self.accepted

    def on_new_epoch(self, leader: NodeId, proposal: NewEpoch) -> None:
        if self.may_promise(proposal.epoch):
            self.promise(proposal.epoch, leader)
            self.follow()
            self.node.send(leader, self.ack_epoch())

    def awaits(self, promise: AckEpoch) -> bool:
        return self.phase == "discovery" and promise.epoch == self.accepted

    def recency(self, promise: AckEpoch) -> tuple[int, ...]:
        return promise.current, len(promise.history)

    def on_ack_epoch(self, follower: NodeId, promise: AckEpoch) -> None:
        if not self.awaits(promise):
            return
        self.promises[follower] = promise
        if len(self.promises) >= self.quorum:
            self.adopt(max(self.promises.values(), key=self.recency).history)
            self.phase, self.acked = "synchronisation", {}
            self.on_tick()

    # phase 2: synchronisation

    def adopt(self, history: tuple[Transaction, ...]) -> None:
        """Enter the accepted epoch with this history, in one write."""
        shared = 0
        while shared < min(len(history), len(self.history)) and history[shared].zxid == self.history[shared].zxid:
            shared += 1
        self.truncate(shared)
        self.extend(history[shared:])
        self.current = self.accepted
        self.node.save(current=self.current)

    def truncate(self, length: int) -> None:
        del self.history[length:]
        self.node.cut("history", length)

    def extend(self, transactions: tuple[Transaction, ...]) -> None:
        if transactions:
            self.history += transactions
            self.node.append("history", transactions)

    def needs(self, proposal: NewLeader) -> bool:
        return proposal.epoch > self.current

    def on_new_leader(self, leader: NodeId, proposal: NewLeader) -> None:
        if proposal.epoch < self.accepted:
            return
        if self.needs(proposal):
            self.promise(proposal.epoch, leader)
            self.adopt(proposal.history)
        self.follow()
        self.ack_new_leader(leader, Ack(self.current, len(self.history)))

    def ack_new_leader(self, leader: NodeId, ack: Ack) -> None:
        self.node.send(leader, ack)

    def on_tick(self) -> None:
        self.node.set_timer("tick", TICK_NS)
        for peer in self.others:
            if peer in self.acked:
                self.node.send(peer, Propose(self.current, self.acked[peer], tuple(self.history[self.acked[peer] :])))
            else:
                self.node.send(peer, NewLeader(self.current, tuple(self.history)))
        if self.phase == "broadcast":
            self.broadcast(Commit(self.current, len(self.delivered)))

    # phase 3: broadcast

    def on_request(self, client: NodeId, request: Request) -> None:
        command, index = request.command, len(self.history)
        if self.phase == "broadcast":
            self.extend((Transaction((self.current, index), client, command),))
            self.broadcast(Propose(self.current, index, (self.history[index],)))
        else:
            leader = self.leader if self.phase == "following" and self.leader != self.node.id else None
            self.node.send(client, Redirect(command.process, command.serial, leader))

    def on_propose(self, leader: NodeId, proposal: Propose) -> None:
        if proposal.epoch == self.accepted == self.current and proposal.start <= len(self.history):
            self.extend(proposal.transactions[len(self.history) - proposal.start :])
            self.follow()
            self.node.send(leader, Ack(self.current, len(self.history)))

    def counts(self, ack: Ack) -> bool:
        return self.phase in ("synchronisation", "broadcast") and ack.epoch == self.current

    def on_ack(self, follower: NodeId, ack: Ack) -> None:
        """Commit what a quorum has. The leader counts itself, because its proposals leave after its own writes."""
        if not self.counts(ack):
            return
        self.acked[follower] = max(self.acked.get(follower, 0), ack.length)
        lengths = sorted([len(self.history), *self.acked.values()], reverse=True)
        if len(lengths) < self.quorum:
            return
        self.wait_for_leader()  # a leader that hears no follower steps down
        if self.phase == "synchronisation":
            self.phase = "broadcast"
            self.node.emit(RoleChanged("leader", self.current))
        if lengths[self.quorum - 1] > len(self.delivered):
            self.deliver(lengths[self.quorum - 1])
            self.broadcast(Commit(self.current, len(self.delivered)))

    def on_commit(self, _: NodeId, commit: Commit) -> None:
        if commit.epoch == self.current:
            self.deliver(commit.length)

    def deliver(self, length: int) -> None:
        for transaction in self.history[len(self.delivered) : length]:
            self.delivered.append(transaction)
            command = transaction.command
            error, value = self.machine.apply(command)
            if self.phase == "broadcast" and transaction.zxid[0] == self.current:
                self.node.send(transaction.client, Reply(command.process, command.serial, error, value))

    def check_with_peers(self, peers: Mapping[NodeId, Any]) -> None:
        for peer in peers.values():
            both = min(len(self.delivered), len(peer.delivered))
            assert self.delivered[:both] == peer.delivered[:both], "two servers have delivered different transactions"

    handlers: ClassVar = {
        Request: on_request,
        Looking: on_looking,
        CurrentEpoch: on_current_epoch,
        NewEpoch: on_new_epoch,
        AckEpoch: on_ack_epoch,
        NewLeader: on_new_leader,
        Propose: on_propose,
        Ack: on_ack,
        Commit: on_commit,
    }
    timers: ClassVar = {"election": on_election, "tick": on_tick}
