"""Evaluates expressions and annotations in Python source without running it.

The source comes from a run's folder and is not trusted. So it can name only the classes and constants of `PACKAGES` and
`STANDARD`, call only the constructors of value classes, and build no large value. No string reaches `typing` or
`msgspec` as a type, since both would evaluate it.
"""

import ast
import datetime
import decimal
import enum
import operator
import re
import typing
import uuid
from collections import abc
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import reduce
from importlib import import_module
from itertools import islice
from types import ModuleType
from typing import Annotated, Any, Literal, NamedTuple, get_args, get_origin

import msgspec

from splitbrain.actors.lazy_table import LazyTable
from splitbrain.actors.settings import Unit

PACKAGES = re.compile(
    r"splitbrain\.(nodes|faults|"
    r"(actors|chaos|cluster\.(journal|control|models)|experiments\.measure\.workloads)(\.[a-z][a-z0-9_]*)*)"
)
"""The modules that the source may make this process import."""
STORED_PATHS = {
    "actors": "splitbrain.actors",
    "chaos": "splitbrain.chaos",
    "cluster": "splitbrain.cluster",
    "experiments.workloads": "splitbrain.experiments.measure.workloads",
    "splitbrain.experiments.workloads": "splitbrain.experiments.measure.workloads",
}
"""A package that the source in a stored run may name, but that can't be imported -> where its modules are."""
MAX_PARTS = 10_000  # of one value or type
MAX_NUMBER = 1 << 128

CONTAINERS = (tuple, list, set, frozenset, dict)
BUILTINS: dict[str, Any] = {kind.__name__: kind for kind in (int, float, str, bool, bytes, object, range, *CONTAINERS)}
ENUMS = (enum.IntFlag, enum.Flag, enum.IntEnum, enum.StrEnum, enum.Enum)
_TYPING = ("Annotated", "Any", "ClassVar", "Final", "Literal", "NamedTuple", "Optional", "Union", "get_args")
STANDARD: dict[str, Any] = {
    **{f"typing.{name}": getattr(typing, name) for name in _TYPING},
    **{f"typing.{name}": BUILTINS[name.lower()] for name in ("Tuple", "List", "Set", "FrozenSet", "Dict")},
    **{
        f"{home}.{name}": getattr(abc, name)
        for home in ("typing", "collections.abc")
        for name in ("Mapping", "Sequence")
    },
    **{f"enum.{kind.__name__}": kind for kind in (*ENUMS, enum.auto)},
    **{f"datetime.{name}": getattr(datetime, name) for name in ("date", "time", "datetime", "timedelta")},
    "decimal.Decimal": decimal.Decimal,
    "uuid.UUID": uuid.UUID,
    "msgspec.Struct": msgspec.Struct,
    "abc.ABC": object,
}
_ARITHMETIC: dict[type, Callable[[Any, Any], Any]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.Div: operator.truediv,
    ast.FloorDiv: operator.floordiv,
    ast.Pow: operator.pow,
    ast.LShift: operator.lshift,
}


class NeedsRunning(Exception):
    """The value can only be found by running the source."""


UNREADABLE = (NeedsRunning, ArithmeticError, AttributeError, LookupError, RecursionError, TypeError, ValueError)
"""The exceptions that wrong or too dynamic source can cause."""


class Dotted(NamedTuple):
    """A dotted name that is not resolved: a module, or something in a module that is not imported."""

    name: str


def imported(module: str, name: str) -> Any:
    """The result of `from module import name` for an allowed module or `STANDARD`; else the `Dotted` name."""
    for stored, package in STORED_PATHS.items():
        if module == stored or module.startswith(f"{stored}."):
            module = package + module.removeprefix(stored)
    dotted = f"{module}.{name}"
    if PACKAGES.fullmatch(module) and not name.startswith("__"):
        with suppress(ImportError, AttributeError):
            value = getattr(import_module(module), name)
            return Dotted(dotted) if isinstance(value, ModuleType) else value
    return STANDARD.get(dotted, Dotted(dotted))


class Expressions(NamedTuple):
    """Evaluates the expressions of one scope."""

    named: Callable[[str], Any]  # the value of a name; raises NeedsRunning
    imported: Callable[[str, str], Any]  # the value of a name in a module

    def value(self, node: ast.expr) -> Any:
        """The value of an expression. Raises one of UNREADABLE."""
        return _small(self._value(node))

    def annotation(self, node: ast.expr) -> Any:
        """The type that an annotation names; `Any` for each part that is unknown."""
        try:
            if isinstance(node, ast.Constant) and isinstance(node.value, str):
                return self.annotation(ast.parse(node.value, mode="eval").body)
            value = self.value(node)
        except (*UNREADABLE, SyntaxError):
            return Any
        return value if _is_type(value) else Any

    def _value(self, node: ast.expr) -> Any:
        match node:
            case ast.Constant():
                return node.value
            case ast.Name():
                return self.named(node.id)
            case ast.Attribute():
                return self._attribute(self.value(node.value), node.attr)
            case ast.Tuple() | ast.List() | ast.Set():
                return BUILTINS[type(node).__name__.lower()](islice(self._items(node.elts), MAX_PARTS))
            case ast.Dict():
                pairs = zip(node.keys, node.values, strict=True)
                return {self.value(key or ast.expr()): self.value(value) for key, value in pairs}
            case ast.UnaryOp(op=ast.USub()):
                return -self.value(node.operand)
            case ast.BinOp(op=ast.BitOr()):
                return _union([self.annotation(node.left), self.annotation(node.right)])
            case ast.BinOp():
                return _computed(node.op, self.value(node.left), self.value(node.right))
            case ast.Subscript():
                return self._subscript(self.value(node.value), node.slice)
            case ast.Call():
                return self._called(node)
        raise NeedsRunning

    def _attribute(self, owner: Any, name: str) -> Any:
        if isinstance(owner, Dotted):
            return self.imported(owner.name, name)
        if name.startswith("_") or not isinstance(owner, type | msgspec.Struct | tuple):
            raise NeedsRunning
        return getattr(owner, name)

    def _items(self, nodes: list[ast.expr]) -> Iterator[Any]:
        for node in nodes:
            if not isinstance(node, ast.Starred):
                yield self.value(node)
            elif type(items := self.value(node.value)) in (*CONTAINERS, range):
                yield from items
            else:
                raise NeedsRunning

    def _subscript(self, origin: Any, inside: ast.expr) -> Any:
        nodes = inside.elts if isinstance(inside, ast.Tuple) else [inside]
        if isinstance(origin, dict | LazyTable):
            return origin[self.value(inside)]
        if origin is Literal:
            values = tuple(map(self.value, nodes))
            return origin[values] if all(isinstance(value, int | str | None) for value in values) else Any
        if origin is Annotated:
            kind, units = self.annotation(nodes[0]), list(self._units(nodes[1:]))
            return origin[kind, units[0]] if units else kind
        parts = [... if getattr(node, "value", None) is ... else self.annotation(node) for node in nodes]
        if origin is typing.ClassVar or origin is typing.Final:
            return origin[parts[0]]
        if origin is typing.Union or origin is typing.Optional:
            return _union(parts if origin is typing.Union else [*parts, None])
        if origin in (*CONTAINERS, abc.Mapping, abc.Sequence):
            return origin[tuple(parts)]
        raise NeedsRunning

    def _units(self, marks: list[ast.expr]) -> Iterator[Unit]:
        for mark in marks:
            with suppress(*UNREADABLE):
                if isinstance(unit := self.value(mark), Unit):
                    yield unit

    def _called(self, node: ast.Call) -> Any:
        kind = self.value(node.func)
        given = _small(list(islice(self._items(node.args), MAX_PARTS)))
        if kind == Dotted("typing.NewType"):
            return self.annotation(node.args[1])
        is_struct = isinstance(kind, type) and issubclass(kind, msgspec.Struct | tuple)
        if not is_struct and kind not in (frozenset, range, float, enum.auto, get_args):
            raise NeedsRunning
        return kind(*given, **{word.arg or "": self.value(word.value) for word in node.keywords})


def _is_type(value: Any) -> bool:
    return value is None or value is Any or isinstance(value, type) or get_origin(value) is not None


def _union(parts: list[Any]) -> Any:
    return Any if Any in parts else reduce(operator.or_, [type(None) if part is None else part for part in parts])


def _computed(how: ast.operator, left: Any, right: Any) -> Any:
    if isinstance(how, ast.Add) and type(left) is type(right) and type(left) in (tuple, list, str):
        return left + right
    if not isinstance(left, int | float) or not isinstance(right, int | float):
        raise NeedsRunning
    if isinstance(how, ast.Pow | ast.LShift) and abs(right) > MAX_NUMBER.bit_length():
        raise NeedsRunning
    return _ARITHMETIC[type(how)](left, right)


def _small(value: Any) -> Any:
    """Return the value, or raise NeedsRunning if it is too large: repeated doubling reaches any size in a few lines."""
    pending, count = [value], 0
    while pending:
        part = pending.pop()
        count += 1 + (
            len(part) if isinstance(part, range) else len(part) // 100 if isinstance(part, str | bytes) else 0
        )
        if count > MAX_PARTS or (isinstance(part, int) and abs(part) > MAX_NUMBER):
            raise NeedsRunning
        if isinstance(part, msgspec.Struct):
            pending += msgspec.structs.astuple(part)
        elif isinstance(part, CONTAINERS):
            pending += part.items() if isinstance(part, dict) else part
        else:
            pending += get_args(part)
    return value
