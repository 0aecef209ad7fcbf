"""To which step a harm belongs, on evidence that is written out by hand."""

import pytest
from support.stores.made_evidence import (
    EU,
    US,
    Hit,
    Step,
    impact_of,
    made,
    outage,
    slow,
    spans_s,
)

TWO_STEPS = [Step(5, 20), Step(10, 20)]


def harms_of(steps, hits):
    """The step of the row and the spans of each harm, in order of time."""
    harms = sorted(impact_of(made(steps, hits)).harms, key=lambda harm: harm.spans_ms)
    return [("ABCD"[harm.row - 1], spans_s(harm)) for harm in harms]


@pytest.mark.parametrize(
    "hits",
    [
        pytest.param([Hit(5, 20)], id="the same share"),
        pytest.param([Hit(5, 10, every=11), Hit(10, 20)], id="a higher share"),
        pytest.param([Hit(5, 10), Hit(10, 20, every=11)], id="a lower share"),
        pytest.param([slow(5, 10, 0.03, every=1), slow(10, 20, 0.09, every=1)], id="longer waits"),
        pytest.param([Hit(5, 10, users=EU), Hit(10, 20, users=US)], id="other users"),
        pytest.param([Hit(5, 10, "stale"), Hit(10, 20)], id="another kind"),
    ],
)
def test_each_period_has_its_own_harms(hits):
    assert harms_of(TWO_STEPS, hits) == [("A", [(5, 10)]), ("B", [(10, 20)])]


@pytest.mark.parametrize("steps", [TWO_STEPS, [Step(5, 9), Step(8, 18)], [Step(5, 7), Step(9, 11), Step(13, 13)]])
def test_an_outage_always_goes_on(steps):
    assert harms_of(steps, [outage(6, 18)]) == [("A", [(6, 18)])]


def test_a_new_outage_belongs_to_the_step_under_which_it_began():
    assert harms_of(TWO_STEPS, [outage(5, 9.8), outage(10, 12)]) == [("A", [(5, 9.8)]), ("B", [(10, 12)])]


def test_the_outages_under_one_step_are_one_harm():
    assert harms_of([Step(5)], [outage(5, 8), outage(8.1, 12)]) == [("A", [(5, 8), (8.1, 12)])]


@pytest.mark.parametrize("hit", [outage(14, 16), Hit(14, 16)])
@pytest.mark.parametrize(
    ("steps", "step"), [([Step(5, 20), Step(10, 12)], "A"), ([Step(5, 12), Step(10, 20)], "B")], ids=["older", "newer"]
)
def test_after_a_heal_a_harm_belongs_to_the_step_that_is_still_in_force(steps, step, hit):
    assert harms_of(steps, [hit]) == [(step, [(14, 16)])]


def test_after_all_heals_a_harm_belongs_to_the_step_that_was_healed_last():
    (harm,) = impact_of(made([Step(5, 12), Step(6, 8)], [outage(12, 14)])).harms
    assert harm.row == 1


def test_the_fault_of_a_harm_is_the_step_that_last_began_or_ended():
    (harm,) = impact_of(made([Step(5, 20), Step(10, 12)], [outage(14, 16)])).harms
    assert (harm.row, harm.fault) == (1, "B")
