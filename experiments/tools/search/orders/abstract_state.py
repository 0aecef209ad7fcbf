"""The state of servers with its numbers abstracted, so that runs which differ only in how far they got are alike."""

from collections import Counter
from collections.abc import Iterable, Sized
from enum import Enum
from typing import Any

from splitbrain.actors.node import Actor

PLAIN = frozenset((bool, int, float, str, type(None)))
MOST_BITS = 4  # larger numbers are all alike


def outline(actor: Actor) -> dict[str, Any]:
    """An actor's attributes: plain values and tuples as they are, collections by size, and no other objects."""
    outlined = {}
    for name, value in getattr(actor, "__dict__", {}).items():
        if type(value) in PLAIN or type(value) is tuple or isinstance(value, Enum):
            outlined[name] = value
        elif isinstance(value, Sized):
            try:  # noqa: SIM105 (`suppress` is slower)
                outlined[name] = len(value)
            except Exception:  # a user's object may have no length yet
                pass
    return outlined


def abstract_state(actors: Iterable[Actor]) -> tuple[tuple[int, ...], ...]:
    """For each server, the rank of each attribute among all servers. Which server is which does not matter.

    An attribute that only one server has can't be ranked, and counts by its order of magnitude.
    """
    outlines = list(map(outline, actors))
    owners = Counter(name for one in outlines for name in one)
    columns = [
        (_ranks if count > 1 else _magnitudes)([one.get(name) for one in outlines]) for name, count in owners.items()
    ]
    return tuple(sorted(zip(*columns, strict=True)))


def _magnitudes(values: list[Any]) -> list[int]:
    return [min(one.bit_length(), MOST_BITS) if isinstance(one, int) else int(one is not None) for one in values]


def _ranks(values: list[Any]) -> list[int]:
    """For each value, the number of smaller ones; if they have no order, the negative number of equal ones."""
    try:
        return list(map(sorted(values).index, values))
    except TypeError, ValueError:
        plain = [value if type(value) in PLAIN else None for value in values]
        return [-plain.count(value) for value in plain]
