"""A trace: each step of a simulated run, and each call that its nodes make with the line of code that made it.

Two runs of one setup must have the same trace. Look at the code line of the first call that differs: the order of a
set, a hash, a wall clock or the like caused it there, or earlier in the same handler.
"""

import re
import sys
from collections.abc import Callable, Iterator
from itertools import zip_longest
from pathlib import Path
from types import FrameType, TracebackType
from typing import Any, BinaryIO, Protocol

import msgpack
import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.programs.lines import ENVELOPE, Line
from splitbrain.actors.real.container import Packet
from splitbrain.actors.service_caller import FIRST_PROCESS
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.director import Director
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.engine.due import CONTAINER, DELIVER, DETOURS, FAIL, SERVED, SYNCED, TCP, TIMER, TURN
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.journal import NOBODY, Journal
from splitbrain.cluster.models.node_impairments import NodeImpairments
from splitbrain.cluster.named import Names, named, who_is
from splitbrain.cluster.processes.virtual import packets
from splitbrain.cluster.sim.checked_loop import PlainLoop

CLUSTER = str(Path(__file__).parents[1])
CALLS = ("send", "send_unsaved", "emit", "save", "append", "cut", "snapshot", "set_timer", "cancel_timer")
STEPS = {
    DELIVER: "deliver", TIMER: "timer", SYNCED: "synced", SERVED: "served", DETOURS: "detours", FAIL: "fail",
    TURN: "turn", TCP: "tcp", CONTAINER: "container",
}  # fmt: skip


WITH = {"deliver": "from", "send": "to", "send_unsaved": "to"}
"""Kinds of lines with a node as their first value, and the word before it."""

_IN_WORDS = {
    "synced": "disk sync ends",
    "served": "CPU work ends",
    "turn": "host gets the CPU",
    "detours": "routes change",
    "tcp": "TCP checks for acknowledgements and timeouts",
    "container": "attends to a server that is down or has run a command",
}
"""Steps whose values mean something only to the loop."""


def with_short_processes(text: str) -> str:
    """Number the processes of services from 0, as those of clients are: `process=service/9`."""

    def short(match: re.Match[str]) -> str:
        number = int(match[1]) - FIRST_PROCESS
        return match[0] if number < 0 else f"service/{number}"

    return re.sub(r"(?:(?<=\bprocess=)|(?<=\bcause=))(\d+)", short, text)


def value_text(value: Any, name: Names) -> str:
    """A message or another value, with the names of nodes."""
    return packets.in_words(value.data) if isinstance(value, Packet) else str(named(value, type(value), name))


class TraceLine(msgspec.Struct, frozen=True, array_like=True):
    """One step or call."""

    time_ns: int
    node: NodeId
    what: str  # a step or a call
    content: Any
    line: str = ""  # of a call: path:number in function

    def words(self, name: Names) -> str:
        """The time, the node, the step or call, and its line of code, in words."""
        if self.what in WITH and self.content and isinstance(self.content[-1], Line):
            return f"{self.time_ns / 1e6:.6f} ms {self._of_program(self.content[-1])}"
        at = f"  at {self.line}" if self.line else ""
        what = _IN_WORDS.get(self.what) or with_short_processes(self._what(name))
        return f"{self.time_ns / 1e6:.6f} ms {who_is(self.node, name)} {what}".rstrip() + at

    def _of_program(self, line: Line) -> str:
        """A program knows each client and service by a name of its own, though they share a node."""
        envelope = ENVELOPE.decode(line.text)
        own, other = (envelope.dest, envelope.src) if self.what == "deliver" else (envelope.src, envelope.dest)
        return f"{own} {self.what} {WITH[self.what]} {other}: {bytes(envelope.body).decode(errors='replace')}"

    def _what(self, name: Names) -> str:
        what, values = self.what, self.content if isinstance(self.content, tuple | list) else (self.content,)
        if what in WITH and values:
            what, values = f"{what} {WITH[what]} {named(values[0], NodeId, name)}:", values[1:]
        elif what == "timer":  # and its due time, which is now
            values = values[1:]
        elif what == "set_timer" and isinstance(values[-1], int):
            values = (f"{values[0]} in {values[-1] / 1e6:.6f} ms",)
        return f"{what} {', '.join(value_text(value, name) for value in values)}"


class Divergence(msgspec.Struct, frozen=True, kw_only=True):
    """The first difference of two traces; None stands for a trace that has ended."""

    number: int  # number of equal lines before it
    one: TraceLine | None
    other: TraceLine | None


class Trace:
    """A file of trace lines, written as they happen."""

    def __init__(self, path: Path) -> None:
        self._file: BinaryIO = path.open("wb")
        self._encode = msgspec.msgpack.Encoder(order="deterministic", enc_hook=_kind_of).encode

    def add(self, line: TraceLine) -> None:
        self._file.write(self._encode(line))

    def __enter__(self) -> Trace:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None) -> None:
        self._file.close()


class Lines(Protocol):
    """A receiver of trace lines."""

    def add(self, line: TraceLine) -> None: ...


class TracedNode:
    """The node API; it writes each call to the trace first."""

    def __init__(self, node: DrivenNode, trace: Lines) -> None:
        self._node = node
        self._trace = trace
        for name in CALLS:
            setattr(self, name, self._traced(name))

    def __getattr__(self, name: str) -> Any:
        return getattr(self._node, name)

    def _traced(self, name: str) -> Callable[..., Any]:
        node, trace, call = self._node, self._trace, getattr(self._node, name)

        def traced(*args: Any, **facts: Any) -> Any:
            line = _calling_line()
            trace.add(TraceLine(node.world.now_ns, node.id, name, (*args, facts) if facts else args, line))
            return call(*args, **facts)

        return traced


class TracedLoop(PlainLoop):
    """A simulator that writes a trace."""

    def __init__(self, setup: Setup, journal: Journal, director: Director, *, trace: Lines) -> None:
        super().__init__(setup, journal, director)
        self._trace = trace
        self.programs.on_log = lambda time_ns, node, line: trace.add(TraceLine(time_ns, node, "logs", (line,)))

    def node_api(self, node: DrivenNode) -> Node:
        return TracedNode(node, self._trace)

    def start(self, node_id: NodeId, *args: Any, **kwargs: Any) -> None:
        self._trace.add(TraceLine(self.now_ns, node_id, "start", ()))
        super().start(node_id, *args, **kwargs)

    def crash(self, node_id: NodeId) -> None:
        if node_id in self.nodes:
            self._trace.add(TraceLine(self.now_ns, node_id, "crash", ()))
        super().crash(node_id)

    def pause(self, node_id: NodeId) -> None:
        self._trace.add(TraceLine(self.now_ns, node_id, "pause", ()))
        super().pause(node_id)

    def resume(self, node_id: NodeId) -> None:
        self._trace.add(TraceLine(self.now_ns, node_id, "resume", ()))
        super().resume(node_id)

    def apply_rules(self, rules: tuple[LinkRule, ...]) -> None:
        self._trace.add(TraceLine(self.now_ns, NOBODY, "rules", tuple(map(_given, rules)), _calling_line()))
        super().apply_rules(rules)

    def change_impairments(self, impairments: dict[NodeId, NodeImpairments]) -> None:
        for node, impaired in impairments.items():
            self._trace.add(TraceLine(self.now_ns, node, "ails", (_given(impaired),), _calling_line()))
        super().change_impairments(impairments)

    def handle(self, kind: int, node_id: NodeId, sender: int, what: Any) -> bool:
        self._trace.add(TraceLine(self.now_ns, node_id, STEPS[kind], (sender, what)))
        return super().handle(kind, node_id, sender, what)


def first_divergence(one: Path, other: Path) -> Divergence | None:
    """The first difference of two trace files; None if they are equal."""
    for number, (left, right) in enumerate(zip_longest(_lines(one), _lines(other))):
        if left != right:
            return Divergence(number=number, one=_line(left), other=_line(right))
    return None


def _lines(path: Path) -> Iterator[Any]:
    with path.open("rb") as file:
        yield from msgpack.Unpacker(file, strict_map_key=False, use_list=False)


def _line(value: Any) -> TraceLine | None:
    return None if value is None else TraceLine(*value)


def _place(frame: FrameType) -> str:
    return f"{_short(frame.f_code.co_filename)}:{frame.f_lineno} in {frame.f_code.co_name}"


def _calling_line() -> str:
    """The line of code that called the current fault primitive or node method: the nearest outside this package."""
    frame: FrameType | None = sys._getframe(2)
    while frame is not None and frame.f_code.co_filename.startswith(CLUSTER):
        frame = frame.f_back
    return "" if frame is None else _place(frame)


def _given(struct: msgspec.Struct) -> dict[str, Any]:
    """The fields that differ from their defaults."""
    fields = ((field, getattr(struct, field.name)) for field in msgspec.structs.fields(struct))
    return {field.name: value for field, value in fields if value != field.default}


def _short(path: str) -> str:
    """The path of a source file, relative to the working folder if it is inside."""
    here = str(Path.cwd())
    return path.removeprefix(here).lstrip("/") if path.startswith(here + "/") else path


def _kind_of(value: Any) -> str:
    """Replaces a value that can't be encoded by its type: its address would differ between runs."""
    return type(value).__name__
