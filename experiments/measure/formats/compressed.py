"""Decompresses a file up to its last byte.

A file may hold several streams, as `cat a.xz b.xz` and parallel compressors make. `lzma.open` and `bz2.open` take a
later stream that is damaged, or that follows padding, for the end of the file, which would hide a part of a history.
"""

import bz2
import gzip
import io
import lzma
import zlib
from collections.abc import Callable
from functools import partial
from typing import Any, TypeAlias

BLOCK_BYTES = 1 << 16

Decompressor: TypeAlias = bz2.BZ2Decompressor | lzma.LZMADecompressor


class DamagedStream(Exception):
    """A stream can't be decompressed. It is no HistoryError, which a lenient reader would skip."""


DAMAGE = (DamagedStream, EOFError, zlib.error, gzip.BadGzipFile)
"""What the readers raise for a file that is damaged or cut off."""


class Streams:
    """The content of all streams of a file. As in `gzip.open`, zero bytes may follow a stream, but nothing else."""

    def __init__(self, new_decompressor: Callable[[], Decompressor], file: io.Reader[bytes]) -> None:
        self._new_decompressor, self._file = new_decompressor, file
        self._decompressor = new_decompressor()

    def read(self, size: int = BLOCK_BYTES, /) -> bytes:
        """Up to `size` bytes, and none only at the end. Raises DamagedStream, and the file's OSError."""
        while size and (compressed := self._next_input()) is not None:
            try:
                content = self._decompressor.decompress(compressed, size)
            except (OSError, lzma.LZMAError) as error:  # bz2 has no exception of its own
                raise DamagedStream(error) from error
            if content:
                return content
        return b""

    def _next_input(self) -> bytes | None:
        """The bytes to decompress next, for which a new stream may begin. None at the end of the file."""
        if self._decompressor.eof:
            block = self._decompressor.unused_data
            while not (start := block.lstrip(b"\0")):
                if not (block := self._file.read(BLOCK_BYTES)):
                    return None
            self._decompressor = self._new_decompressor()
            return start
        if not self._decompressor.needs_input:
            return b""
        if not (block := self._file.read(BLOCK_BYTES)):
            raise DamagedStream("it ends in the middle of a stream")
        return block


READERS: dict[bytes, Callable[[Any], Any]] = {
    b"\x1f\x8b": gzip.open,
    b"BZh": partial(Streams, bz2.BZ2Decompressor),
    b"\xfd7zXZ\x00": partial(Streams, partial(lzma.LZMADecompressor, lzma.FORMAT_XZ)),
}
"""The first bytes of a compressed file -> a function that takes the file, and returns a reader of its content."""
