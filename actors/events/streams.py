"""Events of consumers that read a log together, or a queue."""

from splitbrain.actors.message import Event


class Rebalanced(Event, frozen=True):
    """A member joined or left a group, and the group's partitions are reassigned."""

    group: str
    generation: int
    members: int


class Evicted(Event, frozen=True):
    """A consumer was removed from its group: it was silent, or did not poll in time."""

    group: str
    member: str
    why: str  # silent, slow


class GroupsRestored(Event, frozen=True):
    """A new coordinator leader has loaded its groups. Later generations of earlier leaders were never committed."""

    generations: tuple[tuple[str, int], ...]  # by group


class HighWatermark(Event, frozen=True):
    """A broker has become the leader of a partition, or has advanced its high watermark."""

    partition: int
    epoch: int
    high: int  # a new leader may not know yet all that is committed
    end: int  # of its log


class Lagged(Event, frozen=True):
    """A consumer's position in a partition has changed: it has processed all records before `offset`."""

    group: str
    partition: int
    records: int  # from there to the high watermark at its last fetch; the metric `lag` uses the leader's
    log: str = ""
    generation: int = 0  # the generation in which it was assigned the partition
    offset: int = -1  # -1: not recorded


class Missed(Event, frozen=True):
    """The records that a consumer was to read next were removed from the log, so it continues at another offset."""

    group: str
    partition: int
    records: int  # offsets that it skips; 0 if it goes back
    log: str = ""
    offset: int = -1  # where it continues; -1: not recorded


class Drained(Event, frozen=True):
    """A receive has timed out at a queue that holds no message, not even an invisible one."""
