"""The rules of the gate that the manual states, on generated requests whose truth is known by construction."""

from random import Random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.stores.changed_cells import changed_cells
from support.stores.made_up_users import compared
from support.stores.steady_users import steady

from splitbrain.experiments.compare.answer.gate import gate_of

REQUESTS = range(2_000)  # of a `steady` table, each of 5 ms


def outcome(baseline, side, **options):
    return gate_of(compared(baseline, side, **options), "worse").outcome


def drawn(luck, share):
    return luck.sample(REQUESTS, round(share * len(REQUESTS)))


@pytest.mark.costly
@settings(max_examples=8)
@given(st.integers(), st.floats(0, 0.3), st.floats(0.03, 0.2), st.integers(16, 900), st.sampled_from([1, 3, 5]))
def test_a_tripled_p99_fails_however_many_requests_fail_on_both_sides(seed, failing, slow, wait_ms, seeds):
    luck = Random(seed)
    failures = [drawn(luck, failing) for _ in range(seeds)]
    baseline = [steady(failed=failed) for failed in failures]
    side = [steady(failed=failed, waits_ms=dict.fromkeys(drawn(luck, slow), wait_ms)) for failed in failures]
    assert outcome(baseline, side) == "failed"


@pytest.mark.costly
@settings(max_examples=8)
@given(st.integers(), st.floats(0.002, 0.3), st.floats(0, 0.05), st.sampled_from([1, 3, 5]))
def test_late_answers_in_place_of_failures_are_no_loss(seed, failing, still_failing, seeds):
    luck = Random(seed)
    baseline, side = [], []
    for _ in range(seeds):
        lost = drawn(luck, still_failing)
        retried = {index: luck.randrange(100, 900) for index in drawn(luck, failing)}
        baseline.append(steady(failed=[*lost, *retried]))
        side.append(steady(failed=lost, waits_ms=retried))
    assert outcome(baseline, side) != "failed"


HARMS = {
    "availability": {"down_s": (8, 10.5)},
    "p50": {"waits_ms": dict.fromkeys(REQUESTS, 8)},
    "p99": {"waits_ms": dict.fromkeys(REQUESTS[::50], 16)},
}


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("harm", HARMS)
@pytest.mark.parametrize(("harmed", "expected"), [(5, "failed"), (4, "undecided"), (1, "undecided")])
@pytest.mark.parametrize("seeds", [12, 60])
def test_a_large_loss_in_five_seeds_fails_however_many_ran(harm, harmed, expected, seeds):
    side = [steady(**HARMS[harm])] * harmed + [steady()] * (seeds - harmed)
    assert outcome([steady()] * seeds, side) == expected


def test_it_fails_although_small_gains_in_the_other_seeds_outweigh_it():
    side = [steady(**HARMS["p50"])] * 5 + [steady(waits_ms=dict.fromkeys(REQUESTS, 4))] * 35
    assert outcome([steady()] * 40, side) == "failed"


def test_one_seed_with_as_large_a_gain_leaves_it_to_the_test_of_the_mean():
    harmed, unharmed = steady(**HARMS["availability"]), steady()
    assert outcome([harmed] + [unharmed] * 19, [unharmed] * 15 + [harmed] * 5) == "undecided"


def test_other_seeds_are_not_counted_so():
    side = [steady(**HARMS["availability"])] * 5 + [steady()] * 15
    assert outcome([steady()] * 20, side, first=100) == "undecided"


def test_the_latency_of_a_few_answers_among_failures_is_not_judged():
    during_crash = range(500, 597)
    side = steady(failed=during_crash, waits_ms=dict.fromkeys(range(597, 600), 400))
    assert not changed_cells(compared([steady(failed=during_crash)], [side]))
