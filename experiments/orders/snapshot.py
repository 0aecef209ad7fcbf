"""The contents of all mutable objects that some roots reach, which can be put back into the same objects.

A copy of a run would have to rebuild each closure and bound method that refers to a node. Restoring in place keeps
every identity, so it needs no knowledge of the simulator or of the user's classes.
"""

import re
from array import array
from collections import OrderedDict, defaultdict, deque
from collections.abc import Callable, Iterable
from contextlib import suppress
from decimal import Decimal
from enum import Enum
from fractions import Fraction
from functools import cache, partial
from logging import Logger
from random import Random
from types import (
    BuiltinMethodType,
    CellType,
    FrameType,
    FunctionType,
    GenericAlias,
    MappingProxyType,
    MemberDescriptorType,
    MethodType,
    ModuleType,
    SimpleNamespace,
)
from typing import Any, Generic

import msgspec

from splitbrain.actors.settings import Settings
from splitbrain.cluster.sim.copies import ATOMS

CONSTANTS = (
    type,
    GenericAlias,
    Enum,
    ModuleType,
    FrameType,  # of a handler that has returned, in `EarlySendingNode`
    Logger,
    Settings,
    Decimal,
    Fraction,
    re.Pattern,
    msgspec.msgpack.Encoder,
    *ATOMS,
)
CONTAINERS = (list, dict, defaultdict, OrderedDict, set, deque, bytearray, tuple, frozenset)
READABLE_BASES = frozenset((object, Generic, SimpleNamespace, *CONTAINERS, *Random.__mro__, *msgspec.Struct.__mro__))
IS_BUILT_IN = 1 << 8  # the flag of a type that is written in C

Taker = Callable[["Snapshot", Any], Iterable[Any]]
"""Keeps an object's contents in a snapshot, and returns the objects that it refers to."""


class CannotCopy(Exception):
    """An object has state that Python does not show, as a coroutine has. The argument is the name of its type."""


class Snapshot:
    """The contents at one moment. Variables of classes and modules are not among them."""

    def __init__(self, roots: Iterable[object], constants: Iterable[object] = ()) -> None:
        """Args:
            constants: objects that are left out, with all that only they reach.

        Raises: CannotCopy.
        """
        self.lists: list[tuple[Any, Any]] = []  # each with a shallow copy, as are the next
        self.mappings: list[tuple[Any, Any]] = []  # and sets
        self.queues: list[tuple[deque[Any], list[Any]]] = []
        self.calls: list[tuple[Callable[[Any, Any], None], Any, Any]] = []  # a setter, an object and its value
        seen, left = set(map(id, constants)), list(roots)
        for one in left:  # it grows
            kind: Any = type(one)
            if kind not in ATOMS and id(one) not in seen:
                seen.add(id(one))
                for take in _takers(kind):
                    left += take(self, one)

    def restore(self) -> None:
        """Give each object the contents that it had."""
        for one, items in self.lists:
            one[:] = items
        for one, items in self.mappings:
            if one or items:
                one.clear()
                one.update(items)
        for queue, items in self.queues:
            queue.clear()
            queue += items
        for put, one, value in self.calls:
            put(one, value)


@cache
def _takers(kind: type) -> tuple[Taker, ...]:
    """What keeps the objects of a type. Raises CannotCopy."""
    if issubclass(kind, CONSTANTS) or kind is type(_takers):  # the latter: a function with a cache
        return ()
    if kind in _OF_CALLABLES:
        return (_OF_CALLABLES[kind],)
    if any(base.__flags__ & IS_BUILT_IN and base not in READABLE_BASES for base in kind.__mro__):
        raise CannotCopy(kind.__name__)
    if issubclass(kind, msgspec.Struct) and kind.__struct_config__.frozen:
        return (_frozen_fields,)
    takers = [take for bases, take in _OF_CONTAINERS if issubclass(kind, bases)]
    own_bases = (base for base in kind.__mro__ if base not in READABLE_BASES)
    if slots := [slot for base in own_bases for slot in vars(base).values() if type(slot) is MemberDescriptorType]:
        takers.append(partial(_slots, [(slot.__get__, slot.__set__, partial(_unset, slot)) for slot in slots]))
    if kind.__dictoffset__:
        takers.append(lambda _, one: (object.__getattribute__(one, "__dict__"),))
    return tuple(takers)


def _list(snapshot: Snapshot, one: list[Any]) -> Iterable[Any]:
    snapshot.lists.append((one, one[:]))
    return one


def _dict(snapshot: Snapshot, one: dict[Any, Any]) -> Iterable[Any]:
    snapshot.mappings.append((one, dict(one)))
    return (*one, *one.values())


def _set(snapshot: Snapshot, one: set[Any]) -> Iterable[Any]:
    snapshot.mappings.append((one, tuple(one)))
    return one


def _deque(snapshot: Snapshot, one: deque[Any]) -> Iterable[Any]:
    snapshot.queues.append((one, list(one)))
    return one


def _random(snapshot: Snapshot, one: Random) -> Iterable[Any]:
    version, words, next_gauss = one.getstate()
    snapshot.calls.append((_set_random, one, (version, array("I", words), next_gauss)))  # a tenth of the memory
    return ()


def _set_random(one: Random, state: tuple[int, "array[int]", float | None]) -> None:
    one.setstate((state[0], tuple(state[1]), state[2]))


def _frozen_fields(_: Snapshot, one: msgspec.Struct) -> Iterable[Any]:
    try:
        hash(one)  # the fastest way to find a mutable part
    except TypeError:
        return msgspec.structs.astuple(one)
    return ()


def _slots(slots: list[tuple[Any, Any, Any]], snapshot: Snapshot, one: object) -> Iterable[Any]:
    values, calls = [], snapshot.calls
    for get, put, unset in slots:
        try:
            value = get(one)
        except AttributeError:
            calls.append((unset, one, None))
        else:
            calls.append((put, one, value))
            values.append(value)
    return values


def _unset(slot: MemberDescriptorType, one: object, _: None) -> None:
    with suppress(AttributeError):
        slot.__delete__(one)


def _cell(snapshot: Snapshot, one: CellType) -> Iterable[Any]:
    with suppress(ValueError):  # the variable has no value yet
        snapshot.calls.append((_set_cell, one, one.cell_contents))
        return (one.cell_contents,)
    return ()


_set_cell = vars(CellType)["cell_contents"].__set__
_OF_CONTAINERS: tuple[tuple[Any, Taker], ...] = (
    (list | bytearray, _list),
    (dict, _dict),
    (set, _set),
    (deque, _deque),
    (Random, _random),
    (tuple | frozenset, lambda _, one: one),
)
_OF_CALLABLES: dict[type, Taker] = {
    FunctionType: lambda _, one: (*(one.__closure__ or ()), *(one.__defaults__ or ())),
    CellType: _cell,
    super: lambda _, one: (one.__self__,),
    MethodType: lambda _, one: (one.__self__, one.__func__),
    BuiltinMethodType: lambda _, one: (one.__self__,),
    partial: lambda _, one: (one.func, *one.args, *one.keywords.values()),
    MappingProxyType: lambda _, one: one.values(),
}
