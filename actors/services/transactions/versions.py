"""Multi-version storage: a transaction can keep reading its snapshot while others commit."""

from bisect import bisect_left, insort
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from splitbrain.actors.message import Value

PRUNE_ABOVE = 8  # versions of one key; with more, the obsolete ones are dropped


class Version(NamedTuple):
    """A value, and the number of the commit that wrote it."""

    number: int
    value: Value  # None: the key was deleted


class Versions:
    """The committed versions of all keys. Commits are numbered from 1 on, in their order."""

    def __init__(self) -> None:
        self.by_key: dict[str, list[Version]] = {}
        self.keys: list[str] = []  # sorted, for ranges
        self.last = 0  # the number of the last commit

    def commit(self, writes: Mapping[str, Value] | Iterable[tuple[str, Value]], needed: int) -> int:
        """Add a transaction's writes. Returns: the number of the commit.

        Args:
            needed: the oldest commit that a transaction may still read at; versions superseded by then may be dropped.
        """
        self.last += 1
        for key, value in dict(writes).items():
            versions = self.by_key.get(key)
            if versions is None:
                versions = self.by_key[key] = []
                insort(self.keys, key)
            versions.append(Version(self.last, value))
            if len(versions) > PRUNE_ABOVE:
                hidden = sum(version.number <= needed for version in versions) - 1
                del versions[: max(0, hidden)]
        return self.last

    def at(self, key: str, number: int) -> Value:
        """A key's value as of the commit `number`; None if it had none."""
        for version in reversed(self.by_key.get(key, ())):
            if version.number <= number:
                return version.value
        return None

    def newest(self, key: str) -> int:
        """The number of the last commit that wrote a key; 0 if none did."""
        versions = self.by_key.get(key)
        return versions[-1].number if versions else 0

    def since(self, key: str, number: int) -> list[int]:
        """The commits after `number` that wrote a key."""
        return [version.number for version in self.by_key.get(key, ()) if version.number > number]

    def between(self, low: str, high: str) -> list[str]:
        """The keys ever written from `low` up to but not including `high`, in order."""
        return self.keys[bisect_left(self.keys, low) : bisect_left(self.keys, high)]
