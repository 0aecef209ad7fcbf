"""Reruns a plan of programs to get the lines that they send, which no recording keeps."""

from typing import Any

import msgspec

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.programs import lines as protocol
from splitbrain.cluster.sim.observer import MessageObserver
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.run.in_memory import InMemoryRun


class SentLine(msgspec.Struct):
    """A message of a program, a client or a service. Times are ns since the start of the run."""

    text: bytes
    sender: NodeId
    receiver: NodeId
    sent_ns: int
    due_ns: int | None  # None: the network has dropped it
    received_ns: int | None = None  # None: it never arrived


class _LineCapture(MessageObserver):
    """An observer that keeps the lines that are sent."""

    def __init__(self) -> None:
        super().__init__()
        self.lines: list[SentLine] = []
        self._by_text: dict[int, SentLine] = {}  # by the identity of the text, which `lines` keeps alive

    def sent(self, source: NodeId, target: NodeId, message: Message, **when: Any) -> None:
        super().sent(source, target, message, **when)
        if isinstance(message, protocol.Line):
            line = SentLine(message.text, source, target, when["now_ns"], min(when["dues_ns"], default=None))
            self.lines.append(line)
            self._by_text[id(line.text)] = line

    def handles(self, node: NodeId, sender: NodeId, message: Message, *, now_ns: int) -> None:
        super().handles(node, sender, message, now_ns=now_ns)
        if isinstance(message, protocol.Line) and (line := self._by_text.pop(id(message.text), None)):
            line.received_ns = now_ns


def capture_lines(plan: Plan) -> tuple[list[SentLine], str]:
    """Simulate a plan of programs, and return its messages in the order of sending, and its digest."""
    capture = _LineCapture()
    run = InMemoryRun(msgspec.structs.replace(plan, record="messages"), [capture])
    run.run()
    return capture.lines, run.loop.hexdigest()
