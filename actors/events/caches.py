"""Events of a cache's readers: what they do when a value is not fresh."""

from splitbrain.actors.message import Event

DROPPED = 1 << 62
"""After the value or the lease with number n is dropped, the key's version is -(DROPPED + n)."""


class Refill(Event, frozen=True):
    """A reader queries the database for a value, to replace the one in the cache."""

    key: str
    replaces: int  # the version of the cached value


class StaleAnswer(Event, frozen=True):
    """A reader uses an expired value."""

    key: str
    request: tuple[int, int] | None = None  # the process and serial of the request, which its copies share
