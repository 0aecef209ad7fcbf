"""Where the commands show the decision, and where they have none."""

import json

import pytest
from support.command import splitbrain, write

pytestmark = pytest.mark.costly

FILE = {
    "name": "choice",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"rate": "20/s", "timeout": "300ms"}},
    "duration": "3s",
    "warm_up": "1s",
    "variants": {"fast": {}, "slow": {"cluster.fsync": "40ms"}},
    "expect": ["latency_p95_ms < 30ms"],
}
ONLY_FAST = "1 of 2 designs meets the expectations: fast."
OUTAGE = [{"at": "1500ms", "for": "1s", "pause": {"nodes": "all"}}]


@pytest.fixture
def run(tmp_path):
    def run(*options, command="run", **changes):
        return splitbrain(command, write(tmp_path, json.dumps(FILE | changes)), *options, store=tmp_path / "runs")

    return run


def designs_in(said):
    return {design["design"]: design for design in said.document["decision"]["designs"]}


@pytest.mark.smoke
def test_the_table_ends_each_screen_and_replaces_the_line_of_a_failed_limit(run, tmp_path):
    said = run()
    assert said.code == 1
    assert "30ms failed" not in said.out
    ending = said.out[said.out.index("What used the error budget") :]
    assert "- slow: 1-3 s, without a fault: 2,000% of the budget" in ending
    assert ending.splitlines()[-4] == ONLY_FAST
    assert ending.splitlines()[-1].split()[:2] == ["slow", "missed:"]
    for command in ("show", "compare"):
        assert splitbrain(command, "@last-group", store=tmp_path / "runs").out.endswith(ending)
    markdown = splitbrain("compare", "@last-group", "--markdown", store=tmp_path / "runs").out
    assert f"**{ONLY_FAST}**\n\n| design | latency p95 is below 30 ms |" in markdown
    assert "| slow | **missed: " in markdown


def test_stored_runs_of_separate_commands_get_a_decision(run, tmp_path):
    run("--variant", "fast")
    assert "designs meet" not in run("--variant", "slow").out
    assert ONLY_FAST in splitbrain("compare", "@last~1", "@last", store=tmp_path / "runs").out


def test_each_point_of_a_sweep_is_a_design(run):
    said = run("--variant", "fast", "--over", "cluster.fsync=1ms,2ms,40ms", "--json", command="sweep")
    meets = {name: design["meets"] for name, design in designs_in(said).items()}
    assert meets == {"fsync=1ms": True, "fsync=2ms": True, "fsync=40ms": False}


def test_a_miss_names_its_scenario(run):
    changes = {"scenarios": {"calm": [], "frozen": OUTAGE}, "expect": ["availability >= 99%"]}
    (result,) = designs_in(run("--json", **changes))["fast"]["expectations"]
    assert (result["scenario"], result["missed_scenarios"]) == ("frozen", ["frozen"])
    assert "under frozen" in run(**changes).out.partition("0 of 2 designs meet the expectations.")[2]


def test_a_failed_check_rejects_a_design_whose_limits_hold(run):
    variants = {"raft": {}, "stale": {"system.raft.reads": "stale", "cluster.fsync": "20ms"}}
    workload = {"register": {"rate": "200/s", "keys": 1}}
    changes = {"variants": variants, "workload": workload, "expect": ["availability > 1%"], "check": ["linearizable"]}
    stale = designs_in(run("--json", **changes))["stale"]
    assert (stale["meets"], stale["checks"]) == (False, ["linearizable failed"])
    assert stale["expectations"][0]["holds"] is True


def test_an_unknown_result_is_a_miss_and_keeps_its_reason(run):
    said = run(expect=["latency_p99_9_ms < 1s"])
    assert "0 of 2 designs meet the expectations." in said.out
    assert said.out.splitlines()[-1].split() == ["slow", "unknown"]
    assert "needs at least 1,000" in said.out


def test_a_share_of_runs_is_counted_for_each_design_in_the_exit_code_too(run):
    said = run(expect=["latency_p95_ms < 30ms in 50% of runs"], repeat=2)
    assert said.code == 1
    assert ONLY_FAST in said.out
    assert "(holds in 0 of 2 runs)" in said.out


def test_lines_that_compare_designs_or_expect_a_failure_make_no_decision(run):
    said = run("--json", expect=["fast.latency_p50_ms < slow.latency_p50_ms", "slow: latency_p50_ms > 30ms"])
    assert said.code == 0
    assert "decision" not in said.document


def test_a_design_without_objectives_is_not_declared_the_winner(run):
    said = run("--json", expect=["slow: latency_p50_ms < 1ms"])
    assert said.code == 1
    assert "decision" not in said.document


@pytest.mark.parametrize(("limit", "has_decision"), [("latency_p95_ms<30ms", True), ("latency_p95_ms < 1s", False)])
def test_groups_have_a_decision_only_by_the_same_objectives(run, tmp_path, limit, has_decision):
    run("--variant", "fast", "--json")
    run("--variant", "slow", "--json", expect=[limit])
    said = splitbrain("compare", "@last-group~1", "@last-group", "--json", store=tmp_path / "runs")
    assert ("decision" in said.document) == has_decision


def test_an_untested_step_is_named_beside_a_missed_expectation(run):
    chaos = [{"at": "2s", "rolling_restart": {"nodes": "all", "down": "1s"}}]
    assert all(design["checks"] for design in designs_in(run("--json", chaos=chaos)).values())


def test_a_group_that_lacks_a_run_has_no_decision(run, tmp_path):
    first = run("--json", repeat=2).document["runs"][0]["run"]
    assert splitbrain("rm", first, "--yes", store=tmp_path / "runs").code == 0
    for command in ("show", "compare"):
        assert "decision" not in splitbrain(command, "@last-group", "--json", store=tmp_path / "runs").document


def test_a_filter_that_drops_a_seed_leaves_no_decision(run, tmp_path):
    run(repeat=2)
    compared = splitbrain("compare", "@last-group", "--where", "seed = 1", "--json", store=tmp_path / "runs")
    assert "decision" not in compared.document


def test_a_demonstration_has_a_decision_only_with_an_objective_for_all_designs(run):
    lines = ["fast: latency_p50_ms < 30ms", "slow: availability > 1%"]
    assert "decision" in run("--json", expect=lines).document
    lines.append("slow: latency_p50_ms > 30ms")
    assert "decision" not in run("--json", expect=lines).document
    assert "decision" in run("--json", expect=[*lines, "availability > 2%"]).document


def test_an_expected_failure_that_does_not_come_rejects_its_design(run):
    fast = designs_in(run("--json", expect=["availability > 1%", "fast.latency_p50_ms > 1s"]))["fast"]
    assert (fast["meets"], fast["checks"]) == (False, ["fast.latency_p50_ms > 1s failed"])


def test_a_design_without_the_others_faults_is_remarked_on(run):
    said = run(variants={"hit": {"chaos": OUTAGE}, "spared": {}}, expect=["2 * latency_p99_ms <= 2s"])
    assert "The designs did not all run under the same faults." in said.out
    assert "requests got no response, which counts as too slow" in said.out


def test_the_budget_of_a_latency_is_that_of_the_run_with_most_slow_requests(run):
    slower = [{"at": "1s", "delay": {"nodes": "all", "time": "5ms"}}]
    scenarios = {"slower": slower, "frozen": [OUTAGE[0] | {"for": "400ms"}]}
    said = run("--json", scenarios=scenarios, expect=["latency_p50_ms < 100ms"])
    (result,) = designs_in(said)["fast"]["expectations"]
    assert (result["scenario"], result["budget"]["scenario"]) == ("slower", "frozen")
    assert result["budget"]["bad"] > 0
