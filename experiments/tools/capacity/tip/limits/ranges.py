"""The sizes between the two ends of a range: round numbers that are at most a tenth apart."""

from collections.abc import Iterator, Mapping
from decimal import Decimal
from typing import Any, NamedTuple

from splitbrain.experiments.define.spec.quantities import BITS, BYTES, NS
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.capacity.tip.sizes import plain_digits, split_size

ROUND = (*range(10, 20), *range(20, 30, 2), 30, 32, 35, 38, 40, 44, 48, *range(50, 100, 5))
"""The first two digits of the sizes. The preferred numbers of `sizes.py` are up to 15% apart."""
DOUBLING = 9  # steps of size that make a factor of about 2
ABOVE_ZERO = Decimal("0.001")  # the size that follows 0, as a share of the range's other end


class Units(NamedTuple):
    """Units that can be converted into one another."""

    scales: Mapping[str, int]  # each in the smallest one
    written: tuple[str, ...]  # those in which sizes are written, ascending


def _per_second(units: Units) -> Units:
    scales = {f"{unit}/s": scale for unit, scale in units.scales.items()}
    return Units(scales, tuple(f"{unit}/s" for unit in units.written))


TIMES = Units(NS, ("ns", "us", "ms", "s"))
AMOUNTS = Units(BYTES, ("B", "kB", "MB", "GB"))
BANDWIDTHS = (_per_second(AMOUNTS), _per_second(Units(BITS, tuple(BITS))))
CONVERTIBLE = (TIMES, AMOUNTS, *BANDWIDTHS)


class Size(NamedTuple):
    """A number in the smallest of its units."""

    number: Decimal
    units: Units

    def __str__(self) -> str:
        """As a file would write it, in the largest unit that leaves a digit before the point."""
        scales, written = self.units
        if not self.number:
            return f"0{written[-1]}"
        unit = max((unit for unit in written if scales[unit] <= self.number), key=written.index, default=written[0])
        return plain_digits(self.number / scales[unit]) + unit

    def times(self, factor: Decimal | int) -> Size:
        return self._replace(number=self.number * factor)

    def has_unit(self, unit: str) -> bool:
        return unit in self.units.scales


def size_of(value: Any) -> Size:
    """Read a size such as 2s, 5% or 3. Raises BadRequest if it is none."""
    number, unit = split_size(value)
    units = next((units for units in CONVERTIBLE if unit in units.scales), Units({unit: 1}, (unit,)))
    return Size(number * units.scales[unit], units)


def sizes_between(mildest: Size, worst: Size, *, is_count: bool = False, also: Size | None = None) -> list[Size]:
    """Both ends, and the round sizes between them, from the mildest to the worst.

    Args:
        is_count: take only whole numbers.
        also: a size that is among them if it lies in the range.

    Raises: BadRequest if the ends have different units, or are equal.
    """
    if mildest.units != worst.units:
        raise BadRequest("write both ends in the same unit")
    low, high = sorted((mildest.number, worst.number))
    if low == high:
        raise BadRequest("both ends are equal; write the mildest size first, and then the worst")
    numbers = set(_round_numbers(low or high * ABOVE_ZERO, high))
    if is_count or mildest.units in CONVERTIBLE:  # there are no parts of a nanosecond or a byte either
        numbers = {number for number in numbers if number == int(number)}
    if also is not None and also.units == mildest.units and low < also.number < high:
        numbers.add(also.number)
    in_order = sorted({low, *numbers, high}, reverse=mildest.number > worst.number)
    return [Size(number, mildest.units) for number in in_order]


def _round_numbers(low: Decimal, high: Decimal) -> Iterator[Decimal]:
    for exponent in range(low.adjusted() - 1, high.adjusted()):
        for digits in ROUND:
            if low <= (number := Decimal(digits).scaleb(exponent)) <= high:
                yield number
