"""Where voters should be, held against all placements, and against what is known of the world."""

from itertools import combinations, combinations_with_replacement

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.cluster.models.latency import load_profile, profile_names
from splitbrain.cluster.models.placement import fibre_floor, has_coordinates, in_one_region, measured, placements

REGIONS = "abcdef"


def all_placements(clients, voters, round_trip):
    """The worst client's write for every leader of every set of voters, the long way."""
    for chosen in combinations(REGIONS, voters):
        for leader in chosen:
            answers = sorted(round_trip(leader, other) for other in chosen if other != leader)
            commit = answers[voters // 2 - 1] if voters > 1 else 0
            yield max(round_trip(client, leader) for client in clients) + commit


@pytest.mark.costly
@given(st.data())
def test_one_placement_a_leader_finds_what_looking_at_all_does(data):
    trips = {(one, other): data.draw(st.integers(1, 300)) for one in REGIONS for other in REGIONS}
    clients = data.draw(st.sets(st.sampled_from(REGIONS), min_size=1, max_size=3))
    voters = data.draw(st.integers(1, len(REGIONS)))

    def round_trip(one, other):
        return trips[one, other]

    best = min(one.worst_ms for one in placements(REGIONS, sorted(clients), voters, round_trip))
    assert best == min(all_placements(clients, voters, round_trip))


@given(st.data())
def test_no_placement_with_several_voters_in_a_region_beats_the_best_single_region(data):
    profile = load_profile(data.draw(st.sampled_from([name for name in profile_names() if "-20" in name])))
    regions, clients = (
        sorted(data.draw(st.sets(st.sampled_from(profile.regions), min_size=1, max_size=4))) for _ in "ab"
    )
    voters, round_trip = data.draw(st.integers(2, 5)), measured(profile)
    writes = [
        max(round_trip(client, leader) for client in clients)
        + sorted(round_trip(leader, other) for other in others)[voters // 2 - 1]
        for leader in regions
        for others in combinations_with_replacement(regions, voters - 1)
    ]
    assert min(one.worst_ms for one in in_one_region(regions, clients, voters, round_trip)) == min(writes)


@pytest.mark.parametrize("name", [name for name in profile_names() if "-20" in name])
def test_no_measured_round_trip_is_faster_than_light_in_a_fibre(name):
    """So that a wrong place, or a wrong row of a profile, would show."""
    profile = load_profile(name)
    assert all(map(has_coordinates, profile.regions))
    round_trip = measured(profile)
    for one, row in profile.rtt_ms.items():
        for other in row:
            if one != other:
                assert round_trip(one, other) >= 0.9 * fibre_floor(one, other), (one, other)


def test_the_floor_between_virginia_and_singapore_is_what_their_distance_says():
    assert fibre_floor("us-east-1", "ap-southeast-1") == pytest.approx(152, rel=0.02)
