"""Events of databases with standbys."""

from splitbrain.actors.message import Event


class Promoted(Event, frozen=True):
    """The emitting server is the primary from now on; its log holds earlier primaries' up to this position."""

    term: int
    position: int
