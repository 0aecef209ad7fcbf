"""Copies of a node's values that share nothing mutable with the run, so that no caller can change the run by them.

`copy.deepcopy` would follow an actor's node into the whole simulator, and fail at a service's coroutines.
"""

from array import array
from collections import defaultdict, deque
from contextlib import suppress
from copy import copy, deepcopy
from enum import Enum
from functools import cache
from random import Random
from types import FunctionType, MappingProxyType, MemberDescriptorType, MethodType, NoneType, SimpleNamespace
from typing import Any

import msgspec

from splitbrain.actors.flow import Flows, Promise
from splitbrain.actors.invariant_results import DISK_WRITES, REFUSED, InvariantWrites, running_invariant
from splitbrain.actors.message import Message
from splitbrain.actors.service_engine import ServiceEngine
from splitbrain.cluster.checked_values import CheckingNode
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.engine.early_sends import EarlySendingNode

ActorsNode = DrivenNode | CheckingNode | EarlySendingNode  # what a simulated actor has as its `node`

ATOMS = frozenset((NoneType, bool, int, float, complex, str, bytes, range))
SELF_CONTAINED = ("datetime", "decimal", "fractions", "ipaddress", "numpy", "pathlib", "re", "uuid")
"""Modules whose objects refer to nothing of a run, and copy themselves."""
OF_THE_FABRIC = ("splitbrain.cluster.engine", "splitbrain.cluster.processes")


class NotCopied(msgspec.Struct, frozen=True):
    """A placeholder for a value that can't be copied, such as a coroutine, a closure or a deeply nested one."""

    type_name: str


class NodeCopy:
    """What a copied actor has as its `node`: the values and clocks of that moment, and no call that has an effect."""

    def __init__(self, node: ActorsNode) -> None:
        self.id, self.incarnation = node.id, node.incarnation
        self.version, self.memory_left = node.version, node.memory_left
        self.peers, self.regions = tuple(node.peers), node.regions
        self.services = {name: tuple(servers) for name, servers in node.services.items()}
        self._now_ns, self._monotonic_ns = node.now_ns(), node.monotonic_ns()

    def now_ns(self) -> int:
        return self._now_ns

    def monotonic_ns(self) -> int:
        return self._monotonic_ns

    def __getattr__(self, name: str) -> Any:
        if name in (*REFUSED, *DISK_WRITES) and (method := running_invariant()):
            raise InvariantWrites(f"`{method}` runs on a copy, so it can't call `{name}`; move that to a handler")
        raise AttributeError(f"an inspected node is a copy and has no {name!r}; call only methods that read the actor")


def detached(value: Any, copies: dict[int, Any] | None = None) -> Any:
    """A deep copy of a value, of the same class. A promise becomes its result, or `NotCopied` while it is open.

    Args:
        copies: the copies so far, by the address of their originals, which must stay alive meanwhile.
    """
    kind = type(value)
    if kind in ATOMS or _is_immutable(value):
        return value
    copies = {} if copies is None else copies
    if id(value) not in copies:
        try:
            copies[id(value)] = _copy(value, copies)
        except RecursionError:  # such as a long linked list
            copies[id(value)] = NotCopied(kind.__name__)
    return copies[id(value)]


def attributes_of(value: Any) -> dict[str, Any]:
    """What an object holds in its slots and its dict. No property is evaluated."""
    kind: type = type(value)
    held = {}
    for name, slot in _slots(kind):
        try:  # noqa: SIM105 (the debugger calls this after each step, and `suppress` takes five times as long)
            held[name] = slot.__get__(value)
        except AttributeError:
            pass
    if kind.__dictoffset__:
        held |= object.__getattribute__(value, "__dict__")
    return held


def _is_immutable(value: Any) -> bool:
    """Whether a value needs no copy. A message holds only plain values, so it has no mutable part if it has a hash."""
    if type(value) is tuple:
        return ATOMS.issuperset(map(type, value))
    if not isinstance(value, Message):
        return isinstance(value, (type, Enum))
    try:
        hash(value)
    except TypeError, RecursionError:
        return False
    return True


def _copy(value: Any, copies: dict[int, Any]) -> Any:
    kind = type(value)
    if kind is dict or kind is list or kind is set:  # the most frequent ones skip the tests below
        copied = copies[id(value)] = kind()
        _add_items(copied, value, copies)
        return copied
    if isinstance(value, Promise):
        return detached(value.value, copies) if value.done else NotCopied(kind.__name__)
    if isinstance(value, ActorsNode):
        return NodeCopy(value)
    if isinstance(value, Flows | ServiceEngine) or kind.__module__.startswith(OF_THE_FABRIC):
        return NotCopied(kind.__name__)
    if isinstance(value, MethodType):
        return _method_of(detached(value.__self__, copies), value)
    if isinstance(value, FunctionType):
        return NotCopied(kind.__name__) if value.__closure__ or value.__defaults__ else value
    if isinstance(value, tuple | frozenset):
        base: Any = tuple if isinstance(value, tuple) else frozenset
        return base.__new__(kind, [detached(item, copies) for item in value])
    if isinstance(value, MappingProxyType):
        return {detached(key, copies): detached(item, copies) for key, item in value.items()}
    try:
        if isinstance(value, Random | array | bytearray | int | float | str) or _is_self_contained(kind):
            return deepcopy(value)
        copied = copies[id(value)] = _empty(value)
    except TypeError:  # such as a generator or a lock
        return NotCopied(kind.__name__)
    _fill(copied, value, copies)
    return copied


def _method_of(owner: Any, method: MethodType) -> Any:
    """A bound method for the copy of its owner."""
    if isinstance(owner, NodeCopy):
        return getattr(owner, method.__name__, NotCopied("method"))
    return owner if isinstance(owner, NotCopied) else MethodType(method.__func__, owner)


def _is_self_contained(kind: type) -> bool:
    return kind.__module__.partition(".")[0] in SELF_CONTAINED


def _empty(value: Any) -> Any:
    """An instance of the same class, made without its constructor. Raises TypeError for most built-in classes."""
    kind: Any = type(value)
    if isinstance(value, msgspec.Struct):
        return copy(value)
    for base in (defaultdict, deque, dict, list, set, SimpleNamespace):
        if isinstance(value, base):
            empty = kind.__new__(kind)
            if isinstance(value, deque):
                deque.__init__(empty, (), value.maxlen)
            return empty
    return object.__new__(kind)


def _fill(copied: Any, value: Any, copies: dict[int, Any]) -> None:
    """Give a new instance copies of the items and attributes of its original."""
    if isinstance(value, msgspec.Struct):
        for name, field in msgspec.structs.asdict(value).items():
            msgspec.structs.force_setattr(copied, name, detached(field, copies))
        return
    kind: type = type(value)
    slots = dict(_slots(kind))
    for name, item in attributes_of(value).items():
        if name in slots:
            with suppress(AttributeError, TypeError):  # a built-in class has it, and it is read-only
                slots[name].__set__(copied, detached(item, copies))
        else:
            vars(copied)[name] = detached(item, copies)
    _add_items(copied, value, copies)


def _add_items(copied: Any, value: Any, copies: dict[int, Any]) -> None:
    if isinstance(value, dict):
        for key, item in value.items():
            copied[detached(key, copies)] = detached(item, copies)
    elif isinstance(value, list | deque):
        copied.extend([detached(item, copies) for item in value])
    elif isinstance(value, set):
        copied.update([detached(item, copies) for item in value])


@cache
def _slots(kind: type) -> tuple[tuple[str, MemberDescriptorType], ...]:
    members = (member for base in reversed(kind.__mro__) for member in vars(base).items())
    return tuple((name, slot) for name, slot in members if isinstance(slot, MemberDescriptorType))
