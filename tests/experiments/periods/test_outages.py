"""Which times are without answers, and for whom. A request is due every 20 ms, and a fine one takes 10 ms."""

import numpy as np
import pytest
from support.stores import made_periods
from support.stores.made_evidence import (
    BOTH,
    CLOSED,
    EU,
    US,
    Hit,
    Step,
    made,
    ns,
    outage,
    seconds,
    slow,
    span,
    with_lag,
    without_requests,
)


def spans_by_group(evidence):
    """In seconds, by the index of each group that has any."""
    spans = {}
    for group, time in evidence.outages():
        spans.setdefault(group, []).extend(seconds([time]))
    return spans


def found(*hits, **facts):
    return spans_by_group(made([], hits, **facts))


def of_both(*spans):
    return {0: list(spans), 1: list(spans)} if spans else {}


def held(begin_s, end_s, **facts):
    """The requests that are due in some time are all answered at its end."""
    evidence = made([], [], **facts)
    evidence.requests.ended_ns[evidence.requests.of(BOTH, span(begin_s, end_s))] = ns(end_s)
    return evidence


def test_a_run_with_steady_answers_has_none():
    assert found() == {}


def test_an_outage_lasts_from_the_first_waiting_request_to_the_next_answer_of_any_of_its_users():
    assert found(outage(6, 9)) == of_both((6, 9.01))


def test_requests_need_not_fail():
    assert spans_by_group(held(6, 9)) == of_both((6, 9))


@pytest.mark.parametrize("steps", [[Step(6, 9)], [Step(1, 2)], [Step(5, 7), Step(8)], [Step(0)]])
def test_steps_do_not_matter(steps):
    hits = [outage(6, 9), outage(12, 12.3, users=EU), Hit(15, 20)]
    assert made(steps, hits).outages() == made([], hits).outages()


def test_only_the_measured_time_counts():
    assert found(outage(1, 2), outage(4, 7), outage(28, 30), span=span(5, 30)) == of_both((5, 7.01), (28, 30))


def test_stale_reads_are_answers():
    assert found(Hit(6, 9, "stale", every=1)) == {}


@pytest.mark.parametrize(("end_s", "spans"), [(6.08, []), (6.1, [(6, 6.11)])])
def test_an_outage_needs_five_requests(end_s, spans):
    assert found(outage(6, end_s)) == of_both(*spans)


def test_an_outage_of_one_region_is_not_that_of_the_other():
    assert found(outage(6, 9, users=EU)) == {0: [(6, 9.01)]}


@pytest.mark.parametrize(("until_s", "of_us"), [(9.1, (6, 9.01)), (10, (6, 10.03))])
def test_a_region_has_a_longer_outage_only_if_several_more_of_its_requests_are_held(until_s, of_us):
    assert found(outage(6, 9), outage(9, until_s, users=US)) == {0: [(6, 9.01)], 1: [of_us]}


def test_users_who_have_an_outage_together_are_measured_by_the_answers_of_all():
    hits = [made_periods.failed(6, 9, who=who) for who in ("eu", "us read")]
    assert spans_by_group(made_periods.made([], hits).evidence) == {group: [(6, 9)] for group in (0, 1, 2)}


@pytest.mark.parametrize(("facts", "end_s", "groups"), [({}, 6.5, [1, 3]), (CLOSED, 6.5, []), (CLOSED, 9, [1, 3])])
def test_in_a_closed_loop_only_a_long_outage_can_be_that_of_one_function(facts, end_s, groups):
    evidence = made_periods.made([], [made_periods.failed(6, end_s, who="write")], **facts).evidence
    assert list(spans_by_group(evidence)) == groups


def test_a_workload_that_sends_nothing_has_no_outage():
    assert spans_by_group(without_requests(made([], []), 6, 9)) == {}


@pytest.mark.parametrize(("idle_until_s", "spans"), [(7.8, [(5, 10.01)]), (8.5, [(5, 7.1), (8.5, 10.01)])])
def test_an_outage_ends_when_the_workload_sends_nothing_for_over_a_second(idle_until_s, spans):
    assert spans_by_group(without_requests(made([], [outage(5, 10)]), 7, idle_until_s)) == of_both(*spans)


@pytest.mark.parametrize(("wait_s", "spans"), [(0.5, []), (2, [(6, 8)])])
def test_the_pause_as_the_latency_rises_is_an_outage_only_if_it_is_long(wait_s, spans):
    assert found(slow(6, 20, wait_s, every=1)) == of_both(*spans)


def test_a_pause_is_no_outage_if_all_answers_after_it_take_over_a_third_as_long():
    evidence = made([], [slow(6, 20, 0.2, every=1)])
    evidence.requests.ended_ns[evidence.requests.of(BOTH, span(6, 6.25))] = ns(6.45)
    assert spans_by_group(evidence) == {}


def test_ten_failures_in_a_row_are_an_outage_where_no_other_request_fails():
    assert found(outage(12, 12.2)) == of_both((12, 12.21))


@pytest.mark.parametrize(("down_s", "up_s"), [(0.8, 0.2), (0.4, 0.2), (0.3, 0.1), (0.2, 1)])
def test_short_outages_that_follow_closely_do_not_hide_each_other(down_s, up_s):
    begins_s = [round(5 + number * (down_s + up_s), 1) for number in range(10)]
    spans = found(*(outage(begin_s, round(begin_s + down_s, 1)) for begin_s in begins_s))
    assert [begin_s for begin_s, _ in spans[0]] == begins_s


def failing_at_random(share, seed, *hits):
    """From 6 to 14 s, each request fails with this probability."""
    evidence = made([], hits)
    during = evidence.requests.of(BOTH, span(6, 14))
    evidence.requests.answered[during] &= np.random.default_rng(seed).random(len(during)) >= share
    return evidence


@pytest.mark.costly
@pytest.mark.parametrize("share", [0.1, 0.3, 0.5, 0.7])
def test_requests_that_fail_at_random_make_an_outage_in_under_a_tenth_of_the_runs(share):
    assert sum(bool(failing_at_random(share, seed).outages()) for seed in range(50)) < 5


def test_an_outage_of_half_a_second_stands_out_where_a_third_of_the_requests_fail():
    assert all(failing_at_random(1 / 3, seed, outage(10, 10.5)).outages() for seed in range(50))


def with_idle(evidence, users, begin_s, end_s):
    """Some users send nothing for a time."""
    idle = evidence.requests.of(users, span(begin_s, end_s))
    return evidence._replace(requests=evidence.requests.where(np.setdiff1d(np.arange(1_500), idle)))


def test_a_region_that_is_idle_during_the_outage_of_another_has_none():
    assert spans_by_group(with_idle(made([], [outage(6, 12, users=EU)]), US, 6, 6.6)) == {0: [(6, 12.01)]}


@pytest.mark.parametrize(("idle_until_s", "of_us"), [(6.26, [(6, 9.01)]), (6.3, [(6.3, 9.01)]), (8, [(8.02, 9.01)])])
def test_a_region_whose_first_request_waits_300_ms_later_has_its_own_beginning(idle_until_s, of_us):
    assert spans_by_group(with_idle(made([], [outage(6, 9)]), US, 6, idle_until_s)) == {0: [(6, 9.01)], 1: of_us}


def test_a_region_that_sends_nothing_during_an_outage_has_no_part_in_it():
    assert spans_by_group(with_idle(made([], [outage(6, 9)]), US, 6, 9.1)) == {0: [(6, 9.01)]}


@pytest.mark.parametrize(("idle_until_s", "end_s"), [(9.2, 9.21), (9.6, 8.96)])
def test_an_outage_ends_with_its_last_request_if_its_users_are_then_idle_for_300_ms(idle_until_s, end_s):
    """The requests wait for a second, so some are still waiting when the next one gets its answer at once."""
    evidence = with_idle(made([], [outage(6, 9, users=EU, wait_s=1)]), EU, 9, idle_until_s)
    assert spans_by_group(evidence) == {0: [(6, end_s)]}


def test_failures_in_a_row_are_an_outage_though_each_answer_takes_over_a_third_as_long():
    assert found(slow(0, 30, 0.2, every=1), outage(5, 5.5, wait_s=0.2)) == of_both((5.18, 5.7))


def test_a_long_pause_amid_failures_needs_no_test():
    evidence = made([], [outage(12, 13.2)])
    evidence.requests.answered[:] &= np.arange(1_500) % 5 == 0
    assert spans_by_group(evidence) == of_both((11.92, 13.21))


@pytest.mark.parametrize("facts", [CLOSED, {}])
def test_two_waiting_requests_show_an_outage_of_a_whole_workload(facts):
    assert spans_by_group(without_requests(held(6, 9, **facts), 6.04, 9)) == of_both((6, 9))


def test_one_waiting_request_of_an_open_loop_shows_no_outage():
    assert spans_by_group(without_requests(held(6, 9), 6.02, 9)) == {}


def test_a_closed_loop_whose_answers_all_take_long_has_no_outage():
    evidence = made([], [slow(0, 30, 1.49, every=1)], **CLOSED)
    evidence = evidence._replace(requests=evidence.requests.where(evidence.requests.due_ns % ns(1.5) < ns(0.04)))
    assert spans_by_group(evidence) == {}


@pytest.mark.parametrize(("lag_s", "spans"), [(0.1, [(6, 6.51)]), (0.18, [])])
def test_what_lag_explains_is_not_held(lag_s, spans):
    assert spans_by_group(with_lag(made([], [outage(6, 6.5, wait_s=0.25)]), lag_s)) == of_both(*spans)
