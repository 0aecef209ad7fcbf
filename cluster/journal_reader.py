"""Reads journals, even while they are written. A partial value that a killed process left at the end is ignored."""

import struct
import zlib
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any, BinaryIO, NamedTuple

import msgspec

from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster.journal import FABRIC_EVENTS, Entry, Written
from splitbrain.cluster.journal_format import NEXT, Header

MAX_VALUE_BYTES = 64 * 1024 * 1024
A_MAP = 0x80  # the high bits of a small map in MessagePack: a header is a map, entries are an array
HEADER_BYTES = 128  # at most


class DamagedJournal(msgspec.DecodeError):
    """A journal was changed after it was written. Its arguments are the file and what is wrong."""


def event_union(events: Iterable[type[Event]]) -> Any:
    """The union of all event types that a journal can hold: `events` and FABRIC_EVENTS."""
    union: Any = None
    for kind in dict.fromkeys((*events, *FABRIC_EVENTS)):
        union = kind if union is None else union | kind
    return union


def read_journal(path: Path, events: tuple[type[Event], ...]) -> Iterator[Entry]:
    """The entries of one journal file, in the order of writing, up to the last complete flush.

    Args:
        events: the types that the run's actors emit; FABRIC_EVENTS are always included.

    Raises: DamagedJournal; msgspec.DecodeError if it holds an event of an unknown type.
    """
    new = tuple.__new__  # faster than Entry(...), and there are millions of entries
    return (new(Entry, entry) for written in read_flushes(path, events) for entry in written)


def read_flushes(
    path: Path, events: tuple[type[Event], ...], *, may_grow: Callable[[], bool] = lambda: False
) -> Iterator[list[Written]]:
    """Like `read_journal`, but yields one list of entries per flush.

    Args:
        may_grow: called at the end of the file. Waits a moment, and returns False once all has been written.
    """
    kinds: Any = event_union(events)
    decode = msgspec.msgpack.Decoder(list[tuple[int, NodeId, kinds]]).decode
    for origin_ns, value in _lists(path, may_grow):
        written = decode(value)
        yield [(time_ns - origin_ns, node, item) for time_ns, node, item in written] if origin_ns else written


def _lists(path: Path, may_grow: Callable[[], bool]) -> Iterator[tuple[int, bytes]]:
    """Each list of entries, encoded, with its host's origin. Raises DamagedJournal."""
    decode_header = msgspec.msgpack.Decoder(Header).decode
    header: Header | None = None
    size = crc = header_crc = 0  # of the next list; a size of 0: none is announced
    has_sizes = False
    with path.open("rb") as file, path.open("rb") as contents:
        for length in _value_sizes(_GrowingFile(file, may_grow)):
            value = contents.read(length)
            if size and (length, zlib.crc32(value, header_crc)) != (size, crc):
                raise DamagedJournal(path, f"the entries at byte {contents.tell() - length} fail their checksum")
            if header is not None and (size or (not has_sizes and value[0] & 0xF0 != A_MAP)):
                size = 0
                yield header.origin_ns, value
                continue
            try:  # a host that Ray restarted begins again, with another origin
                header = decode_header(value)
                has_sizes = has_sizes or header.next is not None
                if header.next:
                    (size, crc), header_crc = NEXT.unpack(header.next), zlib.crc32(value[: -NEXT.size])
            except (msgspec.DecodeError, UnicodeDecodeError, struct.error) as error:
                raise DamagedJournal(path, f"there is no header at byte {contents.tell() - length}") from error
        unread = file.tell() - contents.tell()
        if (has_sizes or header is None) and unread >= (size or HEADER_BYTES):  # a kill leaves less than a value
            raise DamagedJournal(path, f"it can't be read from byte {contents.tell()} on")


class _GrowingFile(NamedTuple):
    """A file that another process may still append to."""

    file: BinaryIO
    may_grow: Callable[[], bool]

    def read(self, size: int) -> bytes:
        while not (data := self.file.read(size)):
            if not self.may_grow():
                return self.file.read(size)  # what was written meanwhile
        return data


def _value_sizes(file: _GrowingFile) -> Iterator[int]:
    """The size of each value, up to the end or to the first that a killed process left broken."""
    import msgpack  # lazy: a short simulated run reads no journal

    values = msgpack.Unpacker(file, max_buffer_size=MAX_VALUE_BYTES)
    end = 0
    while True:
        try:
            values.skip()
        except msgpack.OutOfData, msgpack.FormatError, msgpack.StackError, ValueError:
            return
        begin, end = end, values.tell()
        yield end - begin
