"""Messages whose turns and frames can be counted: two hosts play volleys of so many balls to and fro.

Each host sends its volley once it has all balls of the other's, so a volley is one frame and is handled in one
turn. A host's CPU time divided by its volleys is thus the cost of a turn, two frames and their messages.
"""

from typing import ClassVar

from splitbrain.actors.client import Command
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.settings import SECOND, Settings

SERVED_AT_NS = SECOND


class Ball(Message, frozen=True):
    """One of a volley."""

    last: bool
    cargo: tuple[Command, ...]


def cargo_of(commands: int) -> tuple[Command, ...]:
    """So many commands, as a log's entries hold them."""
    return tuple(Command(number, number, "write", "k", number) for number in range(commands))


class Hit(Event, frozen=True):
    """A volley was sent."""

    number: int


class PlayerSettings(Settings, frozen=True):
    """How a player hits."""

    balls: int = 1  # at a time
    cargo: int = 0  # commands that each ball carries
    keeps: bool = False  # writes each volley down, to its disk and to the journal
    serves: bool = False


class Player(Actor):
    """Plays with the node beside it."""

    settings_type = PlayerSettings

    def __init__(self, node: Node, settings: PlayerSettings) -> None:
        super().__init__(node, settings)
        self.settings = settings
        self.other: NodeId = node.id ^ 1
        cargo = cargo_of(settings.cargo)
        self.volley = tuple(Ball(number == settings.balls, cargo) for number in range(1, settings.balls + 1))
        self.hits = 0

    def start(self) -> None:
        if self.settings.serves:
            self.node.set_timer("serve", SERVED_AT_NS)

    def hit(self) -> None:
        """Send a volley."""
        self.hits += 1
        if self.settings.keeps:
            self.node.save(hits=self.hits)
            self.node.emit(Hit(self.hits))
        for ball in self.volley:
            self.node.send(self.other, ball)

    def on_ball(self, _: NodeId, ball: Ball) -> None:
        if ball.last:
            self.hit()

    handlers: ClassVar = {Ball: on_ball}
    timers: ClassVar = {"serve": hit}
    events: ClassVar = (Hit,)
