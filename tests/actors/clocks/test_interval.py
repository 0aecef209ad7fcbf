"""Intervals hold the true time, and commit wait orders stamps as real time does, under any clocks within the bound."""

from hypothesis import given
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.clocks.interval import MIN_SLEEP_NS, IntervalClock

MOST_OFF_NS = 5_000_000
ERRORS = st.integers(-MOST_OFF_NS, MOST_OFF_NS)
START_NS = 1_000_000_000


def clock_at(true_ns, off_ns):
    node = FakeNode(1)
    node.clock_ns = true_ns + off_ns
    return IntervalClock(node, MOST_OFF_NS)


def passed_by(clock, stamp):
    """How long a commit wait takes: sleeps are steps of the node's clock."""
    began_ns = clock.node.clock_ns

    async def sleep(time_ns):
        clock.node.clock_ns += time_ns

    try:
        clock.pass_by(stamp, sleep).send(None)
    except StopIteration:
        return clock.node.clock_ns - began_ns
    raise AssertionError("it waits for something else")


@given(ERRORS)
def test_an_interval_holds_the_true_time(off_ns):
    earliest_ns, latest_ns = clock_at(START_NS, off_ns).now()
    assert earliest_ns <= START_NS <= latest_ns


@given(ERRORS, ERRORS)
def test_a_write_after_a_commit_wait_has_a_later_stamp_anywhere(first_off_ns, next_off_ns):
    first = clock_at(START_NS, first_off_ns)
    stamp = first.tick()
    ended_ns = START_NS + passed_by(first, stamp)
    assert clock_at(ended_ns, next_off_ns).tick() > stamp
    assert ended_ns - START_NS <= 2 * MOST_OFF_NS + MIN_SLEEP_NS, "and it waits no longer than it must"


def test_two_stamps_of_one_moment_differ():
    clock = clock_at(START_NS, 0)
    assert clock.tick() < clock.tick()
