"""Events of stores that stamp their writes."""

from splitbrain.actors.message import Event


class Stamped(Event, frozen=True):
    """A write was given its stamp."""

    time_ns: int  # the stamp's, since 1970
