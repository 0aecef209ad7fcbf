"""The numbers of a harm, on evidence that is written out by hand."""

import pytest
from support.stores.made_evidence import (
    EU,
    US,
    USERS,
    Hit,
    Step,
    impact_of,
    made,
    ns,
    outage,
    slow,
)

from splitbrain.experiments.results.harms.evidence.classes import classify
from splitbrain.experiments.results.store.harms import Cause, FirstReply, Reply


def test_a_slow_harm_has_the_share_and_the_waits_of_its_requests():
    hits = [slow(5, 9, 0.2, every=2, users=EU), slow(5, 9, 0.8, every=3, users=US)]
    (found,) = impact_of(made([Step(5, 9)], hits)).harms
    assert (found.count, found.share, found.length_ms, found.spans_ms) == (84, 0.42, 4_000, ((5_000, 9_000),))
    assert (found.wait_ms, found.longest_wait_ms) == pytest.approx((200, 800))
    assert (found.usual_wait_ms, found.traffic_share) == (10, 1)


def test_a_median_that_rose_by_half_is_a_harm_of_all_answers_of_its_region():
    evidence = made([Step(5, 9)], [slow(5, 9, 0.015, every=1, users=US)])
    impact = impact_of(evidence)
    (found,) = impact.harms
    assert (found.users, found.count, found.share, found.wait_ms, found.usual_wait_ms) == (USERS[1:], 100, 1, 15, 10)
    assert classify(evidence, impact.slow_answers).slow.tolist() == (evidence.requests.waits_ns > ns(0.01)).tolist()


def test_a_median_that_fell_is_no_harm():
    assert not impact_of(made([Step(5, 9)], [slow(5, 9, 0.005, every=1)])).harms


def test_a_harm_of_one_region_has_its_share_of_the_traffic():
    (found,) = impact_of(made([Step(5, 9)], [Hit(5, 9, every=2, users=US)])).harms
    assert (found.users, found.share, found.traffic_share) == (USERS[1:], 0.5, 0.5)


def test_failures_have_the_reply_of_their_commonest_error():
    rare, common, of_others = (Reply(status=status, body="") for status in (500, 503, 502))
    replies = [(USERS[1], "unavailable", of_others), (USERS[0], "unavailable", common), (USERS[0], "timed-out", rare)]
    hits = [outage(5, 9, users=EU), outage(5, 6, users=EU, error="timed-out")]
    (found,) = impact_of(made([Step(5, 9)], hits, replies=tuple(map(FirstReply._make, replies)))).harms
    assert (found.reply, found.count, found.cause) == (common, 100, Cause(kind="too_few_replicas"))


def test_the_share_of_stale_reads_is_of_the_answers():
    harms = impact_of(made([Step(5, 9)], [Hit(5, 9, every=5), Hit(5.02, 9, "stale", every=5)])).harms
    assert {found.kind: found.share for found in harms} == {"failed": 0.2, "stale": 0.25}


@pytest.mark.parametrize(("end_s", "is_total"), [(6.06, False), (6.2, False), (6.4, True), (9, True)])
def test_failures_in_a_row_are_total_if_they_are_an_outage(end_s, is_total):
    assert [found.is_total for found in impact_of(made([Step(5)], [outage(6, end_s)])).harms] == [is_total]


def test_a_few_failures_have_their_own_time_and_not_that_of_their_period():
    (found,) = impact_of(made([Step(5)], [outage(6, 6.04)])).harms
    assert (found.spans_ms, found.count, found.share) == (((6_000, 6_040),), 2, 1)


def test_a_harm_lasts_from_its_first_request_until_its_last():
    (found,) = impact_of(made([Step(5)], [Hit(6, 9.01)])).harms
    assert (found.spans_ms, found.count, found.is_total) == (((6_000, 9_000.000001),), 51, False)
