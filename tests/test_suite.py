"""The plugins of this suite, each tried on a small suite in a process of its own."""

import os
import re
import subprocess
import sys
from itertools import accumulate, cycle, takewhile

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from support.command import ROOT
from support.requirements import skip_without
from support.suite.costs import TABLE, read_costs
from support.suite.risk import ALWAYS, ELSEWHERE, matches, patterns_for
from support.suite.rotation import DUE_COMMITS, LONG_PERIOD_COMMITS, PERIOD_COMMITS, Case, select

CONFTEST = """
pytest_plugins = ["support.suite.costs", "support.suite.isolation", "support.suite.rotation", "support.suite.tiers"]

def pytest_configure():
    from support.suite import isolation
    isolation.CLOSED_WITHIN_S = 0
"""
TIERED = """
def test_new(): pass
def test_heavy(): pass
@pytest.mark.smoke
def test_smoke(): pass
@pytest.mark.ray
def test_on_ray(): pass
@pytest.mark.parametrize("case", range(4))
def test_many(case): pass
@pytest.mark.sampled(every=10)
@pytest.mark.parametrize("case", range(10))
def test_sampled(case): pass
"""
COSTS = {"test_heavy": 9, "test_smoke": 9, "test_many": 0.1, "test_sampled long": 100}


@pytest.fixture
def run_suite(tmp_path):
    (tmp_path / TABLE).parent.mkdir()
    (tmp_path / TABLE).write_text("".join(f"{cost_s} test_it.py::{row}\n" for row, cost_s in COSTS.items()))
    (tmp_path / "conftest.py").write_text(CONFTEST)

    def run(code, *options):
        (tmp_path / "test_it.py").write_text(f"import os, signal, threading, time, pytest\n{code}")
        env = {"PYTHONPATH": f"{ROOT}{os.pathsep}{ROOT / 'tests'}", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        env["PATH"] = os.environ["PATH"]
        command = [sys.executable, "-m", "pytest", "-v", *options]
        return subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True).stdout

    return run


def passed(output):
    return set(re.findall(r"::test_(\S+) PASSED", output))


def test_the_tiers_follow_the_costs(run_suite):
    cheap = passed(run_suite(TIERED, "-m", "not long and not costly"))
    assert cheap == {"new", "smoke", "many[0]", "many[2]", "sampled[0]"}
    assert passed(run_suite(TIERED, "-m", "not long and costly")) == {"heavy", "on_ray", "many[1]", "many[3]"}


def cases_of(row, count, *, cost_s, is_long=False, is_required=False):
    return [Case(f"{row}[{index}]", row, cost_s, is_long, is_required) for index in range(count)]


@pytest.mark.parametrize(("is_long", "period"), [(False, PERIOD_COMMITS), (True, LONG_PERIOD_COMMITS)])
@given(first=st.integers(0, 10**6), jumps=st.lists(st.integers(20, DUE_COMMITS), min_size=1))
@example(first=0, jumps=[DUE_COMMITS])
def test_every_case_comes_up_in_each_period_without_any_budget(is_long, period, first, jumps):
    cases = cases_of("slow", 10, cost_s=500, is_long=is_long)
    rotations = takewhile(lambda count: count < first + period, accumulate(cycle(jumps), initial=first))
    assert {case for rotation in rotations for case in select(cases, rotation, 0)} == set(cases)


@given(rotation=st.integers(0, 10**6), budget_s=st.integers(0, 300))
def test_the_budget_limits_only_the_further_cases(rotation, budget_s):
    required, quick = cases_of("core", 3, cost_s=9, is_required=True), cases_of("quick", 4, cost_s=1)
    cases = required + quick + cases_of("slow", 60, cost_s=5)
    least, selected = select(cases, rotation, 0), select(cases, rotation, budget_s)
    assert set(required) <= least <= selected == select(cases[::-1], rotation, budget_s)
    assert least & set(quick)
    assert len(least) < len(cases) / 2
    cost_s = sum(case.cost_s for case in selected)
    assert cost_s > budget_s - 5
    assert cost_s <= budget_s or selected == least


@skip_without("git")
def test_ci_runs_the_core_the_releases_and_what_has_changed_whole(run_suite, tmp_path):
    folders = {"core": "chaos", "released": "released", "store": "experiments/store", "cli": "cli", "ui": "ui"}
    for name, folder in folders.items():
        file = tmp_path / f"tests/{folder}/test_{name}.py"
        file.parent.mkdir(parents=True)
        file.write_text(
            f"from pytest import mark\n@mark.costly\n@mark.parametrize('n', range(9))\ndef test_{name}(n): pass"
        )
    (tmp_path / TABLE).write_text("".join(f"9 tests/{folders[name]}/test_{name}.py::test_{name}\n" for name in folders))
    (tmp_path / ".gitignore").write_text("__pycache__")

    def run_whole(*options):
        cases = passed(run_suite("", *options))
        return {name for name in folders if all(f"{name}[{n}]" in cases for n in range(9))}

    def git(*commands):
        for command in commands:
            env = {"PATH": os.environ["PATH"], "EMAIL": "a@example.org"}
            subprocess.run(["git", "-c", "user.name=a", *command.split()], cwd=tmp_path, env=env, check=True)

    def change(folder):
        (tmp_path / folder).mkdir(parents=True)
        (tmp_path / folder / "new.py").touch()

    assert run_whole("-m", "core") == {"core"}
    assert run_whole("--rotation=1", "--base=old") == set(folders), "without git, everything counts as changed"
    git("init", "add .", "commit -m old", "tag old")
    change("experiments/results/store")
    git("add .", "commit -m new")
    change("experiments/cli")
    assert run_whole("--rotation=1", "--base=old") == {"core", "released", "store", "cli"}


@pytest.mark.parametrize(
    ("changed", "test_file", "is_selected"),
    [
        ("experiments/define/spec/hints/a.py", "tests/experiments/spec/test_a.py", True),
        ("experiments/text/folding.py", "tests/experiments/spec/test_a.py", False),
        ("actors/services/log/a.py", "tests/actors/services/test_a.py", False),
        ("cluster/processes/stepper/a.c", "tests/servers/test_a.py", True),
        ("tests/cli/conftest.py", "tests/cli/test_a.py", True),
        ("tests/cli/test_a.py", "tests/cli/test_a.py", True),
        ("tests/cli/test_b.py", "tests/cli/test_a.py", False),
    ],
)
def test_a_change_selects_its_nearest_tests(changed, test_file, is_selected):
    assert matches(test_file, patterns_for(ROOT, changed)) == is_selected


def test_the_tables_of_risk_name_only_what_exists():
    patterns = set(ALWAYS).union(*ELSEWHERE.values())
    assert [pattern for pattern in patterns if not any((ROOT / "tests").glob(pattern))] == []
    assert [source for source in ELSEWHERE if not (ROOT / source).exists()] == []


def test_recording_what_is_missing_keeps_the_other_rows(run_suite, tmp_path):
    run_suite(TIERED, "--record-missing-costs")
    costs_s = read_costs(tmp_path)
    assert "test_it.py::test_on_ray ray" in costs_s
    assert {row: costs_s[f"test_it.py::{row}"] for row in COSTS} == COSTS


def test_recording_replaces_measured_rows_and_drops_deleted_tests(run_suite, tmp_path):
    code = "def test_new(): time.sleep(0.4)\ndef test_heavy(): pytest.skip()"
    run_suite(code, "--record-costs")
    costs_s = read_costs(tmp_path)
    assert costs_s.pop("test_it.py::test_new") >= 0.4
    assert costs_s == {"test_it.py::test_heavy": 9}


@skip_without("linux")
def test_a_file_that_leaves_a_thread_or_a_descriptor_fails(run_suite):
    code = "def test_it(): os.pipe(); threading.Thread(target=signal.pause, name='left', daemon=True).start()"
    assert re.search(r"have left open:\n(descriptor .*pipe.*\n){2}thread left", run_suite(code))


def test_the_next_test_has_the_usual_signal_handlers(run_suite):
    code = """
def test_first(): signal.signal(signal.SIGTERM, print)
def test_next(): assert signal.getsignal(signal.SIGTERM) is not print
"""
    assert passed(run_suite(code)) == {"first", "next"}
