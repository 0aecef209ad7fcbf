"""Values of foreign histories as immutable ones: lists and sets become tuples, maps tuples of pairs."""

import enum
import json
import math
import re
from collections.abc import Iterable, Mapping, Sequence
from itertools import chain
from typing import Any

import msgspec

from splitbrain.experiments.measure.checkers.transactions.store import flattened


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
FLOAT_DIGITS = 17  # the most that programs print to tell two floats apart
DIGITS_AROUND_E = re.compile(r"\d+[eE]\d+")  # programs print a float with a point, or with a sign before its exponent


class TooDeep(ValueError):
    """A value is nested deeper than `DEEPEST`."""


def typed_value(text: str) -> Any:
    """Parse JSON in which people leave out the quotes around ids, as in a cell of a sheet. Raises ValueError."""
    return _OF_TYPED_VALUES.decode(text)


def _number_or_text(text: str) -> float | str:
    """A float, unless the text is an id such as 12e4567, or has more digits or a larger exponent than a float has."""
    digits = text.lower().partition("e")[0].replace(".", "").strip("-0")
    if DIGITS_AROUND_E.fullmatch(text) or len(digits) > FLOAT_DIGITS:
        return text
    number = float(text)
    is_out_of_range = math.isinf(number) or (number == 0 and digits != "")
    return text if is_out_of_range else number


_OF_TYPED_VALUES = json.JSONDecoder(parse_float=_number_or_text)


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
    transactions = flattened(values)
    if transactions is not None and transactions.is_plain:
        return transactions
    return [freeze(value) for value in values]


def with_python_booleans(table: list[Any]) -> list[Any]:
    """The values with Python's booleans, which a user's model expects; unchanged if a 0 or 1 occurs among them."""
    return table if any(map(_has_zero_or_one, table)) else [thawed(value) for value in table]


def align_booleans(initial: Any, tables: Sequence[Sequence[Any] | None]) -> Any:
    """Give an initial value and a file's values one kind of booleans, so that true equals true and never 1.

    Args:
        tables: those of the file's columns of values; they are changed in place. None is a column of integers.

    Returns: the initial value.
    """
    lists = [table for table in tables if isinstance(table, list)]
    if len(lists) == len(tables) and not any(map(_has_zero_or_one, chain([initial], *lists))):
        return thawed(initial)
    for table in lists:
        table[:] = map(_with_truths, table)
    return _with_truths(initial)


def _with_truths(value: Any) -> Any:
    if type(value) is tuple:
        return tuple(map(_with_truths, value))
    return Truth(value) if isinstance(value, bool) else value


def _has_zero_or_one(value: Any) -> bool:
    if isinstance(value, tuple):
        return any(map(_has_zero_or_one, value))
    return value in (0, 1) and not isinstance(value, bool)


def thawed(value: Any) -> Any:
    """The value with Python's booleans in place of `Truth`s."""
    if isinstance(value, tuple):
        return tuple(map(thawed, value))
    return value.value if isinstance(value, Truth) else value
