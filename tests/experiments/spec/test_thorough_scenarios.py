"""`scenarios: thorough` adds to the common rows, and leaves out what a design can't run."""

import json
from pathlib import Path

import pytest
from support.command import splitbrain
from support.plans.varied_files import VARIED_FILES

from splitbrain import run
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.document import read_tree, tree_of
from splitbrain.experiments.define.spec.load import load_spec, spec_of
from splitbrain.experiments.define.spec.points import BUILT_IN
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.survival.builder import survival_of

ROWS = {name: row for name, row in read_tree(BUILT_IN["thorough"]).plain()["scenarios"].items() if name != "extends"}
CALM = {"places": "cluster", "chaos": []}
RAFT = {"name": "mine", "cluster": {"nodes": 3}, "system": "raft", "workload": {"register": {"rate": "10/s"}}}


def plans_of(scenarios=ROWS, **keys):
    document = RAFT | keys | {"scenarios": scenarios}
    return unfold(spec_of(tree_of(document, "mine.yaml"), Path("mine.yaml"), {}), fabric="sim")


def left_out(**keys):
    return {row.name: row.why for row in plans_of(**keys)[0].scenario.left_out}


def assert_every_row_is_run_or_left_out(path):
    points = load_spec(path, {"scenarios": json.dumps(ROWS | {"none": CALM})}).points
    for variant in {point.variant for point in points}:
        scenarios = [point.scenario for point in points if point.variant == variant]
        assert {one.name for one in (*scenarios, *scenarios[0].left_out)} >= set(ROWS)


@pytest.mark.slow
@pytest.mark.parametrize("path", VARIED_FILES, ids=lambda path: path.stem)
def test_it_fits_a_built_in_experiment(path):
    assert_every_row_is_run_or_left_out(path)


@pytest.mark.costly
@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("option", ["--force", "--actor", "--services", "--server", "--program", "--tests"])
def test_it_fits_every_starter(option, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert splitbrain("new", "mine", option).code == 0
    (path,) = tmp_path.rglob("*.yaml")
    assert_every_row_is_run_or_left_out(path)


@pytest.mark.costly
def test_it_keeps_the_common_runs_as_they_are():
    common, thorough = ({plan.scenario.selector: plan for plan in plans_of(name)} for name in BUILT_IN)
    assert all(
        (plan.chaos, plan.workloads) == (thorough[at].chaos, thorough[at].workloads) for at, plan in common.items()
    )


def test_a_lost_disk_is_tried_only_on_request_or_where_it_is_refilled():
    assert left_out() == {"lost-disk": "raft does not claim to survive it"}
    assert left_out(system="dynamo") == left_out(chaos={"beyond_fault_model": True}, duration="5s") == {}


def test_one_server_in_a_closed_loop_runs_none_of_them():
    rows = left_out(cluster={"nodes": 1}, workload={"register": {}}, scenarios="thorough")
    assert set(rows) >= set(ROWS)
    assert rows["surge"] == "no workload has a rate"


@pytest.mark.parametrize(("settings", "nodes"), [({}, ["leader", "follower"]), ({"voters": 3}, ["n1", "n2"])])
def test_the_two_machines_are_voters(settings, nodes):
    (plan,) = plans_of({"two-down": ROWS["two-down"]}, cluster={"nodes": 5}, system={"raft": settings})
    assert list(plan.chaos[0].settings["nodes"]) == nodes


def test_all_workloads_spread_and_keep_the_rest_of_their_routing():
    workloads = [{"register": {"routing": {"failover": "region"}}}, {"set": {}, "keyspace": "sets"}]
    plan, _ = plans_of({"split": ROWS["split"]}, workload=workloads)
    routings = [workload.settings["routing"] for workload in plan.workloads]
    assert [(one["choose"], one["failover"]) for one in routings] == [("spread", "region"), ("spread", "anywhere")]


@pytest.mark.costly
def test_spread_clients_are_measured_against_a_calm_run_with_spread_clients(tmp_path):
    """Most of them now ask a far server, which takes far longer than in the design's own calm run."""
    far = {"regions": {"us-east-1": 1, "eu-west-1": 1, "ap-southeast-1": 1}}
    harmless = {"chaos": [{"at": "$start", "for": "$length", "clock_jump": {"nodes": "$place", "by": "1ms"}}]}
    scenarios = {"extends": "thorough", "longest_wait": "500ms", "split": harmless}
    document = RAFT | {"cluster": far, "system": {"dynamo": {"r": 1, "w": 1}}, "scenarios": scenarios}
    runs = run(document, scenario=("no-fault", "split@us-east-1"), store=tmp_path, jobs=1).runs
    table = survival_of(Run(one.stored.plan, one.stored.summary) for one in runs)
    ((baseline, _),) = table.baselines[0]
    result = table.failures[0].cells[0].gravest.design_cell
    assert baseline.workloads[0].settings["routing"]["choose"] == "spread"
    assert result.typical.impact.is_against_calm
    assert not result.typical.of_kinds("slow")


def test_a_wrong_choice_is_refused():
    with pytest.raises(InvalidFile, match="spread"):
        plans_of({"split": ROWS["split"] | {"choose": "spred"}})


def test_explain_prints_the_file():
    printed = splitbrain("explain", "thorough").out
    assert all(line in printed for line in BUILT_IN["thorough"].read_text().splitlines())
