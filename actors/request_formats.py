"""The values in requests and replies that both services and their checkers read."""

from collections.abc import Sequence
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.message import Value

FIRST_BALANCE = 100  # of every account of the workload `transfers`
CENTS = 100  # in each unit of the amounts that the workload `ledger` moves


class Append(NamedTuple):
    """A request to append, without the name of the stream."""

    expected: int | None  # the version that the stream must have; None: any
    name: str  # of the request that it serves, such as 7.12; "": of this one. One append is carried out for each name
    form: int
    kinds: tuple[str, ...]
    data: tuple[Value, ...]
    snapshot: tuple[int, Value] | None = None
    refused: str = ""


def append_in(value: Any) -> Append | None:
    """The `Append` in a request's value; None if it is malformed."""
    if not isinstance(value, tuple) or len(value) != len(Append._fields):
        return None
    asked = Append(*value)
    columns = isinstance(asked.kinds, tuple) and isinstance(asked.data, tuple) and len(asked.kinds) == len(asked.data)
    texts = (asked.name, asked.refused, *asked.kinds) if columns else (None,)
    if not all(isinstance(text, str) for text in texts):
        return None
    is_named = not asked.name or asked.name.partition(".")[2].isdecimal()
    return asked if is_named and isinstance(asked.form, int) and isinstance(asked.expected, int | None) else None


class Policy(NamedTuple):
    """What a log may remove."""

    retention_ns: int | None = None  # records that are older
    retention_size: int | None = None  # records that are followed by this many bytes
    compact: bool = False  # records whose key has a later one
    tombstones_ns: int = 0  # with `compact`, records without a value that are older: they delete their key


def size_of(keys: Sequence[str | None], values: Sequence[Value]) -> int:
    """The bytes of some records, as they are sent."""
    return len(msgspec.msgpack.encode((keys, values)))
