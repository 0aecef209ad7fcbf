"""The reduction of runs to one value for each seed, and the runs on which performance is tested."""

import pytest
from support.stores.compared_runs import stored

from splitbrain.experiments.compare.metrics.seeds import BySeed
from splitbrain.experiments.compare.sides.pairing import match


def by_seed(variants):
    """Two sides with the seeds 1 to 4 of each variant. Their runs are in the order of the seed, then of the variant."""
    a, b = ([stored(seed, variant=variant) for seed in range(1, 5) for variant in variants] for _ in "ab")
    return BySeed(match(a, b))


@pytest.mark.parametrize(("method", "means"), [("differences", [10, 5, 20, 12.5]), ("logs", [8, 3, 16, 12])])
def test_a_seed_has_the_mean_of_its_variants(method, means):
    values = [4, 16, 1, 9, 8, 32, 9, 16]
    reduced = by_seed("xy").reduce(values, values, method=method)
    assert reduced.values.a == pytest.approx(means)
    assert (reduced.runs_a, reduced.runs_b) == (8, 8)


def test_a_seed_that_lacks_a_variant_is_not_biased_by_that_variants_level():
    a = [10, 100, 10, 100, 10, 100, 10, 100]
    b = [20, 200, 20, None, 20, 200, 20, 200]
    values, runs_a, runs_b = by_seed("xy").reduce(a, b, method="differences")
    assert (values.a, values.b) == (pytest.approx([55] * 4), pytest.approx([110] * 4))
    assert (values.counts, runs_a, runs_b) == ((3, 3), 7, 7)


def test_a_variant_with_too_few_seeds_is_dropped_on_both_sides():
    a = [3, 100, 1, None, 4, None, 2, 100]
    b = [7, 200, 5, 200, 8, 200, 6, 200]
    values = by_seed("xy").reduce(a, b, method="differences").values
    assert (values.a, values.b) == ([3, 1, 4, 2], [7, 5, 8, 6])


def test_a_value_whose_partner_has_none_is_dropped():
    values = by_seed("x").reduce([3, None, 4, 2], [7, 5, 8, None], method="differences").values
    assert (values.a, values.b) == ([3, 4], [7, 8])


def test_the_spread_of_several_variants_is_over_the_seeds_and_one_bound_makes_its_seed_a_bound():
    bounds = [False] * 4 + [True] + [False] * 3
    spread = by_seed("xy").b.spread([4, 16, 1, 9, 8, 32, 9, 16], method="differences", bounds=bounds)
    assert (spread.median, spread.low, spread.high, spread.runs) == (11.25, 5, 20, 4)
    assert (spread.low_is_bound, spread.high_is_bound) == (False, True)


@pytest.mark.parametrize(
    ("seeds_b", "too_small", "kept_a", "kept_b"),
    [
        ([1, 2, 3, 4], {2}, [1, 3, 4], [1, 3, 4]),
        ([1, 2, 3, 4], {2, 3}, [1, 2, 3, 4], [1, 2, 3, 4]),
        ([5, 6, 7, 8], {6}, [1, 2, 3, 4], [5, 7, 8]),
        ([5, 6, 7, 8], {6, 7}, [1, 2, 3, 4], [5, 6, 7, 8]),
    ],
)
def test_runs_of_too_small_a_machine_are_left_out_if_three_seeds_remain(seeds_b, too_small, kept_a, kept_b):
    a = [stored(seed) for seed in range(1, 5)]
    b = [stored(seed, too_small=seed in too_small) for seed in seeds_b]
    kept = match(a, b).for_performance()
    assert ([run.plan.seed for run in kept.a], [run.plan.seed for run in kept.b]) == (kept_a, kept_b)
