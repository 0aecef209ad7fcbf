"""The errors of a store."""

from pathlib import Path


class StoreError(Exception):
    """A run, group or folder is missing, or can't be read or written. The message says which, and what exists."""


class DamagedRun(StoreError):
    """A file of a run is not what the run wrote."""

    def __init__(self, file: Path, reason: str) -> None:
        super().__init__(file, reason)  # so that it can be pickled
        self.file, self.reason = file, reason

    def __str__(self) -> str:
        return (
            f"{self.file} is damaged: {self.reason}; "
            "copy the run again from its source, or remove it with `splitbrain rm` and repeat it"
        )


def is_out_of_memory(error: BaseException) -> bool:
    """Whether Python or DuckDB ran out of memory. Does not import DuckDB, which a short run does not need."""
    return isinstance(error, MemoryError) or type(error).__name__ == "OutOfMemoryException"
