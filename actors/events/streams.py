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


class Lagged(Event, frozen=True):
    """A consumer has committed its offset in a partition, and its lag has changed."""

    group: str
    partition: int
    records: int  # the lag


class Missed(Event, frozen=True):
    """The records that a consumer was to read next were removed from the log, so it continues at another offset."""

    group: str
    partition: int
    records: int  # offsets that it skips; 0 if it goes back


class Drained(Event, frozen=True):
    """A receive has waited in vain at a queue that holds no message, not even a hidden one."""
