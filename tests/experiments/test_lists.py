"""Lists of names, and how long ones are cut short."""

import pytest

from splitbrain.experiments.text.lists import joined, listed


@pytest.mark.parametrize(
    ("names", "in_sentence", "with_commas"),
    [
        ("", "", ""),
        ("a", "a", "a"),
        ("abc", "a, b and c", "a, b, c"),  # `1 more` would be no shorter
        ("abcd", "a, b and 2 more", "a, b and 2 more"),
    ],
)
def test_a_list_counts_its_rest_only_if_that_is_several_names(names, in_sentence, with_commas):
    assert (listed(list(names), most=2), joined(list(names), most=2)) == (in_sentence, with_commas)
