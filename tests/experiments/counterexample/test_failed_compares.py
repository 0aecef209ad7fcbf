"""A failed compare is a read, so a story shows what it found."""

import pytest

from splitbrain.actors.history import Return
from splitbrain.experiments.tools.search.counterexample.step_words import outcome_text
from splitbrain.experiments.tools.search.counterexample.value_words import ValueWords


@pytest.mark.parametrize(
    ("function", "error", "value", "text"),
    [
        ("cas", "compare-failed", 87, "fails: it finds 87"),
        ("cas", "compare-failed", None, "fails: it finds None"),
        ("cas", "busy", None, "fails: busy"),
        ("checkout", "compare-failed", None, "fails: compare-failed"),  # a service passes on the error of its call
    ],
)
def test_only_a_failed_compare_shows_a_value(function, error, value, text):
    assert outcome_text(Return(0, "fail", value, error), function, ValueWords(None)) == text
