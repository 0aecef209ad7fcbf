"""Where slow operations gather, and that chance makes no spike."""

import random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.tools.debug.diagnosis.spike import Timed, TooFew, _densest, find

END_NS = 10 * SECOND


def operations(seed, slow_from_ns=END_NS, slow_to_ns=END_NS, times=1):
    """A thousand of them with exponential latencies, some of them longer by a factor."""
    draws = random.Random(seed)
    begins_ns = [place * END_NS // 1000 for place in range(1000)]
    return [
        Timed(at_ns, int(draws.expovariate(1 / (5 * MS))) * (times if slow_from_ns <= at_ns < slow_to_ns else 1))
        for at_ns in begins_ns
    ]


@pytest.mark.costly
@given(st.integers(0, 1 << 32))
def test_a_stretch_of_slow_operations_is_found_where_it_is(seed):
    spike, _ = find(operations(seed, 4 * SECOND, 7 * SECOND, times=10), 0, END_NS)
    assert spike is not None
    assert abs(spike.begin_ns - 4 * SECOND) < SECOND  # chance may put a few slow ones ahead of it
    assert abs(spike.end_ns - 7 * SECOND) < SECOND


def test_a_surge_that_holds_nearly_all_operations_is_a_spike():
    calm = [Timed(place * 10 * MS, 5 * MS) for place in range(300)]
    surge = [Timed(3 * SECOND + place * MS, (5 + place) * MS) for place in range(7000)]
    spike, calm_ns = find(calm + surge, 0, END_NS)
    assert calm_ns < 20 * MS
    assert abs(spike.begin_ns - 3 * SECOND) < 20 * MS


@pytest.mark.parametrize("times", [3, 10])
def test_a_lasting_rise_is_a_spike_though_little_of_the_run_is_calm(times):
    spike, _ = find(operations(1, 1500 * MS, END_NS, times), 0, END_NS)
    assert abs(spike.begin_ns - 1500 * MS) < SECOND / 2
    assert spike.end_ns > 9 * SECOND


def test_one_spike_does_not_hide_another():
    slow = [(0, 300 * MS), (7 * SECOND, 8 * SECOND)]
    begins_ns = range(0, END_NS, 10 * MS)
    timed = [Timed(at_ns, SECOND if any(a <= at_ns <= b for a, b in slow) else MS) for at_ns in begins_ns]
    spike, calm_ns = find(timed, 0, END_NS)
    assert [*spike.others, (spike.begin_ns, spike.end_ns)] == slow
    assert calm_ns == MS


@pytest.mark.costly
def test_operations_that_are_slow_by_chance_are_no_spike():
    assert sum(find(operations(seed), 0, END_NS)[0] is not None for seed in range(200)) <= 2


def test_few_operations_have_no_p99():
    with pytest.raises(TooFew, match="it takes 200"):
        find(operations(1)[:150], 0, END_NS)


@given(st.lists(st.booleans(), min_size=1, max_size=30))
def test_no_other_stretch_has_more_slow_ones_beyond_the_share_that_is_borne(slow):
    def beyond(begin, end):
        return sum(slow[begin:end]) - 0.25 * (end - begin)

    best = max(beyond(begin, end) for begin in range(len(slow)) for end in range(begin, len(slow) + 1))
    assert beyond(*_densest(slow, 0.25)) == pytest.approx(best)
