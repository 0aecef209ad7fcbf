"""Replaces stand-ins of events with the classes that the reading program has imported, so that `isinstance` works.

Nothing is imported for this. A class replaces a stand-in only if both have the same name, bases and fields.
"""

import sys
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from operator import attrgetter

from splitbrain.actors.message import Event
from splitbrain.actors.node import Actor
from splitbrain.experiments.define.plan.declarations import Declarations
from splitbrain.experiments.define.plan.stand_ins import Module, Program


def with_imported_events(system: type[Actor]) -> type[Actor]:
    """The stand-in of a system, with each event replaced by this process's matching class, if there is one."""
    imported = [kind for kind in _subclasses(Event) if not kind.__module__.startswith("splitbrain.")]
    events = tuple(
        next((kind for kind in reversed(imported) if _is_same(kind, event) and _is_imported(kind)), event)
        for event in system.events
    )
    return system if events == tuple(system.events) else type(system.__name__, (system,), {"events": events})


def _subclasses(kind: type[Event]) -> Iterator[type[Event]]:
    for subclass in kind.__subclasses__():
        yield from (subclass, *_subclasses(subclass))


def _is_imported(kind: type) -> bool:
    """Whether its module still binds the class's name to this class."""
    with suppress(AttributeError, KeyError):
        return attrgetter(kind.__qualname__)(sys.modules[kind.__module__]) is kind
    return False


@lru_cache(maxsize=1024)
def _is_same(kind: type, stand_in: type) -> bool:
    if kind.__name__ != stand_in.__name__:
        return False
    with suppress(Exception):  # an annotation of the program's class may raise anything
        name, text = _declared(kind)
        return _declared(Module(text, "", Program(lambda _: None)).named(name)) == _declared(stand_in)
    return False


def _declared(kind: type) -> tuple[str, str]:
    declarations = Declarations()
    return declarations.defined(kind), "\n".join(declarations.lines)
