"""Finds what a step has changed in an actor's attributes, by comparing them with a copy."""

from array import array
from collections import deque
from collections.abc import Callable, Hashable, Iterator, KeysView, ValuesView
from datetime import date, timedelta
from enum import Enum
from functools import cache, lru_cache
from itertools import chain, compress, islice, repeat
from numbers import Number
from operator import is_, is_not
from random import Random
from types import ModuleType, SimpleNamespace
from typing import Any, Literal, NamedTuple
from uuid import UUID

import msgspec

from splitbrain.actors.flow import Promise
from splitbrain.actors.message import Message
from splitbrain.actors.node import Actor
from splitbrain.actors.settings import Settings
from splitbrain.cluster.sim.copies import attributes_of

DEEPEST = 5  # levels of containers and objects
MOST_ITEMS = 1_000  # a longer container is not compared, since that would take quadratic time
LAST_ITEMS = 20  # that are copied of such a container
NOT_STATE = frozenset(("node", "settings", "_engine"))
_ABSENT = object()


class Unseen(Enum):
    """Stands in a copy for a value that is not compared."""

    VALUE = "..."


class Long(msgspec.Struct, frozen=True):
    """Stands in a copy for a container of more than `MOST_ITEMS`."""

    length: int
    last: Any  # a list or a dict; empty for a set


class Printed(str):
    """Stands in a copy for an object without attributes, such as an array: its `repr`."""

    __slots__ = ()


class Attributes(dict[str, Any]):
    """The copy of a mutable object."""


class Attribute(str):
    """A part of a path that is an attribute's name, and not a key."""

    __slots__ = ()


class Change(NamedTuple):
    """One change of a server's state. `before` and `after` are copies, and None where the kind has none."""

    path: tuple[Any, ...]  # attributes and keys: (Attribute("held"), "k1") is `held["k1"]`
    kind: Literal["set", "put", "delete", "add", "remove"]  # put: a new key; add, remove: items of a list or set
    before: Any
    after: Any


class StateWatch:
    """Watches one incarnation of an actor. Each copy of its state shares the unchanged parts with the one before."""

    def __init__(self, actor: object, shows_private: Callable[[type], bool] = lambda _: False) -> None:
        """Args:
        shows_private: whether to copy the private attributes of a class's objects too.
        """
        self._actor, self._shows_private = actor, shows_private
        self.copied = 0  # items in all copies, as a measure of their memory
        self.visited = 0  # values that were looked at, as a measure of the time
        self.state = self._copy_of_object(actor, None, 0)  # as of the last call of `update`

    def update(self) -> Attributes:
        """Copy the state as it is now."""
        self.state = self._copy_of_object(self._actor, self.state, 0)
        return self.state

    def changes(self) -> list[Change]:
        """Update the copy, and return what has changed."""
        return differences(self.state, self.update())

    def _copy(self, value: Any, earlier: Any, depth: int) -> Any:
        self.visited += 1
        shape = _shape_of(value.__class__)
        if shape == "value" or (shape == "frozen" and isinstance(value, msgspec.Struct) and _is_constant(value)):
            return value
        if depth > DEEPEST or shape == "unseen" or value is self._actor:
            return Unseen.VALUE
        if shape == "opaque":
            return Printed(repr(value))
        if shape != "container":
            return self._copy_of_object(value, earlier, depth)
        if len(value) <= MOST_ITEMS:
            return self._copy_of_container(value, earlier, depth)
        last = earlier.last if isinstance(earlier, Long) else None
        return Long(len(value), self._copy_of_container(_last_items(value), last, depth))

    def _copy_of_object(self, value: Any, earlier: Any, depth: int) -> Attributes:
        known = earlier if type(earlier) is Attributes else Attributes()
        items = attributes_of(value)
        for name in _hidden(tuple(items), isinstance(value, Actor), self._shows_private(type(value))):
            del items[name]
        copy = self._copy_of_items(items, known, depth)
        return known if copy is known else Attributes(copy)

    def _copy_of_container(self, value: Any, earlier: Any, depth: int) -> Any:
        try:
            if value == earlier and not (value and isinstance(value, dict) and list(value) != list(earlier)):
                return earlier
        except Exception:  # an item can't be compared with a copy: an array, or an object with its own `__eq__`
            pass
        if isinstance(value, dict):
            earlier = earlier if type(earlier) is dict else {}
            entries = _with_constant_keys(value, earlier)
            copy = self._copy_of_items(entries, earlier, depth)
            return copy if list(copy) == list(entries) else entries
        if isinstance(value, set | frozenset):
            self.copied += len(value)
            if all(map(_is_constant, value - earlier if isinstance(earlier, frozenset) else value)):
                return frozenset(value)
            return sorted((self._copy(item, None, depth + 1) for item in value), key=repr)
        known = earlier if isinstance(earlier, list | tuple) else ()
        pairs = zip(value, chain(known, repeat(None)), strict=False)
        items = [item if item is old else self._copy(item, old, depth + 1) for item, old in pairs]
        if isinstance(value, tuple):
            return value._make(items) if hasattr(value, "_make") else tuple(items)
        if type(known) is list and len(items) == len(known) and all(map(is_, items, known)):
            return known
        self.copied += len(items) // 4  # an item of a list takes a quarter of the memory of one in a dict
        return items

    def _copy_of_items(self, items: dict[Any, Any], known: dict[Any, Any], depth: int) -> dict[Any, Any]:
        """`items` with copies in place of its values; `known` if that has the same."""
        is_same = len(items) == len(known)
        for key in compress(items, map(is_not, items.values(), map(known.get, items, repeat(_ABSENT)))):
            old = known.get(key, _ABSENT)
            copy = items[key] = self._copy(items[key], old, depth + 1)
            is_same = is_same and copy is old
        self.copied += 0 if is_same else len(items)
        return known if is_same else items


def copy_of(value: Any) -> Any:
    """A copy of one value, like that of an attribute."""
    holder = SimpleNamespace(value=list(value) if isinstance(value, KeysView | ValuesView) else value)
    return StateWatch(holder).state["value"]


@cache
def _shape_of(kind: type) -> Literal["value", "frozen", "container", "unseen", "opaque", "object"]:
    """How the objects of a class are copied."""
    if issubclass(kind, int | float | str | bytes | Enum | Message | Settings | None):
        return "value"
    if issubclass(kind, msgspec.Struct):
        return "frozen" if kind.__struct_config__.frozen else "object"
    if getattr(getattr(kind, "__dataclass_params__", None), "frozen", False):
        return "frozen"
    if issubclass(kind, dict | list | tuple | deque | set | frozenset):
        return "container"
    if issubclass(kind, Number | bytearray | range | date | timedelta | UUID | array) or kind.__module__ == "numpy":
        return "opaque"
    is_of_engine = kind.__module__.startswith(("splitbrain.cluster.", __package__))
    is_hidden = not (kind.__dictoffset__ or hasattr(kind, "__slots__")) or "__call__" in dir(kind)
    return "unseen" if is_of_engine or is_hidden or issubclass(kind, Random | Promise | ModuleType) else "object"


def _is_constant(value: Any) -> bool:
    """Whether nothing inside a value can change, so that it needs no copy."""
    if (shape := _shape_of(value.__class__)) == "frozen":
        return all(map(_is_constant, attributes_of(value).values()))
    if isinstance(value, tuple | frozenset):
        return all(map(_is_constant, value))
    return shape == "value" or (shape == "opaque" and isinstance(value, Hashable))


def _with_constant_keys(items: dict[Any, Any], known: dict[Any, Any]) -> dict[Any, Any]:
    """A new dict in which a key that can change is replaced by its class and its position."""
    if all(map(_is_constant, items.keys() - known.keys())):
        return dict(items)
    keys = (key if _is_constant(key) else Printed(f"<{type(key).__name__} {at}>") for at, key in enumerate(items))
    return dict(zip(keys, items.values(), strict=True))


@lru_cache(maxsize=1024)
def _hidden(names: tuple[str, ...], is_actor: bool, shows_private: bool) -> list[str]:
    return [name for name in names if (is_actor and name in NOT_STATE) or (name[0] == "_" and not shows_private)]


def _last_items(value: Any) -> Any:
    if isinstance(value, dict):
        return dict(list(islice(reversed(value.items()), LAST_ITEMS))[::-1])
    return [] if isinstance(value, set | frozenset) else list(islice(reversed(value), LAST_ITEMS))[::-1]


def differences(before: Attributes, after: Attributes, *, of_long: bool = False) -> list[Change]:
    """The changes from one copy of an actor's state to another; with `of_long`, also of `Long` and unseen values."""
    changes = _differences((), before, after)
    return [change for change in changes if of_long or not any(isinstance(side, Unseen | Long) for side in change[2:])]


def _differences(path: tuple[Any, ...], before: Any, after: Any) -> Iterator[Change]:
    if before is after or before == after:
        return
    if isinstance(before, dict) and type(before) is type(after):
        part = Attribute if isinstance(after, Attributes) else lambda key: key
        for key, item in after.items():
            if key in before:
                yield from _differences((*path, part(key)), before[key], item)
            else:
                yield Change((*path, part(key)), "put", None, item)
        yield from (Change((*path, part(key)), "delete", before[key], None) for key in before if key not in after)
    elif isinstance(before, frozenset) and isinstance(after, frozenset):
        if added := after - before:
            yield Change(path, "add", None, added)
        if removed := before - after:
            yield Change(path, "remove", removed, None)
    elif isinstance(before, list) and isinstance(after, list) and before and after[: len(before)] == before:
        yield Change(path, "add", None, after[len(before) :])
    else:
        yield Change(path, "set", before, after)
