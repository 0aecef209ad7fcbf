"""Rate limits: what each algorithm promises, whenever requests come."""

from itertools import accumulate

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.services.limits import ALGORITHMS, FixedWindow, Gcra, Limits, LimitSettings, TokenBucket
from splitbrain.actors.settings import MS, SECOND

gaps_ns = st.one_of(st.integers(0, 2 * MS), st.integers(0, 200 * MS), st.just(0), st.just(100 * MS))
arrivals_ns = st.lists(gaps_ns, min_size=1, max_size=150).map(lambda gaps: list(accumulate(gaps, initial=SECOND)))
rates = st.sampled_from((5, 10, 40))
bursts = st.integers(1, 12)


def passed(limit, times_ns):
    return [time_ns for time_ns in times_ns if limit.allows(time_ns)]


def most_within(times_ns, span_ns):
    """Most of them in any stretch of that length, its end left out."""
    return max((sum(begin <= one < begin + span_ns for one in times_ns) for begin in times_ns), default=0)


@pytest.mark.parametrize("algorithm", [TokenBucket, Gcra])
@given(arrivals_ns, rates, bursts)
def test_a_bucket_lets_through_no_more_than_its_burst_and_what_drops_in(algorithm, times_ns, rate, burst):
    through = passed(algorithm(rate, burst), times_ns)
    for first, begin_ns in enumerate(through):
        for last in range(first, len(through)):
            assert last - first + 1 <= burst + rate * (through[last] - begin_ns) / SECOND


@given(arrivals_ns, rates, bursts)
def test_gcra_and_the_bucket_say_the_same_of_each_request(times_ns, rate, burst):
    bucket, gcra = TokenBucket(rate, burst), Gcra(rate, burst)
    assert [bucket.allows(one) for one in times_ns] == [gcra.allows(one) for one in times_ns]


@given(arrivals_ns, rates)
def test_a_sliding_window_lets_no_second_have_more_than_the_rate(times_ns, rate):
    assert most_within(passed(ALGORITHMS["sliding-window"](rate, 1), times_ns), SECOND) <= rate


def test_a_fixed_window_lets_twice_the_rate_through_where_two_of_them_meet():
    """The old mistake, for which the test above is there."""
    times_ns = [2 * SECOND + place * MS for place in range(-20, 20)]
    assert most_within(passed(FixedWindow(10, 1), times_ns), SECOND) == 20


@pytest.mark.parametrize("algorithm", ALGORITHMS)
def test_who_asks_evenly_and_not_too_often_always_passes(algorithm):
    limit = ALGORITHMS[algorithm](10, 1)
    assert all(limit.allows(SECOND + place * 100 * MS) for place in range(100))


def test_each_customer_has_a_limit_of_its_own():
    limits = Limits(LimitSettings(rate=10, burst=1))
    assert [limits.allow(customer, SECOND) for customer in ("a", "a", "b", "b")] == [True, False, True, False]


@pytest.mark.costly
@pytest.mark.parametrize("algorithm", ALGORITHMS)
@pytest.mark.parametrize(
    ("rate", "servers"), [(0.1, 1), (0.7, 1), (1.5, 1), (2.9, 1), (5, 1), (5, 10), (10, 3), (49, 49)]
)
def test_a_greedy_customer_gets_the_rate_whatever_it_is(algorithm, rate, servers):
    limits = Limits(LimitSettings(algorithm=algorithm, rate=rate, burst=2 * servers), 1 / servers)
    through = sum(limits.allow("a", time_ns) for time_ns in range(SECOND, 201 * SECOND, 25 * MS))
    assert through == pytest.approx(200 * rate / servers, abs=3, rel=0.02)
