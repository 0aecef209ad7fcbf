"""The initial values of registers and lists: those that the user gave, or the rule by which they are inferred."""

from collections.abc import Mapping
from enum import Enum
from typing import Any

from splitbrain.experiments.measure.checkers.linearizable.explanation import show


class _Default(Enum):
    INFERRED = "inferred"


INFERRED: Any = _Default.INFERRED
"""No initial value was given, so a value that is read but never written may be one. None means that keys start empty.
"""


def by_key(initial: Any, *, lists: bool = False) -> Mapping[str, Any] | None:
    """The initial values by key name, if `initial` is a map or a list of pairs. None if it is a single value."""
    pairs = tuple(initial.items()) if isinstance(initial, Mapping) else initial
    if not isinstance(pairs, tuple | list) or not all(
        isinstance(pair, tuple | list) and len(pair) == 2 for pair in pairs
    ):
        return None
    if lists and not all(isinstance(value, tuple | list | None) for _, value in pairs):
        return None
    return {str(key): value for key, value in pairs}


def note_on_inferred(key: Any, value: Any, count: int) -> str:
    """The note that initial values were inferred for `count` keys, with `key` and `value` as the example."""
    more = f" (and so for {count - 1:,} more)" if count > 1 else ""
    return (
        f"{show(value)} in {show(key)} was read but never written, and is taken for its initial value{more}; "
        "--initial null: all keys start empty"
    )


NOTE_ON_UNWRITTEN = (
    "a value that nobody wrote is not taken for an initial one if the history suggests otherwise; "
    """give the initial values with --initial VALUE, or --initial '{"KEY": VALUE}'"""
)
