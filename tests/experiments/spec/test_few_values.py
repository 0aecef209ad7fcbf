"""Settings that take one of a few values: each of these is read, and all else is refused with what there is."""

from typing import Literal

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.experiments.define.spec.file_model import kind_of

ANY = st.none() | st.booleans() | st.integers(-3, 3) | st.floats(-2, 2) | st.sampled_from(["all", "some", "1", ""])


@given(ANY | st.lists(ANY, max_size=2), st.lists(st.booleans() | st.integers(0, 3) | st.text(max_size=2), min_size=1))
def test_a_value_is_read_if_it_is_one_of_them_and_of_its_type(value, words):
    wrong = []
    kind_of(Literal[tuple(words)]).read(value, ("form",), wrong)
    assert (not wrong) == any(type(value) is type(word) and value == word for word in words)


def test_the_message_names_what_there_is():
    wrong = []
    kind_of(Literal[1, 2]).read("two", ("form",), wrong)
    assert [mistake.message for mistake in wrong] == ["'two' is not one of 1, 2"]


@pytest.mark.parametrize("annotation", [int | Literal["all"], Literal["all"] | int])
@pytest.mark.parametrize(("value", "is_right"), [(7, True), ("all", True), ("some", False), (7.5, False)])
def test_a_number_or_a_word_may_stand_in_any_order(annotation, value, is_right):
    wrong = []
    kind_of(annotation).read(value, (), wrong)
    assert (not wrong) == is_right
