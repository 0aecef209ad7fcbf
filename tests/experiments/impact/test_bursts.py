"""A harm's spans are the times in which it showed."""

from support.stores.made_periods import Fault, cut, failed, made


def test_the_seconds_between_rare_failures_are_part_of_their_harm():
    (harm,) = made([Fault("a", 5)], [failed(5, 20, every=40, who="eu read")]).run.impact.harms

    assert harm.spans_ms == ((5_000, 20_000),)


def test_requests_that_fail_at_once_are_all_in_their_outage():
    (harm,) = cut(failed(5, 10, wait_ms=0, who="us")).run.impact.harms

    assert (harm.count, harm.is_total) == (250, True)
