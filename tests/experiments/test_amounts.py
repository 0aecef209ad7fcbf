"""A formatted amount, read back, is the amount to the digits shown."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.experiments.text.amounts import (
    PRECISE,
    ROUGH,
    SHORT,
    amount_text,
    share_text,
    time_range_text,
    time_text,
)

DIGITS = st.sampled_from([SHORT, 3, PRECISE])


@pytest.mark.costly
@given(st.floats(1e-6, 1e9), DIGITS)
def test_a_duration_is_off_by_at_most_half_of_its_last_digit(time_ms, digits):
    number, unit = time_text(time_ms, digits).split()
    assert "e" not in number
    read_ms = float(number.replace(",", "")) * {"ms": 1, "s": 1_000}[unit]
    assert read_ms == pytest.approx(time_ms, rel=0.501 * 10 ** (1 - digits))


@given(st.floats(1e-9, 1 - 1e-9), DIGITS)
def test_a_share_between_none_and_all_never_reads_as_either(share, digits):
    percent = float(share_text(share, digits).removesuffix("%"))
    assert 0 < percent < 100
    assert percent == pytest.approx(100 * share, abs=0.501 * 10 ** (2 - digits))


@pytest.mark.parametrize(
    ("value", "unit", "short", "precise"),
    [
        (0, "ms", "0 ms", "0 ms"),
        (0.2, "ms", "0.2 ms", "0.2 ms"),
        (254.31, "ms", "254 ms", "254.3 ms"),
        (999.9, "ms", "1 s", "0.9999 s"),
        (9.96, "s", "10 s", "9.96 s"),
        (1, "share", "100%", "100%"),
        (0.99999, "share", "99.999%", "99.999%"),
        (0.9903, "share", "99%", "99.03%"),
        (float("inf"), "share", "inf%", "inf%"),
        (0.37254, "share", "37%", "37.25%"),
        (1_234, "bytes", "1.2 kB", "1.234 kB"),
        (48.25, "ops/s", "48/s", "48.25/s"),
        (1_807_000, "count", "1,807,000", "1,807,000"),
    ],
)
def test_an_amount_has_the_largest_unit_that_it_fills(value, unit, short, precise):
    assert (amount_text(value, unit), amount_text(value, unit, PRECISE)) == (short, precise)


def test_shares_for_a_column_keep_their_decimals_unless_they_are_none_or_all():
    texts = [share_text(share, PRECISE, keeps_zeros=True) for share in (0, 0.9785, 0.98, 1)]
    assert texts == ["0%", "97.85%", "98.00%", "100%"]


def test_a_rough_length_is_rounded_more_as_it_grows():
    texts = [time_text(length_ms, ROUGH) for length_ms in (2.14, 94, 96, 254, 990, 9_940, 10_400)]
    assert texts == ["2.1 ms", "94 ms", "0.1 s", "0.3 s", "1 s", "9.9 s", "10 s"]


@pytest.mark.parametrize(
    ("low_ms", "high_ms", "text"), [(180, 400, "180 to 400 ms"), (400, 2_000, "400 ms to 2 s"), (1_410, 1_440, "1.4 s")]
)
def test_a_range_has_a_unit_that_both_ends_share_once(low_ms, high_ms, text):
    assert time_range_text(low_ms, high_ms) == text
