"""Users who never get answers again fail a gate, even in a few seeds."""

import pytest
from support.stores.made_up_users import compared
from support.stores.steady_users import READERS, steady

from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.users.cell_values import final_outage_ms

BACK, NEVER_BACK = steady(down_s=(5, 6)), steady(down_s=(5, 20))


def outages(comparison):
    (verdict,) = verdicts_of(comparison)
    return [(found.word, found.certainty.name) for found in verdict.findings if found.name == "final_outage_ms"]


@pytest.mark.parametrize(
    ("table", "length_ms"),
    [
        (BACK, 0),
        (NEVER_BACK, 14_995),
        (steady(down_s=(5, 19.9)), 0),
        (steady(down_s=(17.9, 20)), 2_095),
        (steady(down_s=(18.1, 20)), 0),
        (steady(waits_ms=dict.fromkeys(range(1_600, 2_000), 4_500)), 4_000),  # answered only after the end
    ],
)
def test_it_lasts_from_the_first_request_after_the_last_answer(table, length_ms):
    assert final_outage_ms(table, [READERS], table.span) == length_ms


def test_two_of_the_same_seeds_fail_the_gate_and_are_quoted():
    gate = gate_of(compared([BACK] * 5, [BACK, NEVER_BACK, BACK, steady(down_s=(9, 20)), BACK]), "worse")
    assert str(gate) == (
        "gate failed: new never recovers from an outage in the last 15 s, in the run that changed most (2 of 5 changed)"
    )


def test_one_seed_leaves_it_undecided():
    comparison = compared([BACK] * 5, [BACK] * 4 + [NEVER_BACK])
    assert (gate_of(comparison, "worse").outcome, outages(comparison)) == ("undecided", [("worse", "POSSIBLE")])


def test_swapped_sides_have_a_gain():
    assert outages(compared([BACK, NEVER_BACK, NEVER_BACK], [BACK] * 3)) == [("better", "SURE")]


@pytest.mark.parametrize("odd_seed", [NEVER_BACK, steady(down_s=(5, 19))])
def test_the_baseline_must_have_long_recovered_in_every_seed(odd_seed):
    assert outages(compared([BACK, odd_seed, BACK], [NEVER_BACK, BACK, NEVER_BACK])) == []


@pytest.mark.parametrize(("count", "certainty"), [(3, "POSSIBLE"), (4, "SURE")])
def test_other_seeds_need_fishers_test(count, certainty):
    """Of ten runs, three fall on one side with a chance of 1/6, and four with 1/21."""
    side = [NEVER_BACK] * count + [BACK] * (5 - count)
    assert outages(compared([BACK] * 5, side, first=100)) == [("worse", certainty)]
