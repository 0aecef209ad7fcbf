"""One actor alone: a node that only records what is asked of it."""

from collections.abc import Sequence
from random import Random
from typing import Any

from support.fabrics.scenario import REGION

from splitbrain.actors.client import Command
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.meters import Meters
from splitbrain.actors.node import Actor, Stored, hook_of


class FakeNode(Meters):
    """A `Node` that carries nothing out: it records what its actor asked for, in order."""

    def __init__(self, node_id: NodeId = 0, *, servers: int = 3, clients: int = 0, disk: Stored | None = None) -> None:
        self.id = node_id
        self.incarnation = 0
        self.version = 0
        self.peers = range(servers)
        self.services: dict[str, Sequence[NodeId]] = {"n": self.peers}
        self.regions = (REGION,) * (servers + clients)
        self.clock_ns = 0
        self.failing: set[str] = set()  # named points of the code
        self.disk = disk or Stored()
        self.asked: list[tuple[Any, ...]] = []  # ("send", to, message), ("save", facts), ...
        self.timers: dict[str, int] = {}

    def now_ns(self) -> int:
        return self.clock_ns

    def monotonic_ns(self) -> int:
        return self.clock_ns

    def random(self, name: str) -> Random:
        return Random(name)

    def send(self, to: NodeId, message: Message) -> None:
        self.asked.append(("send", to, message))

    def send_unsaved(self, to: NodeId, message: Message) -> None:
        self.asked.append(("send unsaved", to, message))

    def set_timer(self, name: str, after_ns: int, value: Any = None) -> None:
        self.timers[name if value is None else f"{name} {value}"] = self.clock_ns + after_ns

    def cancel_timer(self, name: str) -> None:
        self.timers.pop(name, None)

    def save(self, **facts: Any) -> None:
        self.asked.append(("save", facts))

    def append(self, log: str, items: Sequence[Any]) -> None:
        self.asked.append(("append", log, tuple(items)))

    def append_unsynced(self, log: str, items: Sequence[Any]) -> None:
        self.asked.append(("append unsynced", log, tuple(items)))

    def sync(self) -> None:
        self.asked.append(("sync",))

    def reconnect(self, to: NodeId) -> None:
        self.asked.append(("reconnect", to))

    def cut(self, log: str, length: int) -> None:
        self.asked.append(("cut", log, length))

    def snapshot(self, state: Any, *, log: str, drop: int) -> None:
        self.asked.append(("snapshot", state, log, drop))

    def load(self) -> Stored:
        return self.disk

    def fails(self, point: str) -> bool:
        return point in self.failing

    def emit(self, event: Event) -> None:
        self.asked.append(("emit", event))

    # what a test asks

    def sent(self, kind: type[Message] = Message) -> list[tuple[NodeId, Any]]:
        """What was sent since the last `forget`, as (receiver, message)."""
        return [
            (what[1], what[2])
            for what in self.asked
            if what[0] in ("send", "send unsaved") and isinstance(what[2], kind)
        ]

    def saved(self) -> dict[str, Any]:
        """The facts that were saved since the last `forget`, the latest of each name."""
        return {name: value for what in self.asked if what[0] == "save" for name, value in what[1].items()}

    def stored(self) -> list[tuple[Any, ...]]:
        """What was asked of the disk since the last `forget`."""
        return [what for what in self.asked if what[0] in ("save", "append", "cut", "snapshot")]

    def emitted(self, kind: type[Event] = Event) -> list[Any]:
        return [what[1] for what in self.asked if what[0] == "emit" and isinstance(what[1], kind)]

    def forget(self) -> None:
        self.asked.clear()

    def fire(self, actor: Actor, name: str) -> None:
        """Let a timer go off at its time, as a loop does."""
        self.clock_ns = max(self.clock_ns, self.timers.pop(name))
        actor.timers[name](actor)


def tell(actor: Actor, sender: NodeId, message: Message) -> None:
    """Hand one message to an actor, which must hold its invariants afterwards."""
    actor.handlers[type(message)](actor, sender, message)
    hook_of(actor, "check")()


def command(process: int, serial: int = 1, function: str = "write", key: str = "k1", value: Any = 0) -> Command:
    return Command(process, serial, function, key, value)
