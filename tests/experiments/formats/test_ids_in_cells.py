"""Cells that look like numbers are read as numbers only if no other cell can be mistaken for them."""

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from splitbrain.experiments.measure.formats.csv_history import value_of

ids = st.text("0123456789e", min_size=7, max_size=7)


@given(ids, ids)
@example("12e4567", "98e1234")
@example("0e12345", "0e98765")
@example("1200e12", "120e013")
def test_different_ids_stay_different(first, second):
    assert (value_of(first) == value_of(second)) is (first == second)


@given(st.floats(allow_nan=False))
def test_a_printed_float_is_that_float(number):
    assert value_of(repr(number).replace("inf", "Infinity")) == number


@pytest.mark.parametrize(
    ("cell", "value"),
    [
        ("12e4567", "12e4567"),
        ("[12e4567, 98e1234]", ["12e4567", "98e1234"]),
        ("1700000000.123456789", "1700000000.123456789"),
        ("1.5e999", "1.5e999"),
        ("1.0e-99999999999999999999999", "1.0e-99999999999999999999999"),
        ("1.50", 1.5),
        ("0.10000000000000001", 0.1),
        ("1.0E10", 1e10),
        ("1E+06", 1e6),
    ],
)
def test_a_cell_is_a_number_only_if_a_float_holds_it(cell, value):
    assert value_of(cell) == value
