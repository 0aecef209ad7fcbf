"""A user's own metric fails a gate if it doubles in every seed, and comes near what the file expects."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import PLAN, compared

from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.metrics.ceilings import ceiling_of

BEFORE = [40, 20, 60, 50, 30]


def gate(after, expectation="backlog < 1000"):
    return gate_of(compared("backlog", BEFORE, after, plan=replace(PLAN, expect=(expectation,))), "worse")


@pytest.mark.parametrize(
    ("lines", "ceiling"),
    [
        (["lag_s < 2min"], 120),
        (["500ms >= lag_s"], 0.5),
        (["lag_s < 3 * 2s"], 6),
        (["lag_s < 7s", "lag_s <= 3s", "lag_s < 9s", "lag_s < 5s"], 3),
        (["lag_s > 1s", "1s == lag_s", "other_s < 1s", "lag_s < other_s", "lag_s < 2 * other_s"], None),
    ],
)
def test_the_ceiling_is_the_lowest_upper_bound_in_the_metrics_unit(lines, ceiling):
    assert ceiling_of("lag_s", [replace(PLAN, expect=tuple(lines))]) == ceiling


@pytest.mark.parametrize(
    ("after", "outcome"),
    [
        ([100, 40, 150, 130, 70], "failed"),
        ([100, 39, 150, 130, 70], "passed"),  # one seed has not doubled
        ([99, 40, 150, 130, 70], "passed"),  # the median is below a tenth
        ([4, 2, 6, 5, 3], "passed"),
    ],
)
def test_it_must_double_in_every_seed_and_reach_a_tenth(after, outcome):
    assert gate(after).outcome == outcome


def test_a_pass_names_a_change_that_it_does_not_judge():
    passed = gate([400, 210, 590, 520, 280], "backlog > 1")
    assert str(passed) == "gate passed: b changes backlog from 40 to 400, which the gate allows"
    assert str(gate(BEFORE)) == "gate passed: nothing got worse"


def test_a_pass_names_a_large_change_in_a_few_seeds():
    assert "changes backlog from 40 to 900, in 2 of 5 runs" in gate([40, 20, 60, 900, 900]).reason
