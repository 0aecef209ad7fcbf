"""The client node of programs. The first one also hosts the services, so that partitions of servers spare them."""

from heapq import heapify
from typing import ClassVar

from splitbrain.actors.caller import Slot
from splitbrain.actors.client import Client, ClientSettings
from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.node import Node
from splitbrain.actors.programs.lines import (
    BODY,
    ENVELOPE,
    Body,
    Line,
    ProgramFailed,
    client_name,
    client_of_name,
    line_of,
    server_name,
)
from splitbrain.actors.programs.services import SERVICES, Store
from splitbrain.actors.programs.workload import ProgramWorkload
from splitbrain.actors.request import Command

SHOWN_CHARACTERS = 200  # of a malformed answer


class ProgramClient(Client):
    """A pool of client processes, each of which stays with one server and sends each request once."""

    def __init__(self, node: Node, settings: ClientSettings) -> None:
        super().__init__(node, settings)
        assert isinstance(settings.workload, ProgramWorkload)
        self.workload = settings.workload
        self.services = {name: Store(kept, node.random(name)) for name, kept in SERVICES.items()}

    def take_idle(self) -> int:
        """A random idle slot: the lowest would get nearly all operations, and so would its server."""
        number = self.idle.pop(self.choices.randrange(len(self.idle)))
        heapify(self.idle)
        return number

    def launch(self, slot: Slot, target: NodeId, now_ns: int) -> None:
        if self.final_reads is None:
            near = self.routes[""].near
            target = near[self.places[slot.process] % len(near)]
        super().launch(slot, target, now_ns)

    def request_for(self, slot: Slot, now_ns: int) -> Message:
        assert slot.open is not None
        body = {**self.workload.request(slot.open), "msg_id": slot.serial}
        return Line(line_of(client_name(self.node, slot.process), server_name(slot.target), body))

    def on_line(self, server: NodeId, line: Line) -> None:
        envelope = ENVELOPE.decode(line.text)
        body = BODY.decode(envelope.body)
        if service := self.services.get(envelope.dest):
            self.node.send(server, Line(line_of(envelope.dest, envelope.src, service.answer(envelope.src, body))))
            return
        slot = self.slot_of(client_of_name(self.node, envelope.dest)[1], body.get("in_reply_to", -1))
        if slot is None or slot.open is None:
            return
        try:
            outcome = self._outcome(slot.open, body)
        except (KeyError, ValueError) as error:
            why = f"it lacks {error}" if isinstance(error, KeyError) else error
            answered = f"answered {self.workload.request(slot.open)} with {str(body)[:SHOWN_CHARACTERS]}"
            self.node.emit(ProgramFailed(server, f"{answered}: {why}"))
            outcome = "failed: malformed answer", None
        self.end(slot, *outcome)

    def _outcome(self, command: Command, answer: Body) -> tuple[str | None, Value]:
        """The error and the result in an answer. Raises KeyError or ValueError if it is malformed."""
        wanted = f"{self.workload.request(command)['type']}_ok"
        if answer["type"] == wanted:
            return None, self.workload.result(command, answer)
        if answer["type"] != "error":
            raise ValueError(f"its type must be {wanted} or error")
        return self.workload.error(command, answer.get("code", 0))  # Go's library omits a code of 0

    quick: ClassVar = {}
    handlers: ClassVar = {**Client.handlers, Line: on_line}
    events: ClassVar = (*Client.events, ProgramFailed)
