"""Reads `cluster.latency`: a profile's name, round trips in the file itself, or a CSV file of them."""

from pathlib import Path
from typing import Any

from splitbrain.cluster.models.latency import Profile
from splitbrain.experiments.spec.quantities import duration_ns
from splitbrain.experiments.spec.round_trips import Matrix, read_round_trips

TABLES = (".csv", ".tsv", ".txt")
FILE = "file"  # the key of a table whose rows are chosen by the values of its other columns
HERE = "the experiment file"
WRITTEN = "written"  # the name of a profile that is not built in
INSIDE_REGION_RTT_MS = 0.5  # the default if written round trips give none inside a region


def latency(value: Any) -> str | Profile:
    """A profile's name, or the profile that is written out. Raises ValueError."""
    if isinstance(value, str):
        return _profile_of_file(value, {}) if names_a_file(value) else value
    if isinstance(value, dict) and isinstance(value.get(FILE), str):
        where = {column: str(wanted) for column, wanted in value.items() if column != FILE}
        return _profile_of_file(value[FILE], where)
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
    path = Path(name)
    return written_profile(read_round_trips(path, where), path.name)


def written_profile(rtt_ns: Matrix, source: str = HERE) -> Profile:
    """The profile of a file's own round trips.

    One direction is used for both if the other is missing. From a region to itself means inside that region.
    """
    regions = tuple(dict.fromkeys((*rtt_ns, *(target for row in rtt_ns.values() for target in row))))
    rtt_ms: dict[str, dict[str, float]] = {region: {} for region in regions}
    for one, row in rtt_ns.items():
        for other, value_ns in row.items():
            if one != other:
                rtt_ms[one][other] = value_ns / 1e6
                rtt_ms[other].setdefault(one, value_ns / 1e6)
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
