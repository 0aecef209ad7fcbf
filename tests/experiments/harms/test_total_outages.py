"""Whose outage a time without answers is, on evidence that is written out by hand."""

import numpy as np
import pytest
from support.stores.made_evidence import BOTH, CRITERIA, EU, US, Hit, Step, made, outage, span

from splitbrain.experiments.results.harms.baseline import baseline_of
from splitbrain.experiments.results.harms.search.remainder import Remainder
from splitbrain.experiments.results.harms.search.total_outages import OutageSearch


def search_in(hits, taken_s=None, slot="failed"):
    evidence, fragments = made([Step(5)], hits)
    remainder = Remainder(evidence, CRITERIA[slot], np.ones(len(evidence.requests.sizes), bool), [])
    if taken_s:
        remainder.take(fragments[0], span(*taken_s))
    return OutageSearch(evidence, baseline_of(evidence), remainder)


def who_and_when(found):
    return found and (found.users, *(round(at_ns / 1e9, 1) for at_ns in found.due))


@pytest.mark.parametrize(
    ("hits", "users", "expected"),
    [
        pytest.param([outage(6, 9)], BOTH, (BOTH, 6, 9), id="everyone"),
        pytest.param([outage(6, 9)], EU, (BOTH, 6, 9), id="the others too"),
        pytest.param([outage(6, 9, users=EU)], EU, (EU, 6, 9), id="only these"),
        pytest.param([outage(6, 9, users=EU)], BOTH, None, id="some are answered"),
        pytest.param([outage(6, 9), outage(9, 9.1, users=EU)], EU, (BOTH, 6, 9), id="a few requests more"),
        pytest.param([outage(6, 9), outage(9, 10, users=EU)], EU, (EU, 6, 10), id="many requests more"),
        pytest.param([Hit(6, 9)], BOTH, None, id="a share"),
        pytest.param([], BOTH, None, id="no harm"),
    ],
)
def test_an_outage_is_of_the_whole_workload_if_that_covers_about_the_same_requests(hits, users, expected):
    assert who_and_when(search_in(hits).of_most(users, span(5, 15))) == expected


def test_stale_reads_show_no_outage():
    search = search_in([Hit(6, 9, "stale", every=1, wait_s=5)], slot="stale")
    assert search.of_most(BOTH, span(5, 15)) is None


@pytest.mark.parametrize(("taken_s", "expected_s"), [(None, (6, 12)), ((6, 7), (7, 12)), ((11, 12), (6, 11))])
def test_an_outage_reaches_beyond_the_searched_span_up_to_other_harms(taken_s, expected_s):
    assert who_and_when(search_in([outage(6, 12)], taken_s).of_most(BOTH, span(8, 10))) == (BOTH, *expected_s)


def test_free_time_before_the_first_harmed_request_is_skipped():
    search = search_in([outage(6, 7), outage(9, 12)], taken_s=(6, 7))
    assert who_and_when(search.of_most(BOTH, span(5, 15))) == (BOTH, 9, 12)


def test_the_longest_outage_need_not_have_most_of_the_harmed_requests():
    search = search_in([outage(6, 7.5), outage(8, 10), outage(11, 12)])
    assert search.of_most(BOTH, span(5, 15)) is None
    assert who_and_when(search.longest_in(BOTH, span(5, 15))) == (BOTH, 8, 10)


@pytest.mark.parametrize(
    ("hits", "expected"),
    [
        pytest.param([outage(5, 15), outage(15, 15.5, users=US)], (US, 5, 15.5), id="us"),
        pytest.param([outage(6, 15), outage(5.5, 6, users=EU)], (EU, 5.5, 15), id="eu, earlier"),
        pytest.param([outage(5, 15), outage(15, 15.1, users=US)], None, id="a few requests"),
        pytest.param([outage(5, 15)], None, id="all alike"),
    ],
)
def test_some_users_have_an_outage_of_their_own_if_it_lasts_clearly_longer(hits, expected):
    assert who_and_when(search_in(hits).longer_of_some(BOTH, span(5, 20))) == expected
