"""The order of the demo's steps, an interrupted installation, and the last line of `make test`, with mock programs."""

import os
import shutil
import subprocess
import sys

import pytest
from support.installations import ROOT
from support.requirements import require

pytestmark = pytest.mark.costly

MOCK = f"""#!/bin/sh
[ "$1" != -c ] || exec "{sys.executable}" "$@"
echo "${{0##*/}} $*" >> calls
case "${{0##*/}} $*" in *"$FAILING"*) exit 2;; esac
"""


@pytest.fixture
def make(tmp_path):
    """Returns the exit code, the last line and the commands. Those that contain `failing` fail."""
    require("make")
    for name in ("Makefile", "setup.cfg", "setup.py", "pyproject.toml", "constraints.txt"):
        shutil.copy2(ROOT / name, tmp_path)
    for name in ("actors", "cluster/processes/stepper", "experiments", ".venv/bin"):
        (tmp_path / name).mkdir(parents=True)
    for name in (".venv/pyvenv.cfg", "cluster/processes/lockstep.c", "cluster/processes/preload.c"):
        (tmp_path / name).touch()
    for name in ("python", "pip", "splitbrain", "npm", "ruff", "mypy", "lint-imports", "pytest"):
        (tmp_path / ".venv/bin" / name).write_text(MOCK)
        (tmp_path / ".venv/bin" / name).chmod(0o755)

    def call(target, failing="no command"):
        (tmp_path / "calls").write_text("")
        env = {"PATH": f"{tmp_path}/.venv/bin:{os.environ['PATH']}", "FAILING": failing}
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        done = subprocess.run(["make", *target.split()], cwd=tmp_path, env=env, text=True, **pipes)
        return done.returncode, done.stdout.strip().rpartition("\n")[2], (tmp_path / "calls").read_text()

    return call


def test_the_demo_answers_first_and_installs_nothing_during_a_run(make):
    code, _, calls = make("demo")
    steps = ["numpy", "raft-vs-dynamo --quiet", "--requirement", "--editable", "--fabric ray", "report"]
    steps += ["compare", "expect="]
    assert (code, sorted(steps, key=calls.index)) == (0, steps)
    assert "stepper_build" not in calls
    assert "stepper_build" in make("install")[2]


@pytest.mark.parametrize(("status", "passes"), [(1, True), (2, False)])
def test_the_demo_passes_if_a_design_is_rejected_but_not_after_an_error(make, tmp_path, status, passes):
    (tmp_path / ".venv/bin/splitbrain").write_text(MOCK.replace("exit 2", f"exit {status}"))
    assert (make("demo", failing="expect=")[0] == 0) == passes


def test_the_demo_imports_nothing_of_an_earlier_installation(make, tmp_path):
    (tmp_path / ".venv/.dependencies.begun").touch()
    calls = make("demo")[2]
    assert calls.index("--editable") < calls.index("raft-vs-dynamo")


@pytest.mark.parametrize("step", ["numpy", "--requirement", "--editable"])
def test_the_next_command_repeats_an_interrupted_step(make, step):
    assert make("demo", failing=step)[0]
    code, _, calls = make("install")
    first = next(call for call in calls.splitlines() if "compileall" not in call)
    assert (code, step in first, "--ignore-installed" in first) == (0, True, first.startswith("pip"))
    assert make("install")[2] == ""


@pytest.mark.parametrize(("failing", "parts"), [("mypy", "lint-types"), ("pytest", "test-ray test-sim")])
def test_the_last_line_says_what_passed_or_failed(make, failing, parts):
    code, last_line, _ = make("test")
    assert (code, last_line.startswith("all passed"), parts in last_line) == (0, True, True)
    code, last_line, _ = make("test", failing)
    assert code
    assert f"FAILED: {parts};" in last_line


def test_ci_runs_all_that_is_not_slow_and_fails_with_any_part(make):
    code, _, calls = make("test-ci")
    assert (code, calls.count("pytest -n"), calls.count("ray and not slow\n")) == (0, 2, 2)
    assert all(make("test-ci", failing)[0] for failing in ("mypy", "--tidy", "-m ray", "-m not ray"))


def test_the_slow_tests_of_a_folder_run_on_both_fabrics(make, tmp_path):
    (tmp_path / "tests/cli").mkdir(parents=True)
    code, _, calls = make("test-slow FOLDERS=tests/cli")
    assert (code, calls.count("ray and slow tests/cli")) == (0, 2)
    assert all(make("test-slow FOLDERS=tests/cli", failing)[0] for failing in ("-m ray", "-m not ray"))
    assert "no such folder of tests: actors" in make("test-slow FOLDERS=actors")[1]


def test_the_first_packages_are_enough_for_the_first_answer(tmp_path):
    later = "ray zmq msgpack duckdb grafana_api requests cramjam google pint flask waitress pathspec h11 psutil"
    later += " markupsafe"
    script = f"import sys; sys.modules.update(dict.fromkeys({later.split()})); import splitbrain; splitbrain.main()"
    subprocess.run([sys.executable, "-c", script, "run", "raft-vs-dynamo", "--quiet"], cwd=tmp_path, check=True)
