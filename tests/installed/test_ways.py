"""After each way of installing, both fabrics, a program and a real server run, or are refused with the remedy."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from support import as_nobody
from support.installations import PYTHON, Installation, conda_python, copy_of_checkout, pip, venv
from support.requirements import skip_without
from support.search import sized
from support.seccomp import refusing

pytestmark = [
    pytest.mark.slow,
    pytest.mark.timeout(3600),
    skip_without("hosts", "real-servers", "fixed-addresses", "cc"),
]

FEATURES = ("ray", "virtual-time", "fixed-addresses", "real-servers")
RAFT = """
name: raft
cluster: {nodes: 3}
system: {raft: {election_timeout: 1s..2s}}
workload: {register: {clients: 2, rate: 20/s, timeout: 3s}}
duration: 6s
check: [linearizable]
"""


def problems_of(user, *before):
    """Run everything, with these words before the command. Returns the problems on which runs and `doctor` agree."""
    (user.folder / "raft.yaml").write_text(RAFT)
    with user.isolated() as machine:

        def answer(line, code=0):
            return json.loads(machine.run(*before, "splitbrain", *line.split(), "--json", code=code))

        features = answer("doctor")["features"]
        problems = {name: problem for name in FEATURES for problem in features[name]["problems"]}
        assert answer("run raft.yaml")["ok"]
        assert answer("run raft.yaml --fabric ray")["ok"]

        answer("new node --program python")
        (run,) = answer("run node.yaml --set duration=2s --set chaos=[] --set expect=[]")["runs"]
        assert (run["digest"] is None) == ("virtual-time" in problems)
        assert problems.get("fixed-addresses", "") in " ".join(run.get("notes", ()))

        answer("new server --server")
        if "real-servers" in problems:
            assert problems["real-servers"] in answer("run server.yaml", code=3)["error"]
        else:
            assert answer("run server.yaml --set expect=[]")["ok"]
    return problems


def test_conda_forge(built_wheel, tmp_path):
    programs = Path(conda_python(PYTHON, tmp_path)).parent
    pip(programs, "install", "--no-compile", built_wheel)
    assert problems_of(Installation(programs, tmp_path)) == {}


@pytest.mark.parametrize("folder", sized(["."], search=[".", "subfolder"]))
def test_uv_run(folder, uv, built_wheel, tmp_path):
    """The project names splitbrain by a relative path, so a copy of the project could not be installed."""
    project, wheel = tmp_path / "project", Path(shutil.copy(built_wheel, tmp_path))
    python = ["--python", sys.executable]
    subprocess.run([uv, "init", "--quiet", "--bare", *python, project], check=True)
    subprocess.run([uv, "add", "--quiet", *python, f"../{wheel.name}"], cwd=project, check=True)
    (project / folder).mkdir(exist_ok=True)
    user = Installation(uv.parent, project / folder)
    assert problems_of(user, "env", f"UV_CACHE_DIR={tmp_path}/cache", "uv", "run") == {}


@pytest.mark.search  # one more way to install the same wheel
def test_uv_tool_install(uv, built_wheel, tmp_path):
    folders = {"UV_TOOL_DIR": str(tmp_path / "tools"), "UV_TOOL_BIN_DIR": str(tmp_path / "bin")}
    install = [uv, "tool", "install", "--quiet", "--python", sys.executable, built_wheel]
    subprocess.run(install, env=os.environ | folders, check=True)
    assert problems_of(Installation(tmp_path / "bin", tmp_path)) == {}


def test_without_a_compiler(tmp_path, monkeypatch):
    monkeypatch.setenv("CC", str(tmp_path / "missing"))
    programs = venv(sys.executable, tmp_path / "venv", copy_of_checkout(tmp_path))
    problems = problems_of(Installation(programs, tmp_path), "env", f"CC={tmp_path}/missing")
    assert list(problems) == ["virtual-time", "fixed-addresses"]
    assert all("GCC" in problem for problem in problems.values())


def test_without_root(programs, tmp_path):
    os.chown(tmp_path, as_nobody.NOBODY, as_nobody.NOBODY)
    needed = f"{tmp_path}:{programs.parent}:{(programs / 'python').resolve().parents[1]}"
    as_user = ["unshare", "--mount", sys.executable, "-I", as_nobody.__file__, needed, shutil.which("env")]
    assert problems_of(Installation(programs, tmp_path), *as_user) == {}
    assert (tmp_path / "runs").stat().st_uid == as_nobody.NOBODY


def test_under_the_seccomp_profile_of_docker(programs, tmp_path):
    problems = problems_of(Installation(programs, tmp_path), *refusing("docker"))
    assert list(problems) == ["fixed-addresses", "real-servers"]
    assert all("--security-opt seccomp=unconfined" in problem for problem in problems.values())
