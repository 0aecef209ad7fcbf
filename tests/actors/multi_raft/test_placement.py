"""No region holds a range's majority where that can be avoided: at the start, and after each move."""

from collections import Counter
from itertools import combinations
from math import comb, sqrt
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.fabrics.scenario import Script, simulate, small_setup
from support.raft.groups import down, happened

from splitbrain.actors.events.logs import MembersChanged
from splitbrain.actors.protocols.multi_raft.multi_raft import MultiRaft
from splitbrain.actors.protocols.multi_raft.ranges import by_turns, first_ranges
from splitbrain.actors.protocols.multi_raft.settings import MultiRaftSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.fabric import ActorSpec

pytestmark = pytest.mark.costly

REGIONS = ("us-east-1", "us-east-2", "ca-central-1", "us-west-2")
CLUSTERS = st.lists(st.sampled_from(REGIONS), min_size=5, max_size=11)
GROUPS = 9


def has_majority(members, regions):
    return 2 * max(Counter(regions[member] for member in members).values()) > len(members)


def is_avoidable(replicas, regions):
    return not all(has_majority(members, regions) for members in combinations(range(len(regions)), replicas))


def placed(groups, replicas, regions, **settings):
    return [entry.members for entry in first_ranges(groups, replicas, range(len(regions)), regions, **settings)]


def regions_of(*sizes):
    return [region for region, size in zip(REGIONS, sizes, strict=False) for _ in range(size)]


@given(CLUSTERS, st.integers(1, 5), st.booleans())
def test_a_region_has_a_majority_only_if_every_choice_of_servers_gives_one(regions, replicas, scatter):
    ranges = placed(3 * len(regions), replicas, regions, scatter=scatter)
    assert {len(set(members)) for members in ranges} == {replicas}
    assert {has_majority(members, regions) for members in ranges} == {not is_avoidable(replicas, regions)}
    assert set(Counter(members[0] for members in ranges).values()) == {3}


@given(CLUSTERS, st.integers(1, 5), st.sampled_from(["regions", "nodes"]), st.integers(1, 25))
def test_consecutive_servers_stay_unless_they_break_the_rule(regions, replicas, spread, groups):
    order = by_turns(range(len(regions)), regions) * 6
    applies = spread == "regions" and is_avoidable(replicas, regions)
    consecutive = [tuple(order[number : number + replicas]) for number in range(groups)]
    breaks_rule = applies and any(has_majority(members, regions) for members in consecutive)
    assert (placed(groups, replicas, regions, spread=spread) != consecutive) == breaks_rule


@pytest.mark.parametrize("scatter", [False, True])
@pytest.mark.parametrize("sizes", [(6, 3, 3), (20, 4, 2), (5, 5, 5)])
def test_the_servers_of_a_region_share_its_replicas(sizes, scatter):
    regions = regions_of(*sizes)
    held = Counter(member for members in placed(600, 3, regions, scatter=scatter) for member in members)
    for server, region in enumerate(regions):
        assert held[server] == pytest.approx(600 / regions.count(region), abs=3)


@pytest.mark.parametrize(("servers", "groups"), [(10, 20), (12, 300), (100, 1000), (1000, 300)])
def test_scattered_ranges_join_as_many_pairs_of_servers_as_random_ones(servers, groups):
    ranges = placed(groups, 3, ["lan"] * servers, scatter=True)
    shared = Counter(pair for members in ranges for pair in combinations(sorted(members), 2))
    pairs = comb(servers, 2)
    assert len(shared) == pytest.approx(pairs * (1 - (1 - 3 / pairs) ** groups), rel=0.15)
    mean = groups * 3 / pairs
    assert max(shared.values()) < mean + 5 * sqrt(mean) + 2


def moves(regions, dead, **settings):
    """(group, its new voters) of each move, in a run in which some servers are down for long enough to be replaced."""
    settings = MultiRaftSettings(groups=GROUPS, replace_after_ns=SECOND, heartbeat_ns=100 * MS, **settings)
    setup = small_setup([ActorSpec(MultiRaft, settings)] * len(regions), regions=regions, duration_ns=16 * SECOND)
    run = simulate(setup, Script((at_s * SECOND, line) for at_s, line in down(dead, 2, 7)))
    changes = sorted(happened(run, MembersChanged), key=lambda change: change.event.configuration.serial)
    return [(change.group, change.event.configuration.voters) for change in changes]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("seed", range(4))
def test_no_replacement_or_rebalancing_gives_a_region_a_majority(seed):
    rng = Random(seed)
    regions = regions_of(*(rng.randint(2, 4) for _ in range(3)))
    dead = rng.randrange(len(regions))
    moved = moves(regions, [dead], replicas=rng.choice([3, 5]), scatter=rng.random() < 0.5)
    assert not any(has_majority(voters, regions) for _, voters in moved)
    replaced = {group for group, voters in moved if dead not in voters}
    assert any(dead in dict(moved)[group] for group in replaced), "the server gets replicas again"


@pytest.mark.parametrize(("spread", "stays"), [("regions", False), ("nodes", True)])
def test_a_majority_that_an_outage_forces_ends_when_the_region_returns(spread, stays):
    regions = regions_of(1, 3, 2)
    moved = moves(regions, [0], spread=spread)
    assert any(has_majority(voters, regions) for _, voters in moved)
    assert any(has_majority(voters, regions) for voters in dict(moved).values()) == stays
