"""The worked examples in the docstrings of `harms/cells`, with a case on each side of each limit."""

import pytest
from support.stores.made_harms import EVERYONE, harm

from splitbrain.experiments.results.harms.cells.phrases import harm_text


@pytest.mark.parametrize(("rate", "usual", "is_less"), [(89, 100, True), (90, 100, False), (None, None, False)])
def test_throughput_is_stated_below_nine_tenths_of_the_usual(rate, usual, is_less):
    assert ("instead of" in harm_text(harm(throughput_ops_s=rate, usual_throughput_ops_s=usual), EVERYONE)) == is_less


@pytest.mark.parametrize(
    ("fields", "is_usual", "text"),
    [
        ({"is_throughout": True}, False, "throughout"),
        ({"is_throughout": True, "is_total": True}, False, "for 2 s"),
        ({"is_throughout": True, "is_total": True}, True, "throughout"),
        ({"is_throughout": True, "lasts_to_end": True}, False, "to the end"),
        ({"lasts_to_end": True, "spans_ms": ((0, 500), (900, 2_400))}, False, "2 s in all, to the end"),
    ],
)
def test_the_time_of_a_harm_in_words(fields, is_usual, text):
    assert f" {text} (120" in harm_text(harm(**fields), EVERYONE, is_usual=is_usual)
