"""Parses the times in foreign histories: integers, floats from pandas and Python, and dates."""

import re
from collections.abc import Sequence
from datetime import UTC, datetime
from math import isfinite, isnan
from typing import Any

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.measure.checkers.columns import NEVER_NS, Ints

LIMIT_NS = 1 << 62  # the largest time: half the range of an int64, so that sums fit
UNITS_NS = {"seconds": 10**9, "ms": 10**6, "µs": 10**3, "ns": 1}
DATE = re.compile(r"(\d{4}-?\d\d-?\d\d[T ]\d\d:?\d\d(?::?\d\d)?)(?:[.,](\d{1,9})\d*)?( ?(?:Z|[+-]\d\d:?\d\d))?")
ROUNDED = re.compile(r"\d(?:[.,]\d{1,7})?[eE]\+?\d\d")
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


def moment(given: Any) -> int | float | None:
    """Parse a time as a number (an int if it is integral), and a date as ns; None if missing. Raises ValueError."""
    if type(given) is int or given is None:
        return given
    if type(given) is float:
        if isnan(given):
            return None
        if not isfinite(given):
            raise ValueError(f"{given} is not a time")
        return int(given) if given.is_integer() else given
    if type(given) is str:
        return _of_text(given.strip())
    raise ValueError(f"{given!r} is not a time: write a number of ns")


def _of_text(text: str) -> int | float | None:
    if not text:
        return None
    match = DATE.fullmatch(text)
    if match is not None:
        since = datetime.fromisoformat(match[1] + (match[3] or "Z").strip()) - EPOCH
        return (since.days * 86_400 + since.seconds) * 10**9 + int((match[2] or "").ljust(9, "0"))
    if ROUNDED.fullmatch(text):
        raise ValueError(f"{text} was rounded by a spreadsheet: format the column as a whole number and save it anew")
    try:
        return int(text)
    except ValueError:
        try:
            return moment(float(text))
        except ValueError:
            raise ValueError(f"{text[:40]!r} is not a time: write a number of ns, or a date and time") from None


def column(times: Sequence[int | float] | NDArray[Any]) -> NDArray[Any]:
    """Times as integers, or as floats if any is a fraction; NEVER_NS then becomes NaN. Raises OverflowError."""
    if isinstance(times, np.ndarray):
        return times
    if set(map(type, times)) <= {int}:
        return np.array(times, dtype=np.int64)
    return np.array([np.nan if time == NEVER_NS else time for time in times], dtype=np.float64)


def unit_of(columns: Sequence[NDArray[Any]]) -> str:
    """Guess the unit of the times: ns if all are integers, else the largest unit in which none overflows."""
    if all(chunk.dtype == np.int64 for chunk in columns):
        return "ns"
    greatest = max(float(np.max(np.abs(chunk), where=known(chunk), initial=0)) for chunk in columns)
    return next(unit for unit, scale in UNITS_NS.items() if greatest * scale < LIMIT_NS or scale == 1)


def to_ns(columns: Sequence[NDArray[Any]], unit: str) -> Ints:
    """All chunks of times as one column in ns."""
    if unit == "ns":
        return np.concatenate(columns).astype(np.int64)
    scale = UNITS_NS[unit]
    return np.concatenate([_scaled(chunk, scale) for chunk in columns])


def _scaled(times: NDArray[Any], scale: int) -> Ints:
    present = known(times)
    filled = np.where(present, times, 0)
    whole = np.floor(filled)  # scaled separately: a float has too few digits for an epoch in ns
    ns: Ints = whole.astype(np.int64) * scale + np.rint((filled - whole) * scale).astype(np.int64)
    return np.where(present, ns, NEVER_NS)


def never_of(times: NDArray[Any]) -> Any:
    """The marker for "never" in a column of this type: NEVER_NS or NaN."""
    return NEVER_NS if times.dtype == np.int64 else np.nan


def as_floats(times: NDArray[Any]) -> NDArray[Any]:
    return np.where(known(times), times.astype(np.float64), np.nan)


def known(times: NDArray[Any]) -> NDArray[np.bool_]:
    """A mask of the entries that hold a time rather than the marker for "never"."""
    present: NDArray[np.bool_] = times != NEVER_NS if times.dtype == np.int64 else ~np.isnan(times)
    return present
