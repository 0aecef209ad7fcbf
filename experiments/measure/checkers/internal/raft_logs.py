"""The logs of Raft nodes as a checker reconstructs them, with a single shared copy of the committed entries.

The committed entries only grow. All but the most recent are spilled to a temporary file, so that memory stays bounded.
None is discarded: a node that comes back after an hour, or with an empty disk, is compared with them entry by entry. A
node's log is a prefix of the committed entries, followed by entries of its own.
"""

import struct
import tempfile
from collections.abc import Iterator
from typing import IO, NamedTuple

from splitbrain.actors.events.logs import EntryName

RECENT = 8_192  # committed entries that are held in memory, at least
BLOCK = 1_024  # entries that are read at once
BLOCKS = 4  # blocks that are cached
RECORD = struct.Struct("<qqqqii")


class Placed(NamedTuple):
    """An entry as first seen at an (index, term)."""

    entry: EntryName
    before: int  # the term of the entry before it, 0 at the start
    node: int


class Record(NamedTuple):
    """A committed entry."""

    entry: EntryName
    first_by: int  # the first node that reported it as committed
    placed: Placed | None  # how it was first seen at its index and term; None if another entry was first

    def packed(self) -> bytes:
        (term, process, serial), first_by, placed = self
        _, before, node = placed or (None, 0, -1)
        return RECORD.pack(term, process, serial, before, node, first_by)


def _unpacked(data: bytes) -> list[Record]:
    records = []
    for term, process, serial, before, node, first_by in RECORD.iter_unpack(data):
        entry = term, process, serial
        records.append(Record(entry, first_by, None if node < 0 else Placed(entry, before, node)))
    return records


class Committed:
    """The committed entries by position (index - 1), as they were first reported."""

    def __init__(self, recent: int = RECENT) -> None:
        self.length = 0  # the same as `len`, but faster on the hot path
        self._at_least = recent
        self._recent: list[Record] = []
        self._entries: list[EntryName] = []  # of `_recent`, to be compared all at once
        self._spilled = 0
        self._file: IO[bytes] | None = None
        self._blocks: dict[int, list[Record]] = {}

    def __len__(self) -> int:
        return self.length

    def __getitem__(self, position: int) -> Record:
        if position >= self._spilled:
            return self._recent[position - self._spilled]
        block = self._blocks.get(position // BLOCK)
        if block is None:
            block = self._read(position // BLOCK)
        return block[position % BLOCK]

    def first_at(self, index: int, term: int) -> Placed | None:
        """How the entry at an index was first seen, if it is of this term."""
        placed = self[index - 1].placed
        return placed if placed is not None and placed.entry[0] == term else None

    def entries(self, begin: int, end: int) -> list[EntryName]:
        """The entries at positions `begin` to `end`, exclusive."""
        if begin >= self._spilled:
            return self._entries[begin - self._spilled : end - self._spilled]
        return [self[position].entry for position in range(begin, end)]

    def append(self, record: Record) -> None:
        """Append the next committed entry."""
        self.length += 1
        self._recent.append(record)
        self._entries.append(record.entry)
        if len(self._recent) >= self._at_least + BLOCK:
            self._spill()

    def _spill(self) -> None:
        """Write a block to the file. Only full blocks are written, so a cached block never changes."""
        if self._file is None:
            self._file = tempfile.TemporaryFile(prefix="splitbrain-committed-")  # noqa: SIM115 - it lives as long as this
        self._file.seek(self._spilled * RECORD.size)
        self._file.write(b"".join(map(Record.packed, self._recent[:BLOCK])))
        del self._recent[:BLOCK], self._entries[:BLOCK]
        self._spilled += BLOCK

    def _read(self, number: int) -> list[Record]:
        assert self._file is not None, "what is not recent was spilled"
        while len(self._blocks) >= BLOCKS:
            del self._blocks[next(iter(self._blocks))]
        self._file.seek(number * BLOCK * RECORD.size)
        block = self._blocks[number] = _unpacked(self._file.read(BLOCK * RECORD.size))
        return block


class NodeLog:
    """One node's log: the first `shared` entries are the committed ones, the others are its own."""

    def __init__(self, committed: Committed, shared: int = 0) -> None:
        self.shared = shared
        self.own: list[EntryName] = []
        self._committed = committed

    def __len__(self) -> int:
        return self.shared + len(self.own)

    def __getitem__(self, position: int) -> EntryName:
        if position < self.shared:
            return self._committed[position].entry
        return self.own[position - self.shared]

    @property
    def last_term(self) -> int:
        """The term of the last entry, 0 in an empty log."""
        return self[len(self) - 1][0] if len(self) else 0

    def cut(self, length: int) -> None:
        """Truncate the log to this length."""
        del self.own[max(0, length - self.shared) :]
        self.shared = min(self.shared, length)

    def is_committed(self, length: int) -> bool:
        """Whether the log's own entries up to `length` equal the committed ones."""
        return self.own[: length - self.shared] == self._committed.entries(self.shared, length)

    def share(self, length: int, *, is_same: bool = False) -> None:
        """Share the own entries up to `length` that equal the committed ones. With `is_same`, all are known to."""
        until = length if is_same else next(self.differences(length), length)
        del self.own[: until - self.shared]
        self.shared = until

    def differences(self, length: int, begin: int = 0) -> Iterator[int]:
        """The positions from `begin` to `length` at which this log does not have the entry that was committed there."""
        for position in range(max(begin, self.shared), length):
            if position >= len(self) or self[position] != self._committed[position].entry:
                yield position

    def copy(self) -> NodeLog:
        """The log as it is now."""
        copied = NodeLog(self._committed, self.shared)
        copied.own = self.own.copy()
        return copied
