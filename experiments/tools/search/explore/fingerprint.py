"""A digest of all that an object holds. Objects with equal digests behave alike.

The order of a dict or a set counts, and so does which mutable parts are shared.
"""

from collections.abc import Iterator
from enum import Enum
from functools import cache
from hashlib import blake2b
from random import Random
from types import CodeType, FunctionType, ModuleType
from typing import Any, NamedTuple

from msgspec import Struct

from splitbrain.actors.settings import Settings
from splitbrain.actors.state.merkle import Merkle
from splitbrain.actors.state.ring import Ring
from splitbrain.cluster.sim.copies import ATOMS, ActorsNode, attributes_of
from splitbrain.experiments.tools.search.explore.symbolic_time import Time
from splitbrain.experiments.tools.search.explore.zone import Variable


class Fingerprint(NamedTuple):
    """Equal for values that behave alike."""

    digest: bytes  # in which an unknown time is only an index into `times`
    times: tuple[Variable, ...]


def fingerprint(value: Any) -> Fingerprint | None:
    """The fingerprint of a value; None if a part of it can't be read, such as a suspended coroutine."""
    reader = _Reader()
    try:
        reader.read(value)
    except Exception:  # `__reduce_ex__` may raise anything
        return None
    return Fingerprint(blake2b(repr(reader.tokens).encode(), digest_size=16).digest(), tuple(reader.times))


class _Reader:
    def __init__(self) -> None:
        self.tokens: list[Any] = []
        self.times: dict[Variable, int] = {}  # each with its index
        self._seen: dict[int, tuple[int, Any]] = {}  # address -> (its number, the object, which keeps the address)

    def read(self, value: Any) -> None:
        """Add the tokens of a value. Raises some exception if it can't be read."""
        kind = type(value)
        if kind in ATOMS or isinstance(value, Enum):
            self.tokens.append(value)
        elif kind is Time:
            terms = [(self.times.setdefault(variable, len(self.times)), factor) for variable, factor in value.terms]
            self.tokens.append(["time", terms, value.offset_ns])
        elif isinstance(value, ActorsNode):
            self.tokens.append(["node"])
        elif isinstance(value, type | ModuleType):
            self.tokens.append([value, getattr(value, "__qualname__", "")])
        elif kind is tuple or kind is frozenset or _is_frozen(value):
            self._read_parts(value)
        elif id(value) in self._seen:
            self.tokens.append(["seen", self._seen[id(value)][0]])
        else:
            self._seen[id(value)] = len(self._seen), value
            self._read_parts(value)

    def _read_parts(self, value: Any) -> None:
        parts = _parts(value)
        self.tokens.append([type(value).__module__, type(value).__qualname__, len(parts)])
        for part in parts:
            self.read(part)


def _is_frozen(value: Any) -> bool:
    return isinstance(value, Settings) or (isinstance(value, Struct) and value.__struct_config__.frozen)


def _parts(value: Any) -> Any:
    """The values that make up an object, as a sequence."""
    kind: type = type(value)
    if kind is list or kind is tuple:
        return value
    if kind is dict:
        return tuple(value.items())
    if kind is set or kind is frozenset:
        return tuple(value)
    if isinstance(value, Struct):
        return [*(getattr(value, name) for name in value.__struct_fields__), getattr(value, "__dict__", None)]
    if kind is Ring:  # the rest is a cache that all nodes share
        return value.members, value.layout
    if kind is Merkle:  # the rest is computed from these when it is read
        return value.depth, value.items()
    if kind is Random:
        _, words, gauss = value.getstate()
        return hash(words), gauss  # of 625 integers, and so the same in every process
    if isinstance(value, FunctionType):
        cells = tuple(cell.cell_contents for cell in value.__closure__ or ())
        return value.__code__, cells, value.__defaults__, value.__kwdefaults__, tuple(vars(value).items())
    if kind is CodeType:
        return value.co_filename, value.co_firstlineno, value.co_code, value.co_names, value.co_consts
    reduced = value.__reduce_ex__(4)  # as pickle would
    if isinstance(reduced, str):
        return reduced, getattr(value, "__module__", None)
    parts = [tuple(part) if isinstance(part, Iterator) else part for part in reduced]
    return [*parts, attributes_of(value)] if _may_omit_attributes(kind) else parts


@cache
def _may_omit_attributes(kind: type) -> bool:
    """Whether Python code decides what is pickled of an instance."""
    hooks = ("__getstate__", "__reduce__", "__reduce_ex__")
    return any(isinstance(getattr(kind, hook, None), FunctionType) for hook in hooks)
