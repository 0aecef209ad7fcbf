"""Formats nodes' state and messages for display: values of type NodeId are replaced by the nodes' names."""

from collections.abc import Callable, Iterable
from functools import cache
from types import NoneType
from typing import Any, TypeAlias, Union, get_args, get_origin

import msgspec

from splitbrain.actors.message import NodeId

Names: TypeAlias = Callable[[NodeId], str]


def who_is(node: NodeId, name: Names) -> str:
    """A node's name; "the fabric" for events without a node."""
    return "the fabric" if node < 0 else name(node)


class Name(str):
    """A string whose repr has no quotes, for use inside containers: a node's name, or a formatted struct."""

    __slots__ = ()
    __repr__ = str.__str__


def named(value: Any, kind: Any, name: Names) -> Any:
    """A copy of a value with each NodeId replaced by the node's name.

    Args:
        value: the original, or its form from `msgspec.to_builtins`.
        kind: its type; not needed for a struct.
    """
    if isinstance(value, msgspec.Struct):
        fields = ((field, getattr(value, field), hint) for field, hint in _kinds(type(value)).items())
        return _written(type(value), fields, name)
    if value is None:
        return None
    if kind == NodeId:
        return Name(name(value) if value >= 0 else "nobody")
    if isinstance(kind, type) and issubclass(kind, msgspec.Struct):
        values = value.values() if isinstance(value, dict) else value[kind.__struct_config__.tag is not None :]
        triples = ((field, item, hint) for (field, hint), item in zip(_kinds(kind).items(), values, strict=False))
        return _written(kind, triples, name)
    return _within(value, get_origin(kind), get_args(kind), name)


def _within(value: Any, origin: Any, args: tuple[Any, ...], name: Names) -> Any:
    """A container, with the names of nodes in its values."""
    if origin is Union:
        kinds = [item for item in args if item is not NoneType]
        return named(value, kinds[0], name) if len(kinds) == 1 else value
    if origin is dict:
        return {named(key, args[0], name): named(item, args[1], name) for key, item in value.items()}
    if origin is tuple and args[-1] is not Ellipsis:
        return tuple(named(item, item_type, name) for item, item_type in zip(value, args, strict=True))
    if origin in (list, tuple, set, frozenset):
        return type(value)(named(item, args[0], name) for item in value)
    return value


def _written(kind: type[msgspec.Struct], fields: Iterable[tuple[str, Any, Any]], name: Names) -> Name:
    """A struct, formatted as a constructor call."""
    return Name(
        f"{kind.__name__}({', '.join(f'{field}={named(value, hint, name)!r}' for field, value, hint in fields)})"
    )


@cache
def _kinds(kind: type[msgspec.Struct]) -> dict[str, Any]:
    """The type of each field."""
    return {field.name: field.type for field in msgspec.structs.fields(kind)}
