"""Keeps what one run changes in the user's classes and modules away from all other runs.

The changes are undone only when another run of the same code begins, so a program can read them after a run. What the
program itself sets between runs stays. Loading the files anew would be simpler, but it takes longer than most orders,
and the program would be left with other classes than the run.

A `functools` cache is cleared only if it was empty before the run. Loggers are not reset, although a flag that says
that one is configured is, so users must configure them at import and not in a handler.
"""

import re
import sys
import threading
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from functools import lru_cache
from itertools import count
from types import FunctionType, ModuleType
from typing import TYPE_CHECKING, Any, NamedTuple

from splitbrain.cluster.fabric import Setup, SharedState
from splitbrain.cluster.user_class import PREFIX, in_use
from splitbrain.cluster.user_places import MISSING, Container, Place, Places, name_of

if TYPE_CHECKING:
    from splitbrain.cluster.guard.private_state import PrivateState

FIRST_SAMPLES = 16  # of a run; after these, only one in as many is taken
_LOCK = threading.RLock()
_in_effect: list[RunState] = []  # those that are running, or whose changes are not undone yet; the latest last


class Change(NamedTuple):
    """A value that a run has changed."""

    place: Place
    key: str
    before: Any
    after: Any


def roots_of(setup: Setup) -> tuple[Any, ...]:
    """The modules of the user's files that define a setup's actors, workloads and faults."""
    kinds = dict.fromkeys(kind for actor in setup.actors for kind in (actor.kind, *_settings_types(actor.settings)))
    names = dict.fromkeys(base.__module__ for kind in kinds for base in kind.__mro__)
    modules = [sys.modules[name] for name in names if name.startswith(PREFIX) and name in sys.modules]
    if paths := {fault.rpartition(":")[0] for fault in setup.faults if ":" in fault}:
        modules += [module for module in tuple(in_use) if module.__source__.path in paths]
    imported = [kind for kind in kinds if not kind.__module__.startswith(("splitbrain.", "builtins", PREFIX))]
    return (*modules, *imported)


def has_users_servers(setup: Setup) -> bool:
    """Whether the class of a server is the user's, and its state is in that class's objects."""
    kinds = {setup.actors[server].kind for server in setup.topology.servers}
    is_users = any(not kind.__module__.startswith("splitbrain.") for kind in kinds)
    return is_users and setup.system_kind.can("read_state")


def _settings_types(settings: Any) -> tuple[type, type]:
    return type(settings), type(getattr(settings, "workload", None))


class RunState:
    """A context in which the user's classes and modules have the changes of one run, and of no other.

    It can be entered many times, also while other runs take turns with it. Runs in parallel threads share the state.
    """

    def __init__(self, roots: tuple[Any, ...], *, is_check: bool = False) -> None:
        """Args:
        roots: the modules, classes or functions whose state it covers.
        is_check: it is for a function that judges a run, so it undoes only what that function has changed before.
        """
        self._roots, self._is_check = roots, is_check
        self._found: Places | None = None
        self._changes: dict[tuple[int, str], Change] = {}
        self._contents: list[dict[str, Any]] | None = None  # of each place at `begin`; None after `_end`
        self._counts: dict[int, str] = {}  # the address of each `itertools.count` -> its repr at `begin`
        self._module_count = 0  # the length of `sys.modules` at `begin`
        self._depth = 0
        self._samples = 0  # calls of `sample`
        self._sampled: dict[str, None] = {}  # the names of what has changed for a while
        self._private: PrivateState | None = None

    def __enter__(self) -> None:
        self._depth += 1
        self.begin()

    def __exit__(self, *_: object) -> None:
        self._depth -= 1
        if not self._depth:
            self._end()

    def changed(self) -> list[str]:
        """The names of what the run has changed, such as `Vote.winners`."""
        names = (name_of(change.place, change.key) for change in self._changes.values())
        return list(dict.fromkeys((*names, *self._sampled)))

    def shared(self, private: Iterable[str] = ()) -> tuple[SharedState, ...]:
        """What the run has changed, and the state with these names, each with its line."""
        if self._found is None or not (self._changes or self._sampled or private):
            return ()
        from splitbrain.cluster.guard.shared_state import described  # lazy: few runs change any state

        return described(self._found, dict.fromkeys((*private, *self.changed())))

    def sample(self) -> None:
        """Notice state that may be back to its first value at the end, such as a lock or a queue."""
        self._samples += 1
        if (found := self._found) is None or (self._samples > FIRST_SAMPLES and self._samples % FIRST_SAMPLES):
            return
        for place in found.empty:
            if place.holder:
                self._sampled[place.name] = None
        for place, key, first in found.unset:
            if place.get(key) is not first:
                self._sampled[name_of(place, key)] = None

    def make_private(self, names: Iterable[str]) -> PrivateState | None:
        """The state with these names, for copies of it. The run must have begun. None if it has no user's code."""
        if self._private is None and self._found is not None:
            from splitbrain.cluster.guard.private_state import PrivateState  # lazy: few runs have private state

            self._private = PrivateState(self._found, tuple(names))
        return self._private

    def unreadable(self) -> list[tuple[str, Any]]:
        """The state that can't be reset, such as a generator, with its names."""
        return (self._found or Places(self._roots)).unreadable

    def begin(self) -> None:
        """Count all changes as this run's, until the context is next left, or another run of this code begins."""
        if not self._roots or self._contents is not None:
            return
        with _LOCK:
            found = self._found or _last_found(self._roots)[0]
            for other in _in_effect[::-1]:
                if other is not self and self._conflicts_with(other, found):
                    other._undo()
            if self not in _in_effect:
                for place, key, before, after in self._changes.values():
                    _replace(place, key, before, after)
                _in_effect.append(self)
            contents = found.read()
            if self._found is None and any(_differences(found, found.contents, contents)):
                found = _last_found(self._roots)[0] = Places(self._roots)
                contents = found.read()
            elif self._found is None:
                found.contents = contents  # they are equal, and the next comparison is spared
            self._found, self._contents, self._module_count = found, contents, len(sys.modules)
            self._counts = {id(one): repr(one) for one in found.counts}

    def _conflicts_with(self, other: RunState, found: Places) -> bool:
        if other._depth:  # its code is running, as in another thread
            return False
        if self._is_check:
            return other._roots == self._roots
        return other._found is not None and not found.addresses.isdisjoint(other._found.addresses)

    def _end(self) -> None:
        with _LOCK:
            found, before, self._contents = self._found, self._contents, None
            if found is None or before is None:
                return
            if self._private is not None:
                self._private.use()
            after = found.read()
            imported = list(sys.modules)[self._module_count :] if len(sys.modules) > self._module_count else []
            for change in _differences(found, self._with_counts_rewound(before), after):
                if imported and _is_registration(change, imported):
                    continue
                address = id(change.place.holder), change.key
                self._changes[address] = self._changes.get(address, change)._replace(after=change.after)
            if not self._changes:
                _in_effect.remove(self)

    def _with_counts_rewound(self, contents: list[dict[str, Any]]) -> list[dict[str, Any]]:
        """The contents with a new `itertools.count` for each that has advanced, since none can be set back."""
        if not self._counts:
            return contents
        rewound = {}
        for value in (value for held in contents for value in held.values()):
            first = self._counts.get(id(value), "")
            if first and repr(value) != first and (new := count_of(first)) is not None:
                rewound[id(value)] = new
        if not rewound:
            return contents
        return [{key: rewound.get(id(value), value) for key, value in held.items()} for held in contents]

    def _undo(self) -> None:
        self._end()
        for place, key, before, after in self._changes.values():
            _replace(place, key, after, before)
        if self._changes:
            _in_effect.remove(self)


@contextmanager
def changes_kept() -> Iterator[None]:
    """A context for other runs, after which the changes of the runs before it are in effect again."""
    earlier = [state for state in _in_effect if not state._depth]
    try:
        yield
    finally:
        for state in earlier:
            if state not in _in_effect:
                with state:
                    pass


def count_of(text: str) -> count[int] | None:
    """A new `itertools.count` with this repr; None unless it counts in whole numbers."""
    match = re.fullmatch(r"count\((-?\d+)(?:, (-?\d+))?\)", text)
    return match and count(int(match[1]), int(match[2] or 1))


def _is_registration(change: Change, imported: list[str]) -> bool:
    """Whether these modules may have filled a container. That must stay, as no later run executes them."""
    if not isinstance(change.place, Container):
        return False
    if any(issubclass(type(item), type | FunctionType) and item.__module__ in imported for item in change.after):
        return True
    return any(value is change.place.holder for name in imported for value in _globals_near(sys.modules.get(name)))


def _globals_near(module: object) -> Iterator[Any]:
    """The globals of a module, and those of the modules and functions among them."""
    for value in tuple(getattr(module, "__dict__", {}).values()):
        yield value
        if type(value) is ModuleType:
            yield from tuple(vars(value).values())
        elif type(value) is FunctionType:
            yield from tuple(value.__globals__.values())


def _replace(place: Place, key: str, old: Any, new: Any) -> None:
    """Replace a value, unless the calling program has changed it."""
    if old is not new and place.is_same(place.read().get(key, MISSING), old):
        place.write(key, new)


def _differences(found: Places, before: list[dict[str, Any]], after: list[dict[str, Any]]) -> Iterator[Change]:
    if before is after:
        return
    for place, old, new in zip(found.places, before, after, strict=True):
        for key in old | new:
            first, last = old.get(key, MISSING), new.get(key, MISSING)
            if first is not last and not place.is_same(first, last):
                yield Change(place, key, first, last)


@lru_cache(maxsize=16)
def _last_found(roots: tuple[Any, ...]) -> list[Places]:
    """A list of one search's result, which holds as long as no place in it has changed."""
    return [Places(roots)]
