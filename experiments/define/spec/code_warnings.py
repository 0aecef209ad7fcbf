"""Finds the names in a user's class that have no effect. What its code does is observed in runs instead."""

from collections.abc import Collection, Iterator
from difflib import get_close_matches
from functools import lru_cache
from types import FunctionType

from splitbrain.actors.invariant_results import INVARIANTS
from splitbrain.actors.node import Actor
from splitbrain.actors.service import Service
from splitbrain.cluster.user_places import is_users_function, names_in

LEAST_SIMILARITY = 0.85  # of a misspelled name: check_with_peer has more, and check_peers less


@lru_cache(maxsize=256)  # shrinking validates a document for each of its runs
def code_warnings(kind: type[Actor]) -> tuple[str, ...]:
    """The warnings for the methods that the user has written."""
    methods = _users_methods(kind)
    of_service = _of_service(kind) if issubclass(kind, Service) else ()
    return (*_misspelled_invariants(kind, methods), *of_service)


def _of_service(kind: type[Service]) -> Iterator[str]:
    for attribute in ("at_most_once", "any_order"):
        listed = vars(kind).get(attribute)
        if not isinstance(listed, Collection):  # such as a property, whose value only an instance has
            continue
        for name in sorted({listed} if isinstance(listed, str) else listed, key=str):
            if name not in kind.functions:
                yield f"{kind.__name__}.{attribute} has {name!r}, but the functions are {', '.join(kind.functions)}"


def _misspelled_invariants(kind: type[Actor], methods: dict[str, FunctionType]) -> Iterator[str]:
    used = {name for method in methods.values() for name in names_in(method.__code__)}
    handlers = (*kind.handlers.values(), *kind.timers.values())
    missing = [name for name in INVARIANTS if name not in methods and "_" in name]  # many words resemble short names
    for name in (name for name in methods if name not in used and methods[name] not in handlers):
        for meant in get_close_matches(name, missing, 1, LEAST_SIMILARITY):
            yield f"{kind.__name__}.{name} is not an invariant; did you mean {meant}?"


def _users_methods(kind: type[Actor]) -> dict[str, FunctionType]:
    members = (member for base in reversed(kind.__mro__) for member in vars(base).items())
    return {name: value for name, value in members if is_users_function(value)}
