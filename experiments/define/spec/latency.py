"""Reads `cluster.latency`: a profile's name, round trips in the file itself or in a CSV file, or a distribution."""

from pathlib import Path
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from splitbrain.cluster.models.distributions import SHORTEST_NS, Distribution, median_ns
from splitbrain.cluster.models.latency import Profile
from splitbrain.cluster.user_class import local_path
from splitbrain.experiments.define.spec.distributions import BY_PERCENTILES, distribution, is_distribution
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.define.spec.setting_text import duration_text, random_duration_text

if TYPE_CHECKING:
    from splitbrain.experiments.define.spec.round_trips import Matrix

TABLES = (".csv", ".tsv", ".txt")
FILE = "file"  # the key that names a CSV file; other keys beside it select rows by column
HERE = "the experiment file"
WRITTEN = "written"  # the name of a profile that is not built in
ONE_WAY = "one_way"
INSIDE_REGION_RTT_MS = 0.5  # the default if written round trips give none inside a region


def latency(value: Any) -> str | Profile:
    """Parse `cluster.latency` into a built-in profile's name, or a profile. Raises ValueError."""
    if isinstance(value, str):
        return _profile_of_file(value, {}) if names_a_file(value) else value
    if isinstance(value, dict) and isinstance(value.get(FILE), str):
        where = {column: str(cell) for column, cell in value.items() if column != FILE}
        return _profile_of_file(value[FILE], where)
    if is_distribution(value):
        return _profile_of_distribution(distribution(value))
    if not isinstance(value, dict) or not all(isinstance(row, dict) and row for row in value.values()) or not value:
        raise ValueError(f"{value!r} is neither a profile nor a matrix; write round trips as {{us: {{eu: 80ms}}}}")
    return _profile_of_matrix(value)


def _profile_of_matrix(rows: dict[str, dict[str, Any]]) -> Profile:
    """The profile of written trips. For placement and reports, a distribution's round trip is twice its median."""
    rtt_ns: Matrix = {source: {} for source in rows}
    one_way: dict[str, dict[str, Distribution]] = {}
    for source, row in rows.items():
        for target, cell in row.items():
            if not isinstance(cell, dict):
                rtt_ns[source][target] = duration_ns(cell)
                continue
            trip = one_way.setdefault(source, {})[target] = _one_way(cell, f"from {source} to {target}")
            rtt_ns[source][target] = 2 * median_ns(trip)
            if source not in rows.get(target, ()):
                one_way.setdefault(target, {})[source] = trip
    if not one_way:
        return written_profile(rtt_ns)
    description = f"Trips as {HERE} has them; a distribution is shown as twice its median."
    return replace(written_profile(rtt_ns), description=description, one_way=one_way)


def _one_way(cell: dict[str, Any], route: str) -> Distribution:
    """A cell's distribution. It must say `one_way`, since the cells beside it are round trips."""
    if list(cell) != [ONE_WAY] or not isinstance(cell[ONE_WAY], dict):
        raise ValueError(f"{route}: write a round trip, or the distribution of one way: {{one_way: {BY_PERCENTILES}}}")
    try:
        return distribution(cell[ONE_WAY])
    except ValueError as error:
        raise ValueError(f"{route}: {error}") from error


def names_a_file(text: str) -> bool:
    """Whether a text names a file of round trips rather than a profile."""
    return text.lower().endswith(TABLES)


def _profile_of_file(name: str, where: dict[str, str]) -> Profile:
    """The profile of a CSV file. It is stored in the plan."""
    from splitbrain.experiments.define.spec.round_trips import read_round_trips  # lazy: few files name one

    path = Path(local_path(name))
    return written_profile(read_round_trips(path, where), path.name)


def _profile_of_distribution(trip: Distribution) -> Profile:
    """The profile of one distribution for all links between servers. It has one region."""
    statistic, typical_ns, words = "p50", median_ns(trip), random_duration_text(trip)
    if trip.is_maelstroms:
        mean_ns = trip.mean_ns or 0
        statistic, typical_ns = "mean", max(mean_ns, SHORTEST_NS)
        words = f"{trip.shape}, with a mean of {duration_text(mean_ns)}"
    return Profile(
        name=WRITTEN,
        description=f"One-way delays between servers are {words}.",
        source=HERE,
        date="",
        statistic=statistic,
        inside_region_rtt_ms=2 * typical_ns / 1e6,
        jitter_ms=0.0,
        jitter_inside_region_ms=0.0,
        regions=("lan",),
        distribution=trip,
    )


def written_profile(rtt_ns: Matrix, source: str = HERE) -> Profile:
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
