"""Percentiles by nearest rank, against counting."""

from fractions import Fraction

import numpy as np
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.cluster.engine.buckets import Buckets
from splitbrain.experiments.measure.checkers.history.staleness import quantiles
from splitbrain.experiments.measure.percentiles import percentile, sorted_ns, weighted_percentile

TIMES = st.lists(st.integers(0, 10**12), min_size=1, max_size=60)
SHARES = st.integers(1, 1000)


def by_counting(times: list[int], per_mille: int) -> int:
    needed = Fraction(per_mille, 1000) * len(times)
    return min(value for value in times if sum(other <= value for other in times) >= needed)


@given(TIMES, SHARES)
def test_a_percentile_is_the_least_value_that_the_share_does_not_exceed(times: list[int], per_mille: int) -> None:
    assert percentile(sorted_ns(times), per_mille) == by_counting(times, per_mille)


@given(TIMES, SHARES, st.sampled_from([(1, 1), (0, 5)]), st.data())
def test_a_weighted_percentile_is_that_of_the_repeated_values(
    times: list[int], per_mille: int, count_range: tuple[int, int], data: st.DataObject
) -> None:
    counts = [1, *(data.draw(st.integers(*count_range)) for _ in times[1:])]
    repeated = np.repeat(times, counts).tolist()
    assert weighted_percentile(np.array(times), np.array(counts), per_mille) == by_counting(repeated, per_mille)


@given(st.lists(st.integers(0, 127), min_size=1, max_size=60), SHARES)
def test_a_histogram_with_a_bucket_for_each_value_has_the_same_percentiles(times: list[int], per_mille: int) -> None:
    histogram = Buckets()
    for time_ns in times:
        histogram.add(time_ns)
    assert histogram.percentile_ns(per_mille) == by_counting(times, per_mille)


def test_the_quantiles_of_staleness_keep_their_higher_rank() -> None:
    ages = [0] * 99 + [500]
    assert (quantiles(ages)["p99"], percentile(ages, 990)) == (500, 0)


@given(TIMES, SHARES)
def test_it_is_numpys_inverted_cdf(times: list[int], per_mille: int) -> None:
    """Where the share of the count is no whole number: at those, numpy's floats may slip by one rank."""
    if per_mille * len(times) % 1000:
        theirs = np.percentile(times, per_mille / 10, method="inverted_cdf")
        assert percentile(sorted_ns(times), per_mille) == theirs


@given(st.lists(st.integers(0, 9), max_size=12), st.integers(1, 12))
def test_with_too_few_values_there_is_none(times: list[int], at_least: int) -> None:
    assert (percentile(sorted_ns(times), 990, at_least=at_least) is None) == (len(times) < at_least)
