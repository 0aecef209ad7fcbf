"""Checks that messages, events and settings are immutable.

The simulator passes messages by reference: if one held a list, its receiver would see the sender's later changes to it.
On Ray it would not. So a field of a mutable type is rejected before the run. If a type is too vague to decide, as
`object` is, the values are checked when they are sent: see `splitbrain.cluster.checked_values`.
"""

import dataclasses
import inspect
from collections import abc, deque
from collections.abc import Iterator, Mapping
from copy import deepcopy
from functools import cache
from typing import Any, TypeAliasType, TypeVar, get_args, get_origin, get_type_hints

import msgspec

from splitbrain.actors.annotations import declaring_class
from splitbrain.actors.settings import Settings

INSTEAD: Mapping[Any, str] = {
    list: "tuple[{0}, ...]",
    deque: "tuple[{0}, ...]",
    abc.Sequence: "tuple[{0}, ...]",
    abc.MutableSequence: "tuple[{0}, ...]",
    abc.Collection: "tuple[{0}, ...]",
    abc.Iterable: "tuple[{0}, ...]",
    set: "frozenset[{0}]",
    abc.Set: "frozenset[{0}]",
    abc.MutableSet: "frozenset[{0}]",
    dict: "tuple[tuple[{0}, {1}], ...]",
    abc.Mapping: "tuple[tuple[{0}, {1}], ...]",
    abc.MutableMapping: "tuple[tuple[{0}, {1}], ...]",
    bytearray: "bytes",
}
"""Mutable types, each with the immutable type to use instead."""

VAGUE = (object, Any, tuple, frozenset, abc.Hashable)
"""Types that, without arguments, allow both mutable and immutable values."""

PLAIN = frozenset((int, str, float, bool, bytes, type(None)))


def is_user_defined(kind: type) -> bool:
    """Whether a class is not one of splitbrain's."""
    return kind.__module__.partition(".")[0] != "splitbrain"


def changing(kind: type) -> Iterator[str]:
    """Yield an error message, with a remedy, for each mutable field of a message, event or settings class."""
    yield from _field_errors(kind, kind.__name__, set())


def changing_value(annotation: Any, name: str) -> Iterator[str]:
    """Yield an error message for each mutable part of the type of the value called `name`."""
    yield from _type_errors(annotation, name, set())


@cache
def vague_fields(kind: type) -> tuple[str, ...]:
    """The fields of a class whose types allow both mutable and immutable values."""
    hints = _hints(kind)
    return tuple(field for field in _field_names(kind) if is_vague(hints.get(field, Any), (kind,)))


def is_vague(annotation: Any, above: tuple[type, ...] = ()) -> bool:
    """Whether the type alone doesn't determine if its values are mutable.

    Args:
        above: the enclosing classes, so that a recursive class is visited only once.
    """
    if parts := get_args(annotation):
        return any(is_vague(part, above) for part in parts)
    kind = get_origin(annotation) or annotation
    if isinstance(kind, TypeVar | TypeAliasType) or any(kind is vague for vague in VAGUE):
        return True
    if not inspect.isclass(kind) or kind in above:
        return False
    hints = _hints(kind)
    return any(is_vague(hints.get(field, Any), (*above, kind)) for field in _field_names(kind))


def changing_part(value: Any) -> str | None:
    """Describe the first mutable part of a value, at any depth, with the remedy; None if the value is immutable."""
    kind = type(value)
    if kind in PLAIN:
        return None
    if isinstance(value, list | deque | set | dict | bytearray):
        constructor = "frozenset" if isinstance(value, set) else "bytes" if isinstance(value, bytearray) else "tuple"
        argument = "value.items()" if isinstance(value, dict) else "value"
        return f"{_with_article(kind)}, which can change after it was passed on; pass {constructor}({argument}) instead"
    if not _is_frozen(kind):
        return f"{_with_article(kind)}, which can change after it was passed on; declare it with frozen=True"
    parts = value if isinstance(value, tuple | frozenset) else (getattr(value, field) for field in _field_names(kind))
    return next(filter(None, map(changing_part, parts)), None)


def with_tuples(value: Any) -> Any:
    """A value as it arrives on Ray where tuples are declared: its lists, at any depth, have become tuples.

    Any other mutable value, such as a set, is copied.
    """
    if type(value) in PLAIN:
        return value
    if isinstance(value, msgspec.Struct):
        return msgspec.structs.replace(
            value, **{name: with_tuples(getattr(value, name)) for name in _field_names(type(value))}
        )
    return tuple(map(with_tuples, value)) if type(value) in (list, tuple) else deepcopy(value)


def _with_article(kind: type) -> str:
    return f"{'an' if kind.__name__[0] in 'aeiouAEIOU' else 'a'} {kind.__name__}"


def _hints(kind: type) -> dict[str, Any]:
    """Field -> its type. Empty if an annotation can't be resolved at run time, which msgspec reports later."""
    try:
        return get_type_hints(kind) if _field_names(kind) else {}
    except NameError, TypeError:
        return {}


def _field_errors(kind: type, name: str, seen: set[type]) -> Iterator[str]:
    """Yield the errors of a class's fields, recursively; each class is checked once."""
    if kind in seen:
        return
    seen.add(kind)
    hints = _hints(kind)
    for field in _field_names(kind):
        if not _is_built_in_setting(kind, field):
            yield from _type_errors(hints.get(field), f"{name}.{field}", seen)


def _is_built_in_setting(kind: type, field: str) -> bool:
    """Whether splitbrain declares this setting. Some are mappings, which no built-in actor changes or sends."""
    owner = declaring_class(kind, field)
    return issubclass(owner, Settings) and owner.__module__.startswith("splitbrain.")


def _field_names(kind: type) -> tuple[str, ...]:
    if issubclass(kind, msgspec.Struct):
        return kind.__struct_fields__
    if dataclasses.is_dataclass(kind):
        return tuple(field.name for field in dataclasses.fields(kind))
    return getattr(kind, "_fields", ())  # of a named tuple


def _type_errors(annotation: Any, name: str, seen: set[type]) -> Iterator[str]:
    kind = get_origin(annotation) or annotation
    parts = get_args(annotation)
    if inspect.isclass(kind) and (kind in INSTEAD or issubclass(kind, dict)):
        type_names = [_type_name(part) for part in parts] or (
            ["Key", "Item"] if "{1}" in INSTEAD.get(kind, "{1}") else ["Item"]
        )
        instead = INSTEAD.get(kind, INSTEAD[dict]).format(*type_names)
        yield f"{name}: {_with_article(kind)} can change after it was passed on; use {instead}"
        return
    for part in parts:
        yield from _type_errors(part, name, seen)
    if inspect.isclass(kind) and not parts:
        if not _is_frozen(kind):
            yield f"{name}: a {kind.__name__} can change after it was passed on; declare it with frozen=True"
        yield from _field_errors(kind, kind.__name__, seen)


def _is_frozen(kind: type) -> bool:
    """Whether the fields of a class are frozen; True for a class without declared fields."""
    if issubclass(kind, msgspec.Struct):
        return bool(kind.__struct_config__.frozen)
    parameters = getattr(kind, "__dataclass_params__", None)
    return parameters is None or bool(parameters.frozen)


def _type_name(annotation: Any) -> str:
    return annotation.__name__ if inspect.isclass(annotation) and not get_args(annotation) else str(annotation)
