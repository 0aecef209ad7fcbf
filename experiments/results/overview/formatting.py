"""Formats durations, sizes and the values of metrics."""

from typing import NamedTuple

from splitbrain.experiments.measure.metrics import Recovery, metric_definition
from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.store.summary import FaultEffect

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


def seconds(time_ns: int) -> str:
    """Format a duration or a time of the run in seconds."""
    if time_ns >= 999e9:
        return f"{time_ns / 1e9:,.0f} s"  # three digits would take an exponent
    return f"{time_ns / 1e9:.3g} s" if time_ns >= 100_000 else "0 s"


def recovery_text(row: Recovery | FaultEffect) -> str:
    """How long a recovery took. It is a lower bound if the next fault or the end of the run came first."""
    if not row.asked:
        return "no requests"
    return bounded(str(duration(row.recovery_ns)), is_bound=row.open or row.cut_short)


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


def at(time_ns: int) -> str:
    """Format a time of the run in seconds, to the millisecond."""
    return f"{time_ns / 1e9:.3f} s"
