"""Registers replicated by two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, 1986).

Every server holds every key. The server that gets a write coordinates it, and all servers take part. A participant
locks the key from its vote until the outcome, so any server can answer a read of a key that is not locked. The
coordinator logs only commits, and forgets each once all have acknowledged it. What it does not know has aborted.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, ClassVar, TypeAlias

from splitbrain.actors.client import Command, Redirect, Reply, Request
from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.settings import MS, Settings

TransactionId: TypeAlias = tuple[int, int, int]  # (coordinator, incarnation, number)

VOTE_TIMEOUT_NS = 200 * MS
INQUIRE_AFTER_NS = 100 * MS


class Prepare(Message, frozen=True):
    transaction: TransactionId
    command: Command


class Vote(Message, frozen=True):
    transaction: TransactionId
    is_yes: bool


class Outcome(Message, frozen=True):
    transaction: TransactionId
    key: str
    is_commit: bool


class Ack(Message, frozen=True):
    transaction: TransactionId


class Inquire(Message, frozen=True):
    transaction: TransactionId
    key: str


@dataclass
class Voting:
    client: NodeId
    command: Command
    since_ns: int
    yes: set[NodeId] = field(default_factory=set)


@dataclass
class Committing:
    outcome: Outcome
    acks: list[NodeId] = field(default_factory=list)


@dataclass
class Lock:
    prepare: Prepare
    since_ns: int
    readers: list[tuple[NodeId, Command]] = field(default_factory=list)


class TwoPhaseCommit(Actor):
    """A participant in all writes, and the coordinator of those that it gets from clients."""

    logs: ClassVar = {"participant": Prepare | Outcome, "coordinator": Outcome | Ack}  # there, `Ack` is the end record
    any_server = True

    def __init__(self, node: Node, settings: Settings) -> None:
        super().__init__(node, settings)
        self.values: dict[str, Value] = {}
        self.written: dict[int, int] = {}  # process -> the serial of its latest committed write
        self.locks: dict[str, Lock] = {}
        self.voting: dict[TransactionId, Voting] = {}
        self.committing: dict[TransactionId, Committing] = {}
        self.begun = 0

    def start(self) -> None:
        logs = self.node.load().logs
        for record in logs.get("participant", []):
            self.apply(record)
        for record in logs.get("coordinator", []):
            if isinstance(record, Outcome):
                self.committing[record.transaction] = Committing(record)
            else:
                del self.committing[record.transaction]
        self.on_tick()

    def on_request(self, client: NodeId, request: Request) -> None:
        command = request.command
        if command.function == "read":
            self.read(client, command)
        elif self.is_written(command):
            self.node.send(client, Reply(command.process, command.serial, None, command.value))
        else:
            transaction = self.next_id(command)
            self.voting[transaction] = Voting(client, command, self.node.monotonic_ns())
            self.broadcast(Prepare(transaction, command))

    def on_tick(self) -> None:
        self.node.set_timer("tick", self.node.random("tick").randint(40, 60) * MS)
        now_ns = self.node.monotonic_ns()
        for transaction, voting in list(self.voting.items()):
            if now_ns - voting.since_ns > VOTE_TIMEOUT_NS:
                self.abort(transaction)
        for committing in self.committing.values():
            for peer in self.node.peers:
                if peer not in committing.acks:
                    self.node.send(peer, committing.outcome)
        for key, lock in list(self.locks.items()):
            if now_ns - lock.since_ns > INQUIRE_AFTER_NS:
                self.resolve_doubt(key, lock)

    # the coordinator

    def next_id(self, command: Command) -> TransactionId:
        self.begun += 1
        return self.node.id, self.node.incarnation, self.begun

    def broadcast(self, message: Message) -> None:
        for peer in self.node.peers:
            self.node.send(peer, message)

    def on_vote(self, participant: NodeId, vote: Vote) -> None:
        voting = self.voting.get(vote.transaction)
        if voting is None:
            return
        if not vote.is_yes:
            self.abort(vote.transaction)
            return
        voting.yes.add(participant)
        if len(voting.yes) == len(self.node.peers):
            self.commit(vote.transaction)

    def commit(self, transaction: TransactionId) -> None:
        voting = self.voting.pop(transaction)
        command = voting.command
        outcome = Outcome(transaction, command.key, True)
        self.node.append("coordinator", [outcome])
        self.committing[transaction] = Committing(outcome)
        self.broadcast(outcome)
        self.node.send(voting.client, Reply(command.process, command.serial, None, command.value))

    def abort(self, transaction: TransactionId) -> None:
        voting = self.voting.pop(transaction)
        self.broadcast(Outcome(transaction, voting.command.key, False))
        self.node.send(voting.client, Redirect(voting.command.process, voting.command.serial, None))

    def on_ack(self, participant: NodeId, ack: Ack) -> None:
        if committing := self.committing.get(ack.transaction):
            committing.acks.append(participant)
            if self.have_all_acked(committing):
                del self.committing[ack.transaction]
                self.node.append("coordinator", [ack])

    def have_all_acked(self, committing: Committing) -> bool:
        return len(set(committing.acks)) == len(self.node.peers)

    def on_inquire(self, participant: NodeId, inquire: Inquire) -> None:
        if inquire.transaction not in self.voting:
            self.node.send(participant, self.outcome_for(inquire))

    def outcome_for(self, inquire: Inquire) -> Outcome:
        return Outcome(inquire.transaction, inquire.key, inquire.transaction in self.committing)

    # the participant

    def read(self, client: NodeId, command: Command) -> None:
        if lock := self.locks.get(command.key):
            lock.readers.append((client, command))
        else:
            self.node.send(client, Reply(command.process, command.serial, None, self.values.get(command.key)))

    def is_written(self, command: Command) -> bool:
        return command.serial <= self.written.get(command.process, -1)

    def holds_lock(self, transaction: TransactionId, key: str) -> bool:
        return key in self.locks and self.locks[key].prepare.transaction == transaction

    def on_prepare(self, coordinator: NodeId, prepare: Prepare) -> None:
        key = prepare.command.key
        if key not in self.locks and not self.is_written(prepare.command):
            self.log_and_apply(prepare)
        self.node.send(coordinator, Vote(prepare.transaction, self.holds_lock(prepare.transaction, key)))

    def on_outcome(self, coordinator: NodeId, outcome: Outcome) -> None:
        if self.is_awaited(outcome):
            self.log_and_apply(outcome)
        if outcome.is_commit:
            self.node.send(coordinator, Ack(outcome.transaction))

    def is_awaited(self, outcome: Outcome) -> bool:
        return self.holds_lock(outcome.transaction, outcome.key)

    def resolve_doubt(self, key: str, lock: Lock) -> None:
        transaction = lock.prepare.transaction
        self.node.send(transaction[0], Inquire(transaction, key))

    def log_and_apply(self, record: Prepare | Outcome) -> None:
        self.node.append("participant", [record])
        self.apply(record)

    def apply(self, record: Prepare | Outcome) -> None:
        if isinstance(record, Prepare):
            self.locks[record.command.key] = Lock(record, self.node.monotonic_ns())
            return
        lock = self.locks.pop(record.key)
        if record.is_commit:
            command = lock.prepare.command
            self.values[command.key] = command.value
            self.written[command.process] = max(command.serial, self.written.get(command.process, -1))
        for client, command in lock.readers:
            self.read(client, command)

    def check_with_peers(self, peers: Mapping[NodeId, Any]) -> None:
        for peer in peers.values():
            for key in (*self.values, *peer.values):
                if key not in self.locks and key not in peer.locks:
                    assert self.values.get(key) == peer.values.get(key), f"unlocked copies of {key} differ"

    handlers: ClassVar = {
        Request: on_request,
        Prepare: on_prepare,
        Vote: on_vote,
        Outcome: on_outcome,
        Ack: on_ack,
        Inquire: on_inquire,
    }
    timers: ClassVar = {"tick": on_tick}
