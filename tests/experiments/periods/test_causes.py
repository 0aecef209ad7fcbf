"""Why the requests of a period failed or waited, and what the cluster lacked."""

import pytest
from support.stores.made_periods import Fault, cells_of, failed, made, taking, under_cut

from splitbrain.experiments.results.store.harms import Outage


def no_leader(begin_s, end_s, **fields):
    spans_ms = ((begin_s * 1e3, end_s * 1e3),)
    return (Outage(kind="no_leader", length_ms=(end_s - begin_s) * 1e3, spans_ms=spans_ms, **fields),)


@pytest.mark.parametrize(("until_s", "is_stated"), [(6.99, False), (7.01, True)])
def test_a_cause_is_stated_from_two_thirds_of_the_failed_requests_on(until_s, is_stated):
    text = under_cut([failed(5, 8), failed(5, until_s, is_saturated=True)])
    assert text == "outage for 3 s (300 failed)" + ("; n1 is saturated" if is_stated else "")


def test_slow_answers_have_a_cause_only_if_none_failed():
    slow = taking(30, 5, 10, is_saturated=True)
    assert "saturated" in under_cut([slow])
    assert "saturated" not in under_cut([slow, failed(6, 6.04)])


def test_without_a_recorded_fact_the_cause_is_the_error():
    assert under_cut([failed(5, 8, error="connection-reset")]).endswith("; error: connection-reset")


@pytest.mark.parametrize(("saturated", "ending"), [(1, "failed)"), (2, "; n1 is saturated in 2 of 3 runs")])
def test_a_cause_needs_half_of_the_harmed_seeds(saturated, ending):
    assert under_cut(*([failed(5, 8, is_saturated=seed < saturated)] for seed in range(3))).endswith(ending)


def test_the_cluster_s_outage_is_divided_among_the_periods():
    cells = cells_of(made([Fault("cut", 5, 10)], [failed(7, 12)], outages=no_leader(7, 12)))
    assert cells["5-10 s: cut"].endswith("; no leader with a quorum for 3 s")
    assert cells["10-20 s: healed"].endswith("; no leader with a quorum for 2 s")


@pytest.mark.parametrize(("is_failover", "text"), [(False, "no impact"), (True, "no impact; new leader after 0.2 s")])
def test_beside_no_harm_only_a_new_leader_is_stated(is_failover, text):
    assert under_cut([], outages=no_leader(5, 5.2, is_failover=is_failover)) == text


@pytest.mark.parametrize(
    ("lengths_s", "ending"),
    [
        ((1, 3, 0), "; no leader with a quorum for 1 s; in the worst run, no leader with a quorum for 3 s"),
        ((0, 3, 0), "; in 1 of 3 runs, no leader with a quorum for 3 s"),
    ],
)
def test_the_cluster_s_outage_is_the_median_of_all_seeds(lengths_s, ending):
    outages = [no_leader(5, 5 + length_s) if length_s else () for length_s in lengths_s]
    seeds = [made([Fault("cut", 5, 10)], [failed(5, 8)], outages=of_seed) for of_seed in outages]
    assert cells_of(seeds)["5-10 s: cut"].endswith(ending)
