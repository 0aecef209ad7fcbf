"""Writes the parts of classes that readers of a run need as Python declarations; `stand_ins` reads them back."""

import dataclasses
import enum
import math
from collections.abc import Iterator
from contextlib import suppress
from types import NoneType
from typing import Annotated, Any, Literal, Union, get_args, get_origin, get_type_hints

import msgspec

from splitbrain.actors.annotations import declares
from splitbrain.actors.client import Client
from splitbrain.actors.node import Actor
from splitbrain.actors.settings import Unit
from splitbrain.actors.workload import Workload
from splitbrain.experiments.define.plan.declared_values import BUILTINS, ENUMS, STANDARD, imported

ANY = "typing.Any"
_NAMES = {kind: name for name, kind in (STANDARD | BUILTINS).items() if isinstance(kind, type)}
_OPTIONS = ("frozen", "tag", "tag_field", "array_like", "omit_defaults", "forbid_unknown_fields")


class Declarations:
    """Python source without functions. Each class gets an alias `_NUMBER`, since two classes may share a name."""

    def __init__(self) -> None:
        self.lines = ["import collections, dataclasses, datetime, decimal, enum, msgspec, splitbrain, typing, uuid"]
        self._names: dict[type, str] = {}

    def name_of(self, kind: type) -> str:
        """The name of a class in the source; the class is declared there if necessary."""
        if kind not in self._names:
            self._names[kind] = ANY  # for a field whose type is the class itself
            self._names[kind] = self._expression(kind)
        return self._names[kind]

    def defined(self, kind: type) -> str:
        """Like `name_of`, but always an alias that the source defines, even for a class of splitbrain."""
        name = self.name_of(kind)
        return name if name.startswith("_") else self._bound(name)

    def _bound(self, expression: str) -> str:
        name = f"_{len(self.lines)}"
        self.lines.append(f"{name} = {expression}")
        return name

    def _expression(self, kind: type) -> str:
        if kind in _NAMES:
            return _NAMES[kind]
        if imported(kind.__module__, kind.__name__) is kind:
            return f"{kind.__module__}.{kind.__name__}"
        lines = list(self._declaration(kind))
        if not lines:
            return ANY
        self.lines += lines if len(lines) > 1 and not lines[-1].endswith(":") else [*lines, "    pass"]
        return self._bound(_identifier(kind))

    def _declaration(self, kind: type) -> Iterator[str]:
        if issubclass(kind, Actor):
            yield from self._actor(kind)
        elif issubclass(kind, msgspec.Struct):
            yield from self._struct(kind)
        elif issubclass(kind, enum.Enum):
            base = next(base for base in ENUMS if issubclass(kind, base))
            mixed = "".join(
                f"{member.__name__}, " for member in (int, str) if base is enum.Enum and issubclass(kind, member)
            )
            yield f"class {_identifier(kind)}({mixed}enum.{base.__name__}):"
            yield from (f"    {name} = {self._value(member.value)}" for name, member in kind.__members__.items())
        elif dataclasses.is_dataclass(kind):
            yield from ("@dataclasses.dataclass", f"class {_identifier(kind)}:")
            yield from self._fields(kind, [field.name for field in dataclasses.fields(kind)])
        elif issubclass(kind, tuple) and hasattr(kind, "_fields"):
            yield f"class {_identifier(kind)}(typing.NamedTuple):"
            yield from self._fields(kind, list(kind._fields))

    def _actor(self, kind: type[Actor]) -> Iterator[str]:
        is_client = issubclass(kind, Client)
        yield f"class {_identifier(kind)}({self.name_of(Client if is_client else Actor)}):"
        yield f"    events = {self._value(tuple(kind.events))}"
        if not is_client:
            for name in ("settings_type", "client_type", "calls_model"):
                yield f"    {name} = {self._value(getattr(kind, name))}"
        yield f"    only_coordinates = {bool(kind.only_coordinates)}"
        if not kind.is_repeatable:
            yield "    is_repeatable = False"
        if kind.supported_faults is not None:
            yield f"    supported_faults = {self._value(tuple(kind.supported_faults))}"

    def _struct(self, kind: type[msgspec.Struct]) -> Iterator[str]:
        fields = [field for field in msgspec.structs.fields(kind) if declares(kind, field.name)]
        head = [self.name_of(base) for base in kind.__bases__ if issubclass(base, msgspec.Struct)]
        head += [f"{name}={value!r}" for name in _OPTIONS if (value := getattr(kind.__struct_config__, name))]
        head += ["kw_only=True"] if any(field.name not in kind.__match_args__ for field in fields) else []
        head += [] if kind.__struct_config__.array_like else ["array_like=False"]
        yield f"class {_identifier(kind)}({', '.join(head)}):"
        if issubclass(kind, Workload) and isinstance(kind.model, str):
            yield f"    model = {kind.model!r}"
        for field in fields:
            default = "{}" if field.default is msgspec.NODEFAULT else self._value(field.default)
            given = [] if field.required else [f"default={default}"]
            if field.encode_name != field.name:
                default = f"msgspec.field({', '.join([*given, f'name={field.encode_name!r}'])})"
            is_bare = field.required and field.encode_name == field.name
            yield f"    {field.name}: {self._type(field.type)}{'' if is_bare else f' = {default}'}"

    def _fields(self, kind: type, names: list[str]) -> Iterator[str]:
        hints = {}
        with suppress(NameError):
            hints = get_type_hints(kind, include_extras=True)
        return (f"    {name}: {self._type(hints.get(name, Any))}" for name in names)

    def _type(self, kind: Any) -> str:
        origin, parts = get_origin(kind), get_args(kind)
        if kind is None or kind is NoneType or kind is ...:
            return "..." if kind is ... else "None"
        if origin is Annotated:
            units = [self._value(mark) for mark in parts[1:] if isinstance(mark, Unit)]
            return f"typing.Annotated[{self._type(parts[0])}, {units[0]}]" if units else self._type(parts[0])
        if origin is Literal:
            return f"typing.Literal[{', '.join(map(self._value, parts))}]"
        if origin is Union:
            return " | ".join(map(self._type, parts))
        if origin in _NAMES:
            return f"{_NAMES[origin]}[{', '.join(map(self._type, parts))}]" if parts else _NAMES[origin]
        if hasattr(kind, "__supertype__"):  # a NewType
            return self._type(kind.__supertype__)
        return self.name_of(origin or kind) if isinstance(origin or kind, type) else ANY

    def _value(self, value: Any) -> str:
        """The source of a constant; `None` for a value that can't be written."""
        if isinstance(value, type):
            return self.name_of(value)
        if isinstance(value, enum.Enum):
            return f"{self.name_of(type(value))}.{value.name}" if value.name in type(value).__members__ else "None"
        if isinstance(value, msgspec.Struct):
            fields = (f"{name}={self._value(item)}" for name, item in msgspec.structs.asdict(value).items())
            return f"{self.name_of(type(value))}({', '.join(fields)})"
        if isinstance(value, frozenset):
            return f"frozenset([{', '.join(sorted(map(self._value, value)))}])"
        if isinstance(value, tuple):
            return f"({''.join(f'{self._value(item)}, ' for item in value)})"
        if type(value) is float and not math.isfinite(value):
            return f"float('{value}')"
        return repr(value) if type(value) in (bool, int, float, str, bytes) else "None"


def _identifier(kind: type) -> str:
    return kind.__name__ if kind.__name__.isidentifier() else "Unnamed"
