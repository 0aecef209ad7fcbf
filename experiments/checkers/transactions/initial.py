"""The initial values of registers and lists: those that the user gave, or the rule by which they are inferred."""

from collections.abc import Mapping
from enum import Enum
from typing import Any

from splitbrain.experiments.checkers.linearizable.explanation import show


class _Default(Enum):
    INFERRED = "inferred"


INFERRED: Any = _Default.INFERRED
"""No initial value was given: a value that is read and never written may be one. None says that keys start empty."""


def by_key(initial: Any, *, lists: bool = False) -> Mapping[str, Any] | None:
    """The initial values by the names of their keys, if `initial` is a map or its pairs; None if it is one for all."""
    pairs = tuple(initial.items()) if isinstance(initial, Mapping) else initial
    if not isinstance(pairs, tuple | list) or not all(isinstance(one, tuple | list) and len(one) == 2 for one in pairs):
        return None
    if lists and not all(isinstance(value, tuple | list | None) for _, value in pairs):
        return None
    return {str(key): value for key, value in pairs}


def note_on_inferred(key: Any, value: Any, count: int) -> str:
    """The note for a history in which `count` keys were given an inferred initial value, with one of them."""
    more = f" (and so for {count - 1:,} more)" if count > 1 else ""
    return (
        f"{show(value)} in {show(key)} was read but never written, and is taken for its initial value{more}; "
        "--initial null: all keys start empty"
    )


NOTE_ON_UNWRITTEN = (
    "a value that nobody wrote is not taken for an initial one if the history suggests otherwise; "
    """give the initial values with --initial VALUE, or --initial '{"KEY": VALUE}'"""
)
