"""Opens a history from a file, a pipe or standard input, decompresses it, and decodes it."""

import io
import json
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO, cast

from splitbrain.experiments.measure.formats.compressed import DAMAGE, READERS
from splitbrain.experiments.measure.formats.errors import HistoryError
from splitbrain.experiments.measure.formats.lines import KEEP_BYTES, chunks
from splitbrain.experiments.measure.formats.values import DEEPEST, TOO_DEEP

HEAD_LENGTH = 1 << 16
FENCE = re.compile(r"^[ \t]*(?:`{3,}|~{3,})[^`\n]*$", re.MULTILINE)
"""A line that opens or closes a block of code in Markdown."""
FOREIGN = {
    b"PK\x03\x04": "a zip archive or a workbook; unpack it, or save the sheet as CSV",
    b"\x28\xb5\x2f\xfd": "packed by zstd; unpack it: zstdcat FILE | splitbrain check - --model MODEL",
    b"PAR1": "a Parquet file; write it as CSV or JSON Lines",
    b"JEPSEN": "Jepsen's binary store; check the history.edn beside it",
    b"SQLite format 3": "a SQLite database; write its table as CSV",
}
"""The first bytes of binary files -> a hint for the user."""


class Source[Data: (bytes, str)](io.IOBase):
    """A file whose head can be looked at before it is read, so that the file itself need not be seekable."""

    def __init__(self, file: io.Reader[Data]) -> None:
        self._file: io.Reader[Data] = file
        self.head: Data = file.read(HEAD_LENGTH)  # what `read` returns next
        while self.head and len(self.head) < HEAD_LENGTH and (more := file.read(HEAD_LENGTH - len(self.head))):
            self.head += more

    def readable(self) -> bool:
        return True

    def read(self, size: int = HEAD_LENGTH, /) -> Data:
        """The next bytes or characters; fewer than `size` at the end of the head."""
        if not self.head:
            return self._file.read(size)
        data, self.head = self.head[:size], self.head[size:]
        return data


def leave_out(source: Source[str], lines: int) -> None:
    """Blank out the first lines, so that all others keep their line numbers."""
    source.head = "\n" * lines + source.head.split("\n", lines)[lines]


class Unfenced:
    """A file with its Markdown code fences blanked out."""

    def __init__(self, file: io.Reader[str]) -> None:
        self._texts = (FENCE.sub("", chunk.data.decode(errors=KEEP_BYTES)) for chunk in chunks(file))

    def read(self, _: int = -1, /) -> str:
        """The next lines, however many characters were requested."""
        return next(filter(None, self._texts), "")


@contextmanager
def opened(path: Path | BinaryIO) -> Iterator[Source[str]]:
    """A history's text, without a byte-order mark, and with line feeds as its line ends. `-` is standard input.

    Raises: HistoryError if it is not text, is a truncated or damaged archive, or is nested too deeply; OSError.
    """
    is_stdin = str(path) == "-"
    file = sys.stdin.buffer if is_stdin else path.open("rb") if isinstance(path, Path) else path
    try:
        yield decoded(file)
    except DAMAGE as error:
        raise HistoryError(f"it is packed, and damaged or cut off: {error}") from error
    except RecursionError as error:  # a decoder accepted a value that is too deep to be compared or printed
        raise HistoryError(f"a value is {TOO_DEEP}") from error
    except UnicodeDecodeError as error:
        raise HistoryError(f"not {error.encoding}, though it begins as if it were: {error.reason}") from error
    finally:
        if not is_stdin:
            file.close()


def decoded(file: BinaryIO) -> Source[str]:
    """The text of a file, decompressed. Raises HistoryError for known binary formats."""
    source = Source(file)
    for _ in range(DEEPEST + 1):
        unpack = next((unpack for magic, unpack in READERS.items() if source.head.startswith(magic)), None)
        if unpack is None:
            break
        source = Source(unpack(source))
    else:
        raise HistoryError(f"packed files are {TOO_DEEP}")
    for magic, hint in FOREIGN.items():
        if source.head.startswith(magic):
            raise HistoryError(hint)
    encoding = json.detect_encoding(source.head[:4])  # from the byte-order mark, or the pattern of zero bytes
    errors = KEEP_BYTES if encoding.startswith("utf-8") else "strict"
    text = Source(io.TextIOWrapper(cast(BinaryIO, source), encoding, errors))
    text.head = text.head.lstrip("\ufeff")  # a file that was converted with its mark has two
    return text
