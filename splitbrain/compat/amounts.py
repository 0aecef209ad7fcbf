"""The formats of values that earlier releases offered. Screens and pages now use `experiments/text/amounts.py`."""

from typing import NamedTuple

from splitbrain.experiments.measure.metrics import metric_definition

KB = 1_000


class FormattedValue(NamedTuple):
    """A number and its unit, "" if it has none."""

    number: str
    unit: str

    def __str__(self) -> str:
        space = "" if self.unit in ("%", "") else " "
        return f"{self.number}{space}{self.unit}"


def format_metric(metric: str, value: float | None) -> FormattedValue:
    """Format a metric's value in a unit that suits its size.

    Args:
        metric: its name, with labels or without. That of an own metric ends in its unit.
    """
    unit = metric_definition(metric).unit
    if value is None:
        return FormattedValue("–", "")  # noqa: RUF001 - a dash
    if unit == "ms":
        return duration(value * 1e6)
    if unit == "s":
        return duration(value * 1e9)
    if unit == "share":
        return FormattedValue(f"{value * 100:.4g}", "%")
    if unit == "bytes":
        return size(value)
    return FormattedValue(plain(value), "/s" if unit == "ops/s" else "")


def duration(time_ns: float) -> FormattedValue:
    """Format a duration in a unit that suits its size."""
    if time_ns == 0:
        return FormattedValue("0", "s")
    for unit, in_ns in (("s", 1e9), ("ms", 1e6), ("µs", 1e3)):
        if abs(time_ns) >= in_ns:
            return FormattedValue(plain(time_ns / in_ns), unit)
    return FormattedValue(plain(time_ns), "ns")


def size(value_bytes: float) -> FormattedValue:
    """Format a number of bytes in decimal units."""
    for unit in ("bytes", "kB", "MB", "GB"):
        if abs(value_bytes) < KB or unit == "GB":
            return FormattedValue(plain(value_bytes), unit)
        value_bytes /= KB
    raise AssertionError("the last unit takes all")


def plain(value: float) -> str:
    """A number with thousands separators: an integer in full, anything else with four significant digits."""
    if float(value).is_integer() and abs(value) < 1e15:
        return f"{int(value):,}"
    return f"{value:,.0f}" if abs(value) >= 1e4 else f"{value:,.4g}"


def format_value(value: float | None, unit: str) -> str:
    """A metric's value with its unit: `12.3 ms`, `1,235 ms`, `12.50%` for a share, `7` for a count, `-` for None."""
    if value is None:
        return "-"
    if unit == "share":
        return f"{value:.2%}"
    if unit == "bytes":
        return f"{value:,.0f} B"
    digits = f"{value:,.0f}" if abs(value) >= 1000 or value == int(value) else f"{value:.3g}"
    return digits if unit == "count" else f"{digits} {unit}"


def size_text(size: int) -> str:
    """Format a number of bytes, such as `1.5 MB`."""
    for unit, factor in (("GB", 10**9), ("MB", 10**6), ("kB", 10**3)):
        if size >= factor:
            return f"{size / factor:.3g} {unit}"
    return f"{size} B"
