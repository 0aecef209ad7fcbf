"""Events of databases with standbys."""

from splitbrain.actors.message import Event


class Promoted(Event, frozen=True):
    """The emitting server is the primary from now on; it has earlier primaries' entries up to `position`.

    Its own first entry, at the next position, is a no-op.
    """

    term: int
    position: int
    last_term: int = -1  # of the entry at that position; -1: not recorded
