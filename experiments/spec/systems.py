"""Resolves the system that a file or a plan names: a row of SYSTEMS, or a user-defined class."""

from splitbrain.actors.client import Request
from splitbrain.actors.message import Event
from splitbrain.actors.node import Actor
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.fault import WrongFault
from splitbrain.cluster.journal import KEPT
from splitbrain.cluster.user_class import NoSuchClass, load_subclass, user_frame
from splitbrain.cluster.user_class import short_name as short_name
from splitbrain.experiments.spec.problem import InvalidFile, Problem


def system_named(name: str) -> type[Actor]:
    """The servers' actor class. Raises KeyError, or NoSuchClass for a path/to/file.py:ClassName that is not one."""
    return own_system(name) if ":" in name else SYSTEMS[name]


def own_system(place: str) -> type[Actor]:
    """The class at `path/to/file.py:ClassName`. Raises NoSuchClass."""
    kind = load_subclass(place, Actor)
    if Request not in kind.handlers:
        raise NoSuchClass(f"{place}: {kind.__name__} has no handler for splitbrain.nodes.Request, which clients send")
    return kind


def recorded_events(system: type[Actor], record: str) -> tuple[type[Event], ...]:
    """The events of a system's servers that a level of recording keeps."""
    kept = KEPT[record]
    return tuple(kind for kind in system.events if kept is None or kind in kept)


def user_code_error(error: Exception, system: str) -> InvalidFile | None:
    """An error raised in a user's file as an InvalidFile with its line; None if it comes from splitbrain itself.

    Args:
        system: the name of the run's system.
    """
    frame = user_frame(error)
    message = f"{type(error).__name__}: {error}"
    if frame is not None:
        return InvalidFile([Problem(frame.filename, frame.lineno or 0, frame.name, message)])
    if isinstance(error, WrongFault):
        path, _, name = str(error.args[0]).rpartition(":")
        return InvalidFile([Problem(path, 0, name, "inject returns no splitbrain.faults.Injected")])
    if isinstance(error, KeyError) and ":" in system:
        path, _, name = system.rpartition(":")
        return InvalidFile([Problem(path, 0, name, f"its tables have no handler for {error}")])
    return None
