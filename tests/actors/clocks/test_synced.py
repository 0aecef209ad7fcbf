"""Clocks that follow a time server, against the true time, with ways that take any time and clocks that drift."""

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.clocks.synced import JUMP_NS, SLEW_PPM, SyncedClock, answer_of
from splitbrain.actors.flow import Busy
from splitbrain.actors.settings import MS, SECOND

DRIFT_PPM = 1_000
TODAY_NS = 10**18  # since 1970
TRIPS_NS = st.integers(0, 300 * MS)


class Quartz(FakeNode):
    """A node whose clocks run at a rate of their own. Its wall clock was off at the start."""

    def __init__(self, ppm, off_ns):
        super().__init__()
        self.true_ns, self.ppm, self.off_ns = 0, ppm, off_ns

    def monotonic_ns(self):
        return 77 + self.true_ns + self.true_ns * self.ppm // 1_000_000

    def now_ns(self):
        return TODAY_NS + self.off_ns + self.monotonic_ns()


def ask(clock, there_ns, at_server_ns, back_ns):
    """One exchange with a server whose clock is right."""
    node = clock.node
    asked_ns = node.monotonic_ns()
    received_ns = TODAY_NS + node.true_ns + there_ns
    node.true_ns += there_ns + at_server_ns + back_ns
    clock.answers.append(answer_of(asked_ns, received_ns, received_ns + at_server_ns, node.monotonic_ns()))


@given(TRIPS_NS, TRIPS_NS, TRIPS_NS)
def test_half_of_what_one_way_takes_longer_is_the_error(there_ns, at_server_ns, back_ns):
    clock = SyncedClock(Quartz(0, 0))
    ask(clock, there_ns, at_server_ns, back_ns)
    (answer,) = clock.answers
    assert answer.trip_ns == there_ns + back_ns
    told_ns = clock.node.monotonic_ns() + answer.ahead_ns
    assert told_ns - (TODAY_NS + clock.node.true_ns) == (there_ns - back_ns) // 2


PAUSES = st.lists(st.tuples(TRIPS_NS, TRIPS_NS, TRIPS_NS, st.integers(0, 20 * SECOND)), min_size=1, max_size=12)


@given(st.integers(-DRIFT_PPM, DRIFT_PPM), st.integers(-SECOND, SECOND), PAUSES)
@example(-DRIFT_PPM, 0, [(0, 0, 2 * MS, 20 * SECOND)])  # the slowest clock, which sees the least time pass
@example(DRIFT_PPM, 0, [(2 * MS, 0, 0, 20 * SECOND)])
def test_its_intervals_hold_the_true_time_and_it_never_goes_back(ppm, off_ns, exchanges):
    node = Quartz(ppm, off_ns)
    clock = SyncedClock(node, DRIFT_PPM)
    shown_ns = clock.now_ns()
    for there_ns, at_server_ns, back_ns, pause_ns in exchanges:
        ask(clock, there_ns, at_server_ns, back_ns)
        for part in (0, 1, 2):
            node.true_ns += pause_ns * part // 3
            earliest_ns, latest_ns = clock.now()
            assert earliest_ns <= TODAY_NS + node.true_ns <= latest_ns
            before_ns, shown_ns = shown_ns, clock.now_ns()
            assert shown_ns >= before_ns


@pytest.mark.parametrize("off_ns", [100 * MS, -100 * MS])
def test_it_is_led_to_the_right_time_slowly(off_ns):
    node = Quartz(0, off_ns)
    clock = SyncedClock(node)
    ask(clock, MS, 0, MS)
    assert abs(clock.now_ns() - node.true_ns - TODAY_NS) > 99 * MS
    node.true_ns += abs(off_ns) * 1_000_000 // SLEW_PPM + SECOND
    assert abs(clock.now_ns() - node.true_ns - TODAY_NS) < MS


def test_it_is_set_at_once_if_it_is_far_behind():
    node = Quartz(0, -2 * JUMP_NS)
    clock = SyncedClock(node)
    ask(clock, MS, 0, MS)
    assert abs(clock.now_ns() - node.true_ns - TODAY_NS) < MS


def test_before_any_answer_it_has_no_interval():
    clock = SyncedClock(Quartz(0, 0))
    with pytest.raises(Busy):
        clock.now()
