"""The sizes of a trigger that are tried: round numbers about 10% apart."""

import re
from collections.abc import Iterator
from decimal import Decimal
from typing import Any

from splitbrain.experiments.text.bad_request import BadRequest

E24 = (10, 11, 12, 13, 15, 16, 18, 20, 22, 24, 27, 30, 33, 36, 39, 43, 47, 51, 56, 62, 68, 75, 82, 91)
"""Steps of about 10%. Source: IEC 60063, the series of preferred numbers E24."""
DECADES = 3  # default search range below the largest size, if it has a unit
FINER = {"s": "ms", "ms": "us", "us": "ns"}
LEAST_NS = {"s": Decimal(10**9), "ms": Decimal(10**6), "us": Decimal(1000), "ns": Decimal(1)}
_SIZE = re.compile(r"([0-9]+(?:\.[0-9]+)?)\s?([A-Za-z%/]*)")


def sizes_of(value: Any, least: str | None = None) -> tuple[str, ...]:
    """The sizes up to the one in the file, as it would write them, in ascending order.

    Args:
        value: the largest, as the file has it.
        least: the smallest; without it a thousandth of the largest or, for a plain number, 1.

    Raises: BadRequest if they are no sizes.
    """
    most, unit = split_size(value)
    if least is None:
        low = most.scaleb(-DECADES) if unit else Decimal(1)
    else:
        low, low_unit = split_size(least)
        if low_unit != unit:
            low, low_unit = _in_unit(low, low_unit, unit)
        if low_unit != unit:
            raise BadRequest(f"{least}..{value}: write both ends in the same unit")
    if not 0 < low < most:
        raise BadRequest(f"the trigger's size is {value}; there is nothing to search between {low:g}{unit} and that")
    return (*(_text(number, unit) for number in _between(low, most)), _text(most, unit))


def split_size(value: Any) -> tuple[Decimal, str]:
    """The number and the unit of a size. Raises BadRequest if it is none."""
    match = _SIZE.fullmatch(str(value).strip())
    if match is None or isinstance(value, bool):
        raise BadRequest(
            f"{value} is not a size of a trigger; vary a time such as 2s, a percentage such as 5%, or a number"
        )
    return Decimal(match[1]), match[2]


def is_share(size: str) -> bool:
    """Whether a size is a percentage, such as that of the lost messages."""
    return split_size(size)[1] == "%"


def _in_unit(number: Decimal, unit: str, wanted: str) -> tuple[Decimal, str]:
    """Convert a time to another unit; return any other quantity unchanged."""
    if unit in LEAST_NS and wanted in LEAST_NS:
        return number * LEAST_NS[unit] / LEAST_NS[wanted], wanted
    return number, unit


def _between(low: Decimal, most: Decimal) -> Iterator[Decimal]:
    """The round numbers from `low` on that are clearly below `most`."""
    exponent = low.adjusted() - 1
    while True:
        for digits in E24:
            number = Decimal(digits).scaleb(exponent)
            if number * Decimal("1.04") > most:
                return
            if number >= low:
                yield number
        exponent += 1


def _text(number: Decimal, unit: str) -> str:
    """Format a size with no more digits than needed: 0.11s becomes 110ms."""
    while number < 1 and unit in FINER:
        number, unit = number * 1000, FINER[unit]
    return plain_digits(number) + unit


def plain_digits(number: Decimal) -> str:
    """A number without an exponent or trailing zeros."""
    return f"{number.normalize():f}"
