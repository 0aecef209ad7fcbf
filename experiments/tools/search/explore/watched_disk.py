"""The disk of a node that is explored."""

from collections.abc import Sequence
from typing import Any

from splitbrain.cluster.models.disk import Disk, Record


class WatchedDisk(Disk):
    """Counts the writes that were durable at once. In a timed run each takes time."""

    writes = 0

    def add(self, log: str, items: Sequence[Any]) -> None:
        self.writes += 1
        super().add(log, items)

    def put(self, facts: dict[str, Any]) -> None:
        self.writes += 1
        super().put(facts)

    def write_at_once(self, record: Record) -> None:
        self.writes += 1
        super().write_at_once(record)
