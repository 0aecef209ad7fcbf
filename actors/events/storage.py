"""Events of a store's disk."""

from splitbrain.actors.message import Event


class RowsWritten(Event, frozen=True):
    """Rows were added, and what went to the disk for that."""

    row_bytes: int
    disk_bytes: int
