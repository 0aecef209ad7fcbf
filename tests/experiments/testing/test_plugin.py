"""The plugin in a pytest of its own. `-p` loads it whether or not its entry point is installed."""

import os
import re
import subprocess
import sys

import pytest
from support.command import ROOT, SMALL, splitbrain

UNUSED = """
import sys

def test_it(pytestconfig):
    assert pytestconfig.pluginmanager.has_plugin("pytest_splitbrain")
    assert "splitbrain" not in sys.modules

def test_assertions_of_the_package_stay_as_they_are():
    import splitbrain.actors.settings

    assert "@pytest_ar" not in vars(splitbrain.actors.settings)
    assert splitbrain.BadRequest
"""
MISTAKES = """
def test_a_wrong_file(splitbrain):
    splitbrain.run("missing.yaml")

def test_a_condition_that_never_holds(splitbrain):
    splitbrain.simulate("payments.yaml").run_until(lambda: False, within="1ms")
"""


def run_pytest(folder, *args):
    env = {name: value for name, value in os.environ.items() if not name.startswith(("PYTEST_", "SPLITBRAIN_"))}
    env |= {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "pytest_splitbrain", *args]
    return subprocess.run(command, cwd=folder, env=env, capture_output=True, text=True)


@pytest.mark.costly
def test_it_imports_nothing_where_it_is_unused(tmp_path):
    (tmp_path / "conftest.py").write_text(
        "import pytest\npytest.register_assert_rewrite('splitbrain')"
    )  # as if installed
    (tmp_path / "test_other.py").write_text(UNUSED)
    (tmp_path / "test_data.yaml").write_text("not: an experiment")
    done = run_pytest(tmp_path)
    assert "2 passed in" in done.stdout, done.stdout


@pytest.mark.costly
def test_a_pass_says_what_it_left_untested(tmp_path):
    (tmp_path / "small.yaml").write_text(SMALL)
    (tmp_path / "test_mix.py").write_text(
        "def test_it(splitbrain): splitbrain.run('small.yaml', sets={'chaos': 'disk-trouble'})\n"
        "def test_idle(splitbrain):\n"
        "    splitbrain.run('small.yaml', sets={'chaos': '[{when: term > 99, crash: {nodes: n1}}]'})"
    )
    out = run_pytest(tmp_path).stdout
    assert re.search("test_mix.py::test_it: untested: .*the mix left out", out), out
    assert "1 failed, 1 passed" in out, out
    assert "crash was not tested (never seen: term > 99)" in out, out


@pytest.mark.slow
def test_failures_read_like_those_of_pytest(tmp_path):
    assert splitbrain("new", tmp_path, "--tests").code == 0
    (tmp_path / "test_mistakes.py").write_text(MISTAKES)
    (tmp_path / "small.yaml").write_text(SMALL)
    (tmp_path / "smaller.yaml").write_text("name: smaller\nsistem: raft")
    out = run_pytest(tmp_path, "-o", "splitbrain_run_files=small*.yaml").stdout
    assert "4 failed, 3 passed" in out, out
    assert '>       splitbrain.hunt("payments.yaml")\nE       AssertionError: invariants failed' in out
    assert "missing.yaml: the file can't be read" in out
    assert "smaller.yaml:2: sistem" in out
    assert set(re.findall(r"^(\S+\.py):\d+:", out, re.M)) == {"test_payments.py", "test_mistakes.py"}
    assert "no order is charged twice" in (tmp_path / re.search(r"report: +(\S+)", out)[1]).read_text()


@pytest.mark.slow
def test_under_xdist_two_hunts_of_one_file_keep_their_own_counterexamples(tmp_path):
    assert splitbrain("new", tmp_path, "--tests").code == 0
    options = ("-p", "xdist", "-n2", "-o", "splitbrain_hunt_files=payments*.yaml")
    assert "2 failed, 2 passed" in run_pytest(tmp_path, *options).stdout
    assert len(list(tmp_path.glob("counterexamples/*/*/*.yaml"))) == 2
    out = run_pytest(tmp_path, *options).stdout
    assert "2 failed, 2 passed" in out
    assert "Found in run" not in out


@pytest.mark.slow
def test_a_wrong_option_is_a_usage_error(tmp_path):
    done = run_pytest(tmp_path, "--splitbrain-runs=many")
    assert done.returncode == pytest.ExitCode.USAGE_ERROR
    assert "--splitbrain-runs many: write a whole number" in done.stderr
