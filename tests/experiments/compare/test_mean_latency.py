"""A tail beyond the p99 shows in the mean latency of the time without a fault."""

from dataclasses import replace

import numpy as np
import pytest
from support.stores.changed_cells import changed_cells
from support.stores.made_up_users import compared
from support.stores.steady_users import CRASH, READERS, steady

from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.users.answered_latency import answered_ms, slowest_comparable_ms
from splitbrain.experiments.compare.users.measures import MEAN

ONE_IN_200 = range(50, 2_000, 200)


def stalling(wait_ms, requests=ONE_IN_200, **more):
    return [steady(waits_ms=dict.fromkeys(requests, wait_ms + jitter_ms), **more) for jitter_ms in (1, -3, 4, 0, -2)]


def test_the_mean_weighs_rows_by_their_requests_and_leaves_out_the_unanswered():
    rows = steady(waits_ms={0: 20, 1: 2, 2: 900, 3: 50, 4: 8}, failed=[2]).requests[READERS].where(slice(5))
    rows = rows._replace(sizes=np.array([1, 1, 1, 3, 1]))
    assert [answered_ms(MEAN, rows, up_to_ms=limit_ms) for limit_ms in (900, 20, 8, 1)] == [30, 10, 5, None]


@pytest.mark.parametrize(("wait_ms", "outcome"), [(245, "passed"), (265, "failed")])
def test_a_rise_matters_from_a_quarter_on(wait_ms, outcome):
    """255 ms in one request of 200 raise the mean from 5 to 6.25 ms."""
    assert gate_of(compared([steady(faults=())] * 5, stalling(wait_ms, faults=())), "worse").outcome == outcome


def test_a_far_tail_that_leaves_the_mean_within_its_quarter_leaves_the_gate_undecided():
    tails = ({"latency_p99_9_ms": 5.0}, {"latency_p99_9_ms": 200.0})
    gate = gate_of(compared([steady(faults=())] * 5, stalling(200, faults=()), metrics=tails), "worse")
    assert str(gate) == (
        "gate undecided, so it fails: new has latency p99.9 of 200 ms, not 5 ms; "
        "`--metric latency_p99_9_ms` compares that"
    )


def test_the_gate_quotes_the_time_without_a_fault():
    gate = gate_of(compared([steady()] * 5, stalling(405)), "worse")
    assert str(gate) == "gate failed: new has a mean latency of 7 ms, not 5 ms, without a fault"


@pytest.mark.parametrize("requests", [(497, 498, 499), (700, 800, 900)], ids=["open at the crash", "in the recovery"])
def test_requests_that_a_fault_delays_are_left_out(requests):
    assert gate_of(compared([steady()] * 5, stalling(900, requests)), "worse").outcome == "passed"


def test_a_fault_that_lasts_the_whole_run_leaves_no_time_for_it():
    faults = [CRASH._replace(span=steady().span)]
    assert not changed_cells(compared([steady(faults=faults)] * 5, stalling(405, faults=faults)))


def test_more_answers_though_late_ones_are_no_loss_and_fewer_are_no_gain():
    failing, retrying = [steady(failed=ONE_IN_200)] * 5, stalling(405)
    assert gate_of(compared(failing, retrying), "worse").outcome == "passed"
    assert not verdicts_of(compared(retrying, failing))[0].gains


def test_one_more_answer_excuses_no_tail():
    assert gate_of(compared([steady(failed=[7])] * 5, stalling(490)), "worse").outcome == "failed"


@pytest.mark.parametrize(("late", "is_excused"), [(16 + 3 * 4, True), (16 + 3 * 4 + 1, False)])
def test_sixteen_more_answers_excuse_three_deviations_more_late_ones(late, is_excused):
    failing, slow = steady(failed=range(16)), steady(waits_ms=dict.fromkeys(range(late), 5_000))
    limit_ms = slowest_comparable_ms(slow.requests[READERS], faster=failing.requests[READERS])
    assert limit_ms == (5 if is_excused else 5_000)


def test_a_gain_of_one_group_hides_no_open_loss_of_another():
    def regions(eu, us):
        return replace(eu, requests=eu.requests | {READERS._replace(region="us"): us.requests[READERS]})

    fast = steady(waits_ms=dict.fromkeys(range(2_000), 2))
    side = [regions(fast, us) for us in (*stalling(990)[:2], steady(), steady(), steady())]
    comparison = compared([regions(steady(), steady())] * 5, side)
    assert (verdicts_of(comparison)[0].outcome, gate_of(comparison, "worse").outcome) == ("undecided", "undecided")
