"""Standard streams that outlive their terminal: once that is closed, each write to it fails with EIO.

The error may come before SIGHUP or without it, and in any thread, so no signal handler could prevent it.
"""

import errno
import io
from typing import Any, TextIO


class _Terminal(io.FileIO):
    """A terminal that discards what is written once it is closed."""

    def write(self, data: Any, /) -> int:
        try:
            return super().write(data)
        except OSError as error:
            if error.errno != errno.EIO:
                raise
            return len(data)


def outliving_terminal(stream: TextIO) -> TextIO:
    """A replacement for a standard stream on a terminal. Any other stays as it is: in a file, EIO means lost data."""
    if not isinstance(stream, io.TextIOWrapper) or not stream.isatty():
        return stream
    buffer = io.BufferedWriter(_Terminal(stream.fileno(), "w", closefd=False))
    return io.TextIOWrapper(buffer, stream.encoding, stream.errors, line_buffering=True)
