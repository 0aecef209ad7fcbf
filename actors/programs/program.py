"""A program of any language that speaks Maelstrom's protocol: one JSON message a line, on standard input and output.

A crash kills its process, and a restart begins with an empty memory and a new `init`.
"""

import re
from typing import ClassVar

import msgspec

from splitbrain.actors.client import ClientSettings
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.programs.client import ProgramClient
from splitbrain.actors.programs.lines import (
    BODY,
    ENVELOPE,
    HANDSHAKE_CLIENT,
    Body,
    Line,
    ProgramFailed,
    client_of_name,
    line_of,
    server_name,
)
from splitbrain.actors.programs.process import Clock, Launch, ProcessActor
from splitbrain.actors.programs.services import SERVICES
from splitbrain.actors.programs.workload import ProgramWorkload
from splitbrain.actors.settings import MS, SECOND, Settings

HANDSHAKE_NS = 10 * SECOND
SHOWN_BYTES = 120  # of a bad line
CLIENT_NAME = re.compile(r"c[0-9]{1,18}")


class ProgramSettings(Settings, frozen=True):
    """The program, and its clock."""

    command: str  # the program and its arguments, quoted as for a shell
    clock: Clock = "virtual"  # virtual is faster and can be repeated; it needs Linux on x86-64


class Program(ProcessActor):
    """Makes the handshake with its process, and then relays its lines."""

    settings_type = ProgramSettings
    client_type = ProgramClient
    beyond_model = (*Actor.beyond_model, "crash", "restart", "restart_loop", "rolling_restart", "duplicate", "corrupt")
    events: ClassVar[tuple[type[Event], ...]] = (ProgramFailed,)

    def __init__(self, node: Node, settings: ProgramSettings) -> None:
        super().__init__(node, settings)
        self.settings = settings
        self.name = server_name(node.id)
        self.servers = {server_name(server): server for server in node.peers}
        self.partial_line = b""
        self.handshake: list[Body] = []  # the requests that it has yet to answer; the first is sent
        self.held: list[bytes] = []  # lines that wait for the end of the handshake
        self.has_failed = False
        self.skew_ns = node.random("skew").randrange(MS)  # or programs that seed a generator by the time draw the same

    def launch(self) -> Launch:
        return Launch(self.settings.command, self.settings.clock, self.node.random("process").getrandbits(63))

    def start(self) -> None:
        names = list(self.servers)
        self.handshake = [{"type": "init", "node_id": self.name, "node_ids": names}]
        for pool in self.client_settings[:1]:
            if isinstance(pool, ClientSettings) and isinstance(pool.workload, ProgramWorkload):
                self.handshake += pool.workload.handshake(names)
        self.node.set_timer("handshake", HANDSHAKE_NS)
        self._continue_handshake()

    def on_line(self, _: NodeId, line: Line) -> None:
        if self.handshake and ENVELOPE.decode(line.text).src not in SERVICES:  # a handler of init may call a service
            self.held.append(line.text)
        else:
            self._step(line.text)

    def on_wake(self) -> None:
        self._step(b"")

    def on_handshake_timeout(self) -> None:
        self._fail(f"has not answered {self.handshake[0]['type']} within 10 s; does it flush its output?")

    def _continue_handshake(self) -> None:
        if self.handshake:
            self._step(line_of(HANDSHAKE_CLIENT, self.name, {**self.handshake[0], "msg_id": len(self.handshake)}))
            return
        self.node.cancel_timer("handshake")
        held, self.held = self.held, []
        for line in held:
            self._step(line)

    def _step(self, data: bytes) -> None:
        """Give the process its input, and send what it prints."""
        if self.has_failed:
            return
        now_ns, unanswered = self.node.monotonic_ns(), len(self.handshake)
        printed, wake_ns, ended = self.process.step(now_ns, self.node.now_ns() + self.skew_ns, data)
        if wake_ns is None:
            self.node.cancel_timer("wake")
        else:
            self.node.set_timer("wake", max(0, wake_ns - now_ns))
        *lines, self.partial_line = (self.partial_line + printed).split(b"\n")
        for line in lines:
            self._route(line + b"\n")
        if ended is not None:
            self._fail(ended)
        elif len(self.handshake) < unanswered:
            self._continue_handshake()

    def _route(self, line: bytes) -> None:
        """Send a printed line to its receiver."""
        try:
            envelope = ENVELOPE.decode(line)
            body = BODY.decode(envelope.body)
        except msgspec.DecodeError as error:
            self._fail(f"printed {line[:SHOWN_BYTES]!r}, which is no message ({error}); log to standard error")
            return
        if envelope.dest in self.servers:
            self.node.send(self.servers[envelope.dest], Line(line))
        elif envelope.dest in SERVICES:
            self.node.send(len(self.servers), Line(line))
        elif envelope.dest == HANDSHAKE_CLIENT:
            self._take_handshake_answer(body)
        elif CLIENT_NAME.fullmatch(envelope.dest):
            self.node.send(client_of_name(self.node, envelope.dest)[0], Line(line))
        else:
            self._fail(f"sent a message to {envelope.dest!r}, but the servers are n0 to n{len(self.servers) - 1}")

    def _take_handshake_answer(self, answer: Body) -> None:
        if self.handshake and answer.get("in_reply_to") == len(self.handshake):
            kind = self.handshake.pop(0)["type"]
            if answer.get("type") != f"{kind}_ok":
                self._fail(f"answered {kind} with {answer}, whose type must be {kind}_ok")

    def _fail(self, what: str) -> None:
        """Report the program's first failure. The node is silent from then on."""
        if not self.has_failed:
            self.has_failed = True
            self.node.emit(ProgramFailed(self.node.id, what, self.process.last_errors()))

    handlers: ClassVar = {Line: on_line}
    timers: ClassVar = {"wake": on_wake, "handshake": on_handshake_timeout}
