"""Parses strings with units, exactly: times, ranges of times, rates, shares, sizes.

Each parser raises ValueError with a message that names the value and shows the right form.
"""

import re
from decimal import Decimal
from fractions import Fraction
from functools import lru_cache
from typing import Any

from splitbrain.experiments.define.spec.messages import cut, shown
from splitbrain.experiments.text.near_words import did_you_mean

NS = {
    "ns": 1,
    "us": 1_000,
    "µs": 1_000,
    "ms": 1_000_000,
    "s": 1_000_000_000,
    "min": 60_000_000_000,
    "m": 60_000_000_000,
    "h": 3_600_000_000_000,
    "d": 86_400_000_000_000,
}
BYTES = {
    "B": 1,
    "kB": 1_000,
    "KB": 1_000,
    "MB": 1_000_000,
    "GB": 1_000_000_000,
    "TB": 1_000_000_000_000,
    "KiB": 1 << 10,
    "MiB": 1 << 20,
    "GiB": 1 << 30,
}
BITS = {"bit": 1, "kbit": 1_000, "Mbit": 1_000_000, "Gbit": 1_000_000_000}
LONGEST_NS = 366 * NS["d"]
MAX_RATE = 10_000_000.0  # per second
MAX_WHOLE = 10**19 - 1  # fits into an unsigned 64-bit integer
MAX_BYTES = 10**33  # also per second; the most that 18 digits and a unit can express
_PLAIN = re.compile(r"-?(?:[0-9]{1,18}(?:\.[0-9]{1,18})?|\.[0-9]{1,18})")
# A number with more digits or an exponent is matched only to report whether it exceeds a limit.
_NUMBER = r"(-?(?:(?:[0-9]+(?:\.[0-9]+)?|\.[0-9]+)(?:[eE][-+]?[0-9]+)?|inf(?![a-z])))"
_QUANTITY = re.compile(_NUMBER + r"\s?([A-Za-zµμ%]+)")
_RATE = re.compile(_NUMBER + r"\s?(?:([A-Za-z]+)\s?)?/\s?(ms|s|min|m|h|d)")
_GREEK_MU, _MICRO = "\u03bc", "\u00b5"  # they look the same; the table of units has the second


def duration_ns(text: Any) -> int:
    """A time such as 150ms or 2s, in ns."""
    return _cached_duration_ns(text) if isinstance(text, str) else _duration_ns(text)


def _duration_ns(text: Any) -> int:
    number, unit = _split(text, NS, "a time such as 150ms or 2s")
    value = _exact(number) * NS[unit]
    if value < 0:
        raise ValueError(f"{text} is negative; a time can't be")
    if value > LONGEST_NS:
        raise ValueError(f"{cut(text)} is longer than a year; write {LONGEST_NS // NS['d']}d or less")
    _require_plain(text, number)
    return round(value)


_cached_duration_ns = lru_cache(maxsize=1 << 14)(
    _duration_ns
)  # a hunt parses the same few thousand durations repeatedly


def duration_range_ns(text: Any) -> tuple[int, int]:
    """A range such as 1s..2s, in ns; a single time is both ends."""
    if isinstance(text, str) and ".." in text:
        least, _, most = text.partition("..")
        return duration_ns(least.strip()), duration_ns(most.strip())
    if not isinstance(text, str):
        raise ValueError(f"{shown(text)} is not a range of times; write it as 1s..2s")
    value = duration_ns(text)
    return value, value


def rate_s(text: Any) -> float:
    """A rate such as 200/s, per second."""
    match = _RATE.fullmatch(text.strip()) if isinstance(text, str) else None
    if match is None or match[2] not in (None, "ops"):
        if _is_number(text):
            raise ValueError(f"{cut(text)} has no unit; did you mean {cut(text)}/s?")
        hint = _number_hint(text)
        raise ValueError(f"{shown(text)} is not a rate; write it as 200/s{hint}")
    value = _exact(match[1]) * NS["s"] / NS[match[3]]
    if value < 0:
        raise ValueError(f"{text} is negative; a rate can't be")
    if value > MAX_RATE:
        raise ValueError(f"{cut(text)} is more than {MAX_RATE:,.0f}/s, which is the limit; write a lower rate")
    _require_plain(text, match[1])
    return float(value)


def share(text: Any) -> float:
    """A share such as 5%, as 0..1."""
    return _cached_share(text) if isinstance(text, str) else _share(text)


def _share(text: Any) -> float:
    match = _QUANTITY.fullmatch(text.strip()) if isinstance(text, str) else None
    if match is None or match[2] != "%":
        hint = _number_hint(text)
        if _is_number(text) and _PLAIN.fullmatch(cut(text).strip()) and 0 <= Fraction(str(text)) <= 1:
            hint = f"; did you mean {float(Fraction(str(text)) * 100):g}%?"
        raise ValueError(f"{shown(text)} is not a percentage; write it as 5%{hint}")
    value = _exact(match[1]) / 100
    if not 0 <= value <= 1:
        raise ValueError(f"{cut(text)} is outside 0%..100%")
    _require_plain(text, match[1])
    return float(value)


_cached_share = lru_cache(maxsize=1 << 10)(_share)  # as with durations


def size_bytes(text: Any) -> int:
    """A size such as 4KiB or 1MB, in bytes."""
    number, unit = _split(text, BYTES, "a size such as 4KiB or 1MB")
    value = _exact(number) * BYTES[unit]
    if value < 0:
        raise ValueError(f"{text} is negative; a size can't be")
    if value > MAX_BYTES:
        raise ValueError(f"{cut(text)} is more than {MAX_BYTES:.0e} B, which is the limit; write a smaller size")
    _require_plain(text, number)
    return round(value)


def bandwidth_bytes_s(text: Any) -> float:
    """A bandwidth such as 200MB/s or 1Gbit/s, in bytes a second."""
    match = _RATE.fullmatch(text.strip()) if isinstance(text, str) else None
    unit = match[2] if match else None
    if match is None or unit not in BYTES | BITS:
        raise ValueError(f"{shown(text)} is not a bandwidth; write it as 200MB/s or 1Gbit/s{_number_hint(text)}")
    scale = Fraction(BYTES[unit]) if unit in BYTES else Fraction(BITS[unit], 8)
    value = _exact(match[1]) * scale * NS["s"] / NS[match[3]]
    if value <= 0:
        raise ValueError(f"{text} lets nothing through; a bandwidth must be above 0")
    if value > MAX_BYTES:
        raise ValueError(f"{cut(text)} is more than {MAX_BYTES:.0e} B/s, which is the limit; write a lower bandwidth")
    _require_plain(text, match[1])
    return float(value)


def _exact(number: str) -> Fraction:
    """The value of a plain number. Any other is only compared with limits, so it is rounded and kept finite."""
    if _PLAIN.fullmatch(number):
        return Fraction(number)
    return Fraction(max(-1e100, min(float(number), 1e100)))


def _require_plain(text: str, number: str) -> None:
    """Raise ValueError for a number with an exponent or with too many digits."""
    if not _PLAIN.fullmatch(number):
        digits = f"{Decimal(repr(float(number))).normalize():f}"
        hint = f": {text.replace(number, digits)}" if _PLAIN.fullmatch(digits) else ""
        raise ValueError(f"{cut(text)}: write the number without an exponent, in at most 18 digits{hint}")


def _split(text: Any, units: dict[str, int], expected: str) -> tuple[str, str]:
    """Split a string into its number and unit. Raises ValueError, which describes the value as `expected`."""
    if not isinstance(text, str):
        unit = f"; it needs a unit: {cut(text)}{next(iter(units))}?"
        if units is NS:
            unit = f"; it needs a unit: {cut(text)}ms or {cut(text)}s?"
        raise ValueError(f"{shown(text)} is not {expected}{unit if _is_number(text) else ''}")
    match = _QUANTITY.fullmatch(text.strip().replace(_GREEK_MU, _MICRO))
    if match is None:
        hint = f"; it needs a unit, one of {', '.join(units)}" if _is_number(text) else _number_hint(text)
        clock = re.fullmatch(r"(\d{1,4}):(\d\d)", text.strip())
        compound = re.fullmatch(r"(?:(\d{1,4})h)? ?(?:(\d{1,4})m(?:in)?)? ?(?:(\d{1,4})s)?", text.strip())
        if clock and units is NS:
            hint = f"; write {int(clock[1]) * 60 + int(clock[2])}s"
        elif compound and any(compound.groups()) and units is NS:
            hours, minutes, seconds = (int(part or 0) for part in compound.groups())
            hint = f"; write {hours * 3600 + minutes * 60 + seconds}s"
        raise ValueError(f"{shown(text)} is not {expected}{hint}")
    if match[2] not in units:
        raise ValueError(f"{shown(text)}: there is no unit {match[2]!r} here; {did_you_mean(match[2], units)}")
    return match[1], match[2]


def _number_hint(text: Any) -> str:
    """A hint for a range in place of a number, or for a comma in one: 31,5ms, or 1,000/s."""
    if isinstance(text, str) and re.search(r"[\w%]\.\.\d", text):
        return "; this key takes one value, not a range"
    from splitbrain.experiments.text.commas import comma_advice  # lazy: only for errors

    advice = comma_advice(text) if isinstance(text, str) else ""
    return advice and f"; {advice}"


def _is_number(value: Any) -> bool:
    if isinstance(value, bool):
        return False
    return isinstance(value, int | float) or (
        isinstance(value, str) and re.fullmatch(_NUMBER, value.strip()) is not None
    )
