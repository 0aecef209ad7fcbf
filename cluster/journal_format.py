"""The format of a journal on disk.

A journal file is a stream of MessagePack values: a header, then lists of entries, one list a flush. Before each list is
another header with the list's size and checksum. `journal_reader` reads it.
"""

import errno
from struct import Struct
from typing import BinaryIO

import msgspec

FORMAT = 1


class Header(msgspec.Struct, frozen=True, kw_only=True):
    """The first value of a journal file, and the value before each list."""

    format: int = FORMAT
    host: str
    origin_ns: int  # this host's monotonic clock at the start of the run
    next: bytes | None = None  # see NEXT; empty in the first header; None: the journal has no sizes and checksums


NEXT = Struct(">II")
"""The last bytes of a header before a list: the list's size, and the CRC-32 of the rest of the header and the list."""


def write_whole(file: BinaryIO, data: bytes) -> None:
    """Write all of `data`, or raise OSError. A full disk may accept only a part, and nothing may follow that part."""
    written = file.write(data)
    if written < len(data):
        raise OSError(errno.ENOSPC, f"no space left on the disk of {file.name}")
