"""A step at random times happens at least once, if its mean gap fits into the run."""

import math
from statistics import fmean

import pytest

from splitbrain.actors.settings import SECOND
from splitbrain.chaos.schedule import Step, occurrences

SEEDS = range(2_000)


def first_turns_s(between_s, **keys):
    """For each seed that has a turn in a run of 4 s, the time of the first."""
    step = Step(key="0", between_ns=between_s * SECOND, **keys)
    firsts = (next(occurrences(step, seed=seed, duration_ns=4 * SECOND), None) for seed in SEEDS)
    return [first.at_ns / SECOND for first in firsts if first is not None]


def test_each_seed_has_a_turn_at_a_truncated_exponential_time():
    times_s = first_turns_s(3)
    assert len(times_s) == len(SEEDS)
    assert fmean(times_s) == pytest.approx(3 - 4 / math.expm1(4 / 3), rel=0.05)


def test_that_turn_ends_within_the_run():
    times_s = first_turns_s(3, for_ns=3 * SECOND)
    assert len(times_s) == len(SEEDS)
    assert max(times_s) <= 1


@pytest.mark.parametrize(("between_s", "keys"), [(3, {"allow_empty": True}), (8, {})])
def test_any_other_step_may_have_none(between_s, keys):
    share = len(first_turns_s(between_s, **keys)) / len(SEEDS)
    assert share == pytest.approx(-math.expm1(-4 / between_s), abs=0.03)
