"""What pip installs, in a project of the user's that has packages with the names of our top folders."""

import fcntl
import os
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest
from support import moody
from support.toolchains import needs_stepper

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[2]
PROJECT = {
    "actors/__init__.py": "",
    "actors/limits.py": "LIMIT = 3",
    "experiments/notes.py": "NOTE = 'mine'",  # without __init__.py
    "cluster/__init__.py": "SIZE = 5",
    "systems/register.py": """
from splitbrain.nodes import Raft
from actors.limits import LIMIT

class Mine(Raft):
    limit = LIMIT
""",
    "mine.yaml": """
name: mine
cluster: {nodes: 3}
system: {use: systems/register.py:Mine}
workload: {register: {clients: 2, rate: 20/s}}
duration: 2s
check: [linearizable]
""",
    "tests/test_mine.py": """
import splitbrain
from actors.limits import LIMIT
from cluster import SIZE
from experiments.notes import NOTE

def test_both_are_there():
    assert (LIMIT, SIZE, NOTE) == (3, 5, "mine")
    runs = splitbrain.run("mine.yaml")
    assert runs.ok
    assert runs.runs[0].stored.origin.commit == splitbrain.load_run("@last").stored.origin.commit
""",
}


def build_in_checkout(command, **variables):
    """Builds share the checkout's `build` and `*.egg-info`, so pytest's workers take turns."""
    with (ROOT / "setup.py").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        subprocess.run(command, cwd=ROOT, env=os.environ | variables, check=True)


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    """A folder as pip fills it."""
    folder = tmp_path_factory.mktemp("installed")
    command = [sys.executable, "-m", "pip", "wheel", "--quiet", "--no-deps", "--wheel-dir", str(folder), str(ROOT)]
    build_in_checkout(command, CC="false")
    (wheel,) = folder.glob("*.whl")
    with zipfile.ZipFile(wheel) as archive:
        archive.extractall(folder / "site")
    return folder / "site"


@pytest.fixture
def project(tmp_path):
    """The user's project, in a git repository of its own."""
    for name, text in PROJECT.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    git = ["git", "-c", "user.name=u", "-c", "user.email=u@example.org"]
    for command in (["init", "--quiet"], ["add", "."], ["commit", "--quiet", "--message", "Mine"]):
        subprocess.run([*git, *command], cwd=tmp_path, check=True)
    return tmp_path


def python(*words, site, cwd):
    """Call Python where nothing but the installed package is on the path."""
    env = {"PYTHONPATH": str(site), "PATH": os.environ["PATH"], "HOME": str(cwd)}
    done = subprocess.run([sys.executable, *words], cwd=cwd, env=env, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_only_the_package_and_its_plugin_are_installed(installed):
    names = {path.name for path in installed.iterdir() if path.suffix != ".dist-info"}
    assert names - {"__pycache__"} == {"splitbrain", "pytest_splitbrain.py"}
    assert (installed / "splitbrain" / "py.typed").exists()


def test_a_project_with_packages_of_these_names_runs_its_own_and_ours(installed, project):
    assert "1 passed" in python("-m", "pytest", "-q", "-p", "no:cacheprovider", site=installed, cwd=project)
    python("-P", "-m", "splitbrain", "run", "mine.yaml", site=installed, cwd=project)  # as the command is started


def test_a_runs_origin_is_our_commit_and_not_the_projects(installed, project):
    commit = (installed / "splitbrain" / "commit.txt").read_text()
    head = ["git", "describe", "--always", "--dirty", "--abbrev=40", "--exclude=*"]
    assert commit == subprocess.run(head, cwd=ROOT, capture_output=True, text=True, check=True).stdout.strip()
    assert commit in python("-m", "splitbrain", "--version", site=installed, cwd=project)


def test_it_runs_from_anywhere(installed, tmp_path):
    python("-m", "splitbrain", "run", "leader-election", site=installed, cwd=tmp_path)
    python("-m", "splitbrain", "bench", "--help", site=installed, cwd=tmp_path)
    python("-m", "splitbrain", "new", "mine", "--program", "go", site=installed, cwd=tmp_path)


@needs_stepper
@pytest.mark.slow
def test_the_source_distribution_builds_a_stepper_that_gives_the_same_run(tmp_path):
    build = "import sys, setuptools.build_meta as backend; backend.build_sdist(sys.argv[1])"
    build_in_checkout([sys.executable, "-c", build, tmp_path])
    with tarfile.open(next(tmp_path.glob("*.tar.gz"))) as archive:
        archive.extractall(tmp_path / "source")
    (setup,) = tmp_path.glob("source/*/setup.py")
    pip = [sys.executable, "-m", "pip", "install", "--quiet", "--no-deps", "--target", tmp_path / "site"]
    subprocess.run([*pip, setup.parent], check=True)
    printed = python("-m", "splitbrain", "run", moody.write(tmp_path), "--json", site=tmp_path / "site", cwd=tmp_path)
    assert os.access(tmp_path / "site/splitbrain/cluster/processes/lockstep", os.X_OK)
    assert (tmp_path / "site/splitbrain/cluster/processes/preload").is_file()
    assert moody.run(tmp_path / "own").stored.summary.digest in printed


def test_the_wheel_has_the_go_example(installed):
    module = installed / "splitbrain/experiments/catalog/raft_store"
    assert {path.name for path in module.iterdir()} == {"main.go", "store.go", "go.mod", "go.sum"}


def test_the_wheel_has_the_pytest_plugin(installed):
    (entry_points,) = installed.glob("*.dist-info/entry_points.txt")
    assert "[pytest11]\npytest_splitbrain = pytest_splitbrain" in entry_points.read_text()
    assert (installed / "pytest_splitbrain.py").is_file()
