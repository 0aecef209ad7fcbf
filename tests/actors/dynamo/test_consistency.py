"""What each consistency level waits for."""

from itertools import combinations
from typing import get_args

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.state.consistency import Named, met, quorums_of, requirements

REGIONS = ("us", "us", "us", "eu", "eu", "eu")
OWNERS = (0, 1, 2, 3, 4, 5)


@pytest.mark.parametrize(
    ("level", "enough", "too_few"),
    [
        ("one", {4}, set()),
        ("two", {4, 1}, {4}),
        (3, {0, 1, 5}, {0, 1}),
        ("quorum", {0, 1, 2, 3}, {0, 1, 2}),
        ("all", set(OWNERS), {0, 1, 2, 3, 4}),
        ("local-one", {2}, {3, 4, 5}),
        ("local-quorum", {0, 2}, {0, 3, 4, 5}),
        ("each-quorum", {0, 2, 3, 4}, {0, 1, 2, 3}),
    ],
)
def test_a_level_is_met_by_these_and_not_by_those(level, enough, too_few) -> None:
    """Six replicas in two regions; the coordinator is in the first."""
    needs = requirements(level, OWNERS, REGIONS, "us")
    assert met(needs, enough)
    assert not met(needs, too_few)


@given(n=st.integers(1, 6), r=st.integers(1, 6), w=st.integers(1, 6))
def test_reads_meet_writes_exactly_if_r_plus_w_is_above_n(n: int, r: int, w: int) -> None:
    """Every set of answers that a read accepts shares a replica with every one that a write accepts."""
    owners = tuple(range(n))
    regions = ("here",) * n
    reads, writes = (requirements(count, owners, regions, "here") for count in (r, w))
    sets = [set(chosen) for size in range(n + 1) for chosen in combinations(owners, size)]
    always = all(one & other for one in sets if met(reads, one) for other in sets if met(writes, other))
    assert always == (min(r, n) + min(w, n) > n)


def test_a_local_level_where_no_replica_is_asks_everywhere() -> None:
    assert requirements("local-quorum", (3, 4, 5), REGIONS, "us") == (((3, 4, 5), 2),)


def test_an_unknown_level_is_refused() -> None:
    with pytest.raises(ValueError, match="no consistency level 'most'"):
        requirements("most", OWNERS, REGIONS, "us")


LEVELS = st.sampled_from([1, 2, 3, *(name for name in get_args(Named) if name != "any")])


@given(regions=st.lists(st.sampled_from("abc"), min_size=1, max_size=5), n=st.integers(1, 5), r=LEVELS, w=LEVELS)
def test_quorums_hold_for_all_owners_and_coordinators(regions, n, r, w) -> None:
    n = min(n, len(regions))
    quorums = quorums_of(r, w, n, regions)
    for owners in combinations(range(len(regions)), n):
        sets = [set(chosen) for size in range(n + 1) for chosen in combinations(owners, size)]
        reads, writes = (
            [one for one in sets if any(met(requirements(level, owners, regions, here), one) for here in regions)]
            for level in (r, w)
        )
        assert min(map(len, reads)) >= quorums.r
        assert min(map(len, writes)) >= quorums.w
        assert not quorums.overlap or all(read & write for read in reads for write in writes)


@pytest.mark.parametrize(
    ("r", "w", "regions", "expected"),
    [
        ("local-quorum", "local-quorum", "aaa", (2, 2, True)),
        ("local-quorum", "local-quorum", "aab", (1, 1, False)),
        ("local-quorum", "each-quorum", "aaabbbccc", (2, 6, True)),
        ("all", "any", "aaa", (3, 1, False)),
    ],
)
def test_the_quorums_of_a_store_whose_servers_all_own_every_key(r, w, regions, expected) -> None:
    assert quorums_of(r, w, len(regions), regions)[:3] == expected
