"""A request counts when it was due, unless it was in flight when a fault began, and then failed or became late."""

import pytest
from support.stores.made_evidence import ns
from support.stores.made_periods import Fault, cells_of, failed, made, taking

CUT = [Fault("cut", 5, 10)]


def counted_s(due_s, run):
    """When the request counts that was due at some time."""
    (index,) = (run.evidence.requests.due_ns == ns(due_s)).nonzero()[0]
    return run.counted.requests.counted_ns[index] / 1e9


def one(due_s, wait_ms):
    return failed(due_s, due_s + 0.01, wait_ms=wait_ms)


@pytest.mark.parametrize(
    ("due_s", "wait_ms", "expected_s"),
    [
        (4.96, 500, 5),  # it had waited for less than the usual 50 ms
        (4.94, 500, 4.94),  # it was already late
        (4.96, 30, 4.96),  # it had ended
    ],
)
def test_a_request_that_is_under_way_and_not_yet_late_counts_under_a_fault(due_s, wait_ms, expected_s):
    assert counted_s(due_s, made(CUT, [taking(50, 0, 20), one(due_s, wait_ms)])) == expected_s


@pytest.mark.parametrize(("due_s", "expected_s"), [(7.84, 8), (7.76, 7.76)])
def test_under_an_earlier_fault_the_answers_of_the_last_second_say_what_is_late(due_s, expected_s):
    run = made([*CUT, Fault("kill", 8)], [taking(200, 5, 10), one(due_s, 500)])
    assert counted_s(due_s, run) == expected_s


def test_a_heal_takes_over_no_request():
    assert counted_s(9.96, made(CUT, [taking(50, 0, 20), one(9.96, 500)])) == 9.96


def test_a_change_of_load_takes_over_no_request():
    assert counted_s(4.96, made(hits=[taking(50, 0, 20), one(4.96, 500)], rates=(100, 50))) == 4.96


@pytest.mark.parametrize(("wait_ms", "expected_s"), [(50, 4.96), (51, 5)])
def test_an_answer_in_flight_counts_under_a_fault_only_if_it_became_late(wait_ms, expected_s):
    assert counted_s(4.96, made(CUT, [taking(50, 0, 20), taking(wait_ms, 4.96, 4.97)])) == expected_s


@pytest.mark.parametrize(("due_s", "expected_s"), [(7.51, 8), (7.49, 7.49)])
def test_an_earlier_fault_excuses_a_wait_of_at_most_half_a_second(due_s, expected_s):
    run = made([*CUT, Fault("kill", 8)], [taking(900, 5, 10), one(due_s, 2_000)])
    assert counted_s(due_s, run) == expected_s


@pytest.mark.parametrize(("due_s", "expected_s"), [(4.2, 5), (4.05, 4.05)])
def test_a_request_is_not_late_within_the_usual_latency_however_high_that_is(due_s, expected_s):
    assert counted_s(due_s, made(CUT, [taking(900, 0, 20), one(due_s, 2_000)])) == expected_s


def test_late_requests_stay_in_their_period_though_they_wait_into_a_time_without_answers():
    cells = cells_of(made(CUT, [failed(4, 4.04, wait_ms=2_000), failed(5, 8)]))
    assert cells["0-5 s: without a fault"].startswith("4 failed;")
    assert cells["5-10 s: cut"] == "outage for 3 s (300 failed)"


def test_the_requests_of_the_warm_up_count_nowhere():
    requests = made(CUT, [failed(1, 2, wait_ms=5_000)], warm_up_s=2).counted.requests
    assert (requests.due.sum(), requests.failed.sum()) == (1_800, 0)
