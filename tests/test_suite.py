"""The plugins of this suite, each tried on a small suite in a process of its own."""

import os
import re
import subprocess
import sys

import pytest
from support.command import ROOT
from support.requirements import skip_without

pytestmark = pytest.mark.costly

CONFTEST = """
pytest_plugins = ["support.suite.isolation", "support.suite.tiers"]

def pytest_configure():
    from support.suite import isolation
    isolation.CLOSED_WITHIN_S = 0
"""
TIERED = """
sampled, cases = pytest.mark.sampled(every=2), pytest.mark.parametrize("case", range(3))

def test_unmarked(): pass
@pytest.mark.search
def test_search(): pass
@pytest.mark.ray
def test_on_ray(): pass
@sampled
@cases
def test_fast(case): pass
@pytest.mark.costly
@sampled
@cases
def test_costly(case): pass
@pytest.mark.slow
@sampled
@cases
def test_slow(case): pass
"""


@pytest.fixture
def run_suite(tmp_path):
    (tmp_path / "conftest.py").write_text(CONFTEST)
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers =\n costly\n slow\n search\n ray\n sampled\n")

    def run(code, *options, examples="normal"):
        (tmp_path / "test_it.py").write_text(f"import os, signal, threading, pytest\n{code}")
        env = {"PYTHONPATH": f"{ROOT}{os.pathsep}{ROOT / 'tests'}", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        env |= {"PATH": os.environ["PATH"], "SPLITBRAIN_EXAMPLES": examples}
        command = [sys.executable, "-m", "pytest", "-v", *options]
        return subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True).stdout

    return run


def passed(output):
    return set(re.findall(r"::test_(\S+) PASSED", output))


@pytest.mark.parametrize(
    ("marks", "expected"),
    [
        ("not costly and not slow", {"unmarked", "fast[0]", "fast[2]"}),
        ("costly and not slow", {"on_ray", "fast[1]", "costly[0]", "costly[2]"}),
        ("slow", {"costly[1]", "slow[0]", "slow[2]"}),
    ],
)
def test_the_tiers_follow_the_marks(run_suite, marks, expected):
    assert passed(run_suite(TIERED, "-m", marks)) == expected


def test_a_search_has_all_slow_cases(run_suite):
    expected = {"search", "costly[1]", "slow[0]", "slow[1]", "slow[2]"}
    assert passed(run_suite(TIERED, "-m", "slow", examples="search")) == expected


def test_a_case_keeps_its_tier_when_named_alone(run_suite):
    assert passed(run_suite(TIERED, "-m", "slow", "test_it.py::test_costly[1]")) == {"costly[1]"}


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
