"""Values of foreign histories as immutable ones: lists and sets become tuples, maps tuples of pairs."""

import enum
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import msgspec

from splitbrain.experiments.checkers.transactions.store import parted


class Truth(enum.Enum):
    """True and false in a history. Python's own can't be used, because they equal 1 and 0."""

    TRUE = True
    FALSE = False

    def __repr__(self) -> str:
        return "true" if self is Truth.TRUE else "false"

    __str__ = __repr__


SIMPLE = {int, str, float, type(None), msgspec.UnsetType, Truth}
DEEPEST = 64  # limit on nesting; real histories have a depth of 3
TOO_DEEP = f"nested deeper than {DEEPEST}"


class TooDeep(ValueError):
    """A value is nested deeper than `DEEPEST`."""


def freeze(value: Any, depth: int = 0) -> Any:
    """An immutable copy of a value. Raises TooDeep."""
    if type(value) in SIMPLE:
        return value
    if type(value) is bool:
        return Truth(value)
    if depth > DEEPEST:
        raise TooDeep(f"a value is {TOO_DEEP}")
    if isinstance(value, Mapping):
        return pairs((freeze(key, depth + 1), freeze(item, depth + 1)) for key, item in value.items())
    return tuple(freeze(item, depth + 1) for item in value)


def pairs(items: Iterable[tuple[Any, Any]]) -> tuple[tuple[Any, Any], ...]:
    """A map as a tuple of pairs, in an order that depends on its content alone."""
    return tuple(sorted(items, key=lambda pair: (str(type(pair[0])), repr(pair[0]))))


def frozen(values: Sequence[Any]) -> Sequence[Any]:
    """Freeze all values. Returns the sequence itself if all are scalars, which is the common case.

    Plain transactions are not frozen either, because they are stored as columns of numbers: see `ValueBuilder`.
    """
    if set(map(type, values)) <= SIMPLE:
        return values
    transactions = parted(values)
    if transactions is not None and transactions.is_plain:
        return transactions
    return [freeze(value) for value in values]


def with_python_booleans(table: list[Any]) -> list[Any]:
    """The values with Python's booleans, which a user's model expects; unchanged if a 0 or 1 occurs among them."""
    return table if any(map(_has_zero_or_one, table)) else [_thawed(value) for value in table]


def _has_zero_or_one(value: Any) -> bool:
    return any(map(_has_zero_or_one, value)) if isinstance(value, tuple) else value in (0, 1)


def _thawed(value: Any) -> Any:
    if isinstance(value, tuple):
        return tuple(map(_thawed, value))
    return value.value if isinstance(value, Truth) else value
