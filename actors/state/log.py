"""A replicated log in memory: entries numbered from 1, each with the term in which a leader made it.

Entries that a snapshot covers may be compacted away: the log then begins after `base`, the last of them.
"""

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import dataclass, field
from operator import attrgetter

from splitbrain.actors.client import Command
from splitbrain.actors.message import Message
from splitbrain.actors.state.configuration import Configuration


class LogId(Message, order=True, frozen=True):
    """The id of an entry. Ordered as Raft compares logs: the later term wins, then the larger index (§5.4.1)."""

    term: int
    index: int


BEFORE_FIRST = LogId(0, 0)


class Entry(Message, frozen=True):
    """One entry; its command is None for the empty entry with which a leader begins its term."""

    term: int
    command: Command | Configuration | None


@dataclass(slots=True)
class Log:
    """Entries start + 1..last_index. Out-of-range reads are a caller's bug, and raise IndexError."""

    entries: list[Entry] = field(default_factory=list)
    start: int = 0  # the index of the entry before the first one here; committed, and part of a snapshot
    start_term: int = 0
    last_index: int = 0  # start plus the number of entries; stored, since each message reads it several times

    def __post_init__(self) -> None:
        self.last_index = self.start + len(self.entries)

    @property
    def base(self) -> LogId:
        """The id of the last entry before the log."""
        return LogId(self.start_term, self.start)

    @property
    def last_id(self) -> LogId:
        return LogId(self.entries[-1].term if self.entries else self.start_term, self.last_index)

    def id_at(self, index: int) -> LogId:
        """The id of the entry at an index, from `base` on."""
        return LogId(self.term_at(index), index)

    def term_at(self, index: int) -> int:
        offset = index - self.start - 1
        if offset >= 0:
            return self.entries[offset].term
        if offset == -1:
            return self.start_term
        raise IndexError(f"log index {index}: entries count from {self.start + 1}")

    def __getitem__(self, index: int) -> Entry:
        offset = index - self.start - 1
        if offset < 0:
            raise IndexError(f"log index {index}: entries count from {self.start + 1}")
        return self.entries[offset]

    def after(self, index: int, most: int) -> tuple[Entry, ...]:
        """At most `most` entries after an index, which is not before `base`."""
        offset = index - self.start
        return tuple(self.entries[offset : offset + most])

    def holds(self, place: LogId) -> bool:
        """Whether this log has that entry, and so everything before it (the log matching property, §5.3)."""
        at, entries = place.index - self.start - 1, self.entries
        if at >= 0:
            return at < len(entries) and entries[at].term == place.term
        return at == -1 and place.term == self.start_term

    def first_conflict(self, after: int, entries: Sequence[Entry]) -> int | None:
        """The offset of the first of `entries` (which follow index `after`) that this log lacks; None if it has all."""
        stored = self.entries
        first = after - self.start
        for offset, entry in enumerate(entries):
            position = first + offset
            if position >= len(stored) or stored[position].term != entry.term:
                return offset
        return None

    def extend(self, entries: Sequence[Entry]) -> None:
        self.entries.extend(entries)
        self.last_index += len(entries)

    def cut(self, last: int) -> None:
        """Keep the entries up to this index, which is not before `base`."""
        del self.entries[last - self.start :]
        self.last_index = self.start + len(self.entries)

    def compact(self, index: int) -> int:
        """Drop the entries up to this index, which must be in the log; returns how many were dropped."""
        term, count = self.term_at(index), index - self.start
        del self.entries[:count]
        self.start, self.start_term = index, term
        return count

    def begin_behind(self, place: LogId) -> None:
        """Drop all entries; the log then begins after a snapshot that ends at this entry."""
        self.entries.clear()
        self.start, self.start_term = place.index, place.term
        self.last_index = place.index

    def start_of_term(self, index: int) -> int:
        """The index of the first entry here with the same term as the one at `index`."""
        term, offset = self.term_at(index), index - self.start - 1
        if offset <= 0:
            return index
        return self.start + 1 + bisect_left(self.entries, term, hi=offset, key=attrgetter("term"))  # terms only grow


ENTRY_BYTES = 32  # approximate size of an entry without key and value


def size_bytes(entry: Entry) -> int:
    """The approximate size of an entry, in memory and on the wire."""
    command = entry.command
    if type(command) is not Command:
        return ENTRY_BYTES
    value = command.value
    parts = value if isinstance(value, tuple) else (value,)
    return ENTRY_BYTES + len(command.key) + sum(len(part) if isinstance(part, str) else 8 for part in parts)
