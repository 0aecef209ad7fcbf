"""Events of a database's queries."""

from splitbrain.actors.message import Event


class SlowQuery(Event, frozen=True):
    """An entry of the slow query log. Source of its fields: the slow query log of MySQL."""

    function: str
    key: str
    took_ns: int
    locked_ns: int  # time waiting for the lock on its row
    read_ns: int  # time waiting for the disk
    rows: int  # rows examined
