"""Simpler numbers: each is smaller or rounder, of the same kind, and there is an end to them."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.experiments.define.spec.quantities import duration_ns, duration_range_ns, rate_s, share
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.counterexample.shrink.numbers import quantity, simpler

TIMES = st.integers(0, 10**11).map(duration_text)
NUMBERS = st.one_of(
    TIMES,
    st.integers(0, 10_000).map(lambda number: f"{number / 100:g}%"),
    st.integers(1, 10**6).map(lambda number: f"{number / 10:g}/s"),
    st.integers(-30_000, 30_000),
)


@given(NUMBERS)
def test_each_is_simpler_than_what_it_stands_for(value):
    before = quantity(value)
    for other in simpler(value):
        after = quantity(other)
        assert (after.cost < before.cost, after.unit) == (True, before.unit)


@given(TIMES)
def test_of_a_time_each_is_a_time_and_none_is_longer_than_the_next_round_one(value):
    for other in simpler(value):
        assert duration_ns(other) <= 10 * max(1, duration_ns(value))


@given(NUMBERS)
def test_taking_the_first_again_and_again_comes_to_an_end(value):
    for _ in range(200):
        value = next(simpler(value), None)
        if value is None:
            return
    raise AssertionError("no end")


@given(TIMES, TIMES)
def test_a_range_stays_one(least, most):
    least, most = sorted((least, most), key=duration_ns)
    for other in simpler(f"{least}..{most}"):
        ends = duration_range_ns(other)
        assert 0 < ends[0] <= ends[1]


@pytest.mark.parametrize(
    ("value", "wanted"),
    [("1234ms", "1s"), ("37%", "30%"), ("97/s", "40/s"), (17, 8), ("1034ms..1998ms", "1s..1s"), ("1500us", "1ms")],
)
def test_a_reader_would_have_said_it_so(value, wanted):
    assert wanted in list(simpler(value))


@pytest.mark.parametrize("value", ["leader", "n1", None, True, "k1 k2", "0s", 0])
def test_what_is_no_number_has_no_simpler_one(value):
    assert list(simpler(value)) == []


def test_units_are_read_as_a_file_reads_them():
    assert [duration_ns(text) for text in simpler("2s", zero=True)] == [0, 10**9]
    assert all(0 <= share(text) <= 1 for text in simpler("55%"))
    assert all(rate_s(text) >= 0 for text in simpler("55/s"))
