"""Latency profiles: round trips between regions, read from data files, and the delay tables derived from them.

A one-way trip is base + gamma(shape 2): its median is half the profile's round trip, and its standard deviation is the
profile's jitter. Equal halves are an assumption: published round trips don't show the two directions separately.
Sometimes a spike is added; the sizes of spikes have a heavy tail (Pareto, index 2). A route between two regions may
also take a detour for a minute, in one direction, which makes all its trips longer.
"""

import re
from array import array
from collections.abc import Iterable
from functools import cache
from pathlib import Path
from random import Random

import msgspec

from splitbrain.cluster.models.distributions import Distribution

UNNAMED_REGION = "lan"  # the one region of a cluster that names none
PROFILES = Path(__file__).parents[1] / "profiles"
GAMMA2_MEDIAN = 1.67834699  # of a gamma variable with shape 2 and scale 1
GAMMA2_DEVIATION = 1.41421356  # its standard deviation, sqrt 2
TABLE_SIZE = 4096  # delays in a table; the share of spikes is a multiple of 1 / TABLE_SIZE
BETWEEN_ZONES_RTT_MS = 1.0
"""Mean pings on AWS: 0.94 to 1.13 ms in us-east-1 (orensol.com, 2009), 0.8 ms in eu-west-1 (Liesis, 2022)."""
_ZONE_SUFFIX = re.compile(r"(?:(?<=[0-9])|-)[a-z]\Z")  # us-east-1a, us-east1-b, eu-a


class UnknownProfile(LookupError):
    """No latency profile has this name."""


class Profile(msgspec.Struct, frozen=True, kw_only=True):
    """Round trips in ms between regions, with their source; directed, from row to column."""

    name: str
    description: str
    source: str
    date: str
    statistic: str  # the statistic of rtt_ms: p50, p95, mean
    inside_region_rtt_ms: float
    jitter_ms: float  # standard deviation of a one-way trip between regions
    jitter_inside_region_ms: float
    spike_share: float = 0.0  # of the messages, rounded to 4096ths
    spike_ms: float = 0.0  # the smallest spike between regions; half of them are above 1.4 times it, 1% above 10 times
    spike_inside_region_ms: float = 0.0
    detour_share: float = 0.0  # share of the minutes in which a route between regions takes a detour
    detour_stretch: float = 0.0  # a detour adds up to this share of the round trip
    regions: tuple[str, ...]
    rtt_ms: dict[str, dict[str, float]] = {}
    inside_rtt_ms: dict[str, float] = {}  # by region, if its inner round trip is known; else inside_region_rtt_ms
    distribution: Distribution | msgspec.UnsetType = msgspec.UNSET  # replaces all the above; see `UnorderedLink`
    one_way: dict[str, dict[str, Distribution]] | msgspec.UnsetType = msgspec.UNSET  # replaces it on these routes

    def region_of(self, place: str) -> str:
        """The region of a zone; any other name itself. A name with round trips of its own is a region."""
        region = without_zone(place)
        return region if region != place and region in self.regions and place not in self.regions else place

    def has(self, place: str) -> bool:
        """Whether a name is one of its regions, or a zone of one."""
        return self.region_of(place) in self.regions

    def has_trip(self, source: str, target: str) -> bool:
        source, target = self.region_of(source), self.region_of(target)
        return source == target or target in self.rtt_ms.get(source, ())

    def round_trip_ms(self, source: str, target: str, inside_region_rtt_ns: int | None = None) -> float:
        """Between two regions or zones. Raises KeyError for a pair that was not measured.

        `inside_region_rtt_ns` is a cluster's own value, which replaces the profile's inside every region.
        """
        region, target_region = self.region_of(source), self.region_of(target)
        if region != target_region:
            return self.rtt_ms[region][target_region]
        if inside_region_rtt_ns is not None:
            return inside_region_rtt_ns / 1e6
        return self.inside_ms(region) if source == target else max(self.inside_ms(region), BETWEEN_ZONES_RTT_MS)

    def trip(self, source: str, target: str, inside_region_rtt_ns: int | None = None) -> Trip:
        """The distribution of one-way trips between two regions or zones. Raises as `round_trip_ms`."""
        rtt_ns = round(self.round_trip_ms(source, target, inside_region_rtt_ns) * 1e6)
        if self.region_of(source) == self.region_of(target):
            deviation_ms, spike_ms = self.jitter_inside_region_ms, self.spike_inside_region_ms
        else:
            deviation_ms, spike_ms = self.jitter_ms, self.spike_ms
        scale_ns = int(deviation_ms * 1e6 / GAMMA2_DEVIATION)
        scale_ns = min(scale_ns, int(rtt_ns / 2 / GAMMA2_MEDIAN))  # no trip takes less than 0
        return Trip(
            base_ns=rtt_ns // 2 - int(scale_ns * GAMMA2_MEDIAN),
            scale_ns=scale_ns,
            spikes_from=TABLE_SIZE - round(self.spike_share * TABLE_SIZE) << 52,
            spike_ns=round(spike_ms * 1e6),
        )

    def inside_ms(self, region: str) -> float:
        """The round trip between servers of one region."""
        return self.inside_rtt_ms.get(region, self.inside_region_rtt_ms)

    def detour_ns(self, source: str, target: str, draw: Random) -> int:
        """The extra time of a route's trips during one minute; always draws two numbers."""
        taken, stretch = draw.random() < self.detour_share, draw.random() * self.detour_stretch
        return int(self.rtt_ms[source][target] * 1e6 * stretch) if taken and source != target else 0


class Trip(msgspec.Struct, frozen=True, kw_only=True):
    """One-way trips: base_ns plus a gamma variable with shape 2 and this scale, and sometimes a spike."""

    base_ns: int
    scale_ns: int
    spikes_from: int = 1 << 64  # a 64-bit draw at or above this adds a spike
    spike_ns: int = 0  # the smallest spike

    def table(self) -> tuple[int, ...]:
        """4,096 delays in ns; a uniform draw from them has this distribution, without the spikes."""
        return _delays(self.base_ns, self.scale_ns)

    def packed_table(self) -> array[int]:
        """`table` as a compact array, which stays in the processor's cache. Equal trips share it: don't change it."""
        return _packed_delays(self.base_ns, self.scale_ns)


@cache
def _packed_delays(base_ns: int, scale_ns: int) -> array[int]:
    return array("q", _delays(base_ns, scale_ns))


@cache
def _delays(base_ns: int, scale_ns: int) -> tuple[int, ...]:
    return tuple([base_ns + quantile * scale_ns // 1_000_000 for quantile in _gamma2_quantiles()])


@cache
def _gamma2_quantiles() -> tuple[int, ...]:
    """The quantiles of gamma(shape 2) in millionths. Read from a file: a logarithm's last bit differs by machine."""
    lines = (PROFILES / "gamma2_quantiles.txt").read_text().split("\n")
    quantiles = tuple(map(int, filter(str.isdecimal, lines)))
    assert len(quantiles) == TABLE_SIZE
    return quantiles


def profile_of(latency: str | Profile) -> Profile:
    """The profile of this name, or the given profile itself. Raises UnknownProfile."""
    return load_profile(latency) if isinstance(latency, str) else latency


def without_zone(place: str) -> str:
    """`us-east-1` for `us-east-1a`, by the form of the name alone."""
    return _ZONE_SUFFIX.sub("", place)


def zones_among(places: Iterable[str], latency: str | Profile) -> dict[str, str]:
    """Zone -> its region, for those of these names that are zones. Most names need no look at the profile."""
    candidates = list(filter(_ZONE_SUFFIX.search, dict.fromkeys(places)))
    if not candidates or (isinstance(latency, str) and latency not in profile_names()):
        return {}
    profile = profile_of(latency)
    return {place: region for place in candidates if (region := profile.region_of(place)) != place}


def profile_names() -> list[str]:
    """The names of all profiles that come with splitbrain."""
    return sorted(path.stem for path in PROFILES.glob("*.yaml"))


@cache
def load_profile(name: str) -> Profile:
    """Read a profile. Raises UnknownProfile."""
    if name not in profile_names():
        raise UnknownProfile(f"no latency profile {name!r}; there are {', '.join(profile_names())}")
    import yaml  # imported late: reading a plan needs no YAML

    data = yaml.load((PROFILES / f"{name}.yaml").read_text(), Loader=getattr(yaml, "CSafeLoader", yaml.SafeLoader))
    return msgspec.convert({**data, "date": str(data["date"])}, Profile, strict=False)
