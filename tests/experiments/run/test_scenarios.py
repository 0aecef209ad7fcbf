"""The key `scenarios`: its runs, where expectations apply, its errors, and resuming."""

import json
import re
import shutil

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st
from support.command import ROOT, write
from support.command import splitbrain as command
from support.interrupted import as_if_never_run
from support.toolchains import needs_stepper

import splitbrain
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.experiments.define.plan.code_digest import plan_digest
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.run.request import Changes, plans_of, plans_of_mapping
from splitbrain.experiments.text.bad_request import BadRequest

pytestmark = pytest.mark.costly

BASE = {"name": "s", "cluster": {"nodes": 3}, "workload": {"register": {"rate": "20/s"}}, "duration": "2s"}
VARIANTS = {"raft": {"system": "raft"}, "dynamo": {"system": "dynamo"}}


def steps(fault, at="1s"):
    return [{"at": at, "for": "500ms", fault: {"nodes": "n1"}}]


FILE = BASE | {"variants": VARIANTS, "scenarios": {"calm": [], "down": steps("crash")}}
SCHEDULES = st.builds(steps, st.sampled_from(["crash", "pause", "kill"]), st.sampled_from(["100ms", "1s"]))
OVERRIDES = st.fixed_dictionaries({"chaos": SCHEDULES}, optional={"duration": st.just("3s")})


def plans(file, **changes):
    return plans_of_mapping(file, Changes(**changes)).plans


def names(found):
    return list(dict.fromkeys(plan.scenario.name for plan in found))


@settings(max_examples=5, deadline=None)
@given(st.dictionaries(st.sampled_from("abc"), OVERRIDES, min_size=1), SCHEDULES)
def test_each_cell_is_the_run_of_a_file_without_scenarios(scenarios, own):
    file = FILE | {"scenarios": scenarios, "chaos": own}
    rows = scenarios | {"own": {"chaos": own}}
    alone = [plans(BASE | variant | row)[0] for variant in VARIANTS.values() for row in rows.values()]
    whole = plans(file)
    assert list(map(plan_digest, whole)) == list(map(plan_digest, alone))
    assert plans(file, variant="dynamo", scenario="own") == whole[-1:]


@pytest.mark.parametrize(
    ("line", "where"),
    [
        ("downtime_ms <= 5s", "calm down own"),
        ("raft under down, calm: downtime_ms <= 5s", "calm down"),
        ("availability[during=pause] > 50%", "own"),
        ("availability[during=crash] > 50%", "down"),
        ("availability[during=kill] > 50%", "own"),
        ("availability < 90%", "own"),
        ("dynamo: linearizable is invalid", "own"),
        ("dynamo.availability > raft.availability", "own"),
        ("dynamo.downtime_ms <= 2 * raft.downtime_ms", "own"),
        ("latency_p99_ms[op=read] < 2 * latency_p50_ms", "calm down own"),
    ],
)
def test_where_an_expectation_applies(line, where):
    found = plans(FILE | {"chaos": steps("pause"), "expect": [line]})
    assert names(plan for plan in found if plan.expect or plan.group_expect) == where.split()


def test_a_line_that_names_a_fault_applies_wherever_a_step_has_that_name():
    renamed = [step | {"name": "other"} for step in steps("crash")]
    block = {"name": "crash", "at": "1s", "together": [{"for": "500ms", "pause": "n1"}]}
    scenarios = FILE["scenarios"] | {"renamed": renamed, "block": [block]}
    found = plans(FILE | {"scenarios": scenarios, "chaos": steps("crash"), "expect": ["failed[during=crash] == 0"]})
    assert names(plan for plan in found if plan.expect) == ["down", "block", "own"]


def test_the_results_of_what_stays_with_the_own_schedule_say_so(tmp_path):
    lines = ["dynamo.availability >= raft.availability", "availability > 1%"]
    claim = {"id": "C1", "says": "it responds", "shown_by": "availability > 1%"}
    result = splitbrain.run(FILE | {"chaos": steps("pause"), "expect": lines, "claim": [claim]}, store=tmp_path, jobs=1)
    assert [line.text for line in result.expect] == ["under own: dynamo.availability >= raft.availability"]
    assert [claim.scenarios for claim in result.claims] == [("own",)]


def test_a_check_that_is_expected_to_fail_runs_elsewhere_without_failing_the_run(tmp_path):
    sets = {"scenarios": "{calm: {chaos: [], duration: 7s}}"}
    result = splitbrain.run("raft-vs-dynamo", sets=sets, variant="dynamo", scenario="calm", store=tmp_path)
    assert result.ok
    assert result.runs[0].verdicts["linearizable"].valid is False


def test_a_share_of_runs_is_counted_within_each_scenario(tmp_path):
    result = splitbrain.run(FILE | {"expect": ["faults_injected == 0 in some run"]}, store=tmp_path, jobs=1)
    assert [(line.holds, line.scenarios) for line in result.expect] == [(False, ("down",))]


def test_scenarios_of_another_file_are_extended_and_left_out(tmp_path):
    (tmp_path / "rows.yaml").write_text(yaml.safe_dump({"scenarios": FILE["scenarios"]}))
    (tmp_path / "s.yaml").write_text(yaml.safe_dump(FILE | {"scenarios": "rows.yaml"}))
    sets = ("scenarios.calm=null", "scenarios.more=[]", "scenarios.down.chaos.0.at=0s")
    found = plans_of(str(tmp_path / "s.yaml"), tmp_path, Changes(sets=sets)).plans
    assert names(found) == ["down", "more"]
    assert found[0].chaos[0].at_ns == 0
    assert names(plans(FILE, sets=sets)) == ["down", "more"]


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"scenarios": "comon"}, "write common"),
        ({"scenarios": []}, "write common"),
        ({"scenarios": {}}, "there is no scenario"),
        ({"scenarios": {"a b": []}}, "not a name for a scenario"),
        ({"scenarios": {"a": 3}}, "a list of steps"),
        ({"scenarios": {"a": {"seed": 3}}}, "applies to the whole file"),
        ({"scenarios": {"extends": "common", "pouse": None}}, "did you mean pause"),
        ({"scenarios": "common", "cluster": {"nodes": "x"}}, "not a whole number"),
        ({"expect": ["down: ok > 0"]}, "under down"),
        ({"expect": ["under dwn: ok > 0"]}, "did you mean down"),
    ],
)
def test_errors(change, message):
    with pytest.raises(InvalidFile, match=message):
        plans(FILE | change)


def test_choosing_a_scenario():
    assert plans(FILE, scenario="down") == plans(FILE)[1::2]
    with pytest.raises(BadRequest, match="did you mean down"):
        plans(FILE, scenario="dwn")


def test_only_an_incomplete_group_of_the_same_plans_is_continued(tmp_path):
    def run(**arguments):
        return [
            run.stored.path for run in splitbrain.run(FILE, variant="raft", store=tmp_path, jobs=1, **arguments).runs
        ]

    first = run()
    as_if_never_run(first[0])
    assert run()[1] == first[1]
    anew = run()
    assert anew[1] != first[1]
    as_if_never_run(anew[0])
    assert run(duration="3s")[1] != anew[1]


@pytest.mark.slow
@pytest.mark.parametrize("folder", ["own", "elsewhere"])
@pytest.mark.parametrize("edit", ["", "BATCH = 2"])
def test_a_group_is_not_continued_with_other_code(tmp_path, monkeypatch, folder, edit):
    for name in ("own", "elsewhere"):
        (tmp_path / name).mkdir()
    monkeypatch.syspath_prepend(tmp_path / "elsewhere")
    node, helper = tmp_path / "own" / "node.py", tmp_path / folder / f"tuning_{folder}{len(edit)}.py"
    helper.write_text("")
    node.write_text(f"import {helper.stem}\nfrom {Raft.__module__} import Raft\nclass Mine(Raft): pass\n")
    file = BASE | {"system": f"{node}:Mine", "scenarios": FILE["scenarios"]}
    lost, kept = (run.stored.path for run in splitbrain.run(file, store=tmp_path / "runs", jobs=1).runs)
    as_if_never_run(lost)
    helper.write_text(edit)
    assert (splitbrain.run(file, store=tmp_path / "runs", jobs=1).runs[1].stored.path == kept) == (not edit)


@pytest.mark.sampled(every=2)
@needs_stepper
@pytest.mark.parametrize("edit", ["", "# edited"])
def test_a_group_of_a_program_is_continued_unless_it_was_edited(tmp_path, edit):
    program = shutil.copy(ROOT / "experiments/define/examples/programs/echo.py", tmp_path)
    file = BASE | {"system": {"program": {"command": program}}, "workload": {"echo": {"rate": "5/s"}}}
    file |= {"cluster": {"nodes": 1}, "scenarios": {"a": [], "b": []}}
    lost, kept = (run.stored.path for run in splitbrain.run(file, store=tmp_path / "runs", jobs=1).runs)
    as_if_never_run(lost)
    with open(program, "a") as text:
        text.write(edit)
    assert (splitbrain.run(file, store=tmp_path / "runs", jobs=1).runs[1].stored.path == kept) == (not edit)


@pytest.mark.slow
def test_variants_of_faults_are_shown_as_scenarios_and_remain_variants(tmp_path):
    def table(key, **more):
        rows = {"calm": {"chaos": []}, "down": {"chaos": steps("crash"), **more}}
        file = BASE | {"system": "raft", "matrix": {"cluster.nodes": [3, 5]}, key: rows}
        ran = command("run", write(tmp_path, json.dumps(file)), "--jobs", "1", store=tmp_path)
        assert ran.code == 0, ran
        return "".join(re.split("(?m)^(?:cell|why):", ran.out)[:-1])

    assert not table("variants", duration="3s")
    assert table("scenarios") == table("variants") != ""
    shown = command("show", "@last-group", "--json", store=tmp_path).document
    assert [run["variant"] for run in shown["runs"]] == ["calm", "calm", "down", "down"]
    assert "scenarios" not in shown
    assert command("show", "s", "--variant", "nodes=5", "--scenario", "down", store=tmp_path).code == 0
    command("report", "@last-group", "-o", tmp_path / "page.html", store=tmp_path)
    assert "nodes=5: down" in (tmp_path / "page.html").read_text()


def test_variants_of_faults_keep_their_description_on_the_screen(tmp_path):
    rows = {"calm": {"chaos": []}, "down": {"chaos": steps("crash")}}
    file = BASE | {"description": "Do five help?", "system": "raft", "matrix": {"cluster.nodes": [3, 5]}}
    ran = command("run", write(tmp_path, json.dumps(file | {"variants": rows})), "--jobs", "1", store=tmp_path)
    assert "Do five help?" in "".join(re.split("(?m)^(?:cell|why):", ran.out)[:-1])
