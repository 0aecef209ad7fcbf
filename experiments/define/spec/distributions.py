"""Reads a distribution of times: by percentiles, by name with its parameters, or as a mixture."""

import re
from itertools import pairwise
from typing import Any

from msgspec.structs import replace

from splitbrain.cluster.models.distributions import LONGEST_NS, Distribution, RandomDurationNs
from splitbrain.experiments.define.spec.kinds import WrongKey
from splitbrain.experiments.define.spec.messages import shown
from splitbrain.experiments.define.spec.quantities import duration_ns, duration_range_ns, share
from splitbrain.experiments.define.spec.setting_text import duration_text

PARAMETERS = {
    "constant": {"mean": "100ms"},
    "uniform": {"mean": "100ms"},
    "exponential": {"mean": "100ms"},
    "lognormal": {"median": "2ms", "sigma": "1.2"},
    "pareto": {"min": "1ms", "alpha": "1.5"},
}
"""Name of a distribution -> the keys that it needs, each with an example."""

RANGES = {"sigma": (0, 10), "alpha": (0.1, 1000)}
LIMITS = ("min", "max")
KEYS = {"distribution", "mixture", "mean", "median", *RANGES, *LIMITS}
PERCENTILE = r"p([0-9]{1,2}(\.[0-9]{1,4})?|9{3,6})"
MOST_PARTS = 100
BY_PERCENTILES = "{p50: 2ms, p99: 40ms}"
MIXTURE = "{mixture: [{share: 99%, mean: 1ms}, {share: 1%, p50: 80ms, p99: 1s}]}"


def random_duration_ns(value: Any) -> RandomDurationNs:
    """Parse a fixed time or a distribution. Raises ValueError."""
    if isinstance(value, str) and ".." in value:
        least, most = map(duration_text, duration_range_ns(value))
        raise ValueError(f"write this range as {{distribution: uniform, min: {least}, max: {most}}}")
    return distribution(value) if isinstance(value, dict) else duration_ns(value)


def is_distribution(value: Any) -> bool:
    """Whether a value is meant as a distribution, rather than as a mapping by region."""
    keys = (key for key in value if not isinstance(value[key], dict)) if isinstance(value, dict) else ()
    return any(key in KEYS or _percent(key) is not None for key in keys)


def form_of(value: dict[str, Any]) -> str | None:
    """Which form the keys of a distribution belong to; None if they name none, as `max` alone."""
    if "mixture" in value:
        return "mixture"
    if any(_percent(key) is not None for key in value):
        return "percentiles"
    if value.get("distribution") in ("lognormal", "pareto"):
        return str(value["distribution"])
    if value.get("distribution") == "uniform" and set(value) == {"distribution", *LIMITS}:
        return "range"
    return "mean" if "mean" in value else None


def distribution(value: dict[str, Any]) -> Distribution:
    """Parse a distribution. Raises ValueError."""
    limits = {f"{key}_ns": _time_ns(value, key) for key in LIMITS if key in value}
    if "mixture" in value:
        parsed = _mixture(value)
    elif "distribution" not in value and any(_percent(key) is not None for key in value):
        parsed = _by_percentiles(value)
    elif form_of(value) == "range":
        parsed = Distribution("uniform")
    else:
        parsed = _by_name(value)
    parsed = replace(parsed, **limits)
    if parsed.min_ns > parsed.max_ns:
        raise ValueError("min is above max; swap them")
    if parsed.percentiles and parsed.min_ns > parsed.percentiles[0][1]:
        raise ValueError("min is above the first percentile; lower it")
    if parsed.shape == "pareto" and not parsed.min_ns:
        raise ValueError("every draw of pareto is a multiple of min; write a min above 0")
    return parsed


def _by_name(value: dict[str, Any]) -> Distribution:
    shape: Any = value.get("distribution", "constant")
    if shape not in tuple(PARAMETERS):
        raise ValueError(f"there is no distribution {shown(shape)}; there are {', '.join(PARAMETERS)}")
    numbers = {key: _number(value, key) for key in RANGES if key in value}
    needed = PARAMETERS[shape]
    if not set(needed) <= set(value) <= {*needed, *LIMITS, "distribution"}:
        named = value.get("distribution", "exponential")
        example = ", ".join(f"{key}: {text}" for key, text in needed.items())
        raise ValueError(f"write a distribution as {{distribution: {named}, {example}}}, or as {BY_PERCENTILES}")
    times_ns = {f"{key}_ns": _time_ns(value, key) for key in needed if key not in RANGES}
    return replace(Distribution(shape), **numbers, **times_ns)


def _by_percentiles(value: dict[str, Any]) -> Distribution:
    points = []
    for key in (key for key in value if key not in LIMITS):
        if not (percent := _percent(key)):
            raise ValueError(f"{shown(key)} is not a percentile; write keys such as min, p50, p99.9 and max")
        points.append((percent, _time_ns(value, key)))
    if len(points) < 2:
        raise ValueError(f"one percentile is not enough; write two or more, as {BY_PERCENTILES}")
    points.sort()
    for (low, low_ns), (high, high_ns) in pairwise(points):
        if low == high:
            raise ValueError(f"p{low:g} is given twice; keep one")
        if low_ns > high_ns:
            raise ValueError(f"p{high:g} is below p{low:g}; write at least {duration_text(low_ns)} for it")
    return Distribution("percentiles", percentiles=tuple(points))


def _percent(key: object) -> float | None:
    """The number in a key such as p50, p99.9 or p999; None for any other key."""
    match = re.fullmatch(PERCENTILE, str(key))
    return float(re.sub("^999", "99.9", match[1])) if match else None


def _mixture(value: dict[str, Any]) -> Distribution:
    written = value["mixture"]
    if not isinstance(written, list) or len(written) > MOST_PARTS or set(value) - {"mixture", *LIMITS}:
        raise ValueError(f"write a mixture of up to {MOST_PARTS} parts as {MIXTURE}")
    parts = []
    for number, part in enumerate(written, 1):
        try:
            parts.append(_part(part))
        except ValueError as error:
            raise ValueError(f"part {number} of the mixture: {error}") from error
    if abs((total := sum(part.share for part in parts)) - 1) > 1e-9:
        raise ValueError(f"the shares of the mixture add up to {100 * total:.10g}%; make that 100%")
    return Distribution("mixture", parts=tuple(parts))


def _part(value: Any) -> Distribution:
    if not isinstance(value, dict) or "share" not in value or "mixture" in value:
        raise ValueError(f"write a share and one distribution, as in {MIXTURE}")
    return replace(distribution({key: value[key] for key in value if key != "share"}), share=share(value["share"]))


def _time_ns(value: dict[str, Any], key: str) -> int:
    try:
        time_ns = duration_ns(value[key])
    except ValueError as error:
        raise ValueError(f"{key}: {error}") from error
    if time_ns > LONGEST_NS:
        raise ValueError(f"a {key} latency is at most {duration_text(LONGEST_NS)}")
    return time_ns


def _number(value: dict[str, Any], key: str) -> float:
    least, most = RANGES[key]
    if type(value[key]) not in (int, float) or not least <= value[key] <= most:
        raise WrongKey(key, f"{key} is {shown(value[key])}; write a number from {least} to {most:,}")
    return float(value[key])
