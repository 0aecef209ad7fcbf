"""Events of members: a node's view of others' health, and its own place in the ring."""

from typing import Literal, TypeAlias

from splitbrain.actors.message import Event, NodeId

Health: TypeAlias = Literal["alive", "suspect", "dead"]
Place: TypeAlias = Literal["out", "joining", "normal", "leaving", "left"]

DEAD_OWNER = "{} is dead, and no other server has some of its keys"
"""The reason with which a ring refuses to remove the named server."""


class HealthChanged(Event, frozen=True):
    """The emitting node gives another node this health from now on."""

    node: NodeId
    health: Health
    incarnation: int


class PlaceChanged(Event, frozen=True):
    """The emitting node has this place in the ring from now on."""

    place: Place


class RemovalAccepted(Event, frozen=True):
    """The emitting node runs, and has an operator's command that removes or replaces it: it is not dead."""

    command: int


class RefusalWithdrawn(Event, frozen=True):
    """The emitting node had refused an operator's command by an outdated view of the ring. It is open again."""

    command: int
