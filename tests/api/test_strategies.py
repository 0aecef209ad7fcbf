"""The public strategies: their draws are valid, keep to their limits, and shrink to the simplest."""

import subprocess
import sys
from pathlib import Path

import pytest
from hypothesis import HealthCheck, find, given, settings

import splitbrain
from splitbrain import strategies
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec.restart_ends import without_restart_ends
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.run.trial import try_document
from splitbrain.experiments.tools.search.hunt.fault_choices import AMOUNTS, fault_choices

PAY = Path(__file__).parents[1] / "simulation" / "payments" / "pay.yaml"
RAFT = {
    "name": "kv",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"clients": 2, "rate": "10/s"}},
    "duration": "2s",
}
FEW = settings(max_examples=8, deadline=None, database=None, suppress_health_check=[HealthCheck.too_slow])
SEARCH = settings(FEW, max_examples=500, derandomize=True)


def fault_of(step):
    (name,) = step.keys() & FAULTS
    return name


@pytest.mark.costly
@FEW
@given(strategies.scenarios(RAFT, cluster=strategies.clusters()) | strategies.scenarios(PAY, variant="fenced"))
def test_a_drawn_experiment_runs(experiment):
    assert try_document(experiment, with_digest=False).error is None


def test_each_choice_is_valid_with_its_mildest_and_its_strongest_amounts():
    choices = fault_choices(RAFT, None, ["n1", "leader"], beyond=True)
    chaos = [
        {"at": "0s", "for": "2s", fault: choice.settings | {key: AMOUNTS[key][end] for key in choice.amounts}}
        for fault, of_fault in choices.by_fault.items()
        for choice in of_fault
        for end in (0, -1)
    ]
    chaos = without_restart_ends(chaos)
    assert len(choices.by_fault) > 30
    assert len(plans_of_mapping(RAFT | {"chaos": chaos}, Changes()).plans[0].chaos) == len(chaos)


@FEW
@given(strategies.schedules(PAY, variant="lease", faults=["pause", "clock_drift"], targets=["api"], max_faults=3))
def test_a_schedule_keeps_to_its_faults_its_targets_and_the_bounds_of_the_fault_model(chaos):
    assert len(chaos) <= 3
    assert {fault_of(step) for step in chaos} <= {"pause", "clock_drift"}
    assert {step[fault_of(step)]["nodes"] for step in chaos} <= {"api1", "api2"}
    assert sum(abs(step["clock_drift"]["ppm"]) for step in chaos if "clock_drift" in step) < 53_000


def test_a_fault_beyond_the_model_is_drawn_only_on_request():
    assert "wipe" not in fault_choices(RAFT, None, None, beyond=False).by_fault
    wipes = strategies.schedules(RAFT, faults=["wipe"], beyond_fault_model=True)
    assert fault_of(find(wipes, bool, settings=SEARCH)[0]) == "wipe"


@pytest.mark.slow
def test_draws_shrink_to_the_simplest():
    crash = {"at": "0s", "crash": {"nodes": "n1"}, "for": "20ms", "allow_empty": True, "max_affected": "minority"}
    assert find(strategies.schedules(RAFT), bool, settings=SEARCH) == [crash]
    assert find(strategies.scenarios(RAFT, max_faults=1), bool, settings=SEARCH) == RAFT | {"chaos": [], "seed": 0}
    assert find(strategies.clusters(min_nodes=3), bool, settings=SEARCH) == {"nodes": 3}
    two = {"regions": {"r1": 1, "r2": 1}, "latency": {"r1": {"r2": "1ms"}}}
    assert find(strategies.clusters(), lambda cluster: "regions" in cluster, settings=SEARCH) == two


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("make", "message"),
    [
        (lambda: strategies.clusters(min_nodes=3, max_nodes=2), "max_nodes=2: it must be a whole number, at least 3"),
        (lambda: strategies.schedules(RAFT, faults=["crsh"]), "did you mean"),
        (lambda: strategies.schedules(RAFT, faults="crash"), "pass a list"),
        (lambda: strategies.schedules(RAFT, faults=["wipe"]), "beyond_fault_model=True"),
        (lambda: strategies.schedules(RAFT, targets=["n9"]), "there is no target 'n9'"),
        (lambda: strategies.schedules(PAY), r"variant= \(lease, fenced, idempotent\)"),
        (lambda: strategies.schedules(PAY, variant="fence"), "did you mean"),
        (lambda: strategies.schedules(RAFT | {"system": "database"}, targets=["leader"]), "no fault can be drawn"),
        (lambda: strategies.scenarios(PAY, variant="lease", cluster=strategies.clusters()), "leave it out"),
    ],
)
def test_a_wrong_argument_is_refused_at_once(make, message):
    with pytest.raises(splitbrain.BadRequest, match=message):
        make()


@pytest.mark.slow
def test_only_this_module_needs_hypothesis():
    code = """
import sys
sys.modules["hypothesis"] = None
from splitbrain import *
import splitbrain.strategies
"""
    error = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True).stderr
    assert "line 5" in error
    assert "pip install hypothesis" in error
