"""Formats what was measured: durations, shares, sizes and rates. Settings are not rounded; see `setting_text.py`.

Each function takes the significant `digits` to show. It never drops one that stands before the point.
"""

from collections.abc import Sequence
from math import floor, isfinite, log10

ROUGH = 1  # for lengths of time that are known only to the gap between two requests: `0.3 s`, `1.5 s`, `60 ms`
SHORT = 2  # digits in phrases and blocks: `1.5 s`, `181 ms`
PRECISE = 4  # in tables of metrics: `1.523 s`, `181.2 ms`

_TIME_UNITS_MS = (("s", 1_000.0), ("ms", 1.0))
_SIZE_UNITS = (("GB", 1e9), ("MB", 1e6), ("kB", 1e3), ("bytes", 1.0))


def amount_text(value: float, unit: str, digits: int = SHORT) -> str:
    """A value in one of the units of metrics: `99.7%`, `1.5 s`, `48/s`, `1,807`."""
    if unit == "share":
        return share_text(value, digits)
    if unit == "ms":
        return time_text(value, digits)
    if unit == "s":
        return time_text(value * 1_000, digits)
    if unit == "bytes":
        return size_text(value, digits)
    if unit == "ops/s":
        return f"{number_text(value, digits)}/s"
    return number_text(value, digits)


def time_text(time_ms: float, digits: int = SHORT) -> str:
    """A measured duration: `0.5 ms`, `181 ms`, `1.4 s`, `11 s`."""
    if digits == ROUGH and 95 <= time_ms < 1_000:  # `300 ms` would seem exact
        return f"{_with_decimals(time_ms / 1_000, 1)} s"
    return _in_largest_unit(time_ms, _TIME_UNITS_MS, max(digits, SHORT))


def time_range_text(low_ms: float, high_ms: float, digits: int = SHORT) -> str:
    """`180 to 400 ms`, `400 ms to 2 s`, or a single duration if both read alike."""
    low, high = time_text(low_ms, digits), time_text(high_ms, digits)
    if low == high:
        return high
    _, _, unit = high.partition(" ")
    return f"{low.removesuffix(f' {unit}')} to {high}"


def size_text(size_bytes: float, digits: int = 3) -> str:
    """A measured size: `12 bytes`, `1.52 MB`."""
    return _in_largest_unit(size_bytes, _SIZE_UNITS, digits)


def share_text(share: float, digits: int = SHORT, *, keeps_zeros: bool = False) -> str:
    """A share in percent: `37%`, `99.7%`, `0.02%`. Only an exact value is shown as 0% or 100%.

    Args:
        keeps_zeros: write `98.00%`, which lines up in a column with `97.85%`.
    """
    percent = share * 100
    if not isfinite(percent):
        return f"{percent}%"
    to_nearest_end = min(abs(percent), abs(100 - percent))
    to_nearest_end = round(float(f"{to_nearest_end:.1g}"), 9)  # as it would be shown: 99.03% needs no decimal
    decimals = max(digits - 2, -floor(log10(to_nearest_end))) if to_nearest_end else 0
    number = f"{percent:.{decimals}f}" if keeps_zeros else _with_decimals(percent, decimals)
    return f"{number}%"


def number_text(value: float, digits: int = SHORT) -> str:
    """A number with separators of thousands, and never with an exponent."""
    if value == 0 or not isfinite(value):
        return f"{value:g}"
    return _with_decimals(value, digits - 1 - floor(log10(abs(value))))


def _with_decimals(value: float, most: int) -> str:
    """A number without zeros at the end of its decimals."""
    if most <= 0:
        return f"{value:,.0f}"
    return f"{value:,.{most}f}".rstrip("0").removesuffix(".")


def _in_largest_unit(amount: float, units: Sequence[tuple[str, float]], digits: int) -> str:
    """An amount in the largest unit that it fills, or else in the smallest. `units` has their symbols and sizes."""
    for symbol, size in units:
        if abs(amount) >= size * 0.9995:  # 999.5 ms would be rounded to 1,000 ms
            return f"{number_text(amount / size, digits)} {symbol}"
    symbol, size = units[-1]
    return f"{number_text(amount / size, digits)} {symbol}"
