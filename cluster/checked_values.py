"""Refuses a value that can change in a field of the user's own whose type, such as `object`, does not rule that out.

Only actors with such fields get the node that checks, so no other run is slower. It is for the simulator, which passes
values by reference. On Ray a tuple in such a field arrives as a list, and may be sent on.
"""

import sys
from collections.abc import Iterator, Sequence
from copy import deepcopy
from functools import cache
from typing import Any, cast

from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.unchanging import changing_part, is_vague, vague_fields


class CheckingNode:
    """See `Node`. Raises TypeError for a value that can change; a run reports it with the user's line."""

    def __init__(self, node: Node, logs: frozenset[str]) -> None:
        """Args:
        logs: those whose items are to be checked.
        """
        self._node = node
        self._logs = logs

    def __getattr__(self, name: str) -> Any:
        return getattr(self._node, name)

    def send(self, to: NodeId, message: Message) -> None:
        _check_fields(message)
        self._node.send(to, message)

    def send_unsaved(self, to: NodeId, message: Message) -> None:
        _check_fields(message)
        self._node.send_unsaved(to, message)

    def emit(self, event: Event) -> None:
        _check_fields(event)
        self._node.emit(event)

    def append(self, log: str, items: Sequence[Any]) -> None:
        for item in items if log in self._logs else ():
            _check_fields(item)
            if part := changing_part(item):
                raise TypeError(f'an item of logs["{log}"] holds {part}')
        self._node.append(log, items)

    def save(self, **facts: Any) -> None:
        self._node.save(**{name: _copied(value) for name, value in facts.items()})

    def snapshot(self, state: Any, *, log: str, drop: int) -> None:
        self._node.snapshot(_copied(state), log=log, drop=drop)


def _check_fields(passed: Any) -> None:
    for field in _own_vague_fields(passed.__class__):
        if part := changing_part(getattr(passed, field)):
            raise TypeError(f"{type(passed).__name__}.{field} holds {part}")


def _copied(value: Any) -> Any:
    """A value for the disk, which copies all but instances of frozen classes."""
    return deepcopy(value) if _own_vague_fields(value.__class__) else value


@cache
def _own_vague_fields(kind: type) -> tuple[str, ...]:
    return vague_fields(kind) if _is_own(kind) else ()


def _is_own(kind: type) -> bool:
    return kind.__module__.partition(".")[0] != "splitbrain"


def _passed_by(kind: type[Actor]) -> Iterator[type]:
    """The messages and events that a class's tables name, and those in the files of it and its own bases."""
    yield from (*kind.handlers, *kind.events)
    for base in filter(_is_own, kind.__mro__):
        values = getattr(sys.modules.get(base.__module__), "__dict__", {}).values()
        yield from (one for one in values if isinstance(one, type) and issubclass(one, Message | Event))


def _vague_logs(kind: type[Actor]) -> frozenset[str]:
    """The logs with a vague type of items, except those that a class inherits from splitbrain's."""
    inherited = next(base.logs for base in kind.__mro__ if issubclass(base, Actor) and not _is_own(base))
    return frozenset(name for name, item in kind.logs.items() if item != inherited.get(name) and is_vague(item))


def with_checked_values(kind: type[Actor]) -> type[Actor]:
    """The class itself or, if it is the user's and has vague fields, one that gives its actors a `CheckingNode`."""
    own: Any = kind  # mypy takes no class of actors as the key of a cache
    return _checking(own) if _is_own(kind) else kind


@cache
def _checking(kind: type[Actor]) -> type[Actor]:
    logs = _vague_logs(kind)
    if not logs and not any(map(_own_vague_fields, _passed_by(kind))):
        return kind

    def made_for(node: Node, settings: Any) -> Actor:
        return kind.made_for(cast(Node, CheckingNode(node, logs)), settings)

    return type(kind.__name__, (kind,), {"made_for": staticmethod(made_for), "__module__": kind.__module__})
