"""Other ways to write a value, and values as one line of YAML."""

import json
import re
from collections.abc import Iterator
from typing import Any

from splitbrain.experiments.define.spec.document import scalar
from splitbrain.experiments.text.near_words import parts_of

IN_SECONDS = ("duration", "warm_up", "at", "for", "every", "until", "start", "end")
IN_MS = frozenset(("fsync", "latency", "delay", "rtt", "time", "heartbeat", "election"))
"""Words in the keys of short times. Under keys of neither kind, no unit of time is guessed."""
_UNITS = {
    r" ?(secs?|seconds?)$": "s",
    r" ?(mins|minutes?)$": "min",
    r" ?(rps|qps|ops|req/s)$": "/s",
    r" ?[kK](bps|bit)$": "kbit/s",
    r" ?[mM](bps|bit)$": "Mbit/s",
    r" ?[gG](bps|bit)$": "Gbit/s",
    r" ?(x|ppm)$|^\+": "",
    r"^(\d+)(?:-|\.\.)(\d+)(m?s)$": r"\1\3..\2\3",
    r"(?<=s) ?- ?(?=\d)": "..",
}
_UNITS_OF_KEYS = {
    "ns": "ns nanos nanoseconds",
    "us": "us usec micros microseconds",
    "ms": "ms msec millis milliseconds",
    "s": "s sec secs seconds",
    "min": "mins minutes",
    "h": "h hours",
    "/min": "minute",
    "/h": "hour",
}


def unit_in(key: str) -> str:
    """The unit that ends a key, as in `timeout_ms`; else empty."""
    *stem, last = parts_of(key) or [""]
    if last == "min" and "_".join(stem) in IN_SECONDS:  # after other words it is a minimum
        return last
    return next((unit for unit, words in _UNITS_OF_KEYS.items() if stem and last in words.split()), "")


def spellings(value: Any, key: str = "") -> Iterator[Any]:
    """A value, and then what it may have meant under a key that refuses it."""
    yield value
    if type(value) in (int, float):
        if unit := unit_in(key):
            yield f"{value}{unit}"
            return
        if key in IN_SECONDS:
            yield f"{value}s"
        elif value >= 1 and IN_MS.intersection(parts_of(key)):
            yield f"{value}ms"
        yield f"{value}/s"
        is_fraction = isinstance(value, float) and 0 <= value <= 1
        yield f"{value * 100:.12g}%" if is_fraction and "percent" not in key else f"{value}%"
    elif isinstance(value, str) and re.match(r"\+?\d", value):
        yield from (scalar(re.sub(old, new, value)) for old, new in _UNITS.items() if re.search(old, value))
        if times := re.fullmatch(r"(\d+m?s)\.\.(\d+m?s)", value):
            yield {"distribution": "uniform", "min": times[1], "max": times[2]}
        if ends := re.fullmatch(r"(\d{1,2})\.\.(\d{1,2})", value):
            yield list(range(int(ends[1]), int(ends[2]) + 1))
    elif isinstance(value, list) and len(value) == 2 and "timeout" in key:
        yield f"{value[0]}..{value[1]}"


def flow(value: Any) -> str:
    """A value in YAML's flow style."""
    if isinstance(value, dict):
        return "{" + ", ".join(f"{flow(key)}: {flow(inner)}" for key, inner in value.items()) + "}"
    if isinstance(value, list):
        return f"[{', '.join(map(flow, value))}]"
    is_plain = isinstance(value, str) and re.fullmatch(r"\w[\w ./%<>=-]*(?<! )", value) and scalar(value) == value
    return str(value) if is_plain else json.dumps(value, ensure_ascii=False)
