"""The periods that all runs share, and the noise that other groups of users show."""

from dataclasses import replace

import pytest
from support.stores.steady_users import S, steady

from splitbrain.experiments.compare.metrics.estimate import Values
from splitbrain.experiments.compare.users.noise import Noise, gap_of
from splitbrain.experiments.compare.users.periods import periods_of
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.windows import FaultSpan


def crash(begin_s, end_s):
    return steady(faults=[FaultSpan("crash", 1, Span(round(begin_s * S), round(end_s * S)))])


def during(*sides):
    return [period for period in periods_of(sides) if period.stages == ("during",) and not period.is_joined]


def test_the_whole_run_is_the_time_that_all_runs_measured():
    sides = [[replace(steady(), span=Span(begin_s * S, end_s * S))] for begin_s, end_s in ((1, 20), (3, 19), (2, 17))]
    whole_run = periods_of(sides)[0]
    assert (whole_run.is_whole_run, whole_run.spans) == (True, [(Span(3 * S, 17 * S),)] * 3)


@pytest.mark.parametrize(("last_s", "title"), [(5.25, "during crash (5.1 to 8 s)"), (5.3, "during crash")])
def test_windows_are_matched_by_time_unless_that_varies_by_more_than_a_quarter_second(last_s, title):
    (period,) = during([crash(5, 8), crash(5.1, 8), crash(last_s, 8)])
    assert (period.title, period.phase) == (title, "during=crash")


def test_a_period_has_the_median_length():
    (period,) = during([crash(5, 5 + length_s) for length_s in (3, 9, 1, 5, 8)])
    assert period.seconds == 5


@pytest.mark.parametrize(("calm_runs", "count"), [(1, 1), (2, 0)])
def test_more_than_half_of_the_runs_must_have_a_window(calm_runs, count):
    assert len(during([crash(5, 8), crash(6, 8), *[steady(faults=())] * calm_runs])) == count


def test_a_side_without_faults_gets_the_windows_of_the_other():
    (period,) = during([steady(faults=())] * 3, [crash(5, 8), crash(7, 9)])
    assert [spans[0].begin_ns // S for spans in period.spans] == [5, 7, 5, 5, 7]


@pytest.mark.parametrize(("side", "of_pairs", "of_all"), [([8, 6, 9], 4, 1), ([4, 3, 9], 1, 0), ([4, 0, 9], 0, 0)])
def test_the_gap_is_how_far_every_seed_moved(side, of_pairs, of_all):
    for levels in (Values([3, 1, 5], side, True), Values(side, [3, 1, 5], True)):
        assert (gap_of(levels, by_pairs=True), gap_of(levels, by_pairs=False)) == (of_pairs, of_all)


def test_groups_that_divide_the_runs_alike_are_one_source_with_the_widest_gap():
    groups = [Values([0, gap], [gap, 0], False) for gap in (2, 3, 1)]
    noise = Noise(groups, is_controlled=False, least=0.5)
    assert [noise.chance(gap) for gap in (1, 3, 3.1)] == [2 * 0.25**2, 2 * 0.25**2, 0]


def test_the_gap_between_the_sides_is_no_noise():
    assert Noise([Values([5, 5], [0, 0], False)], is_controlled=False, least=0.5).chance(1) == 0


@pytest.mark.parametrize(("changes", "chance"), [([2, -2, 0, 0], 2 * 0.25**4), ([2, 2, 0, 0], 0), ([2, -0.4, 0, 0], 0)])
def test_with_the_same_seeds_noise_needs_seeds_that_moved_both_ways(changes, chance):
    assert Noise([Values([0] * 4, changes, True)], is_controlled=True, least=0.5).chance(0.1) == chance
