"""Finds what a step has changed in an actor's public attributes, by comparing them with a copy."""

from collections import deque
from collections.abc import Iterator
from enum import Enum
from random import Random
from typing import Any, Literal, NamedTuple

import msgspec

from splitbrain.actors.flow import Promise
from splitbrain.actors.node import Actor
from splitbrain.cluster.models.disk import PLAIN
from splitbrain.cluster.sim.copies import attributes_of

DEEPEST = 5  # levels of containers and objects
MOST_ITEMS = 1_000  # a longer container is not compared, since that would take quadratic time
NOT_STATE = frozenset(("node", "settings"))


class Unseen(Enum):
    """Stands in a copy for a value that is not compared."""

    VALUE = "..."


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
    """Watches one incarnation of an actor."""

    def __init__(self, actor: Actor) -> None:
        self._actor = actor
        self.state: Attributes = _copy(actor, None, 0)  # a copy, as of the last call of `changes`

    def changes(self) -> list[Change]:
        """What has changed since the last call."""
        before, self.state = self.state, _copy(self._actor, self.state, 0)
        return differences(before, self.state)


def differences(before: Attributes, after: Attributes) -> list[Change]:
    """The changes from one copy of an actor's state to another."""
    return list(_differences((), before, after))


def _copy(value: Any, earlier: Any, depth: int) -> Any:
    """A copy that shares its unchanged parts with an earlier copy."""
    if type(value) in PLAIN or isinstance(value, Enum):
        return value
    if isinstance(value, msgspec.Struct) and value.__struct_config__.frozen:
        return value
    if isinstance(value, dict | list | tuple | deque | set | frozenset):
        if depth > DEEPEST or len(value) > MOST_ITEMS:
            return Unseen.VALUE
        return _copy_of_container(value, earlier, depth)
    if depth > DEEPEST or (depth and callable(value)) or isinstance(value, Random | Promise):
        return Unseen.VALUE
    known = earlier if isinstance(earlier, Attributes) else {}
    return Attributes(
        (name, _copy(item, known.get(name), depth + 1))
        for name, item in attributes_of(value).items()
        if name[0] != "_" and name not in NOT_STATE
    )


def _copy_of_container(value: Any, earlier: Any, depth: int) -> Any:
    try:
        if value == earlier:
            return earlier
    except (TypeError, ValueError):  # an item, such as an array, whose comparison has no truth value
        pass
    if isinstance(value, dict):
        known = earlier if isinstance(earlier, dict) else {}
        return {key: _copy(item, known.get(key), depth + 1) for key, item in value.items()}
    if isinstance(value, set | frozenset):
        return frozenset(value)
    items = [item if type(item) in PLAIN else _copy(item, None, depth + 1) for item in value]
    if isinstance(value, tuple):
        return value._make(items) if hasattr(value, "_make") else tuple(items)
    return items


def _differences(path: tuple[Any, ...], before: Any, after: Any) -> Iterator[Change]:
    if before is after or before is Unseen.VALUE or after is Unseen.VALUE or before == after:
        return
    if isinstance(before, dict) and type(before) is type(after):
        part = Attribute if isinstance(after, Attributes) else lambda key: key
        for key, item in after.items():
            if key in before:
                yield from _differences((*path, part(key)), before[key], item)
            elif item is not Unseen.VALUE:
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
