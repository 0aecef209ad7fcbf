"""Rules of the tests at their edges: the size of a family, the two t tests, majorities, and when seeds are paired."""

import pytest
from support.stores.compared_runs import side, stored

from splitbrain.experiments.compare.metrics.estimate import Values, estimate
from splitbrain.experiments.compare.metrics.one_sided import is_in_most
from splitbrain.experiments.compare.metrics.rows import metric_rows
from splitbrain.experiments.compare.metrics.verdicts import matched_rows
from splitbrain.experiments.compare.sides.pairing import match


def test_other_tests_of_the_family_multiply_a_metrics_p_value():
    a = side("a", "latency_p99_ms", [100.0] * 8)
    b = side("b", "latency_p99_ms", [130.0, 95.0, 150.0, 120.0, 101.0, 140.0, 125.0, 110.0])
    (row,) = metric_rows({"b": match(a.runs, b.runs)}, shown=["latency_p99_ms"], other_tests=3)
    assert row.p_holm == pytest.approx(4 * row.p)


@pytest.mark.parametrize(("other_tests", "word"), [(0, "worse"), (1, "unknown")])
def test_other_tests_of_the_family_can_make_six_new_violations_chance(other_tests, word):
    a, b = ([stored(seed, fabric="ray", expect={"x": holds}) for seed in range(6)] for holds in (True, False))
    (row,) = matched_rows({"b": match(a, b)}, other_tests=other_tests)
    assert (row.p, row.word) == (2 / 2**6, word)


@pytest.mark.parametrize(
    ("a", "b"), [([10, 10.1, 9.9], [9.5, 11.5, 13, 15, 17, 19]), ([4, 10, 16], [16, 16.1, 15.9] * 2)]
)
def test_unpaired_sides_get_the_larger_p_value_of_welch_and_student(a, b):
    """Only Welch's test finds the first change significant, and only Student's the second."""
    estimated = estimate(Values(a, b, paired=False), method="differences")
    assert estimated.low < 0 < estimated.high
    assert estimated.p > 0.05


def test_half_of_the_runs_are_not_most():
    assert not is_in_most([3, 0, None, 1])
    assert is_in_most([3, 0, 1])


@pytest.mark.parametrize(("unshared", "seeds_a"), [(4, [0, 1]), (5, [10, 11, 12, 13, 14])])
def test_shared_seeds_are_used_unless_each_side_has_more_than_twice_as_many_others(unshared, seeds_a):
    a, b = ([stored(seed) for seed in (0, 1, *range(first, first + unshared))] for first in (10, 20))
    assert [run.plan.seed for run in match(a, b).a] == seeds_a
