"""The statistics of a comparison, held against SciPy, brute force and data whose truth is known."""

import itertools
import random
from math import exp, log

import pytest
import scipy  # its parts are imported at their first use
from hypothesis import example, given
from hypothesis import strategies as st

from splitbrain.experiments.compare.metrics.estimate import (
    ALPHA,
    POWER,
    Values,
    estimate,
    holm,
    ratio_bounds,
    runs_needed,
    two_modes_p,
)
from splitbrain.experiments.compare.metrics.student import incomplete_beta, quantile, two_sided_p

DEGREES = st.one_of(st.integers(1, 400), st.floats(1, 400))
POSITIVE = st.floats(1e-3, 1e6)


class TestStudent:
    @pytest.mark.costly
    @given(DEGREES, st.floats(-60, 60))
    @example(32, 2**-24)
    def test_the_distribution_is_scipys(self, df: float, t: float) -> None:
        assert two_sided_p(t, df) == pytest.approx(2 * scipy.stats.t.sf(abs(t), df), rel=1e-8, abs=1e-300)

    @pytest.mark.slow
    @given(DEGREES, st.floats(0.51, 0.99999))
    def test_the_quantile_is_scipys(self, df: float, probability: float) -> None:
        assert quantile(probability, df) == pytest.approx(scipy.stats.t.ppf(probability, df), rel=1e-7)

    @pytest.mark.slow
    @given(st.floats(0, 1), st.floats(0.3, 50), st.floats(0.3, 50))
    def test_the_incomplete_beta_function_is_scipys(self, x: float, a: float, b: float) -> None:
        assert incomplete_beta(x, a, b) == pytest.approx(scipy.stats.beta.cdf(x, a, b), rel=1e-7, abs=1e-12)

    def test_the_quantiles_that_stand_in_every_table(self) -> None:
        table = {(0.975, 4): 2.776, (0.975, 7): 2.365, (0.995, 4): 4.604, (0.975, 1): 12.706}
        assert {key: round(quantile(*key), 3) for key in table} == table

    def test_an_infinite_t_never_happens_by_chance(self) -> None:
        assert two_sided_p(float("inf"), 3) == 0


class TestPairs:
    @pytest.mark.costly
    @given(st.lists(st.tuples(POSITIVE, POSITIVE), min_size=3, max_size=12))
    def test_it_is_the_t_test_of_the_log_ratios(self, pairs: list[tuple[float, float]]) -> None:
        a, b = ([pair[place] for pair in pairs] for place in (0, 1))
        found = estimate(Values(a, b, paired=True), method="logs")
        ratios = [log(y) - log(x) for x, y in pairs]
        if found.same:
            assert max(ratios) - min(ratios) < 1e-9
            return
        right = scipy.stats.ttest_rel([log(y) for y in b], [log(x) for x in a])
        interval = right.confidence_interval(1 - ALPHA)
        assert found.p == pytest.approx(right.pvalue, rel=1e-5, abs=1e-12)
        assert (found.low, found.high) == pytest.approx((interval.low, interval.high), rel=1e-6, abs=1e-9)

    @given(st.lists(st.tuples(POSITIVE, POSITIVE), min_size=1, max_size=12))
    def test_the_ratio_is_that_of_the_geometric_means_that_are_shown(self, pairs: list[tuple[float, float]]) -> None:
        found = estimate(Values([a for a, _ in pairs], [b for _, b in pairs], paired=True), method="logs")
        assert found.b / found.a == pytest.approx(exp(found.change))

    @given(st.lists(st.tuples(POSITIVE, POSITIVE), min_size=3, max_size=8), st.floats(0.01, 100))
    def test_the_unit_does_not_matter(self, pairs: list[tuple[float, float]], times: float) -> None:
        a, b = ([pair[place] for pair in pairs] for place in (0, 1))
        one = estimate(Values(a, b, paired=True), method="logs")
        other = estimate(Values([x * times for x in a], [x * times for x in b], paired=True), method="logs")
        if not one.same and not other.same:
            assert (one.change, one.low, one.high) == pytest.approx((other.change, other.low, other.high), abs=1e-6)

    @given(st.lists(st.tuples(POSITIVE, POSITIVE), min_size=3, max_size=8))
    def test_swapping_the_sides_turns_the_change_around(self, pairs: list[tuple[float, float]]) -> None:
        a, b = ([pair[place] for pair in pairs] for place in (0, 1))
        there = estimate(Values(a, b, paired=True), method="logs")
        back = estimate(Values(b, a, paired=True), method="logs")
        assert (back.change, back.low, back.high) == pytest.approx((-there.change, -there.high, -there.low))
        assert back.p == pytest.approx(there.p)

    @pytest.mark.parametrize("pairs", [1, 2])
    def test_fewer_than_three_pairs_have_no_interval(self, pairs: int) -> None:
        found = estimate(Values([2.0, 2.1][:pairs], [3.0, 3.3][:pairs], paired=True), method="logs")
        assert (found.p, found.spread, found.low, found.high) == (None, None, float("-inf"), float("inf"))

    @pytest.mark.costly
    @pytest.mark.sampled(every=2)
    @pytest.mark.parametrize("pairs", range(3, 9))
    def test_the_same_change_in_every_pair_is_judged_by_the_sign_test(self, pairs: int) -> None:
        found = estimate(Values([2.0] * pairs, [4.0] * pairs, paired=True), method="logs")
        right = scipy.stats.binomtest(pairs, pairs, 0.5).pvalue
        assert (found.p, found.same) == (pytest.approx(right), True)

    def test_no_change_in_any_pair_is_no_sign_of_one(self) -> None:
        assert estimate(Values([2.0] * 5, [2.0] * 5, paired=True), method="differences").p == 1


class TestUnpaired:
    @pytest.mark.costly
    @given(st.lists(POSITIVE, min_size=3, max_size=9), st.lists(POSITIVE, min_size=3, max_size=9))
    def test_it_is_the_more_cautious_of_welchs_and_students_test(self, a: list[float], b: list[float]) -> None:
        found = estimate(Values(a, b, paired=False), method="logs")
        if found.same:
            return
        logs = list(map(log, b)), list(map(log, a))
        tests = [scipy.stats.ttest_ind(*logs, equal_var=pooled) for pooled in (False, True)]
        interval = min(test.confidence_interval(1 - ALPHA) for test in tests)
        assert found.p == pytest.approx(max(test.pvalue for test in tests), rel=1e-5, abs=1e-12)
        assert (found.low, found.high) == pytest.approx((interval.low, interval.high), rel=1e-6, abs=1e-9)

    def test_one_run_against_several_has_no_noise_estimate_of_its_own(self) -> None:
        assert estimate(Values([2.0], [3.0, 4.0, 5.0], paired=False), method="logs").p is None

    @pytest.mark.parametrize(("a", "b"), [(3, 3), (3, 5), (5, 4)])
    def test_sides_without_any_spread_are_judged_by_the_permutations(self, a: int, b: int) -> None:
        found = estimate(Values([1.0] * a, [2.0] * b, paired=False), method="differences")
        ways = list(itertools.combinations(range(a + b), a))
        apart = sum(set(way) in (set(range(a)), set(range(b, a + b))) for way in ways)  # all of one kind on one side
        assert found.p == pytest.approx(2 / len(ways) if a != b else apart / len(ways))


def test_the_bound_for_two_modes_is_the_worst_case() -> None:
    for a, b in itertools.product(range(3, 9), repeat=2):
        shares = [step / 200 for step in range(201)]
        worst = max(q**a * (1 - q) ** b + (1 - q) ** a * q**b for q in shares)
        assert worst <= two_modes_p(a, b) * (1 + 1e-9) <= 2.01 * worst


@pytest.mark.parametrize("paired", [True, False])
def test_the_ratio_of_two_means_has_an_interval_that_allows_for_the_noise_of_both(paired: bool) -> None:
    """Fieller's definition: at the upper end r, b - r * a is just significantly below zero."""
    a, b = [4.0, 0.0, 7.0, 5.0, 3.0, 6.0, 5.0], [13.0, 16.0, 12.0, 19.0, 15.0, 11.0, 17.0]
    values = Values(a, b, paired)
    found = estimate(values, method="differences")
    bounds = ratio_bounds(values, found)
    assert bounds is not None
    test = scipy.stats.ttest_rel if paired else scipy.stats.ttest_ind
    assert test(b, [bounds[1] * value for value in a]).statistic == pytest.approx(
        test(b, a).statistic * (found.low - found.change) / found.change
    )
    noisy = Values([0.0, 0.0, 9.0], [5.0, 6.0, 7.0], paired)
    assert ratio_bounds(noisy, estimate(noisy, method="differences")) is None


class TestHolm:
    @given(st.lists(st.floats(0, 1), max_size=6), st.floats(0.001, 0.2))
    def test_it_rejects_what_the_closed_procedure_rejects(self, p_values: list[float], alpha: float) -> None:
        """Brute force: a hypothesis falls if Bonferroni rejects every set of hypotheses that it is in."""
        adjusted = holm(p_values)
        for place in range(len(p_values)):
            sets = [
                chosen
                for size in range(1, len(p_values) + 1)
                for chosen in itertools.combinations(range(len(p_values)), size)
                if place in chosen
            ]
            closed = max(min(1.0, min(p_values[one] for one in chosen) * len(chosen)) for chosen in sets)
            assert adjusted[place] == pytest.approx(closed)
            if abs(closed - alpha) > 1e-9:
                assert (adjusted[place] <= alpha) == (closed <= alpha)

    def test_one_test_is_not_corrected(self) -> None:
        assert holm([0.03]) == [0.03]

    def test_the_example_of_a_textbook(self) -> None:
        assert holm([0.01, 0.04, 0.03, 0.005]) == pytest.approx([0.03, 0.06, 0.06, 0.02])


def power_of(pairs: int, change: float) -> float:
    """How often so many pairs find a change of so many spreads."""
    df = pairs - 1
    return float(scipy.stats.nct.sf(scipy.stats.t.ppf(1 - ALPHA / 2, df), df, change * pairs**0.5))


class TestRunsNeeded:
    @pytest.mark.parametrize(("spread", "least"), [(0.14, log(1.1)), (0.1, log(1.25)), (0.3, log(1.5)), (0.05, 0.02)])
    def test_so_many_pairs_find_the_change_in_four_of_five_tries(self, spread: float, least: float) -> None:
        """The exact power, by the non-central t distribution, counting up; ours is off by a run at most."""
        found = estimate(Values([1.0, 1.0, 1.0], [1.0, 2.0, 3.0], paired=True), method="logs")._replace(spread=spread)
        exact = next(count for count in itertools.count(2) if power_of(count, least / spread) >= POWER)
        assert runs_needed(found, least) == pytest.approx(exact, abs=1)

    def test_more_noise_and_more_tests_need_more_runs(self) -> None:
        found = estimate(Values([1.0, 1.0, 1.0], [1.0, 2.0, 3.0], paired=True), method="logs")
        quiet, loud = (runs_needed(found._replace(spread=spread), 0.1) for spread in (0.1, 0.2))
        among_ten = runs_needed(found._replace(spread=0.1), 0.1, alpha=ALPHA / 10)
        assert quiet is not None
        assert loud is not None
        assert among_ten is not None
        assert quiet < among_ten
        assert 3 * quiet < loud <= 4 * quiet

    def test_what_no_sensible_number_finds_is_not_promised(self) -> None:
        found = estimate(Values([1.0, 1.0, 1.0], [1.0, 2.0, 3.0], paired=True), method="logs")
        assert runs_needed(found._replace(spread=10.0), 0.01) is None
        assert runs_needed(found, 0.0) is None


@pytest.mark.costly
@pytest.mark.parametrize(("runs", "paired"), [(3, True), (5, True), (8, True), (5, False), (8, False)])
def test_in_nineteen_of_twenty_tries_the_interval_holds_the_truth(runs: int, paired: bool) -> None:
    """Runs whose truth is known: side b is 25% slower, each run 10% off by luck, half of it shared by a seed."""
    luck = random.Random(runs)
    tries, held = (2_000 if paired else 800), 0
    for _ in range(tries):
        shared = [luck.gauss(0, 0.07) for _ in range(runs)]
        a = [exp(one + luck.gauss(0, 0.07)) for one in shared]
        others = shared if paired else [luck.gauss(0, 0.07) for _ in range(runs)]
        b = [1.25 * exp(one + luck.gauss(0, 0.07)) for one in others]
        found = estimate(Values(a, b, paired=paired), method="logs")
        held += found.low <= log(1.25) <= found.high
    assert held / tries == pytest.approx(
        1 - ALPHA, abs=0.016 if paired else 0.025
    )  # three times the error of the tries
