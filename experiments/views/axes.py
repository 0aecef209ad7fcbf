"""The axes of the charts that Python draws: where a value lies, and which values get a tick."""

from collections.abc import Iterator, Sequence
from itertools import count
from math import ceil, floor, log10
from typing import NamedTuple

WIDE = 50  # values need a logarithmic axis if largest / smallest exceeds this
MOST_STEPS = 5
TOLERANCE = 1e-9  # a rounding error must not add a tick


class Axis(NamedTuple):
    """Maps the values from `low` to `high` to the positions from `start` to `end`, in pixels or in per cent."""

    low: float
    high: float
    start: float = 0
    end: float = 100
    is_logarithmic: bool = False

    def position(self, value: float) -> float:
        """Where a value lies. Values beyond an end lie at that end; if `low` equals `high`, all lie in the middle."""
        low, high = self.low, self.high
        value = min(max(value, low), high)
        if self.is_logarithmic:
            low, value, high = log10(low), log10(value), log10(high)
        share = 0.5 if low == high else (value - low) / (high - low)
        return self.start + (self.end - self.start) * share

    def px(self, value: float) -> float:
        """The position, to a tenth of a pixel."""
        return round(self.position(value), 1)

    def percent(self, value: float) -> str:
        """The position as an SVG length, for a chart that is as wide as the screen allows."""
        return f"{self.position(value):.2f}%"


def category_axis(parts: int, *, start: float = 0, end: float = 100) -> Axis:
    """An axis of so many equal parts, which maps an index to the middle of its part."""
    return Axis(-0.5, parts - 0.5, start, end)


def is_wide(low: float, high: float) -> bool:
    """Whether values from `low` to `high` need a logarithmic axis."""
    return low > 0 and high / low > WIDE


def round_step(span: float) -> float:
    """The smallest step of 1, 2 or 5 times a power of ten that covers a positive span in MOST_STEPS."""
    least = span / MOST_STEPS
    power = 10.0 ** floor(log10(least))
    return next(digit * power for digit in (1, 2, 5, 10) if digit * power >= least * (1 - TOLERANCE))


def round_width_ns(span_ns: int, most: int, digits: Sequence[int] = (1, 2, 5)) -> int:
    """The smallest of `digits` times a power of ten that covers a span in `most` bins."""
    widths_ns: Iterator[int] = (digit * 10**power for power in count() for digit in digits)
    return next(width_ns for width_ns in widths_ns if width_ns * most >= span_ns)


def linear_ticks(low: float, high: float) -> list[float]:
    """Two or more ascending multiples of a round step, which span `low`, `high` and zero."""
    low, high = min(low, 0), max(high, 0)
    if low == high:
        high = 1
    step = round_step(high - low)
    first, last = floor(low / step + TOLERANCE), ceil(high / step - TOLERANCE)
    return [index * step for index in range(first, last + 1)]


def logarithmic_ticks(low: float, high: float) -> list[float]:
    """The ascending powers of ten that span two positive values."""
    return [10.0**power for power in range(floor(log10(low)), ceil(log10(high)) + 1)]
