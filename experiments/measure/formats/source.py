"""Opens a history from a file, a pipe or standard input, decompresses it, and converts it to UTF-8."""

import bz2
import codecs
import gzip
import json
import lzma
import re
import sys
import zlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, BinaryIO

from splitbrain.experiments.measure.formats.errors import HistoryError
from splitbrain.experiments.measure.formats.lines import chunks
from splitbrain.experiments.measure.formats.values import DEEPEST, TOO_DEEP

SEEN_BYTES = 1 << 16
FENCE = re.compile(rb"^[ \t]*(?:`{3,}|~{3,})[^`\n]*$", re.MULTILINE)
"""A line that opens or closes a block of code in Markdown."""
UNPACKED: dict[bytes, Callable[[Any], Any]] = {b"\x1f\x8b": gzip.open, b"BZh": bz2.open, b"\xfd7zXZ\x00": lzma.open}
FOREIGN = {
    b"PK\x03\x04": "a zip archive or a workbook; unpack it, or save the sheet as CSV",
    b"\x28\xb5\x2f\xfd": "packed by zstd; unpack it: zstdcat FILE | splitbrain check - --model MODEL",
    b"PAR1": "a Parquet file; write it as CSV or JSON Lines",
    b"JEPSEN": "Jepsen's binary store; check the history.edn beside it",
    b"SQLite format 3": "a SQLite database; write its table as CSV",
}
"""The first bytes of binary files -> a hint for the user."""


class Source:
    """A file whose head is buffered, so that the file itself need not be seekable."""

    def __init__(self, file: Any) -> None:
        self._file = file
        self._at = 0
        self.head = b""
        while len(self.head) < SEEN_BYTES and (data := file.read(SEEN_BYTES - len(self.head))):
            self.head += data

    def read(self, size: int = -1) -> bytes:
        """The next bytes; fewer than `size` at the end of the buffered head."""
        if self._at < len(self.head):
            end = len(self.head) if size < 0 else self._at + size
            data, self._at = self.head[self._at : end], min(end, len(self.head))
            return data if size >= 0 else data + bytes(self._file.read())
        return bytes(self._file.read(size))

    def seek(self, place: int) -> int:
        """Go to an offset in the head. Valid only while nothing beyond the head has been read."""
        self._at = place
        return place

    def leave_out(self, lines: int) -> None:
        """Blank out the first lines, so that all others keep their line numbers."""
        rest = self.head.split(b"\n", lines)[lines]
        self.head, self._at = b"\n" * lines + rest, 0


class _Recoded:
    """Transcodes a file from another encoding to UTF-8."""

    def __init__(self, file: Source, encoding: str) -> None:
        self._file = file
        self._decoder = codecs.getincrementaldecoder(encoding)()

    def read(self, size: int) -> bytes:
        while True:
            data = self._file.read(size)
            text = self._decoder.decode(data, final=not data)
            if text or not data:
                return text.encode()


class _Lines:
    """Converts lines that end with a carriage return alone to line feeds."""

    def __init__(self, file: Source) -> None:
        self._file = file

    def read(self, size: int) -> bytes:
        return self._file.read(size).replace(b"\r", b"\n")


class Unfenced:
    """A file with its Markdown code fences blanked out."""

    def __init__(self, file: Any) -> None:
        self._chunks = chunks(file)

    def read(self, _: int) -> bytes:
        """The next lines, however many bytes were requested."""
        return next((data for chunk in self._chunks if (data := FENCE.sub(b"", chunk.data))), b"")


@contextmanager
def opened(path: Path | BinaryIO) -> Iterator[Any]:
    """A history's text in UTF-8, without a byte-order mark. `-` is standard input.

    Raises: HistoryError if it is not text, is a truncated or damaged archive, or is nested too deeply; OSError.
    """
    is_stdin = str(path) == "-"
    file = sys.stdin.buffer if is_stdin else path.open("rb") if isinstance(path, Path) else path
    try:
        yield decoded(file)
    except (EOFError, zlib.error, lzma.LZMAError, gzip.BadGzipFile) as error:
        raise HistoryError(f"it is packed, and damaged or cut off: {error}") from error
    except RecursionError as error:  # a decoder accepted a value that is too deep to be compared or printed
        raise HistoryError(f"a value is {TOO_DEEP}") from error
    except UnicodeDecodeError as error:
        raise HistoryError(f"not {error.encoding}, though it begins as if it were: {error.reason}") from error
    finally:
        if not is_stdin:
            file.close()


def decoded(file: Any) -> Source:
    """The content of a file, decompressed and in UTF-8. Raises HistoryError for known binary formats."""
    source = Source(file)
    for _ in range(DEEPEST + 1):
        unpack = next((unpack for magic, unpack in UNPACKED.items() if source.head.startswith(magic)), None)
        if unpack is None:
            break
        source = Source(unpack(source))
    else:
        raise HistoryError(f"packed files are {TOO_DEEP}")
    for magic, hint in FOREIGN.items():
        if source.head.startswith(magic):
            raise HistoryError(hint)
    encoding = json.detect_encoding(source.head[:4])  # from the byte-order mark, or the pattern of zero bytes
    if encoding == "utf-8-sig":
        source.read(len(codecs.BOM_UTF8))
        return Source(source)
    if encoding != "utf-8":
        return Source(_Recoded(source, encoding))
    return Source(_Lines(source)) if b"\r" in source.head and b"\n" not in source.head else source
