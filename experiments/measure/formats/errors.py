"""Errors in a history from a file."""

from collections.abc import Callable

NOT_UTF8 = "not UTF-8: convert it, as with iconv -f WINDOWS-1252 -t UTF-8 FILE"


class HistoryError(Exception):
    """A history can't be read, or contradicts itself. The error gives the line, the problem and any remedy."""

    def __init__(self, message: str, *, line: int | None = None) -> None:
        super().__init__(message)
        self.message = message
        self.line = line  # counted from 1; None if the error concerns the whole file

    def at(self, file: str) -> str:
        """The error as editors and compilers write it: `file:line: message`."""
        return f"{file}:{self.line}: {self.message}" if self.line is not None else f"{file}: {self.message}"


def skip_or_raise(error: HistoryError, skip: Callable[[HistoryError], None] | None) -> None:
    """Pass the error of an invalid line to `skip`, or raise it if `skip` is None."""
    if skip is None:
        raise error
    skip(error)
