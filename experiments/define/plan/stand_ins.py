"""Stand-ins: stub classes with the names, bases, fields and constants that Python source declares, but no code.

The source is parsed and never run; `declared_values` limits what it may refer to. A definition is read when it is first
needed. Where only running the source would give a part of a class, the stand-in inherits that part and is inexact.
"""

import ast
import enum
from collections import namedtuple
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any, ClassVar, NamedTuple, get_origin

import msgspec

from splitbrain.actors.client import Client
from splitbrain.actors.guarantees import Quorums, SettleTimes
from splitbrain.actors.message import Event
from splitbrain.actors.node import Actor
from splitbrain.actors.settings import Settings
from splitbrain.experiments.define.plan.declared_values import (
    BUILTINS,
    ENUMS,
    UNREADABLE,
    Dotted,
    Expressions,
    NeedsRunning,
    imported,
)

OPTIONS = ("frozen", "kw_only", "tag", "tag_field", "array_like", "omit_defaults", "forbid_unknown_fields", "rename")
"""The options of a `msgspec.Struct` that decide how it is stored."""


def _is_a(value: Any, base: Any) -> bool:
    return isinstance(value, type) and issubclass(value, base)


def _are_names(value: Any) -> bool:
    return isinstance(value, tuple | list) and all(isinstance(name, str) for name in value)


CONSTANTS: dict[str, Callable[[Any], bool]] = {
    "events": lambda value: isinstance(value, tuple | list) and all(_is_a(kind, Event) for kind in value),
    "settings_type": lambda value: _is_a(value, Settings),
    "client_type": lambda value: value is None or _is_a(value, Client),
    "calls_model": lambda value: isinstance(value, str | None),
    "only_coordinates": lambda value: isinstance(value, bool),
    "is_repeatable": lambda value: isinstance(value, bool),
    "supported_faults": lambda value: value is None or _are_names(value),
    "retried_calls": _are_names,
    "model": lambda value: isinstance(value, str),
}
"""The class attributes that readers of a run use, each with a check of its value."""
RESULTS: dict[str, Any] = {
    "deciders": tuple[int, ...],
    "needs_services": tuple[str, ...],
    "settle_times": SettleTimes,
    "longest_wait_ns": int,
    "quorums_for": Quorums | None,
}
"""The class methods whose results readers use, each with the type of its result."""
HOOKS = ("check", "grows", "check_with_peers", "check_with_history", "made_for")
"""The methods for which readers only check whether a class has them."""


class Program:
    """Some Python files that may import one another."""

    def __init__(self, text_of: Callable[[str], str | None]) -> None:
        """Args:
        text_of: the text of a module by its name; None if it is none of these files.
        """
        self._text_of = text_of
        self._modules: dict[str, Module | None] = {}
        self.is_exact = True  # whether all stand-ins read so far behave like the loaded classes

    def module(self, name: str) -> Module | None:
        """The module of this name; None if it is not one of the program's files."""
        if name not in self._modules:
            text = self._text_of(name)
            self._modules[name] = None if text is None else Module(text, name, self)
        return self._modules[name]

    def imported(self, module: str, name: str) -> Any:
        """The result of `from module import name`."""
        source = self.module(module)
        if source is None:
            return imported(module, name)
        with suppress(NeedsRunning):
            return source.named(name)
        return Dotted(f"{module}.{name}")


class Module:
    """The definitions at the top level of one file."""

    def __init__(self, text: str, name: str, program: Program) -> None:
        self._name, self._program = name, program
        self._bindings: dict[str, list[int]] = {}  # name -> the indexes of the statements that bind it
        self._values: dict[tuple[int, str], Any] = {}
        try:
            self._statements = list(_top_level(ast.parse(text).body))
            for index, statement in enumerate(self._statements):
                for bound in _bound_by(statement):
                    self._bindings.setdefault(bound, []).append(index)
        except SyntaxError, ValueError, RecursionError, MemoryError:
            self._bindings.clear()

    def named(self, name: str, before: int | None = None) -> Any:
        """The value of a name before a statement, or at the end. Raises NeedsRunning."""
        indexes = self._bindings.get(name)
        if not indexes:
            return self._unbound(name)
        earlier = [index for index in indexes if before is None or index < before]
        key = (earlier or indexes)[-1], name  # an annotation may name a later class
        if key not in self._values:
            self._values[key] = NeedsRunning  # also for a definition that refers to itself
            with suppress(*UNREADABLE):
                self._values[key] = self._defined(*key)
        if self._values[key] is NeedsRunning:
            raise NeedsRunning
        return self._values[key]

    def _unbound(self, name: str) -> Any:
        if name in BUILTINS:
            return BUILTINS[name]
        for index in self._bindings.get("*", ()):
            if not isinstance(value := self._from(self._statements[index], name), Dotted):
                return value
        raise NeedsRunning

    def _defined(self, index: int, name: str) -> Any:
        statement = self._statements[index]
        scope = Expressions(lambda other: self.named(other, index), self._program.imported)
        match statement:
            case ast.Import():
                return Dotted(next((alias.name for alias in statement.names if alias.asname == name), name))
            case ast.ImportFrom():
                return self._from(statement, next(alias.name for alias in statement.names if _local(alias) == name))
            case ast.Assign(targets=[ast.Name()], value=value) | ast.AnnAssign(value=ast.expr() as value):
                return scope.value(value)
            case ast.ClassDef():
                self._program.is_exact &= f"{name}." not in self._bindings
                return _ClassReader(statement, scope, self._program).stand_in()
        raise NeedsRunning

    def _from(self, statement: Any, name: str) -> Any:
        module = statement.module or ""
        if statement.level:
            for depth in (statement.level, statement.level - 1):  # in a module, or a package
                module = ".".join(filter(None, (self._name.rsplit(".", depth)[0], statement.module)))
                if self._program.module(module) is not None:
                    break
        return self._program.imported(module, name)


def _top_level(body: list[ast.stmt]) -> Iterator[ast.stmt]:
    """The statements of a file. Of an `if` or a `try` that only imports, these are its imports."""
    for statement in body:
        inner = statement.body if isinstance(statement, ast.If | ast.Try) else []
        only_imports = inner and all(isinstance(child, ast.Import | ast.ImportFrom) for child in inner)
        yield from inner if only_imports else [statement]


def _local(alias: ast.alias) -> str:
    return alias.asname or alias.name.partition(".")[0]


def _bound_by(node: ast.AST) -> Iterator[str]:
    """The names that a statement binds; `Name.` if it sets an attribute that readers use."""
    match node:
        case ast.ClassDef() | ast.FunctionDef() | ast.AsyncFunctionDef():
            yield node.name
        case ast.alias():
            yield _local(node)
        case ast.Name(ctx=ast.Store()):
            yield node.id
        case ast.Attribute(value=ast.Name(id=owner), ctx=ast.Store()) if node.attr in (*CONSTANTS, *RESULTS, *HOOKS):
            yield f"{owner}."
        case _ if not isinstance(node, ast.expr) or isinstance(node, ast.Tuple | ast.List):
            for child in ast.iter_child_nodes(node):
                yield from _bound_by(child)


class _ClassReader:
    """Makes the stand-in of one `class` statement."""

    def __init__(self, node: ast.ClassDef, outer: Expressions, program: Program) -> None:
        self._node, self._outer, self._program = node, outer, program
        self._assigned: dict[str, ast.expr] = {}
        for statement in node.body:
            match statement:
                case ast.Assign(targets=[ast.Name(id=name)], value=value):
                    self._assigned[name] = value
                case ast.AnnAssign(target=ast.Name(id=name), value=ast.expr() as value):
                    self._assigned[name] = value

    def stand_in(self) -> Any:
        """Build the stand-in. Raises one of UNREADABLE."""
        name, bases = self._node.name, tuple(self._bases())
        decorators = [
            self._value_or(getattr(decorator, "func", decorator), None) for decorator in self._node.decorator_list
        ]
        is_data = Dotted("dataclasses.dataclass") in decorators
        self._program.is_exact &= len(decorators) == is_data
        if any(_is_a(base, enum.Enum) for base in bases):
            return self._enum(bases)
        if NamedTuple in bases:
            return self._named_tuple()
        if is_data or any(_is_a(base, msgspec.Struct) for base in bases):
            return self._struct(bases, is_data=is_data)
        return type(name, bases, {"__module__": __name__, "__slots__": (), **self._members(bases)})

    def _value_or(self, node: ast.expr, otherwise: Any) -> Any:
        with suppress(*UNREADABLE):
            return self._outer.value(node)
        return otherwise

    def _bases(self) -> Iterator[Any]:
        for node in self._node.bases:
            base = self._value_or(node, None)
            is_stand_in = isinstance(base, type) and base.__module__ == __name__
            if is_stand_in or _is_a(base, Actor | msgspec.Struct) or base in (NamedTuple, str, int, *ENUMS):
                yield base
            elif base is not object:
                self._program.is_exact = False

    def _fields(self) -> Iterator[tuple[str, Any]]:
        for statement in self._node.body:
            if isinstance(statement, ast.AnnAssign) and isinstance(statement.target, ast.Name):
                kind = self._outer.annotation(statement.annotation)
                is_constant = ClassVar in (self._value_or(statement.annotation, None), get_origin(kind))
                if not is_constant and not statement.target.id.startswith("__"):
                    yield statement.target.id, kind

    def _enum(self, bases: tuple[Any, ...]) -> Any:
        *mixed, kind = bases
        if kind not in ENUMS or mixed not in ([], [int], [str]):
            raise NeedsRunning  # each member would be made by the constructor of another base
        members = [(key, self._outer.value(value)) for key, value in self._assigned.items() if key[0] != "_"]
        return kind(self._node.name, members, type=mixed[0] if mixed else None, module=__name__)

    def _named_tuple(self) -> Any:
        fields = dict(self._fields())
        defaults = [self._value_or(self._assigned[name], None) for name in fields if name in self._assigned]
        make: Any = namedtuple
        kind = make(self._node.name, fields, defaults=defaults, module=__name__)
        kind.__annotations__ = fields
        return kind

    def _struct(self, bases: tuple[type, ...], *, is_data: bool) -> Any:
        options = {word.arg: self._outer.value(word.value) for word in self._node.keywords if word.arg in OPTIONS}
        if not all(isinstance(value, bool | int | str | None) for value in options.values()):
            raise NeedsRunning  # msgspec would call a function
        fields = [(name, kind, self._default(name)) for name, kind in self._fields()]
        for name, *_ in fields:
            self._assigned.pop(name, None)
        given: Any = {"frozen": True, "kw_only": True} if is_data else options
        bases += () if any(_is_a(base, msgspec.Struct) for base in bases) else (msgspec.Struct,)
        members = self._members(bases, only=("model",))
        return msgspec.defstruct(self._node.name, fields, bases=bases, module=__name__, namespace=members, **given)

    def _default(self, name: str) -> Any:
        """A field's default; None if it is unknown, which is safe since a stored value has all its fields."""
        node = self._assigned.get(name)
        if node is None:
            return msgspec.NODEFAULT
        makers = (Dotted("msgspec.field"), Dotted("dataclasses.field"))
        if not isinstance(node, ast.Call) or self._value_or(node.func, None) not in makers:
            return self._value_or(node, None)
        given = {word.arg: self._value_or(word.value, None) for word in node.keywords}
        default = {} if "default_factory" in given else given.get("default", msgspec.NODEFAULT)
        return msgspec.field(default=default, name=given.get("name"))

    def _members(self, bases: tuple[type, ...], only: tuple[str, ...] = (*CONSTANTS, *RESULTS, *HOOKS)) -> Any:
        """The attributes and methods that readers use."""
        members: dict[str, Any] = {}
        for statement in self._node.body:
            for name in set(_bound_by(statement)).intersection(only):
                if isinstance(statement, ast.FunctionDef | ast.AsyncFunctionDef) and name not in CONSTANTS:
                    members[name] = self._result(statement, bases) if name in RESULTS else _hook(statement)
                elif name in CONSTANTS and CONSTANTS[name](value := self._constant(statement)):
                    members[name] = value
                else:
                    self._program.is_exact = False
        return members

    def _constant(self, statement: ast.stmt) -> Any:
        value = statement.value if isinstance(statement, ast.Assign | ast.AnnAssign) else None
        return NeedsRunning if value is None else self._value_or(value, NeedsRunning)

    def _result(self, method: ast.FunctionDef | ast.AsyncFunctionDef, bases: tuple[type, ...]) -> Any:
        """A class method that is one `return` of an expression that can be read; else the inherited one."""
        body = method.body[1:] if ast.get_docstring(method) is not None else method.body

        def result(*given: Any) -> Any:
            local = dict(
                zip([parameter.arg for parameter in reversed(method.args.args)], reversed(given), strict=False)
            )
            scope = self._outer._replace(named=lambda name: local[name] if name in local else self._outer.named(name))
            with suppress(*UNREADABLE):
                if body and isinstance(body[0], ast.Return) and body[0].value is not None:
                    return msgspec.convert(scope.value(body[0].value), RESULTS[method.name])
            self._program.is_exact = False
            return getattr(next((base for base in bases if _is_a(base, Actor)), Actor), method.name)(*given[1:])

        return classmethod(result)


def _hook(method: ast.FunctionDef | ast.AsyncFunctionDef) -> Any:
    """An empty method that `invariant_hooks` classifies like the original."""

    async def never_runs(self: Any) -> None: ...

    if method.name in ("check", "grows") and len(method.args.args) - len(method.args.defaults) != 1:
        return None
    if isinstance(method, ast.AsyncFunctionDef) or (method.name == "grows" and _yields(method)):
        return never_runs
    return lambda _: None


def _yields(node: ast.AST) -> bool:
    inner = (child for child in ast.iter_child_nodes(node) if not isinstance(child, ast.FunctionDef | ast.Lambda))
    return any(isinstance(child, ast.Yield | ast.YieldFrom) or _yields(child) for child in inner)
