"""Keeps user-defined actors from sharing mutable values, which the simulator would pass by reference.

If a field's type is vague, as `object` is, a mutable value in it is rejected, because on Ray a tuple there arrives as a
list. A list in a field that is declared a tuple is copied, as on Ray. Built-in actors get an unchecked node.
"""

from collections.abc import Sequence
from copy import deepcopy
from functools import cache
from typing import Any

from msgspec import Struct

from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.unchanging import changing_part, is_user_defined, is_vague, vague_fields, with_tuples


class CheckingNode:
    """A `Node` that checks what is sent or saved. Raises TypeError, which a run reports with the user's line."""

    def __init__(self, node: Node, logs: frozenset[str]) -> None:
        """Wrap a node.

        Args:
            logs: the names of the logs whose item type is vague.
        """
        self._node = node
        self._logs = logs
        # Bind the most used members directly, because `__getattr__` is slow.
        self.id, self.peers, self.now_ns, self.monotonic_ns = node.id, node.peers, node.now_ns, node.monotonic_ns
        self.set_timer, self.cancel_timer, self.fails = node.set_timer, node.cancel_timer, node.fails
        self.incarnation, self.random = node.incarnation, node.random

    def __getattr__(self, name: str) -> Any:
        return getattr(self._node, name)

    def send(self, to: NodeId, message: Message) -> None:
        self._node.send(to, _unshared(message))

    def send_unsaved(self, to: NodeId, message: Message) -> None:
        self._node.send_unsaved(to, _unshared(message))

    def emit(self, event: Event) -> None:
        self._node.emit(_unshared(event))

    def append(self, log: str, items: Sequence[Any]) -> None:
        items = [_unshared(item) for item in items]
        if log in self._logs:
            for item in items:
                if part := changing_part(item):
                    raise TypeError(f'an item of logs["{log}"] holds {part}')
        self._node.append(log, items)

    def save(self, **facts: Any) -> None:
        for name, value in facts.items():
            if type(value) is not int:  # most are
                facts[name] = _copied(value)
        self._node.save(**facts)

    def snapshot(self, state: Any, *, log: str, drop: int) -> None:
        self._node.snapshot(_copied(state), log=log, drop=drop)


def _unshared(passed: Any) -> Any:
    """A message, an event or a log item itself, or a copy if it holds a list, a set or a dict at any depth."""
    for field in _user_vague_fields(passed.__class__):
        if part := changing_part(getattr(passed, field)):
            raise TypeError(f"{type(passed).__name__}.{field} holds {part}")
    try:
        hash(passed)  # the fastest way to find a mutable part; the hash is not used
    except TypeError:
        # The user's receivers may count on getting a list; clients and checkers count on tuples.
        return deepcopy(passed) if is_user_defined(type(passed)) else with_tuples(passed)
    return passed


def _copied(value: Any) -> Any:
    """A value that is safe to save. The disk copies everything itself, except instances of frozen classes."""
    if _user_vague_fields(value.__class__):
        return deepcopy(value)
    return _unshared(value) if isinstance(value, Struct) and value.__struct_config__.frozen else value


@cache
def _user_vague_fields(kind: type) -> tuple[str, ...]:
    return vague_fields(kind) if is_user_defined(kind) else ()


def _vague_logs(kind: type[Actor]) -> frozenset[str]:
    """The logs with a vague type of items, except those that a class inherits from splitbrain's."""
    inherited = next(base.logs for base in kind.__mro__ if issubclass(base, Actor) and not is_user_defined(base))
    return frozenset(name for name, item in kind.logs.items() if item != inherited.get(name) and is_vague(item))


def with_checked_values(kind: type[Actor]) -> type[Actor]:
    """The class itself if it is built in; else a subclass that gives its actors a `CheckingNode`."""
    key: Any = kind  # mypy rejects an actor class as the key of a cache
    return _checking(key) if is_user_defined(kind) else kind


@cache
def _checking(kind: type[Actor]) -> type[Actor]:
    from splitbrain.cluster.guard.node import guarded  # lazy: built-in systems don't need it

    logs = _vague_logs(kind)

    def made_for(node: Node, settings: Any) -> Actor:
        return kind.made_for(guarded(node, kind, logs), settings)

    try:
        members = {"made_for": staticmethod(made_for), "_unchecked": kind, "__module__": kind.__module__}
        return type(kind.__name__, (kind,), members)
    except TypeError:  # its `__init_subclass__` wants arguments, or allows no subclass
        return kind
