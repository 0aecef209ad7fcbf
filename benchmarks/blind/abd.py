"""Multi-writer ABD (Attiya, Bar-Noy and Dolev, 1995; Lynch and Shvartsman, 1997), with servers that restart.

The server that gets a request queries a majority for the key's newest tag, and then stores a value on a majority. A
read skips the second phase if all answers agree. A write must keep one tag however often its request arrives, so each
client process writes through one server, which logs the tags that it chooses.
"""

from dataclasses import dataclass, field
from typing import ClassVar, TypeAlias

from splitbrain.actors.client import Command, Redirect, Reply, Request
from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.settings import MS, Settings

Tag: TypeAlias = tuple[int, int]  # (counter, server)
PhaseId: TypeAlias = tuple[int, int]  # (incarnation, number)

RESENDS = 5


class Copy(Message, frozen=True):
    key: str
    tag: Tag
    value: Value


class Chosen(Message, frozen=True):
    process: int
    serial: int
    tag: Tag


class Query(Message, frozen=True):
    phase: PhaseId
    key: str


class Store(Message, frozen=True):
    phase: PhaseId
    copy: Copy


class Answer(Message, frozen=True):
    """The answer to a `Query`, or without a copy to a `Store`."""

    phase: PhaseId
    copy: Copy | None


@dataclass
class Phase:
    client: NodeId
    command: Command
    message: Query | Store
    answers: list[tuple[NodeId, Copy | None]] = field(default_factory=list)
    resends: int = 0


class Abd(Actor):
    """A replica of all registers, and the coordinator of the requests that it gets."""

    logs: ClassVar = {"copies": Copy, "chosen": Chosen}
    any_server = True

    def __init__(self, node: Node, settings: Settings) -> None:
        super().__init__(node, settings)
        self.majority = len(node.peers) // 2 + 1
        self.copies: dict[str, Copy] = {}
        self.chosen: dict[int, Chosen] = {}  # process -> its latest write that has a tag
        self.counter = 0  # the highest in a tag of this server
        self.phases: dict[PhaseId, Phase] = {}
        self.begun = 0

    def start(self) -> None:
        logs = self.node.load().logs
        self.copies = {copy.key: copy for copy in logs.get("copies", [])}
        self.recover_tags(logs.get("chosen", []))
        self.on_resend()

    def recover_tags(self, log: list[Chosen]) -> None:
        self.chosen = {chosen.process: chosen for chosen in log}
        self.counter = max((chosen.tag[0] for chosen in log), default=0)

    # the replica

    def copy_of(self, key: str) -> Copy:
        return self.copies.get(key) or Copy(key, (0, 0), None)

    def on_query(self, sender: NodeId, query: Query) -> None:
        self.node.send(sender, Answer(query.phase, self.copy_of(query.key)))

    def on_store(self, sender: NodeId, store: Store) -> None:
        self.keep(store.copy)
        self.node.send(sender, Answer(store.phase, None))

    def keep(self, copy: Copy) -> None:
        if copy.tag > self.copy_of(copy.key).tag:
            self.copies[copy.key] = copy
            self.node.append("copies", [copy])

    # the coordinator

    def on_request(self, client: NodeId, request: Request) -> None:
        command = request.command
        home = self.node.peers[command.process % len(self.node.peers)]
        if command.function == "write" and home != self.node.id:
            self.node.send(client, Redirect(command.process, command.serial, home))
        else:
            self.begin(Phase(client, command, Query(self.next_phase_id(), command.key)))

    def next_phase_id(self) -> PhaseId:
        self.begun += 1
        return self.node.incarnation, self.begun

    def begin(self, phase: Phase) -> None:
        self.phases[phase.message.phase] = phase
        for peer in self.node.peers:
            self.node.send(peer, phase.message)

    def on_answer(self, sender: NodeId, answer: Answer) -> None:
        phase = self.phases.get(answer.phase)
        if phase is None:
            return
        phase.answers.append((sender, answer.copy))
        if self.has_majority(phase):
            del self.phases[answer.phase]
            if isinstance(phase.message, Store):
                self.reply(phase, phase.message.copy)
            else:
                self.end_query(phase, [copy for _, copy in phase.answers if copy is not None])

    def has_majority(self, phase: Phase) -> bool:
        return len({sender for sender, _ in phase.answers}) >= self.majority

    def end_query(self, phase: Phase, copies: list[Copy]) -> None:
        command = phase.command
        newest = max(copies, key=lambda copy: copy.tag)
        if command.function == "write":
            if not self.is_superseded(command):
                self.store(phase, Copy(command.key, self.tag_for(command, newest.tag), command.value))
        elif all(copy.tag == newest.tag for copy in copies):
            self.reply(phase, newest)
        else:
            self.store(phase, newest)

    def is_superseded(self, command: Command) -> bool:
        """Whether this is a late copy of a write whose client has gone on to another."""
        chosen = self.chosen.get(command.process)
        return chosen is not None and chosen.serial > command.serial

    def tag_for(self, command: Command, newest: Tag) -> Tag:
        chosen = self.chosen.get(command.process)
        if chosen is None or chosen.serial != command.serial:
            chosen = self.chosen[command.process] = Chosen(command.process, command.serial, self.tag_above(newest))
            self.node.append("chosen", [chosen])
        return chosen.tag

    def tag_above(self, newest: Tag) -> Tag:
        self.counter = max(self.counter, newest[0]) + 1
        return self.counter, self.node.id

    def store(self, query: Phase, copy: Copy) -> None:
        self.begin(Phase(query.client, query.command, Store(self.next_phase_id(), copy)))

    def reply(self, phase: Phase, copy: Copy) -> None:
        self.node.send(phase.client, Reply(phase.command.process, phase.command.serial, None, copy.value))

    def on_resend(self) -> None:
        self.node.set_timer("resend", self.node.random("resend").randint(80, 120) * MS)
        self.phases = {name: phase for name, phase in self.phases.items() if phase.resends < RESENDS}
        for phase in self.phases.values():
            phase.resends += 1
            answered = {sender for sender, _ in phase.answers}
            for peer in self.node.peers:
                if peer not in answered:
                    self.node.send(peer, phase.message)

    handlers: ClassVar = {Request: on_request, Query: on_query, Store: on_store, Answer: on_answer}
    timers: ClassVar = {"resend": on_resend}
