"""Events of servers that detect hot keys."""

from splitbrain.actors.message import Event


class FoundHot(Event, frozen=True):
    """A server has found a hot key."""

    key: str
