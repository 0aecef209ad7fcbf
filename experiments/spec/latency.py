"""Reads `cluster.latency`: a profile's name, round trips in the file itself or in a CSV file, or a distribution."""

from pathlib import Path
from typing import TYPE_CHECKING, Any, get_args

from splitbrain.cluster.models.distributions import SHORTEST_NS, Distribution, Shape
from splitbrain.cluster.models.latency import Profile
from splitbrain.experiments.spec.quantities import duration_ns
from splitbrain.experiments.spec.setting_text import duration_text

if TYPE_CHECKING:
    from splitbrain.experiments.spec.round_trips import Matrix

TABLES = (".csv", ".tsv", ".txt")
FILE = "file"  # the key that names a CSV file; other keys beside it select rows by column
HERE = "the experiment file"
WRITTEN = "written"  # the name of a profile that is not built in
LONGEST_MEAN_NS = 3_600_000_000_000
INSIDE_REGION_RTT_MS = 0.5  # the default if written round trips give none inside a region


def latency(value: Any) -> str | Profile:
    """Parse `cluster.latency` into a built-in profile's name, or a profile. Raises ValueError."""
    if isinstance(value, str):
        return _profile_of_file(value, {}) if names_a_file(value) else value
    if isinstance(value, dict) and isinstance(value.get(FILE), str):
        where = {column: str(cell) for column, cell in value.items() if column != FILE}
        return _profile_of_file(value[FILE], where)
    if isinstance(value, dict) and any(not isinstance(value.get(key, {}), dict) for key in ("distribution", "mean")):
        return _profile_of_distribution(value)
    if not isinstance(value, dict) or not all(isinstance(row, dict) and row for row in value.values()) or not value:
        raise ValueError(f"{value!r} is neither a profile nor a matrix; write round trips as {{us: {{eu: 80ms}}}}")
    return written_profile(
        {source: {target: duration_ns(text) for target, text in row.items()} for source, row in value.items()}
    )


def names_a_file(text: str) -> bool:
    """Whether a text names a file of round trips rather than a profile."""
    return text.lower().endswith(TABLES)


def _profile_of_file(name: str, where: dict[str, str]) -> Profile:
    """The profile of a CSV file. It is stored in the plan."""
    from splitbrain.experiments.spec.round_trips import read_round_trips  # lazy: few files name one

    path = Path(name)
    return written_profile(read_round_trips(path, where), path.name)


def _profile_of_distribution(value: dict[str, Any]) -> Profile:
    """The profile of `{distribution: exponential, mean: 100ms}`, which has one region."""
    shape = value.get("distribution", "constant")
    if shape not in get_args(Shape):
        raise ValueError(f"there is no distribution {shape!r}; there are {', '.join(get_args(Shape))}")
    if "mean" not in value or set(value) - {"distribution", "mean"}:
        raise ValueError("write a distribution as {distribution: exponential, mean: 100ms}")
    mean_ns = duration_ns(value["mean"])
    if mean_ns > LONGEST_MEAN_NS:
        raise ValueError(f"a mean latency is at most {duration_text(LONGEST_MEAN_NS)}")
    return Profile(
        name=WRITTEN,
        description=f"One-way delays between servers are {shape}, with a mean of {duration_text(mean_ns)}.",
        source=HERE,
        date="",
        statistic="mean",
        inside_region_rtt_ms=2 * max(mean_ns, SHORTEST_NS) / 1e6,
        jitter_ms=0.0,
        jitter_inside_region_ms=0.0,
        regions=("lan",),
        distribution=Distribution(shape, mean_ns),
    )


def written_profile(rtt_ns: "Matrix", source: str = HERE) -> Profile:
    """Build a profile from round-trip times that the user gives.

    If one direction is missing, the other is used for both. A region's trip to itself is the trip inside that region.
    """
    regions = tuple(dict.fromkeys((*rtt_ns, *(target for row in rtt_ns.values() for target in row))))
    rtt_ms: dict[str, dict[str, float]] = {region: {} for region in regions}
    for origin, row in rtt_ns.items():
        for destination, value_ns in row.items():
            if origin != destination:
                rtt_ms[origin][destination] = value_ns / 1e6
                rtt_ms[destination].setdefault(origin, value_ns / 1e6)
    return Profile(
        name=WRITTEN,
        description=f"Round trips as {source} has them, without jitter.",
        source=source,
        date="",
        statistic="as written",
        inside_region_rtt_ms=INSIDE_REGION_RTT_MS,
        jitter_ms=0.0,
        jitter_inside_region_ms=0.0,
        regions=regions,
        rtt_ms=rtt_ms,
        inside_rtt_ms={region: rtt_ns[region][region] / 1e6 for region in rtt_ns if region in rtt_ns[region]},
    )
