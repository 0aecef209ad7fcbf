"""Numbers with units as a file writes them, and smaller or rounder replacements for them."""

import math
import re
from collections.abc import Iterator
from decimal import Decimal
from fractions import Fraction
from typing import NamedTuple

from splitbrain.experiments.define.spec.quantities import NS
from splitbrain.experiments.define.spec.setting_text import duration_text

_QUANTITY = re.compile(r"(-?\d+(?:\.\d+)?)\s?([A-Za-zµ/%]*)")
_TIMES = frozenset(NS)
DIGITS = 4  # maximum number of significant digits after rounding
MS = 1_000_000


class Quantity(NamedTuple):
    """A number and its unit. Times are in ns and have the unit ""."""

    number: Fraction
    unit: str
    is_time: bool = False

    def written(self) -> str | int | float:
        """The quantity in the notation of files."""
        if self.is_time:
            return duration_text(int(self.number))
        if self.unit:
            return f"{_decimal(self.number)}{self.unit}"
        return int(self.number) if self.number.denominator == 1 else float(self.number)

    @property
    def least(self) -> int:
        """The smallest value to try, apart from zero."""
        return MS if self.is_time else 1

    @property
    def cost(self) -> tuple[bool, int, Fraction]:
        """Sort key; lower is easier to read. Fractions of a millisecond weigh most, then digits, then size."""
        fine = self.is_time and self.number % MS != 0
        return fine, digits(self.number), abs(self.number)


def quantity(value: object) -> Quantity | None:
    """Parse a scalar of a file as a quantity; None if it is not a number."""
    if isinstance(value, bool) or not isinstance(value, int | float | str):
        return None
    match = _QUANTITY.fullmatch(str(value))
    if match is None:
        return None
    number, unit = Fraction(match[1]), match[2]
    if unit in _TIMES:
        return Quantity(Fraction(round(number * NS[unit])), "", is_time=True)
    return Quantity(number, unit)


def simpler(value: object, *, zero: bool = False) -> Iterator[str | int | float]:
    """Replacements for a number or a range of times: first much smaller ones, then rounder ones near it.

    Args:
        zero: whether to offer zero.
    """
    if isinstance(value, str) and ".." in value:
        yield from _simpler_ranges(*value.split("..", 1))
        return
    current = quantity(value)
    if current is None or not current.number:
        return
    if zero:
        yield current._replace(number=Fraction(0)).written()
    seen = set()
    for number in _candidates(
        current.number, whole=current.is_time or (not current.unit and current.number.denominator == 1)
    ):
        other = current._replace(number=number)
        if number not in seen and abs(number) >= current.least and other.cost < current.cost:
            seen.add(number)
            yield other.written()


def _simpler_ranges(least: str, most: str) -> Iterator[str]:
    """Ranges whose ends are both rounder."""
    low, high = quantity(least.strip()), quantity(most.strip())
    if low is None or high is None:
        return
    for count in range(1, DIGITS):
        ends = [end._replace(number=rounded(end.number, count, math.floor)) for end in (low, high)]
        if (digits(low.number), digits(high.number)) > (count, count) and 0 < ends[0].number <= ends[1].number:
            yield f"{ends[0].written()}..{ends[1].written()}"


def _candidates(number: Fraction, *, whole: bool) -> Iterator[Fraction]:
    """The number reduced by a half, a quarter and an eighth; then rounded down and up to ever more digits."""
    for share in (Fraction(1, 2), Fraction(3, 4), Fraction(7, 8)):
        for count in (1, 2):
            yield _whole(rounded(number * share, count, math.floor), whole)
    for count in range(1, DIGITS):
        yield _whole(rounded(number, count, math.floor), whole)
        yield _whole(rounded(number, count, math.ceil), whole)


def _whole(number: Fraction, whole: bool) -> Fraction:
    return Fraction(math.ceil(number)) if whole else number


def rounded(number: Fraction, count: int, way: type[int] | object) -> Fraction:
    """Round the magnitude to `count` significant digits; `way` is `math.floor` or `math.ceil`."""
    if not number:
        return number
    size = abs(number)
    exponent = Decimal(size.numerator / Decimal(size.denominator)).adjusted() - count + 1
    step = Fraction(10) ** exponent
    sign = 1 if number > 0 else -1
    return sign * way(size / step) * step  # type: ignore[operator]


def digits(number: Fraction) -> int:
    """How many significant digits a number has; many if its decimal expansion is infinite."""
    if not number:
        return 0
    text = format(Decimal(number.numerator) / Decimal(number.denominator), "f").replace(".", "").lstrip("-")
    return len(text.strip("0"))


def _decimal(number: Fraction) -> str:
    text = format(Decimal(number.numerator) / Decimal(number.denominator), "f")
    return text.rstrip("0").rstrip(".") if "." in text else text
