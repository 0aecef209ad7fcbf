"""Searches for the first size that tips, against a look at every size."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.experiments.tools.capacity.tip.search import (
    DOUBLING,
    Search,
    between,
    first_that_tips,
    near,
    spot_check,
    with_more_time,
)
from splitbrain.experiments.tools.capacity.tip.sizes import sizes_of

PLACES = st.integers(1, 200).flatmap(lambda sizes: st.tuples(st.just(sizes), st.integers(0, sizes)))


def carried_out(search: Search, tips: list[bool]) -> tuple[int, list[int]]:
    """What a search finds in a row of sizes, and the places that it asked for."""
    asked = []
    try:
        place = next(search)
        while True:
            asked.append(place)
            place = search.send(tips[place])
    except StopIteration as end:
        return end.value, asked


def times(sizes: int) -> list[str]:
    return [f"{place + 1}ms" for place in range(sizes)]


def row(sizes: int, first: int) -> list[bool]:
    return [place >= first for place in range(sizes)]


@given(PLACES)
def test_the_search_finds_what_a_look_at_every_size_finds(place):
    sizes, first = place
    found, asked = carried_out(first_that_tips(times(sizes)), row(sizes, first))
    assert found == first
    assert len(asked) <= 1 + sizes // DOUBLING + DOUBLING.bit_length()
    assert len(asked) == len(set(asked)), "no size is tried twice"


@given(PLACES, st.integers(0, 200))
def test_where_another_seed_tips_nearby_few_sizes_are_tried(place, known):
    sizes, first = place
    known = min(known, sizes)
    found, asked = carried_out(near(known, sizes), row(sizes, first))
    assert found == first
    assert len(asked) == len(set(asked))
    assert len(asked) <= 2 + 2 * abs(first - known).bit_length()


@given(PLACES, st.floats(0, 1, exclude_max=True))
def test_a_second_look_changes_nothing_where_larger_sizes_are_worse(place, share):
    sizes, first = place
    found, asked = carried_out(spot_check(first, sizes, share), row(sizes, first))
    assert found == first
    assert len(asked) <= 2


@pytest.mark.costly
@given(st.lists(st.booleans(), min_size=1, max_size=60), st.floats(0, 1, exclude_max=True))
def test_in_any_order_the_place_found_tips_and_the_one_below_does_not(tips, share):
    found, _ = carried_out(first_that_tips(times(len(tips))), tips)
    found, _ = carried_out(spot_check(found, len(tips), share), tips)
    assert found == len(tips) or tips[found]
    assert found == 0 or not tips[found - 1]


@given(st.integers(10, 95))
def test_shares_that_tip_over_five_points_are_found_though_a_total_loss_does_not(least):
    sizes = sizes_of("100%")
    tips = [least <= float(size[:-1]) < least + 5 for size in sizes]
    assert carried_out(first_that_tips(sizes), tips)[0] == [*tips, True].index(True)


def test_bisection_between_neighbours_asks_for_nothing():
    assert carried_out(between(3, 4), row(9, 4)) == (4, [])


@given(st.integers(0, 60), st.integers(DOUBLING, 30), st.integers(0, 60))
def test_sizes_that_tip_over_a_factor_of_two_are_found_though_larger_ones_recover(below, tipping, above):
    tips = [False] * below + [True] * tipping + [False] * above
    assert carried_out(first_that_tips(times(len(tips))), tips)[0] == below


@given(PLACES, st.integers(0, 200))
def test_longer_runs_find_their_own_point_above_or_below_the_earlier_one(place, later):
    sizes, first = place
    later, short = min(later, sizes), row(sizes, first)
    before = {place: short[place] for place in (*carried_out(first_that_tips(times(sizes)), short)[1], sizes - 1)}
    found, asked = carried_out(with_more_time(before, sizes), row(sizes, later))
    assert found == later
    assert {place for place, tips in before.items() if place > found and not tips} <= set(asked)
