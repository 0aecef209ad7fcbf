"""Values as JSON text, as a run's Parquet files hold them."""

import json
from collections.abc import Sequence
from functools import lru_cache
from typing import Any

import msgspec

from splitbrain.actors.history import Operation

_ENCODER = msgspec.json.Encoder()
JSON_COLUMNS = ("value", "result")
OPERATION = Operation.__struct_fields__
"""The columns that an operation is made of."""
OPERATION_SQL = f"COLUMNS('^({'|'.join(OPERATION)})$')"
"""Selects those of them that a file has: a stored history may lack the last, `server`."""


def to_json(value: Any) -> str:
    """A value as JSON text. msgspec writes NaN and infinity as null, so such text is redone by Python's encoder."""
    text = msgspec.json.encode(value)
    if b"null" in text:
        return json.dumps(msgspec.to_builtins(value, str_keys=True), separators=(",", ":"))
    return text.decode()


def all_to_json(values: Sequence[Any]) -> list[str]:
    """Like `to_json` for many values at once. They are encoded one per line, since JSON text has no line breaks."""
    lines = _ENCODER.encode_lines(values)
    texts = lines.decode().split("\n")[: len(values)]
    if b"null" in lines:
        pairs = zip(values, texts, strict=True)
        return [text if value is None or "null" not in text else to_json(value) for value, text in pairs]
    return texts


def fields_to_json(events: Sequence[msgspec.Struct]) -> list[str]:
    """The fields of each event as a JSON object."""
    return all_to_json(list(map(msgspec.structs.asdict, events)))


def from_json(text: str) -> Any:
    """The inverse of `to_json`, with lists where tuples were."""
    try:
        return msgspec.json.decode(text)
    except msgspec.DecodeError:
        return json.loads(text)


@lru_cache(maxsize=4096)
def value_of(text: str) -> Any:
    """The value that was stored, with tuples as they were."""
    return _immutable(from_json(text))


def values_of(texts: Sequence[str]) -> list[Any]:
    """Like `value_of` for many texts at once."""
    return [_immutable(value) if type(value) is list else value for value in from_json(f"[{','.join(texts)}]")]


def _immutable(value: Any) -> Any:
    return tuple(map(_immutable, value)) if isinstance(value, list) else value


def operation_of(row: Sequence[Any]) -> Operation:
    """An operation from the columns of OPERATION, in their order. The last may be missing."""
    if len(row) < len(OPERATION):
        row = (*row, None)
    process, node, workload, function, key, value, due_ns, invoke_ns, return_ns, outcome, result, error, end, by = row
    return Operation(  # explicit keywords, since unpacking a dictionary takes five times as long
        process=process,
        node=node,
        workload=workload,
        function=function,
        key=key,
        value=value_of(value),
        intended_ns=due_ns,
        invoke_ns=invoke_ns,
        return_ns=return_ns,
        outcome=outcome,
        result=value_of(result),
        error=error,
        ended_ns=end,
        server=by,
    )
