"""A saved story is broken only once on a narrower screen."""

from types import SimpleNamespace

from hypothesis import given
from hypothesis import strategies as st

from splitbrain.experiments.tools.search.counterexample.story_layout import (
    NARROWEST,
    WIDTH,
    TimedLine,
    narrowed,
    rows_of,
)

TEXTS = st.lists(st.text("ab-;", min_size=1, max_size=15), min_size=1, max_size=40).map(" ".join)


@given(st.lists(TEXTS, max_size=3), st.integers(NARROWEST, 2 * WIDTH))
def test_saved_steps_get_the_rows_that_they_would_have_had_on_that_screen(texts, width):
    steps = [TimedLine(SimpleNamespace(text=text, is_marked=False), "1.000 ms") for text in texts]
    assert narrowed(rows_of(steps), width) == rows_of(steps, width)
