"""A system that makes the effects of faults measurable.

Its nodes send, receive and save sequence numbers, read their clocks, reply to clients, join and leave, and come in two
versions. Each handler for these numbers emits one event, so that a node's events also count its handler runs.
"""

from typing import ClassVar

from splitbrain.actors.client import Command, Reply, Request
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.operator import ChangeMembers
from splitbrain.actors.settings import MS, Settings

WITNESS: NodeId = 0  # never the target of a fault; exchanges messages with all other nodes
PADDING = "-" * 200  # makes messages large enough for a limit on bandwidth to matter
SEND_EVERY_NS = 20 * MS
ANSWER_AFTER_NS = 200 * MS


class Say(Message, frozen=True):
    """The n-th message on this link."""

    number: int
    said_ns: int
    padding: str = PADDING
    version: int = 1  # the sender's version; version 1 does not send this field


class Heard(Event, frozen=True):
    """The emitting node received this number."""

    sender: NodeId
    number: int
    said_ns: int
    version: int


class Said(Event, frozen=True):
    """The emitting node sent this number, or skipped it at a fail point; with its clocks, memory and `mark`."""

    number: int
    skipped: bool
    wall_ns: int
    monotonic_ns: int
    memory_left: float
    mark: int


class Saved(Event, frozen=True):
    """This number is durable; `asked_ns` is the node's monotonic time of the save call."""

    number: int
    asked_ns: int


class Loaded(Event, frozen=True):
    """The disk content at a start: the last number, the log's length, and how many items were misplaced."""

    number: int
    items: int
    misplaced: int


class ProberSettings(Settings, frozen=True):
    """Whether a node starts as a member, and a number that its configuration can change."""

    outside: bool = False  # not a member, and sends nothing, until an operator adds it
    mark: int = 0


class Prober(Actor):
    """One node of the system. The witness sends to all others, and every other member sends to the witness."""

    settings_type = ProberSettings
    versions: ClassVar = 2
    logs: ClassVar = {"numbers": int}
    volatile: ClassVar = {"said": int, "saved": int, "waiting": list[tuple[int, NodeId, Command]], "member": bool}

    def __init__(self, node: Node, settings: ProberSettings) -> None:
        super().__init__(node, settings)
        self.version = node.version or self.versions
        self.member = not settings.outside
        self.mark = settings.mark
        self.said = self.saved = 0
        self.waiting: list[tuple[int, NodeId, Command]] = []  # (time of the reply, client, command)

    def start(self) -> None:
        """Read the disk, then begin to send and to save."""
        disk = self.node.load()
        items = disk.logs.get("numbers", [])
        self.saved = disk.facts.get("number", 0)
        self.member = disk.facts.get("member", self.member)
        misplaced = sum(item != position for position, item in enumerate(items, start=1))
        self.node.emit(Loaded(self.saved, len(items), misplaced))
        self.node.cut("numbers", 0)
        self.node.append("numbers", range(1, 2 * self.saved + 1))
        self.on_say()
        self.on_save()

    def on_say(self) -> None:
        """Send the next number, to the witness or from it."""
        self.node.set_timer("say", SEND_EVERY_NS)
        self.said += 1
        now_ns, skipped = self.node.monotonic_ns(), self.node.fails("prober.say")
        for peer in self.node.peers if self.node.id == WITNESS else (WITNESS,):
            if peer != self.node.id and not skipped and self.member:
                self.node.send(peer, self.word(now_ns))
        self.node.emit(Said(self.said, skipped, self.node.now_ns(), now_ns, self.node.memory_left, self.mark))

    def word(self, now_ns: int) -> Say:
        """The next message, in this version's format: version 1 has no `version` field."""
        return Say(self.said, now_ns) if self.version == 1 else Say(self.said, now_ns, version=self.version)

    def on_change_members(self, _: NodeId, change: ChangeMembers) -> None:
        """Join or leave at once: there is nothing to hand over."""
        if self.node.id in (*change.coming, *change.leaving):
            self.member = self.node.id in change.coming
            self.node.save(member=self.member)

    def on_save(self) -> None:
        """Save the next number as a fact, and append two items to a log in the same record."""
        self.node.set_timer("save", SEND_EVERY_NS)
        self.saved += 1
        self.node.save(number=self.saved)
        self.node.append("numbers", [2 * self.saved - 1, 2 * self.saved])
        self.node.emit(Saved(self.saved, self.node.monotonic_ns()))

    def on_hear(self, sender: NodeId, message: Say) -> None:
        self.node.emit(Heard(sender, message.number, message.said_ns, message.version))

    def on_request(self, client: NodeId, request: Request) -> None:
        """Reply after a delay, so that operations stay pending for a while."""
        if not self.waiting:
            self.node.set_timer("answer", ANSWER_AFTER_NS)
        self.waiting.append((self.node.monotonic_ns() + ANSWER_AFTER_NS, client, request.command))

    def on_answer(self) -> None:
        while self.waiting and self.waiting[0][0] <= self.node.monotonic_ns():
            _, client, command = self.waiting.pop(0)
            self.node.send(client, Reply(command.process, command.serial, None, None))
        if self.waiting:
            self.node.set_timer("answer", self.waiting[0][0] - self.node.monotonic_ns())

    handlers: ClassVar = {Say: on_hear, Request: on_request, ChangeMembers: on_change_members}
    timers: ClassVar = {"say": on_say, "save": on_save, "answer": on_answer}
    events: ClassVar = (Heard, Said, Saved, Loaded)
