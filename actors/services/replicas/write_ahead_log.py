"""The write-ahead log that a primary writes first, and ships to its standbys.

A position counts entries: the log up to position 3 is its first three. Each primary begins a new term, so that two logs
are the same up to a position if their entries there have the same term.
"""

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from operator import attrgetter
from typing import NamedTuple

from splitbrain.actors.message import Message, Value

NOBODY = -1  # the process of a no-op entry
TERM = attrgetter("term")


class Entry(Message, frozen=True):
    """One write, with the id of its request. A primary's first entry is a no-op without process and key."""

    term: int  # of the primary that wrote it
    process: int
    serial: int
    key: str
    value: Value


class LastWrite(NamedTuple):
    """The last write of a process: its serial, and its position in the log."""

    serial: int
    position: int


class WriteAheadLog:
    """The log of one server in memory; its caller makes the same changes on disk."""

    def __init__(self, entries: Iterable[Entry] = ()) -> None:
        self.entries: list[Entry] = []
        self.requests: dict[int, LastWrite] = {}  # process -> its last write
        self.add(entries)

    @property
    def end(self) -> int:
        """How many entries there are."""
        return len(self.entries)

    def add(self, entries: Iterable[Entry]) -> None:
        """Append entries."""
        for entry in entries:
            self.entries.append(entry)
            if entry.process != NOBODY:
                self.requests[entry.process] = LastWrite(entry.serial, len(self.entries))

    def cut(self, position: int) -> None:
        """Drop all entries after a position."""
        kept, self.entries, self.requests = self.entries[:position], [], {}
        self.add(kept)

    def term_at(self, position: int) -> int:
        """The term of the entry at a position; 0 at position 0."""
        return self.entries[position - 1].term if position else 0

    def until(self, term: int) -> int:
        """The position of the last entry of `term` or an earlier term; 0 if there is none."""
        return bisect_right(self.entries, term, key=TERM)

    def has(self, position: int, term: int) -> bool:
        """Whether this log has an entry of `term` at `position`, and so matches another such log up to there."""
        return position <= self.end and self.term_at(position) == term

    def known(self, after: int, entries: Sequence[Entry]) -> int:
        """How many of `entries`, which follow the position `after`, this log already has."""
        local = self.entries[after : after + len(entries)]
        mismatches = (
            index for index, entry in enumerate(entries) if index >= len(local) or local[index].term != entry.term
        )
        return next(mismatches, len(entries))
