"""Events of transactions over several services."""

from splitbrain.actors.message import Event


class Promised(Event, frozen=True):
    """A participant has prepared, can no longer abort by itself, and waits for the coordinator's decision."""

    transaction: str


class Decided(Event, frozen=True):
    """A participant has learned the coordinator's decision."""

    transaction: str
    committed: bool


class TakenBack(Event, frozen=True):
    """A completed step of a saga was compensated."""

    step: str


class OrderKept(Event, frozen=True):
    """An order is on disk, and its event is to be published to other services."""

    key: str


class EventTaken(Event, frozen=True):
    """The event of an order has taken effect at another service."""

    key: str
