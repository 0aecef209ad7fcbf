"""Events of a store's disk."""

from splitbrain.actors.message import Event


class RowsWritten(Event, frozen=True):
    """Rows were added: their size, and the bytes written to disk for them."""

    row_bytes: int
    disk_bytes: int
