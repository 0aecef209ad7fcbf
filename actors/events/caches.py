"""Events of a cache's readers: whom they ask when a value is not fresh."""

from splitbrain.actors.message import Event


class Refill(Event, frozen=True):
    """A reader asks the database for a value, to put it in the place of another one in the cache."""

    key: str
    replaces: int  # that other one's version


class StaleAnswer(Event, frozen=True):
    """A reader takes a value whose lifetime is over."""

    key: str
