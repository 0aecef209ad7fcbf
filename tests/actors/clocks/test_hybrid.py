"""Hybrid clocks against the definition of "happened before", under wall clocks that do anything."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.clocks import STORIES, told
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.clocks.hybrid import FarAhead, HybridClock, Stamp
from splitbrain.actors.settings import MS


@pytest.mark.costly
@given(STORIES)
def test_a_stamp_is_larger_than_those_of_all_causes(story):
    events = told(story, HybridClock)
    assert all(events[cause].stamp < event.stamp for event in events for cause in event.causes)
    assert len({event.stamp for event in events}) == len(events)


@given(STORIES)
def test_its_time_is_the_latest_that_any_cause_had_read(story):
    """So it is never behind the own wall clock, nor ahead of all clocks."""
    events = told(story, HybridClock)
    for event in events:
        assert event.stamp.time_ns == max([event.time_ns, *(events[cause].time_ns for cause in event.causes)])


@pytest.mark.costly
@given(STORIES)
def test_its_counter_is_bounded_by_the_causes_at_that_time(story):
    events = told(story, HybridClock)
    for event in events:
        assert event.stamp.counter <= sum(events[cause].stamp.time_ns == event.stamp.time_ns for cause in event.causes)


@given(st.integers(0, 2000), st.integers(0, 2000), st.integers(0, 1000))
def test_stamps_of_the_far_future_are_refused_and_change_nothing(now_ms, stamp_ms, bound_ms):
    node = FakeNode(1)
    node.clock_ns = now_ms * MS
    clock = HybridClock(node, most_ahead_ns=bound_ms * MS)
    before = clock.tick()
    if stamp_ms - now_ms > bound_ms:
        with pytest.raises(FarAhead):
            clock.receive((stamp_ms * MS, 5, 0))
        assert clock.latest == before
    else:
        assert clock.receive((stamp_ms * MS, 5, 0)) > max(before, Stamp(stamp_ms * MS, 5, 0))


def test_a_clock_goes_on_from_what_was_on_disk():
    node = FakeNode(1)  # set back while the node was down
    assert HybridClock(node, latest=Stamp(7, 3, 2)).tick() == Stamp(7, 4, 1)
