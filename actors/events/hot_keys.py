"""Events of servers that detect hot keys."""

from splitbrain.actors.message import Event


class FoundHot(Event, frozen=True):
    """A server has found a key that has more than its share of the requests."""

    key: str
