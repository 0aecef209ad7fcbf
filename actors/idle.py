"""Finds table entries that have not changed for a while, so that a service can drop them."""

from collections.abc import Mapping
from typing import Generic, TypeVar

Key = TypeVar("Key")
Entry = TypeVar("Entry")


class Idle(Generic[Key, Entry]):
    """Compares a table with an earlier copy of it to find unchanged entries, so entries need no timestamps."""

    def __init__(self, after_ns: int) -> None:
        self.after_ns = after_ns
        self.next_ns: int | None = None  # when to compare again
        self.before: dict[Key, Entry] = {}  # the table at the last comparison

    def found(self, table: Mapping[Key, Entry], now_ns: int) -> list[Key]:
        """The keys whose entries have been unchanged for at least `after_ns`, and at most twice that.

        Args:
            now_ns: the time on a monotonic clock.
        """
        if self.next_ns is not None and now_ns < self.next_ns:
            return []
        unchanged = [key for key, entry in self.before.items() if table.get(key) == entry]
        self.before, self.next_ns = dict(table), now_ns + self.after_ns
        return unchanged
