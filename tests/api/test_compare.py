"""`splitbrain.compare` gives what the command and the page give."""

import json
from html import unescape

import pytest
from support.command import splitbrain as command

import splitbrain

pytestmark = pytest.mark.costly

EXPERIMENT = {
    "name": "disks",
    "cluster": {"regions": {"us-east-1": 3}},
    "system": "raft",
    "workload": {"register": {"rate": "50/s"}},
    "duration": "3s",
    "warm_up": "1s",
    "chaos": [{"at": "2500ms", "crash": {"nodes": "n1"}, "for": "200ms"}],
    "variants": {"fast": {"cluster.fsync": "1ms"}, "slow": {"cluster.fsync": "10ms"}},
}


@pytest.fixture(scope="module")
def runs(tmp_path_factory):
    return splitbrain.run(EXPERIMENT, store=tmp_path_factory.mktemp("runs"))


def store_of(runs):
    return runs.runs[0].stored.path.parent


def test_text_and_data_are_those_of_the_command(runs):
    comparison = splitbrain.compare(runs)
    assert f"{comparison}\n" == command("compare", runs.group, store=store_of(runs)).out
    assert f"{comparison.text(full=True)}\n" == command("compare", runs.group, "--full", store=store_of(runs)).out
    document = command("compare", runs.group, "--json", store=store_of(runs)).document
    assert comparison.to_json().keys() <= document.keys()
    assert json.loads(json.dumps(comparison.to_json()))["metrics"] == document["metrics"]


def test_runs_lists_and_names_are_sides_alike(runs):
    fast, slow = runs.runs
    verdict = splitbrain.compare(runs).verdict
    assert "slow is worse than " in verdict
    assert splitbrain.compare(fast, [slow]).verdict == verdict
    assert splitbrain.compare("@last-group", store=store_of(runs)).verdict == verdict
    assert "fast is better" in splitbrain.compare(runs, baseline="slow").verdict


def of_all_users(cells, metric, phase):
    return [cell for cell in cells if (cell["metric"], cell["phase"], cell["users"]) == (metric, phase, "all users")]


def test_the_table_of_users_has_the_values_of_the_runs(runs):
    name = "availability[during=crash]"
    cells = of_all_users(splitbrain.compare(runs).users(), "availability", "during=crash")
    assert [(cell["side"], cell["median"]) for cell in cells] == [
        (run.stored.plan.variant, run.metrics[name]) for run in runs.runs
    ]


def test_users_marks_a_side_against_the_baseline(tmp_path):
    cells = splitbrain.compare(splitbrain.run(EXPERIMENT | {"repeat": 3}, store=tmp_path, jobs=1)).users()
    fast, slow = of_all_users(cells, "latency_p50_ms", "phase=steady")
    assert (fast["mark"], slow["mark"].removeprefix("probably "), slow["window"]) == ("", "worse", "in steady state")


def test_a_late_answer_counts_in_users_but_not_in_windows(tmp_path):
    slow = {"at": "2s", "for": "3s", "slow_fsync": {"nodes": "all", "time": "700ms"}, "max_affected": "all"}
    workload = {"register": {"rate": "20/s", "timeout": "6s", "mix": {"write": "100%"}}}
    runs = splitbrain.run(EXPERIMENT | {"duration": "6s", "chaos": [slow], "workload": workload}, store=tmp_path)
    comparison = splitbrain.compare(runs)
    answered, served = (
        [cell["median"] for cell in of_all_users(cells, "availability", "during=slow_fsync")]
        for cells in (comparison.users(), comparison.windows())
    )
    assert answered == [run.metrics["availability[during=slow_fsync]"] for run in runs.runs]
    assert min(served) < min(answered) / 2


def test_a_notebook_gets_the_page_in_a_sandbox(runs):
    comparison = splitbrain.compare(runs)
    frame = comparison._repr_html_()
    assert 'sandbox="allow-scripts"' in frame
    assert '<head><base href="about:srcdoc">' in unescape(frame)
    assert frame.count("<") == 2
    assert "without a fault" in unescape(frame)


@pytest.mark.parametrize("side", [3, [], ["@last"]])
def test_a_wrong_side_is_refused(runs, side):
    with pytest.raises(splitbrain.BadRequest, match="each argument must be"):
        splitbrain.compare(runs, side)
