"""Writes that wait for no sync. The fabrics' nodes offer them in addition to `Node`."""

from collections.abc import Sequence
from typing import Any, Protocol


class PageCache(Protocol):
    """The operating system's cache of a node's logs: a `kill` keeps it, and a crash keeps only a random prefix.

    A crash keeps none of it if the actor's class sets `_has_writeback` to False, because it syncs before the kernel
    would write the pages back.

    Other writes overtake the cached ones, so call `sync` before changing the same log in another way.
    """

    def append_unsynced(self, log: str, items: Sequence[Any]) -> None:
        """Add items to the end of a log, without holding back messages. On a disk that refuses writes it syncs."""

    def sync(self) -> None:
        """Sync the cached items. Later messages wait for that, as after `save`."""
