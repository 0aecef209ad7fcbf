"""Actors that show what a fabric does to messages."""

from typing import Any, ClassVar

from support.fabrics.scenario import Run, simulate_plainly, small_setup

from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.settings import MS, Settings
from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric import ActorSpec


class Number(Message):
    """The n-th message of its sender on this link."""

    number: int


class Got(Event):
    """The emitting node received this number from this node, sent at that time of the sender's clock."""

    sender: NodeId
    number: int


class TalkerSettings(Settings):
    """Every `every_ns`, say the next number to everybody."""

    every_ns: int = 10 * MS


class Talker(Actor):
    """Numbers its messages; tells what it receives."""

    settings_type = TalkerSettings
    volatile: ClassVar = {"said": int}

    def __init__(self, node: Any, settings: TalkerSettings) -> None:
        super().__init__(node, settings)
        self.settings = settings
        self.said = 0

    def start(self) -> None:
        self.on_tick()

    def on_tick(self) -> None:
        self.node.set_timer("tick", self.settings.every_ns)
        self.said += 1
        for peer in self.node.peers:
            if peer != self.node.id:
                self.node.send(peer, Number(self.said))

    def on_number(self, sender: NodeId, message: Number) -> None:
        self.node.emit(Got(sender, message.number))

    handlers: ClassVar = {Number: on_number}
    timers: ClassVar = {"tick": on_tick}
    events: ClassVar = (Got,)


TALKER = ActorSpec(Talker, TalkerSettings())


def talk(servers: int = 3, director: Director | None = None, **setup: Any) -> Run:
    """Talkers alone."""
    return simulate_plainly(small_setup([TALKER] * servers, **setup), director)


def got(run: Run, source: NodeId, target: NodeId) -> list[tuple[int, int]]:
    """What `target` received from `source`, as (time, number)."""
    return [
        (entry.time_ns, entry.item.number)
        for entry in run.entries
        if entry.node == target and isinstance(entry.item, Got) and entry.item.sender == source
    ]
