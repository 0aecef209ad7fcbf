"""A ping-pong load for calibration: two hosts send each other batches ("volleys") of messages ("balls").

Each host sends its volley once it has received all of the other's, so a volley is one frame and is handled in one turn
of the loop. A host's CPU time per volley is thus the cost of a turn, two frames and their messages.
"""

from typing import ClassVar

from splitbrain.actors.client import Command
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.settings import SECOND, Settings

SERVED_AT_NS = SECOND


class Ball(Message, frozen=True):
    """One message of a volley; `cargo` is its payload."""

    last: bool
    cargo: tuple[Command, ...]


def cargo_of(commands: int) -> tuple[Command, ...]:
    """A payload of this many commands, as a log's entries hold them."""
    return tuple(Command(number, number, "write", "k", number) for number in range(commands))


class Hit(Event, frozen=True):
    """A volley was sent."""

    number: int


class PlayerSettings(Settings, frozen=True):
    """The size of a player's volleys, whether it saves them, and whether it sends the first."""

    balls: int = 1  # messages per volley
    cargo: int = 0  # commands per message
    keeps: bool = False  # writes a record to its disk and an event to the journal for each volley
    serves: bool = False


class Player(Actor):
    """Exchanges volleys with its partner: node 0 with node 1, node 2 with node 3, and so on."""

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
