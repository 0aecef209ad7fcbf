"""The index finds the intervals that a pass over all of them finds."""

from operator import itemgetter

from hypothesis import given
from hypothesis import strategies as st

from splitbrain.experiments.measure.recording.intervals import Intervals

TIMES = st.integers(0, 12)


@given(st.lists(st.tuples(TIMES, TIMES), max_size=12), TIMES, TIMES)
def test_overlapping_intervals_come_in_order_of_their_begin(items, begin, end):
    expected = sorted((one for one in items if one[0] <= end and one[1] >= begin), key=itemgetter(0))
    index = Intervals(items, itemgetter(0, 1))
    assert (index.overlapping(begin, end), index.overlap(begin, end)) == (expected, bool(expected))
