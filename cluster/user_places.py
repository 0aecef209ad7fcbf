"""Finds the places outside its actors where a user's code can keep state, and reads and writes them.

These are modules, classes, default arguments and closures, with all containers and objects in them. A file that an
experiment names is searched whole. Of a module that it imports, only the names that its code uses are followed, since
the rest may belong to the program that calls the library.
"""

import os
import random
import sys
import sysconfig
import threading
from array import array
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Iterable, Iterator
from contextlib import suppress
from contextvars import ContextVar
from enum import Enum
from functools import cache, cached_property, partial, reduce
from io import IOBase
from itertools import chain, count, islice
from operator import iadd, is_, methodcaller
from random import Random, SystemRandom
from types import (
    BuiltinMethodType,
    CellType,
    CodeType,
    FunctionType,
    MemberDescriptorType,
    MethodType,
    MethodWrapperType,
    ModuleType,
    SimpleNamespace,
)
from typing import Any

MISSING: Any = object()  # the value of an attribute that does not exist
CONTENT = ""  # the only key of a container
MOST_ITEMS = 10_000  # of a list or dict; comparing a larger table would take longer than the runs of a hunt
MOST_SAMPLED = 16  # variables, and as many containers
SIZED = (list, dict, set, deque, defaultdict, OrderedDict, Counter)
VALUES = methodcaller("values")
CACHE_OF = "the cache of "
GLOBAL_GENERATOR = getattr(random.random, "__self__", None)  # it belongs to the calling program


class Place:
    """An object whose attributes may be set. Subclasses stand for other mutable things."""

    has_attributes = True  # else its only key is CONTENT

    def __init__(self, name: str, holder: Any) -> None:
        self.name, self.holder = name, holder

    def read(self) -> dict[str, Any]:
        """Its values by key, not copied."""
        return {key: value for key, value in vars(self.holder).items() if _is_users_name(key)}

    def holds(self, content: dict[str, Any]) -> bool:
        """Whether an earlier result of `read` is still its content."""
        now = self.read()
        return now.keys() == content.keys() and all(map(self.is_same, now.values(), content.values()))

    def has(self, key: str) -> bool:
        """Whether `read` returns this attribute if it is set."""
        return True

    def get(self, key: str) -> Any:
        """One of the values of `read`, or MISSING."""
        return (vars(self.holder) if type(self) is Place else self.read()).get(key, MISSING)

    def write(self, key: str, value: Any) -> None:
        """Set one of the values that `read` has returned; MISSING removes it."""
        base: Any = type if isinstance(self.holder, type) else object  # a frozen class refuses `setattr`
        if value is MISSING:
            base.__delattr__(self.holder, key)
        else:
            base.__setattr__(self.holder, key, value)

    def is_same(self, one: Any, other: Any) -> bool:
        """Whether two values that `read` has returned are the same. It runs none of the user's code."""
        return one is other


class Attributes(Place):
    """Some attributes of an object: its slots, or the names of a module that some code uses."""

    def __init__(self, name: str, holder: Any, keys: Iterable[str]) -> None:
        super().__init__(name, holder)
        self.keys = tuple(keys)

    def has(self, key: str) -> bool:
        return key in self.keys

    def get(self, key: str) -> Any:
        is_module = isinstance(self.holder, ModuleType)
        return vars(self.holder).get(key, MISSING) if is_module else getattr(self.holder, key, MISSING)

    def read(self) -> dict[str, Any]:
        if isinstance(self.holder, ModuleType):
            return {key: vars(self.holder).get(key, MISSING) for key in self.keys}
        return {key: getattr(self.holder, key, MISSING) for key in self.keys}

    def write(self, key: str, value: Any) -> None:
        try:
            super().write(key, value)
        except TypeError:  # a class written in C, such as a msgspec struct, allows only its own method
            if value is MISSING:
                delattr(self.holder, key)
            else:
                setattr(self.holder, key, value)


class ClosureCell(Place):
    """A variable of a closure."""

    has_attributes = False

    def read(self) -> dict[str, Any]:
        with suppress(ValueError):  # it is not set yet
            return {CONTENT: self.holder.cell_contents}
        return {}

    def write(self, key: str, value: Any) -> None:
        if value is MISSING:
            del self.holder.cell_contents
        else:
            self.holder.cell_contents = value


class Container(Place):
    """A list, a deque, a set or a dict. A dict is read as its keys and values in turn.

    It uses the methods of the built-in class, because those of a subclass may refuse or convert an item.
    """

    has_attributes = False

    def __init__(self, name: str, holder: Any) -> None:
        super().__init__(name, holder)
        self._base: Any = next(base for base in (list, deque, set, OrderedDict, dict) if isinstance(holder, base))

    def read(self) -> dict[str, Any]:
        if isinstance(self.holder, dict):
            return {CONTENT: tuple(chain.from_iterable(self._base.items(self.holder)))}
        return {CONTENT: tuple(self._base.__iter__(self.holder))}

    def write(self, key: str, value: Any) -> None:
        holder, base = self.holder, self._base
        base.clear(holder)
        if base is dict:
            base.update(holder, zip(value[::2], value[1::2], strict=True))
        elif isinstance(holder, dict):
            for index in range(0, len(value), 2):
                base.__setitem__(holder, value[index], value[index + 1])
        elif isinstance(holder, set):
            base.update(holder, value)
        else:
            base.extend(holder, value)

    def is_same(self, one: Any, other: Any) -> bool:
        return len(one) == len(other) and all(map(is_, one, other))


class Numbers(Place):
    """A random generator, or an array of numbers."""

    has_attributes = False

    def read(self) -> dict[str, Any]:
        return {CONTENT: self.holder.getstate() if isinstance(self.holder, Random) else self.holder[:]}

    def write(self, key: str, value: Any) -> None:
        if isinstance(self.holder, Random):
            self.holder.setstate(value)
        else:
            self.holder[:] = value

    def is_same(self, one: Any, other: Any) -> bool:
        return bool(one == other)


class Cache(Place):
    """The results of `functools.cache` or `lru_cache`, read as the number of misses. It can only be emptied.

    A result may be mutable, or stand for a change elsewhere, such as a table that was filled once.
    """

    has_attributes = False

    def read(self) -> dict[str, Any]:
        return {CONTENT: self.holder.cache_info().misses}

    def write(self, key: str, value: Any) -> None:
        if not value:
            self.holder.cache_clear()

    def is_same(self, one: Any, other: Any) -> bool:
        return bool(one == other)


class Places:
    """All places that can be reached from some modules, classes or functions."""

    def __init__(self, roots: Iterable[Any]) -> None:
        self.places: list[Place] = []
        self.contents: list[dict[str, Any]] = []  # of each place when it was found
        self.unreadable: list[tuple[str, Any]] = []  # generators and the like, with their names
        self.names: set[str] = set()  # that the code uses, and the own names of what it has imported under another
        self.owners: dict[str, Any] = {}  # the modules, classes and functions, by the names that begin with them
        self.references = Counter[int]()  # how often each object was reached, by its address
        self._seen: dict[int, Any] = {id(GLOBAL_GENERATOR): GLOBAL_GENERATOR}
        self._used: set[str] = set()  # the names of globals and attributes in all code so far
        self._imported: dict[ModuleType, set[str]] = {}  # each with the names that were followed
        self._waiting: deque[tuple[str, Any]] = deque(("", root) for root in roots)
        while self._waiting:
            while self._waiting:
                self._visit(*self._waiting.popleft())
            self._follow_imports()
        self.names |= self._used
        self.counts = _counts_in(self.contents)  # as of the last `read`
        self.addresses = {id(place.holder) for place in self.places}
        self._namespaces = [place.holder for place in self.places if type(place) is Place]
        self._dicts = [place.holder for place in self.places if type(place.holder) is dict]
        self._lists = [place.holder for place in self.places if type(place.holder) in (list, set)]
        others = ((index, place) for index, place in enumerate(self.places) if type(place) is not Place)
        self._others = [(index, place) for index, place in others if type(place.holder) not in (dict, list, set)]
        self._last = *self._flattened(), self.contents  # the last result of `read`, with what it was made from

    def read(self) -> list[dict[str, Any]]:
        """The contents of all places. It returns the same list as long as nothing changes, so don't change that."""
        (sizes, items), (last_sizes, last_items, contents) = self._flattened(), self._last
        is_same = sizes == last_sizes and all(map(is_, items, last_items))
        if not is_same or not all(place.holds(contents[index]) for index, place in self._others):
            contents = [place.read() for place in self.places]
            self._last, self.counts = (sizes, items, contents), _counts_in(contents)
        return contents

    def _flattened(self) -> tuple[list[int], list[Any]]:
        """The sizes and items of all namespaces and plain containers. Each order of a hunt needs it twice."""
        dicts = [*map(vars, self._namespaces), *self._dicts]
        parts = [*dicts, *map(VALUES, filter(None, dicts)), *self._lists]
        return list(map(len, parts)), reduce(iadd, parts, [])

    @cached_property
    def empty(self) -> list[Place]:
        """The first containers that have no items."""
        pairs = zip(self.places, self.contents, strict=True)
        empty = (place for place, held in pairs if type(place.holder) in SIZED and not held.get(CONTENT))
        return list(islice(empty, MOST_SAMPLED))

    @cached_property
    def unset(self) -> list[tuple[Place, str, Any]]:
        """The first variables that are None, False or 0, each with its key and that value."""
        pairs = zip(self.places, self.contents, strict=True)
        held = ((place, *item) for place, held in pairs if not isinstance(place, Cache) for item in held.items())
        unset = (one for one in held if one[2] is None or (type(one[2]) in (bool, int) and not one[2]))
        return list(islice(unset, MOST_SAMPLED))

    def _follow_imports(self) -> None:
        for module, followed in self._imported.items():
            if names := sorted(self._used - followed):
                followed.update(names)
                self._add(Attributes(module.__name__, module, names))

    def _add(self, place: Place) -> None:
        content = place.read()
        self.places.append(place)
        self.contents.append(content)
        if issubclass(type(place.holder), ModuleType | type | FunctionType):
            self.owners.setdefault(place.name, place.holder)
        if not isinstance(place, Numbers):
            # A count in an attribute can be replaced by a new one.
            held = ((key, value) for key, value in content.items() if type(value) is not count)
            self._waiting.extend((name_of(place, key), value) for key, value in held)

    def _visit(self, name: str, value: Any) -> None:
        kind = type(value)  # `isinstance` would ask a proxy for its `__class__`
        if issubclass(kind, int | float | str | bytes | Enum | SystemRandom | IOBase):
            return
        self.references[id(value)] += 1
        if id(value) in self._seen:
            return
        self._seen[id(value)] = value
        if kind in (type, FunctionType, BuiltinMethodType):
            self.names.add(value.__name__)
        if issubclass(kind, ModuleType):
            self._visit_module(value)
        elif issubclass(kind, type):
            if _is_users_module(sys.modules.get(value.__module__)):
                self._add(Place(value.__name__, value))
                self._waiting.extend((name, part) for part in (*value.__bases__, *_special_methods(value)))
                for key, field in vars(value).get("__dataclass_fields__", {}).items():
                    self._waiting.append((f"{value.__name__}.{key}", field.default_factory))
        elif kind is FunctionType:
            self._visit_function(value)
        elif kind is CellType:
            self._add(ClosureCell(name, value))
        elif issubclass(kind, Random | bytearray | array):
            self._add(Numbers(name, value))
        else:
            self._visit_object(name, value)

    def _visit_module(self, module: ModuleType) -> None:
        if "__source__" in vars(module):
            self._add(Place(os.path.basename(module.__source__.path).removesuffix(".py"), module))
        elif _is_users_module(module):
            self._imported[module] = set()

    def _visit_function(self, function: FunctionType) -> None:
        code, name = function.__code__, function.__qualname__
        self._waiting.append((name, vars(function).get("__wrapped__")))
        if not is_users_file(code.co_filename):
            return
        names = {used for used in names_in(code) if not used.startswith("__")}
        self._used |= names
        self._add(Place(name, function))
        modules = map(sys.modules.get, (function.__globals__.get("__name__", ""), *sorted(names)))  # it may import them
        self._waiting.extend((name, module) for module in modules)
        defaults = (*(function.__defaults__ or ()), *(function.__kwdefaults__ or {}).values())
        cells = zip(code.co_freevars, function.__closure__ or (), strict=True)
        held = [(f"a default argument of {name}", defaults), *((f"{key} in {name}", cell) for key, cell in cells)]
        self._waiting.extend(held)
        self.owners.update((part, function) for part, _ in held)

    def _visit_object(self, name: str, value: Any) -> None:
        kind: Any = type(value)
        if kind in (list, dict) and len(value) > MOST_ITEMS:
            self.unreadable.append((name, value))
        elif issubclass(kind, list | deque | set | dict):
            self._add(Container(name, value))
        self._waiting.extend((name, part) for part in _fixed_parts(value))
        is_block = _is_block(kind)
        if kind is SimpleNamespace or is_block or _is_users_module(sys.modules.get(kind.__module__)):
            self._waiting.append((name, kind))
            if kind.__dictoffset__:
                self._add(Place(name, value))
            if slots := _slots(kind):
                self._add(Attributes(name, value, slots))
        elif hasattr(kind, "cache_info") and _is_users_module(sys.modules.get(value.__module__)):
            self._add(Cache(CACHE_OF + name, value))
            if value.cache_info().currsize:
                self.unreadable.append((CACHE_OF + name, value))
        elif _has_hidden_state(kind):
            self.unreadable.append((name, value))


def name_of(place: Place, key: str) -> str:
    """What the user calls a value of a place, such as `Vote.winners`."""
    return place.name if key == CONTENT else f"{place.name}.{key}"


def _counts_in(contents: list[dict[str, Any]]) -> list[Any]:
    return [value for held in contents for value in held.values() if type(value) is count]


def _is_block(kind: type) -> bool:
    """Whether a library's class, such as `KeyValue` or `Queue`, has mutable state, and all of it in attributes."""
    if kind.__module__ in ("collections", "queue"):
        return not issubclass(kind, dict | deque | tuple)
    is_frozen = getattr(getattr(kind, "__struct_config__", None), "frozen", False)
    return kind.__module__.startswith("splitbrain.actors.") and not is_frozen


@cache
def _is_users_name(key: object) -> bool:
    """Whether Python does not use this key of a namespace itself, as an enum does for its combined flags."""
    return isinstance(key, str) and not key[:2] == "__" == key[-2:] and not key.endswith("member_map_")


def _has_hidden_state(kind: type) -> bool:
    """Whether a library's class is an iterator, a queue, a database, or a container that no `Place` can read."""
    if issubclass(kind, list | deque | dict) or kind is type(os.environ):
        return False
    if issubclass(kind, threading.local | ContextVar):
        return True
    return any(hasattr(kind, method) for method in ("__next__", "__setitem__", "put_nowait", "bit_generator", "cursor"))


def _fixed_parts(value: Any) -> Iterable[Any]:
    """What an immutable value or a wrapper of functions holds."""
    kind = type(value)
    if issubclass(kind, tuple | frozenset):
        return tuple(value)
    if kind is MethodType:
        return value.__func__, value.__self__
    if kind in (BuiltinMethodType, MethodWrapperType):
        return (value.__self__,)
    if issubclass(kind, defaultdict):
        return (value.default_factory,)
    if kind is property:
        return value.fget, value.fset
    if kind is partial:
        return value.func, value.args, value.keywords
    if kind in (staticmethod, classmethod) or hasattr(kind, "cache_clear"):
        return (getattr(value, "__wrapped__", None),)
    return ()


def _special_methods(kind: type) -> Iterator[Any]:
    """Without the function that Python makes of its annotations, whose closure holds the class's whole namespace."""
    for name, member in vars(kind).items():
        if name.startswith("__") and not name.startswith("__annotate") and callable(member):
            yield member


def _slots(kind: type) -> list[str]:
    members = (member for base in kind.__mro__ for member in vars(base).items())
    return [key for key, value in members if type(value) is MemberDescriptorType and not key.startswith("__")]


def names_in(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from names_in(constant)


def is_users_function(value: object) -> bool:
    return type(value) is FunctionType and is_users_file(value.__code__.co_filename)


def _is_users_module(module: object) -> bool:
    names = vars(module) if isinstance(module, ModuleType) else {}
    if "__source__" in names or type(names.get("__loader__")).__name__ == "SentModules":
        return True
    path = names.get("__file__") or next(iter(names.get("__path__", ())), None)
    return isinstance(path, str) and is_users_file(path)


@cache
def is_users_file(path: str) -> bool:
    """Whether a file is no part of Python, of an installed package or of splitbrain."""
    is_installed = "-packages" + os.sep in path or os.path.realpath(path).startswith(_library_folders())
    is_start_hook = os.path.basename(path) == "sitecustomize.py"  # tracers add one, which may wrap built-in functions
    return not (path.startswith("<") or is_installed or is_start_hook)


@cache
def _library_folders() -> tuple[str, ...]:
    package = os.path.dirname(os.path.dirname(__file__))
    linked = (os.path.join(package, name) for name in ("actors", "cluster", "chaos", "experiments"))
    return tuple(os.path.realpath(folder) + os.sep for folder in (sysconfig.get_path("stdlib"), package, *linked))
