"""Delta debugging on lists, held against what must be true of any answer, and against trying all parts."""

from collections.abc import Collection
from itertools import combinations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.experiments.tools.search.counterexample.shrink.ddmin import fewest

ITEMS = list(range(12))
GROUPS = st.lists(st.sets(st.sampled_from(ITEMS), min_size=1, max_size=4), min_size=1, max_size=3)


def fails(groups: Collection[set[int]], items: Collection[int]) -> bool:
    """Whether all items of one of the groups are there: several ways to fail, as a real run has."""
    return any(group <= set(items) for group in groups)


@pytest.mark.costly
@given(GROUPS)
def test_what_is_left_fails_and_none_of_it_can_be_left_out(groups):
    left = fewest(ITEMS, lambda items: fails(groups, items))
    assert fails(groups, left)
    assert not any(fails(groups, [item for item in left if item != gone]) for gone in left)


@given(st.sets(st.sampled_from(ITEMS), max_size=4))
def test_with_one_way_to_fail_it_finds_what_trying_all_parts_finds(group):
    parts = (list(part) for size in range(len(ITEMS) + 1) for part in combinations(ITEMS, size))
    shortest = next(part for part in parts if fails([group], part))
    assert fewest(ITEMS, lambda items: fails([group], items)) == shortest


def test_three_of_sixty_take_no_more_questions_than_halving_does():
    """About two questions a halving for each item that matters, and one for each that is left in the end."""
    asked = 0

    def holds(items):
        nonlocal asked
        asked += 1
        return {7, 30, 55} <= set(items)

    assert fewest(range(60), holds) == [7, 30, 55]
    assert asked <= 60


def test_the_order_of_what_is_left_is_the_order_of_before():
    assert fewest([3, 1, 2], lambda items: {1, 3} <= set(items)) == [3, 1]
