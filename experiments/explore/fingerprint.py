"""A digest of all that an object holds. Objects with equal digests behave alike.

The order of a dict counts, and so does which mutable parts are shared. The order of a set does not, as no deterministic
actor may depend on it.
"""

from collections.abc import Iterator
from enum import Enum
from hashlib import blake2b
from random import Random
from types import FunctionType, ModuleType
from typing import Any

from msgspec import Struct

from splitbrain.actors.settings import Settings
from splitbrain.actors.state.ring import Ring
from splitbrain.cluster.checked_values import CheckingNode
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.sim.copies import ATOMS


def fingerprint(value: Any) -> bytes | None:
    """The digest of a value; None if a part of it can't be read, such as a suspended coroutine."""
    reader = _Reader()
    try:
        reader.read(value)
    except Exception:  # `__reduce_ex__` may raise anything
        return None
    return blake2b(repr(reader.tokens).encode(), digest_size=16).digest()


class _Reader:
    def __init__(self) -> None:
        self.tokens: list[Any] = []
        self._seen: dict[int, tuple[int, Any]] = {}  # address -> (its number, the object, which keeps the address)

    def read(self, value: Any) -> None:
        """Add the tokens of a value. Raises some exception if it can't be read."""
        kind = type(value)
        if kind in ATOMS or isinstance(value, Enum):
            self.tokens.append(value)
        elif isinstance(value, DrivenNode | CheckingNode):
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
    kind = type(value)
    if kind is list or kind is tuple:
        return value
    if kind is dict:
        return tuple(value.items())
    if kind is set or kind is frozenset:
        return sorted(value, key=repr)
    if isinstance(value, Struct):
        return [*(getattr(value, name) for name in value.__struct_fields__), getattr(value, "__dict__", None)]
    if kind is Ring:  # the rest is a cache that all nodes share
        return value.members, value.layout
    if kind is Random:
        _, words, gauss = value.getstate()
        return hash(words), gauss  # of 625 integers, and so the same in every process
    if isinstance(value, FunctionType):
        cells = tuple(cell.cell_contents for cell in value.__closure__ or ())
        code = value.__code__
        return code.co_filename, code.co_firstlineno, code.co_code, cells, value.__defaults__, value.__kwdefaults__
    reduced = value.__reduce_ex__(4)  # as pickle would
    if isinstance(reduced, str):
        return reduced, getattr(value, "__module__", None)
    return [tuple(part) if isinstance(part, Iterator) else part for part in reduced]
