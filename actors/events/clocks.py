"""Events of stores that timestamp their writes."""

from splitbrain.actors.message import Event


class Stamped(Event, frozen=True):
    """A write was assigned its timestamp."""

    time_ns: int  # the timestamp, since 1970
    monotonic_ns: int | None = None  # the node's clock at that moment: the event may wait for the disk
