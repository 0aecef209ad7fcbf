"""The plugins of this suite, each tried on a small suite in a process of its own."""

import os
import re
import subprocess
import sys

import pytest
from support.command import ROOT
from support.requirements import skip_without
from support.suite.costs import TABLE, read_costs

CONFTEST = """
pytest_plugins = ["support.suite.costs", "support.suite.isolation", "support.suite.tiers"]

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
        command = [sys.executable, "-m", "pytest", "-v", *options]
        return subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True).stdout

    return run


def passed(output):
    return set(re.findall(r"::test_(\S+) PASSED", output))


def test_the_tiers_follow_the_costs(run_suite):
    cheap = passed(run_suite(TIERED, "-m", "not long and not costly"))
    assert cheap == {"new", "smoke", "many[0]", "many[2]", "sampled[0]"}
    assert passed(run_suite(TIERED, "-m", "not long and costly")) == {"heavy", "on_ray", "many[1]", "many[3]"}


def test_a_slice_fits_its_budget_and_follows_its_seed(run_suite):
    first, again, other = (passed(run_suite(TIERED, "-m", "long", "--slice", seed)) for seed in "aab")
    assert first == again != other
    assert len(first) == len(other) == 3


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
