"""The values in requests and replies that both services and their checkers read."""

from collections.abc import Sequence
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.message import Value

FIRST_BALANCE = 100  # the initial balance of every account in the workload `transfers`
CENTS = 100  # cents per unit of the amounts that the workload `ledger` transfers


class Append(NamedTuple):
    """The value of a request to append events to a stream. The stream's name is not part of it."""

    expected: int | None  # the version that the stream must have; None: any
    name: str  # id of the request that it serves, such as 7.12; "": this request's. Each id appends only once
    form: int
    kinds: tuple[str, ...]
    data: tuple[Value, ...]
    snapshot: tuple[int, Value] | None = None
    refused: str = ""


def append_in(value: Any) -> Append | None:
    """The `Append` in a request's value; None if it is malformed."""
    if not isinstance(value, tuple) or len(value) != len(Append._fields):
        return None
    append = Append(*value)
    columns = (
        isinstance(append.kinds, tuple) and isinstance(append.data, tuple) and len(append.kinds) == len(append.data)
    )
    texts = (append.name, append.refused, *append.kinds) if columns else (None,)
    if not all(isinstance(text, str) for text in texts):
        return None
    is_named = not append.name or append.name.partition(".")[2].isdecimal()
    return append if is_named and isinstance(append.form, int) and isinstance(append.expected, int | None) else None


class Policy(NamedTuple):
    """The retention and compaction policy of a log."""

    retention_ns: int | None = None  # remove records that are older than this
    retention_size: int | None = None  # remove records that are followed by this many bytes
    compact: bool = False  # remove records whose key has a later record
    tombstones_ns: int = 0  # with `compact`, remove tombstones (records without a value) older than this


def size_of(keys: Sequence[str | None], values: Sequence[Value]) -> int:
    """The size of some records on the wire, in bytes."""
    return len(msgspec.msgpack.encode((keys, values)))
