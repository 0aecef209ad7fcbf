"""Decompresses a file up to its last byte.

A file may hold several streams, as `cat a.xz b.xz` and parallel compressors make. `lzma.open` and `bz2.open` take a
later stream that is damaged, or that follows padding, for the end of the file, which would hide a part of a history.
"""

import bz2
import gzip
import io
import lzma
from collections.abc import Callable
from functools import partial
from typing import Any, TypeAlias

from splitbrain.experiments.measure.formats.errors import HistoryError

BLOCK_BYTES = 1 << 16

Decompressor: TypeAlias = bz2.BZ2Decompressor | lzma.LZMADecompressor


class Streams:
    """The content of all streams of a file. As in `gzip.open`, zero bytes may follow a stream, but nothing else."""

    def __init__(self, new_decompressor: Callable[[], Decompressor], file: io.Reader[bytes]) -> None:
        self._new_decompressor, self._file = new_decompressor, file
        self._decompressor = new_decompressor()

    def read(self, size: int = BLOCK_BYTES, /) -> bytes:
        """Up to `size` bytes, and none only at the end. Raises HistoryError, and the file's OSError."""
        while (compressed := self._next_input()) is not None:
            try:
                content = self._decompressor.decompress(compressed, size)
            except (OSError, lzma.LZMAError) as error:  # bz2 has no exception of its own
                raise damaged(error) from error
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
            raise damaged("it ends in the middle of a stream")
        return block


def damaged(reason: object) -> HistoryError:
    """The error for a compressed file that can't be read to its end."""
    return HistoryError(f"it is packed, and damaged or cut off: {reason}")


READERS: dict[bytes, Callable[[Any], Any]] = {
    b"\x1f\x8b": gzip.open,
    b"BZh": partial(Streams, bz2.BZ2Decompressor),
    b"\xfd7zXZ\x00": partial(Streams, partial(lzma.LZMADecompressor, lzma.FORMAT_XZ)),
}
"""The first bytes of a compressed file -> a function that takes the file, and returns a reader of its content."""
