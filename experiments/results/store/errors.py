"""The errors of a store."""

import errno
import os
import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path

import msgspec

OF_BAD_VALUES = (LookupError, ValueError, TypeError, ArithmeticError, msgspec.MsgspecError)
_unverified: ContextVar[list[Path] | None] = ContextVar("unverified", default=None)


class StoreError(Exception):
    """A run, group or folder is missing, or can't be read or written. The message says which, and what exists."""


class DamagedRun(StoreError):
    """A file of a run has changed or gone missing since the run wrote it."""

    def __init__(self, file: Path, reason: str) -> None:
        super().__init__(file, reason)  # so that it can be pickled
        self.file, self.reason = file, reason

    def __str__(self) -> str:
        return (
            f"{self.file} is damaged: {self.reason}; "
            "copy the run again from its source, or remove it with `splitbrain rm` and repeat it"
        )


@contextmanager
def as_store_error(problem: str) -> Iterator[None]:
    """Turn an OSError into a StoreError: the problem, such as "runs can't be read", and the system's reason."""
    try:
        yield
    except OSError as error:
        raise StoreError(f"{problem}: {error.strerror or error}") from error


def note_unverified(folder: Path) -> None:
    """Record that a run without checksums was opened; see `suspecting_damage`."""
    if (folders := _unverified.get()) is not None:
        folders.append(folder)


@contextmanager
def suspecting_damage() -> Iterator[None]:
    """Turn an error that a corrupt value could cause into a StoreError, if the block opened a run without checksums.

    Damage to such a run may pass all checks and then fail anywhere. So may a bug, and the message names both causes.
    """
    folders: list[Path] = []
    token = _unverified.set(folders)
    try:
        yield
    except Exception as error:
        is_resource_error = is_out_of_memory(error) or os.strerror(errno.ENOSPC) in str(error)
        is_duckdb_error = "duckdb" in type(error).__module__ and not is_resource_error
        if not folders or not (isinstance(error, OF_BAD_VALUES) or is_duckdb_error):
            raise
        others = f" (or another of {count} runs)" if (count := len(set(folders))) > 1 else ""
        frame = traceback.extract_tb(error.__traceback__)[-1]
        raise StoreError(
            f"{folders[-1]}{others} is damaged, or this is a bug: {type(error).__name__} in "
            f"{frame.filename}:{frame.lineno}: {' '.join(str(error).split())}; "
            "the run has no checksums, so compare it with its source"
        ) from error
    finally:
        _unverified.reset(token)


def is_interrupt(error: BaseException) -> bool:
    """Whether Ctrl-C has caused an error. DuckDB raises its own in place of KeyboardInterrupt."""
    is_of_query = isinstance(error, RuntimeError) and str(error) == "Query interrupted"
    return is_of_query or isinstance(error, KeyboardInterrupt)


def is_out_of_memory(error: BaseException) -> bool:
    """Whether Python or DuckDB ran out of memory. Does not import DuckDB, which a short run does not need."""
    return isinstance(error, MemoryError) or type(error).__name__ == "OutOfMemoryException"
