"""Resolves the system that a file or a plan names: a row of SYSTEMS, or a user-defined class."""

from collections.abc import Iterator
from typing import Any

from splitbrain.actors.annotations import signature_of
from splitbrain.actors.client import Request
from splitbrain.actors.message import Event
from splitbrain.actors.node import Actor
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.fault import WrongFault
from splitbrain.chaos.tolerance import Tolerance, WrongReason
from splitbrain.cluster.failures import Livelock
from splitbrain.cluster.journal import KEPT
from splitbrain.cluster.user_class import NoSuchClass, load_subclass, user_frame, written_at
from splitbrain.cluster.user_class import short_name as short_name
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem


def system_named(name: str) -> type[Actor]:
    """The servers' actor class. Raises KeyError, or NoSuchClass for a path/to/file.py:ClassName that is not one."""
    return own_system(name) if ":" in name else SYSTEMS[name]


def own_system(place: str) -> type[Actor]:
    """The class at `path/to/file.py:ClassName`. Raises NoSuchClass."""
    kind = load_subclass(place, Actor)
    if Request not in kind.handlers:
        raise NoSuchClass(f"{place}: {kind.__name__} has no handler for splitbrain.nodes.Request, which clients send")
    if problem := next(_wrong_declarations(kind), None):
        raise NoSuchClass(f"{place}: {problem}")
    return kind


def _wrong_declarations(kind: type[Actor]) -> Iterator[str]:
    names = {"retried_calls": kind.retried_calls}
    if kind.supported_faults is not None:
        names["supported_faults"] = kind.supported_faults
    for attribute, value in names.items():
        if not isinstance(value, tuple | list) or not all(isinstance(name, str) for name in value):
            yield f'{attribute} is {value!r}; make it a tuple of names, such as ("a", "b") or ("a",)'
    if not isinstance(kind.is_repeatable, bool):
        yield f"is_repeatable is a {type(kind.is_repeatable).__name__}; set it to True or False"
    try:
        signature_of(kind.why_unsupported).bind("fault", "settings")
    except TypeError:
        yield "why_unsupported must be a class method with the parameters (cls, fault, settings)"


class CheckedTolerance(Tolerance):
    """Raises InvalidFile, with the line, if the `why_unsupported` of a user's system fails or returns no text."""

    def why_unsupported(self, fault: str) -> str | None:
        try:
            return super().why_unsupported(fault)
        except WrongReason as error:
            path, name = written_at(self.system)
            raise InvalidFile([Problem(path, 0, name, str(error))]) from None
        except Exception as error:
            raise user_code_error(error, "") or error from None


def recorded_events(system: type[Actor], record: str) -> tuple[type[Event], ...]:
    """The events of a system's servers that a level of recording keeps."""
    kept = KEPT[record]
    return tuple(kind for kind in system.events if kept is None or kind in kept)


def user_code_error(error: Exception, system: str) -> InvalidFile | None:
    """An error raised in a user's file as an InvalidFile with its line; None if it comes from splitbrain itself.

    Args:
        system: the name of the run's system.
    """
    if isinstance(error, Livelock):
        return InvalidFile([Problem(*error.line, f"Livelock: {error}")]) if error.line else None
    frame = user_frame(error)
    message = f"{type(error).__name__}: {error}"
    if frame is not None:
        return InvalidFile([Problem(frame.filename, frame.lineno or 0, frame.name, message)])
    from splitbrain.cluster.guard.user_line import user_line  # lazy: only a failure needs it

    if ":" in system and (line := user_line(error)) is not None:  # in a module that a named file imports
        return InvalidFile([Problem(*line, message)])
    if isinstance(error, WrongFault):
        path, _, name = str(error.args[0]).rpartition(":")
        return InvalidFile([Problem(path, 0, name, "inject returns no splitbrain.faults.Injected")])
    if isinstance(error, KeyError) and ":" in system:
        path, _, name = system.rpartition(":")
        return InvalidFile([Problem(path, 0, name, f"its tables have no handler for {error}")])
    return None


def running_class(name: str, values: dict[str, Any]) -> type[Actor]:
    """The class of a system with a plan's settings. Only a built-in one without a mutant may select another."""
    kind = system_named(name)
    select = vars(kind).get("_selected_by") if name in SYSTEMS and not values.get("mutant") else None
    return kind if select is None else select(values)
