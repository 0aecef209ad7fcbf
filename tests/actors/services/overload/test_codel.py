"""CoDel's judgement, for requests and for packets, and the law by which packets are dropped."""

from itertools import accumulate
from math import isclose, sqrt

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.request import Command
from splitbrain.actors.service_caller import Asked
from splitbrain.actors.services.overload.codel import INTERVAL_NS, TARGET_NS, PacketCodel, RequestCodel
from splitbrain.actors.settings import MS, SECOND

KINDS = pytest.mark.parametrize("kind", [RequestCodel, PacketCodel])
waits_ns = st.integers(0, 200 * MS)


def dropped(codel, turns):
    """The times at which requests are dropped, given (time, how long it has waited) for each."""
    command = Command(1, 1, "read", "k", None)
    return [now_ns for now_ns, waited_ns in turns if codel.drops(Asked(9, command, now_ns - waited_ns, 0), now_ns)]


@KINDS
@given(st.lists(st.tuples(st.integers(0, INTERVAL_NS // 4), waits_ns, waits_ns)))
def test_a_queue_that_was_short_now_and_then_is_no_overload(kind, steps):
    """Each interval has a request that hardly waited."""
    times_ns = accumulate((gap_ns for gap_ns, _, _ in steps), initial=SECOND)
    turns = [
        (now_ns, waited_ns)
        for now_ns, (_, one, other) in zip(times_ns, steps, strict=False)
        for waited_ns in (TARGET_NS - 1, one, other)
    ]
    assert dropped(kind(), turns) == []


@KINDS
def test_a_queue_that_stays_long_is_an_overload_after_an_interval(kind):
    turns = [(SECOND + place * MS, 50 * MS) for place in range(400)]
    first_ns = dropped(kind(), turns)[0]
    assert SECOND + INTERVAL_NS <= first_ns <= SECOND + 2 * INTERVAL_NS


def test_packets_are_dropped_by_the_law_of_the_square_root():
    times_ns = dropped(PacketCodel(), [(SECOND + place * MS, 50 * MS) for place in range(3000)])
    law_ns = list(accumulate((INTERVAL_NS / sqrt(count) for count in range(1, len(times_ns))), initial=times_ns[0]))
    assert len(times_ns) > 100
    assert all(isclose(found, right, abs_tol=2 * MS) for found, right in zip(times_ns, law_ns, strict=True))


def test_requests_that_waited_too_long_are_all_dropped_and_no_others():
    turns = [(SECOND + place * MS, (8 if place % 2 else 30) * MS) for place in range(500)]
    times_ns = dropped(RequestCodel(), turns)
    assert times_ns == [now_ns for now_ns, waited_ns in turns if now_ns >= times_ns[0] and waited_ns == 30 * MS]


@KINDS
@given(st.integers(INTERVAL_NS, 100 * SECOND))
def test_a_short_burst_after_an_idle_time_is_no_overload(kind, idle_ns):
    overload = [(SECOND + place * MS, 50 * MS) for place in range(350)]
    burst = [(overload[-1][0] + idle_ns + waited_ns, waited_ns) for waited_ns in range(0, 90 * MS, 10 * MS)]
    assert dropped(kind(), overload + burst) == dropped(kind(), overload)
