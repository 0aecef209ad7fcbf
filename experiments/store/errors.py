"""The errors of a store."""


class StoreError(Exception):
    """A run, group or folder is missing, or can't be read or written. The message says which, and what exists."""


def is_out_of_memory(error: BaseException) -> bool:
    """Whether Python or DuckDB ran out of memory. Does not import DuckDB, which a short run does not need."""
    return isinstance(error, MemoryError) or type(error).__name__ == "OutOfMemoryException"
