"""Events of stores that stamp their writes."""

from splitbrain.actors.message import Event


class Stamped(Event, frozen=True):
    """A write was given its stamp."""

    time_ns: int  # the stamp's, since 1970
    monotonic_ns: int | None = None  # when, by the node's own clock: the event may wait for the disk
