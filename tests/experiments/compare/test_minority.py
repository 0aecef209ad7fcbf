"""A verdict that rests on a few seeds says so, and quotes them."""

from dataclasses import replace

import pytest
from support.stores import compared_runs
from support.stores.made_up_users import compared
from support.stores.steady_users import READERS, steady

from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.minority import Minority, minority_of
from splitbrain.experiments.compare.metrics.estimate import Values

BEFORE = [12, 10, 16, 11, 15, 13, 14]
THREE_CHANGED = [12, 70, 17, 90, 50, 12, 14]


@pytest.mark.parametrize(("paired", "usual"), [(True, 11), (False, 13)])
def test_it_has_the_values_of_the_seed_that_changed_most(paired, usual):
    assert minority_of(Values(BEFORE, THREE_CHANGED, paired)) == Minority(seeds=3, all_seeds=7, a=usual, b=90)
    assert minority_of(Values(THREE_CHANGED, BEFORE, paired)) == Minority(seeds=3, all_seeds=7, a=90, b=usual)


@pytest.mark.parametrize(
    "after",
    [BEFORE, [60, 70, 17, 90, 50, 12, 14], [22, 20, 26, 900, 25, 23, 24]],
    ids=["none changed", "most changed", "all changed, and one far more"],
)
def test_there_is_none_if_the_median_shows_the_change(after):
    assert minority_of(Values(BEFORE, after, True), least=5) is None


def test_seven_seeds_that_all_lose_fail_the_gate_whatever_the_size_of_their_losses():
    usual = steady(down_s=(5, 6), faults=())
    slow = [steady(down_s=(5, back_s), faults=()) for back_s in (7.6, 7.2, 19.5, 7.4, 7.1, 7.8, 7.3)]
    gate = gate_of(compared([usual] * 17, [usual] * 10 + slow), "worse")
    assert str(gate) == (
        "gate failed: new responds to 28% of requests on time, not 95%, in the run that changed most (7 of 17 changed)"
    )


def test_more_throughput_in_some_seeds_does_not_outvote_a_tail_in_all():
    def closed_loop(count, tail_ms):
        table = steady(waits_ms=dict.fromkeys(range(0, count, 40), tail_ms), faults=())
        return replace(
            table, requests={READERS: table.requests[READERS].where(slice(count))}, closed_loops=["register"]
        )

    side = [closed_loop(count, 40) for count in (*[600] * 13, 750, 760, 2_000, 755, 765, 752, 770)]
    assert gate_of(compared([closed_loop(600, 5)] * 20, side), "worse").outcome == "failed"


def test_a_metric_is_quoted_likewise():
    comparison = compared_runs.compared("latency_p99_ms", [10] * 15, [10] * 8 + [52, 47, 58, 50, 48, 55, 49])
    assert gate_of(comparison, "worse").reason == (
        "b has latency p99 of 58 ms, not 10 ms, in the run that changed most (7 of 15 changed)"
    )


def test_a_single_seed_is_only_counted():
    assert minority_of(Values([10] * 5, [10, 70, 10, 10, 10], True)).in_runs == "in 1 of 5 runs"
