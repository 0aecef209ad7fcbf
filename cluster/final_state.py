"""A server's attributes at the end of a run, as JSON that keeps tuples, sets, keys of any type and objects apart.

Decoding executes no code: an object comes back as `Fields`, with its attributes and without its methods.
"""

import json
from collections import deque, namedtuple
from collections.abc import Mapping
from contextlib import suppress
from enum import Enum
from functools import cache
from typing import Any

from splitbrain.actors.flow import Promise
from splitbrain.actors.inner_node import InnerNode
from splitbrain.actors.node import Actor
from splitbrain.cluster.journal import FinalState

MOST_CHARACTERS = 16_000_000  # of one server; a journal's reader refuses larger entries
MOST_DEPTH = 40
MACHINERY = ("splitbrain.cluster.", "splitbrain.actors.flow", "splitbrain.actors.service_engine", "random")
"""The modules of objects that run an actor, and are no part of its state."""


class NotKept(LookupError):
    """A part of a server's state could not be recorded. The message says why."""


class Fields:
    """The public attributes of an object in a server's state."""

    def __init__(self, kind: str, fields: Mapping[str, Any]) -> None:
        vars(self).update(fields, _kind=kind)

    def __getattr__(self, name: str) -> Any:
        raise AttributeError(f"{self!r:.200} has no {name!r}; the final state has no methods or properties")

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Fields):  # False would be a verdict on the system
            return NotImplemented if _is_plain(other) else self == decoded(json.dumps(_plain(other, ())))
        return vars(self) == vars(other)

    def __hash__(self) -> int:
        return hash(tuple(vars(self).values()))

    def __repr__(self) -> str:
        fields = ", ".join(f"{name}={value!r}" for name, value in vars(self).items() if name != "_kind")
        return f"{vars(self).get('_kind')}({fields})"


def final_state(actor: Actor) -> FinalState:
    """The public attributes of an actor. One that can't be recorded is listed with the reason."""
    values, left_out, room = {}, {}, MOST_CHARACTERS
    for name, value in _attributes(actor).items():
        try:
            text = json.dumps(_plain(value, (actor,)), separators=(",", ":"))
            if len(text) > room:
                raise NotKept(f"a server's state may take {MOST_CHARACTERS:,} characters")
        except Exception as error:  # also from the user's containers, and never a reason to lose the run
            left_out[name] = str(error)
        else:
            values[name], room = text, room - len(text)
    return FinalState(tuple(values.items()), tuple(left_out.items()))


def decoded(text: str) -> Any:
    """The value of an attribute in `FinalState.values`."""
    return json.loads(text, object_hook=_decoded)


def _decoded(mapping: dict[str, Any]) -> Any:
    match mapping:
        case {"$tuple": items, "names": names}:
            return _named_tuple(tuple(names))(*items)
        case {"$tuple": items}:
            return tuple(items)
        case {"$set": items}:
            return frozenset(items)
        case {"$dict": pairs}:
            return dict(pairs)
        case {"$bytes": digits}:
            return bytes.fromhex(digits)
        case {"$object": kind, "fields": fields}:
            return Fields(kind, fields)
        case _:
            return mapping


@cache
def _named_tuple(names: tuple[str, ...]) -> Any:
    return namedtuple("Fields", names, rename=True)


def _is_plain(value: Any) -> bool:
    return value is None or isinstance(value, int | float | str | bytes | tuple | list | set | frozenset | Mapping)


def _plain(value: Any, around: tuple[Any, ...]) -> Any:
    """A value as JSON can hold it. `around` has the values that contain it. Raises NotKept."""
    if value is None or isinstance(value, int | float | str):
        return value
    if len(around) > MOST_DEPTH or _is_in(value, around):
        raise NotKept("it contains itself, or is nested too deeply")
    around = (*around, value)
    if isinstance(value, list | deque):
        return [_plain(item, around) for item in value]
    if isinstance(value, tuple):
        names = {"names": value._fields} if hasattr(value, "_fields") else {}
        return {"$tuple": [_plain(item, around) for item in value], **names}
    if isinstance(value, set | frozenset):
        return {"$set": sorted((_plain(item, around) for item in value), key=repr)}
    if isinstance(value, Mapping):
        if all(isinstance(key, str) and not key.startswith("$") for key in value):
            return {key: _plain(item, around) for key, item in value.items()}
        return {"$dict": [[_plain(key, around), _plain(item, around)] for key, item in value.items()]}
    if isinstance(value, bytes | bytearray):
        return {"$bytes": value.hex()}
    fields = {name: _plain(item, around) for name, item in _fields(value).items() if not _is_in(item, around)}
    return {"$object": type(value).__name__, "fields": fields}


def _is_in(value: Any, around: tuple[Any, ...]) -> bool:
    return any(value is outer for outer in around)


def _fields(value: Any) -> dict[str, Any]:
    """The attributes by which an object is recorded. Raises NotKept if they don't describe it."""
    if isinstance(value, Promise):
        return {"done": value.done, "value": value.value if value.done else None}
    if isinstance(value, Enum):
        return {"name": value.name, "value": value.value}
    fields = _attributes(value)
    if not fields and not hasattr(value, "__struct_fields__"):  # such as a Decimal: all would be equal
        raise NotKept(f"it holds a {type(value).__name__}, which has no public attributes")
    return fields


def _attributes(value: Any) -> dict[str, Any]:
    """The public data that an object holds in its slots and its dict."""
    held = dict(getattr(value, "__dict__", {}))
    for name in (name for base in type(value).__mro__ for name in vars(base).get("__slots__", ())):
        with suppress(AttributeError):
            held[name] = getattr(value, name)
    return {name: item for name, item in held.items() if not name.startswith("_") and not _is_machinery(item)}


def _is_machinery(value: Any) -> bool:
    if isinstance(value, Promise):
        return False
    return callable(value) or isinstance(value, InnerNode) or type(value).__module__.startswith(MACHINERY)
