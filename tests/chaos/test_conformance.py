"""Every fault has a measured effect that healing ends: all of them on the simulator, one of each class on Ray."""

import pytest
from support.systems import SIMULATED_FAULTS

from splitbrain.benchmarks.fault_effects import ALONE, CASES, LOAD, PROCESS, names
from splitbrain.benchmarks.faults import HEAD, LATE_MS, Outcome, outcomes_of
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.operator_step import OperatorStep


def judged(outcomes: list[Outcome], fabric: str) -> None:
    """All bite and heal; else the whole table is shown."""
    table = "\n".join([HEAD, *(outcome.line(fabric) for outcome in outcomes)])
    assert all(outcome.bites and outcome.heals for outcome in outcomes), table


def test_every_fault_has_its_line_in_the_table():
    """But for an operator's steps, which take a system that obeys: `test_operator_steps` measures them."""
    expected = [name for name in SIMULATED_FAULTS if not issubclass(FAULTS[name], OperatorStep)]
    assert sorted(names(CASES)) == sorted(expected), "give each fault a Case in benchmarks/fault_effects.py"


@pytest.mark.costly
@pytest.mark.parametrize("group", [ALONE, PROCESS, LOAD], ids=["alone", "process", "load"])
@pytest.mark.parametrize("seed", [1, pytest.param(2, marks=pytest.mark.slow)])
def test_faults_bite_and_heal_on_the_simulator(group, seed):
    outcomes = outcomes_of(group, "sim", seed=seed)
    judged(outcomes, "sim")
    stop = {outcome.case.fault for outcome in outcomes if outcome.stopped}
    assert stop == {case.fault for case in group if FAULTS[case.fault].stops}, "Ray keeps processes ready for these"


@pytest.mark.ray
@pytest.mark.parametrize(
    ("group", "wanted"),
    [
        (
            ALONE,
            (
                "loss",
                "delay",
                "bandwidth",
                "pause",
                "slow_cpu",
                "buggify",
                "clock_jump",
                "clock_drift",
                "read_only",
                "corrupt",
                "remove_node",
            ),
        ),
        (PROCESS, ("crash", "wipe", "failed_fsync", "upgrade")),
        (LOAD, ("surge",)),
    ],
    ids=["alone", "process", "load"],
)
def test_one_fault_of_each_class_bites_and_heals_on_ray(ray_session, group, wanted):
    outcomes = outcomes_of([case for case in group if case.fault in wanted], "ray")
    lag_ms = max(outcome.lag_ms for outcome in outcomes)
    if lag_ms > LATE_MS and not all(outcome.bites and outcome.heals for outcome in outcomes):
        pytest.skip(f"this machine is too small or too busy: handlers ran {lag_ms:.0f} ms late")
    judged(outcomes, "ray")


def test_a_fault_that_does_nothing_does_not_bite():
    """The table can say so: a loss of nothing, held against what a loss is asked for."""
    (idle,) = [case._replace(settings={"share": 0.0}) for case in ALONE if case.fault == "loss"]
    (outcome,) = outcomes_of([idle], "sim")
    assert not outcome.bites
