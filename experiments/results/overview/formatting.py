"""Formats the values of metrics for tables, the times of a run, and long lists."""

from collections.abc import Sequence

from splitbrain.experiments.measure.metrics import Recovery, metric_definition
from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.store.summary import FaultEffect
from splitbrain.experiments.text.amounts import PRECISE, amount_text, time_text


def precise_value(metric: str, value: float | None) -> str:
    """A metric's value with its unit. `metric` may have labels; the name of an own metric ends in its unit."""
    if value is None:
        return "\N{EN DASH}"
    return amount_text(value, metric_definition(metric).unit, PRECISE)


def precise_time(time_ns: float) -> str:
    """A measured duration, as `precise_value` shows it."""
    return time_text(time_ns / 1e6, PRECISE)


def recovery_text(row: Recovery | FaultEffect) -> str:
    """How long a recovery took. It is a lower bound if the end of the run came first."""
    if not row.asked:
        return "no requests"
    is_cut_short = isinstance(row, FaultEffect) and row.cut_short  # only in older stored runs
    return bounded(precise_time(row.recovery_ns), is_bound=row.open or is_cut_short)


def seconds(time_ns: int) -> str:
    """Format a time of the run in seconds, with three digits."""
    if time_ns >= 999e9:
        return f"{time_ns / 1e9:,.0f} s"  # three digits would take an exponent
    return f"{time_ns / 1e9:.3g} s" if time_ns >= 100_000 else "0 s"


def at(time_ns: int) -> str:
    """Format a time of the run in seconds, to the millisecond."""
    return f"{time_ns / 1e9:.3f} s"


def first_few(texts: Sequence[str], most: int, plural: str = "") -> list[str]:
    """At most so many texts. If there are more, the last one counts the rest: `and 4 more variants`."""
    if len(texts) <= most:
        return list(texts)
    return [*texts[: most - 1], f"and {len(texts) - most + 1} more {plural}".rstrip()]
