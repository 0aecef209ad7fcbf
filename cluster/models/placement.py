"""Where the voters of a replicated log should be, and its leader, so that writes take the least time.

A write goes from the client to the leader and back, and the leader waits for its nearest peers until a majority has it.
So only the leader and its nearest voters matter, and the best placement for a leader takes the nearest regions.
Checking one placement per leader therefore finds the same optimum as checking all. It is no bound for protocols that
relay messages through a third region, or whose followers answer the client.
"""

from collections.abc import Callable, Iterator, Sequence
from functools import cache
from math import asin, cos, radians, sin, sqrt
from typing import NamedTuple, TypeAlias

from splitbrain.cluster.models.latency import PROFILES, Profile

RoundTripMs: TypeAlias = Callable[[str, str], float]
"""The time from one region to another and back."""

EARTH_RADIUS_KM = 6371.0
KM_A_MS = 102.0  # of a round trip: light in fibre goes about 204 km in a millisecond, and has to come back


class Placement(NamedTuple):
    """Voters, and what writes take. Times leave out disks and machines."""

    voters: tuple[str, ...]  # regions; the first one's server leads
    commit_ms: float  # from the leader to a majority and back
    writes_ms: dict[str, float]  # by the client's region

    @property
    def worst_ms(self) -> float:
        return max(self.writes_ms.values())

    @property
    def mean_ms(self) -> float:
        return sum(self.writes_ms.values()) / len(self.writes_ms)


def placements(
    regions: Sequence[str], clients: Sequence[str], voters: int, round_trip_ms: RoundTripMs
) -> Iterator[Placement]:
    """The best placement for each region that may lead, with one voter a region.

    Args:
        voters: their number; at most that of regions.
    """
    for leader in regions:
        nearest = sorted((region for region in regions if region != leader), key=lambda to: round_trip_ms(leader, to))
        chosen = nearest[: voters - 1]
        needed = voters // 2  # answers, besides the leader's own copy
        commit_ms = round_trip_ms(leader, chosen[needed - 1]) if needed else 0.0
        writes_ms = {client: round_trip_ms(client, leader) + commit_ms for client in clients}
        yield Placement((leader, *chosen), commit_ms, writes_ms)


def in_one_region(
    regions: Sequence[str], clients: Sequence[str], voters: int, round_trip_ms: RoundTripMs
) -> Iterator[Placement]:
    """For each region, the placement with all voters in it."""
    for leader in regions:
        commit_ms = round_trip_ms(leader, leader) if voters > 1 else 0.0
        writes_ms = {client: round_trip_ms(client, leader) + commit_ms for client in clients}
        yield Placement((leader,) * voters, commit_ms, writes_ms)


def measured(profile: Profile) -> RoundTripMs:
    """The round trips of a profile, as both fabrics emulate them.

    A profile has a value from each end of a link, and they may differ. Each direction takes half of its own.
    """
    rtt_ms = profile.rtt_ms
    return lambda one, other: profile.inside_ms(one) if one == other else (rtt_ms[one][other] + rtt_ms[other][one]) / 2


def fibre_floor(one: str, other: str) -> float:
    """The round trip of light in a fibre along the shortest way on the Earth. Raises KeyError for an unknown place."""
    return _distance_km(_places()[one], _places()[other]) / KM_A_MS


def has_place(region: str) -> bool:
    """Whether it is known where a region is."""
    return region in _places()


@cache
def _places() -> dict[str, tuple[float, float]]:
    """Region -> its latitude and longitude, in radians."""
    lines = (line.split() for line in (PROFILES / "places.txt").read_text().splitlines() if not line.startswith("#"))
    return {region: (radians(float(latitude)), radians(float(longitude))) for region, latitude, longitude in lines}


def _distance_km(one: tuple[float, float], other: tuple[float, float]) -> float:
    """Along a great circle (haversine)."""
    (latitude, longitude), (latitude2, longitude2) = one, other
    height = sin((latitude2 - latitude) / 2) ** 2
    width = cos(latitude) * cos(latitude2) * sin((longitude2 - longitude) / 2) ** 2
    return 2 * EARTH_RADIUS_KM * asin(sqrt(height + width))
