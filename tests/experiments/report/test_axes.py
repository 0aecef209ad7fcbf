"""Positions and ticks of the charts' axes."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.experiments.views.axes import Axis, category_axis, linear_ticks, logarithmic_ticks


@pytest.mark.parametrize(
    ("axis", "positions"),
    [
        (Axis(10, 20), {10: 0, 12: 20, 20: 100, 9: 0, 21: 100}),
        (Axis(-1, 3, start=240, end=0), {-1: 240, 0: 180, 3: 0}),
        (Axis(0.1, 1000, is_logarithmic=True), {1: 25, 100: 75, 0: 0, -1: 0}),
        (Axis(7, 7), {7: 50, 8: 50}),
        (category_axis(2, start=100, end=500), {0: 200, 1: 400}),
    ],
)
def test_where_values_lie(axis, positions):
    assert {value: axis.px(value) for value in positions} == positions


@given(st.floats(1e-6, 1e12))
def test_an_axis_ends_at_a_round_number_just_above(value):
    ticks = linear_ticks(0, value)
    assert value * (1 - 1e-6) <= ticks[-1] <= value * 1.51
    assert 3 <= len(ticks) <= 6
    assert f"{ticks[1]:.0e}"[0] in "125"
    assert linear_ticks(0, ticks[-1]) == pytest.approx(ticks)


@pytest.mark.parametrize(
    ("low", "high", "ticks"),
    [
        (0, 0, [0, 0.2, 0.4, 0.6, 0.8, 1]),
        (0.2, 0.1 + 0.2, [0, 0.1, 0.2, 0.3]),
        (-3, 5, [-4, -2, 0, 2, 4, 6]),
        (-0.003, -0.002, [-0.003, -0.002, -0.001, 0]),
    ],
)
def test_linear_ticks_span_the_values_and_zero(low, high, ticks):
    assert linear_ticks(low, high) == pytest.approx(ticks)


def test_logarithmic_ticks_are_powers_of_ten():
    assert logarithmic_ticks(0.3, 100) == [0.1, 1, 10, 100]
