"""Replay: repeats a run up to a moment, and shows its state there.

The simulator repeats a run bit for bit, so no states need to be stored: a node's state at a moment, the messages in
flight to it and its disk are found by running up to there again.
"""

from collections import defaultdict, deque
from contextlib import suppress
from typing import Any, NamedTuple, Protocol

import msgspec

from splitbrain.actors.flow import shown
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor, Stored, hook_of
from splitbrain.actors.programs.lines import Line
from splitbrain.actors.programs.process import ProcessActor
from splitbrain.actors.service import Service
from splitbrain.actors.settings import Settings
from splitbrain.cluster.director import Director
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.engine.due import DELIVER, Due
from splitbrain.cluster.engine.loop import Loop
from splitbrain.cluster.engine.tcp_transport import TcpTransport
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.guard.exits import exits_as_errors
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.named import Names, named
from splitbrain.cluster.sim.simulation import Simulator
from splitbrain.cluster.sim.trace import TracedLoop, TraceLine, value_text, with_short_processes

LAST = 12  # lines to keep per node, and on either side of a moment


class UnknownAttribute(LookupError):
    """The node has no attribute of the name to watch."""


class Numbered(NamedTuple):
    """A line of the trace and its number, counted from 0; `run --twice` counts them too."""

    number: int
    line: TraceLine


class Change(NamedTuple):
    """A change of a watched value, and the step that caused it."""

    time_ns: int
    old: Any
    new: Any
    by: Numbered | None


class Around(msgspec.Struct, frozen=True):
    """A moment: the number of a line, or the first line at or after a time."""

    number: int | None = None
    time_ns: int | None = None

    def is_at(self, number: int, line: TraceLine) -> bool:
        """Whether the moment has come."""
        return number == self.number if self.time_ns is None else line.time_ns >= self.time_ns


class WindowComplete(BaseException):
    """Raised when all requested lines were seen. It is no error, so no handler of errors may catch it."""


class TraceBuffer:
    """The lines of a trace that a replay keeps: the last ones of each node, and those around one moment."""

    def __init__(self, around: Around | None) -> None:
        self.count = 0
        self.step: dict[NodeId, Numbered] = {}  # the last step of each node, not counting its calls
        self.last: dict[NodeId, deque[Numbered]] = defaultdict(lambda: deque(maxlen=LAST))
        self.window: deque[Numbered] = deque(maxlen=LAST)  # lines before the moment, then also those after it
        self.moment: int | None = None  # the number of its line
        self._around = around

    def add(self, line: TraceLine) -> None:
        numbered = Numbered(self.count, line)
        self.count += 1
        self.last[line.node].append(numbered)
        if not line.line:
            self.step[line.node] = numbered
        if self._around is None:
            return
        if self.moment is None and self._around.is_at(numbered.number, line):
            self.moment = numbered.number
            self.window = deque(self.window)
        self.window.append(numbered)
        if self.moment is not None and numbered.number >= self.moment + LAST:
            raise WindowComplete


class Watched(NamedTuple):
    """An attribute of a node's actor."""

    node: NodeId
    attribute: str


class Watch:
    """Reports each change of a watched value."""

    def __init__(self, watched: Watched | None) -> None:
        self.changes: list[Change] = []
        self._watched = watched
        self._value: Any = None

    def look(self, node_id: NodeId, loop: Loop, reel: TraceBuffer) -> None:
        """Check the value after a step, a start or a crash of the node."""
        if self._watched is None or node_id != self._watched.node:
            return
        value = plain_value(loop.nodes.get(node_id), self._watched.attribute)
        if value != self._value:
            self.changes.append(Change(loop.now_ns, self._value, value, reel.step.get(node_id)))
            self._value = value


def plain_value(node: DrivenNode | None, attribute: str) -> Any:
    """The value as plain data, which later steps don't change; None for a node that is down.

    Raises: UnknownAttribute.
    """
    value: Any = None if node is None else node.actor
    if node is not None:
        for name in attribute.split("."):
            if isinstance(value, dict):
                value = value.get(name, value.get(int(name)) if name.isdigit() else None)
            elif not hasattr(value, name):
                raise UnknownAttribute(name)
            else:
                value = getattr(value, name)
    if node is not None and isinstance(node.actor, Service):
        return shown(value)
    try:
        return msgspec.to_builtins(value, str_keys=False)
    except TypeError, RecursionError:
        return _plain_or_type(value)


def _state_of(actor: Actor) -> dict[str, Any]:
    """The state that an actor declares. If it declares none, its attributes, except for its node and settings."""
    state: dict[str, Any] = hook_of(actor, "state")()
    if state or isinstance(actor, Service):
        return state
    attributes = getattr(actor, "__dict__", {}).items()
    return {name: _plain_or_type(value) for name, value in attributes if not isinstance(value, Settings)}


def _plain_or_type(value: Any) -> Any:
    """Any attribute as plain data; the name of its type if it has no such form, as with a cycle."""
    try:
        return shown(value)
    except TypeError, RecursionError:
        return type(value).__name__


class Rerun(Protocol):
    """A repeated run, up to the requested moment, from either fabric."""

    setup: Setup
    now_ns: int
    heap: list[Due]  # messages in flight, among other entries
    nodes: dict[NodeId, DrivenNode]
    tcp: TcpTransport | None
    reel: TraceBuffer
    watch: Watch

    def disk_left(self, node_id: NodeId) -> Stored: ...


class ReplayLoop(TracedLoop):
    """A simulator that buffers trace lines and watches attributes."""

    def __init__(
        self, setup: Setup, director: Director, *, around: Around | None = None, watched: Watched | None = None
    ) -> None:
        self.reel = TraceBuffer(around)
        self.watch = Watch(watched)
        journal = Journal(None, host="sim", origin_ns=0)
        super().__init__(setup, journal, director, trace=self.reel)

    def start(self, node_id: NodeId, *args: Any, **kwargs: Any) -> None:
        super().start(node_id, *args, **kwargs)
        self.watch.look(node_id, self, self.reel)

    def crash(self, node_id: NodeId) -> None:
        super().crash(node_id)
        self.watch.look(node_id, self, self.reel)

    def handle(self, kind: int, node_id: NodeId, sender: int, what: Any) -> bool:
        handled = super().handle(kind, node_id, sender, what)
        self.watch.look(node_id, self, self.reel)
        return handled

    def end_bulk(self, watch: Any) -> None:
        """Also discard the journalled entries, which a replay doesn't need."""
        super().end_bulk(watch)
        self._journal.entries.clear()


def replay(loop: ReplayLoop, director: Director, *, until_ns: int | None) -> None:
    """Run a setup again up to a moment (all that is due at it included), or until the loop stops it."""
    simulator = Simulator(loop, director)
    try:
        with suppress(WindowComplete), exits_as_errors():
            simulator.start()
            simulator.run_until(None if until_ns is None else until_ns + 1)
    finally:
        loop.programs.end()


class NodeSnapshot(msgspec.Struct, frozen=True, kw_only=True):
    """The state of one node at a moment."""

    node: str
    up: bool
    paused: bool = False
    incarnation: int | None = None
    state: dict[str, Any] | None = None
    timers: dict[str, int] = {}  # by name: when each is due, in ns of the run
    waiting: list[str] = []  # in the mailbox: arrived and not handled
    coming: list[str] = []  # in flight, in order of arrival
    disk: dict[str, Any] = {}
    last: list[str] = []  # the last lines of the trace about it


def names_in(setup: Setup) -> Names:
    """The names of nodes in a replay's lines. To a program c1 is one client, and not the node of many."""
    topology = setup.topology
    if not issubclass(setup.actors[0].kind, ProcessActor):
        return topology.name
    return lambda node: "clients" if node in topology.clients else topology.name(node)


def snapshot_of(loop: Rerun, node_id: NodeId) -> NodeSnapshot:
    """A snapshot of a node's state, timers, messages and disk."""
    name, own_name = names_in(loop.setup), loop.setup.topology.name(node_id)
    last = [text(line, name) for line in loop.reel.last[node_id]]
    in_flight = _in_flight_to(loop, node_id)
    node = loop.nodes.get(node_id)
    if node is None:
        disk = on_disk(loop.disk_left(node_id), unsynced=0)
        return NodeSnapshot(node=own_name, up=False, coming=in_flight, disk=disk, last=last)
    return NodeSnapshot(
        node=own_name,
        up=True,
        paused=node.paused,
        incarnation=node.incarnation,
        state=_state_of(node.actor),
        timers=node.deadlines(),
        waiting=[_message_text(what, name) for _, _, what in node.mailbox],
        coming=in_flight,
        disk=on_disk(node.disk.load(), unsynced=node.disk.asked - node.disk.durable),
        last=last,
    )


def _in_flight_to(loop: Rerun, node_id: NodeId) -> list[str]:
    """A line for each message that is on its way to a node."""
    name = names_in(loop.setup)
    coming = sorted(due for due in loop.heap if due[2] == DELIVER and due[3] == node_id)
    in_flight = [
        f"{due_ns / 1e6:.3f} ms from {named(sender, NodeId, name)}: {_message_text(message, name)}"
        for due_ns, _, _, _, sender, message in coming
    ]
    if loop.tcp is not None:
        in_flight += [
            f"held by TCP from {name(source)}: {_message_text(message, name)}"
            for source, target, message in loop.tcp.held()
            if target == node_id
        ]
    if isinstance(loop, ReplayLoop) and loop.order is not None:
        in_flight += [
            f"held by the order from {name(sent.delivery.sender)} (nth: {sent.delivery.nth}): "
            + _message_text(sent.message, name)
            for sent in loop.order.pending()
            if sent.delivery.node == node_id
        ]
    return in_flight


def _message_text(message: Any, name: Names) -> str:
    if isinstance(message, Line):
        return message.text.decode(errors="replace").strip()
    return with_short_processes(value_text(message, name))


def in_words(loop: Rerun, node_id: NodeId, part: str, value: Any) -> Any:
    """A part of a node's state with the names of nodes in it."""
    return named(value, loop.setup.actors[node_id].kind.volatile.get(part), loop.setup.topology.name)


def on_disk(stored: Stored, *, unsynced: int) -> dict[str, Any]:
    """A short description of a disk's content."""
    return {
        "facts": msgspec.to_builtins(stored.facts, str_keys=False),
        "logs": {log: len(items) for log, items in stored.logs.items()},
        "snapshot": stored.snapshot is not None,
        "unsynced_records": unsynced,
    }


def text(one: Numbered, name: Names) -> str:
    """A line of the trace in words."""
    return f"#{one.number} {one.line.words(name)}"
