"""A program written against a release keeps working: its import paths, names and parameters are still there."""

import subprocess
import sys
from pathlib import Path

import pytest

from splitbrain.experiments.measure.metrics.standbys import Database
from splitbrain.experiments.views.reference.api import MODULES

HERE = Path(__file__).parent
NAMES = sorted(HERE.glob("*/names.txt"))
WITHDRAWN = {line.split()[0] for line in (HERE / "withdrawn.txt").read_text().splitlines() if line[0] != "#"}
ADVICE = "keep them, or say in splitbrain/moved_names.py where they went"


@pytest.fixture(scope="module")
def missed(tmp_path_factory):
    """Pairs of a release and a name. In a process of its own: here the folders of the tests have the old names."""
    command, folder = [sys.executable, HERE / "missing.py", *NAMES], tmp_path_factory.mktemp("empty")
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=True)
    return [line.split()[:2] for line in done.stdout.splitlines()]


@pytest.mark.parametrize("release", [path.parent.name for path in NAMES])
def test_what_a_release_offered_is_there(release, missed):
    withdrawn = WITHDRAWN if release == "8c98307" else set()
    assert {name for of, name in missed if of == release} == withdrawn, ADVICE


@pytest.mark.long
def test_the_list_for_a_later_release_has_the_public_names_and_no_others(tmp_path):
    listed = subprocess.run([sys.executable, HERE / "names.py"], capture_output=True, text=True, check=True).stdout
    assert [line for line in listed.splitlines() if line[0] != " "] == list(MODULES)
    assert {"    Node.send(to, message)", "    Verdict.valid", "    DurationNs"} <= set(listed.splitlines())
    assert "Actor.quick" not in listed
    (tmp_path / "names.txt").write_text(listed + "    Gone\n")
    command = [sys.executable, HERE / "missing.py", tmp_path / "names.txt"]
    missing = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    assert missing.split()[1:] == [f"{MODULES[-1]}:Gone"]


def test_each_module_of_a_moved_package_is_the_same_object_under_its_old_path(tmp_path):
    code = """
from importlib import import_module
from pkgutil import walk_packages
from splitbrain.moved_names import MOVED, REUSED

for old, now in MOVED.items():
    module = import_module(f"splitbrain.{now}")
    assert import_module(f"splitbrain.{old}") is module, old
    for inner in walk_packages(vars(module).get("__path__", []), f"splitbrain.{now}."):
        old_inner = inner.name.replace(f"splitbrain.{now}", old, 1)
        if old_inner not in MOVED and not inner.name.endswith(".fork_client"):  # which is a script
            assert import_module(f"splitbrain.{old_inner}") is import_module(inner.name), old_inner
for old, now in REUSED.items():
    assert import_module(old).__name__ == f"splitbrain.{now}", old
"""
    subprocess.run([sys.executable, "-c", code], cwd=tmp_path, check=True)


def test_the_old_path_of_a_package_gives_its_files_and_runs_its_modules(tmp_path):
    code = """
import pkgutil, runpy, splitbrain
assert b"echo" in pkgutil.get_data("splitbrain.experiments.examples", "programs/echo.py")
assert runpy.run_module("splitbrain.experiments.spec.catalogue")["CATALOG"].is_dir()
"""
    subprocess.run([sys.executable, "-c", code], cwd=tmp_path, check=True)


def test_an_old_name_in_a_class_follows_the_current_one():
    class Emptied(Database):
        events = ()

    assert Database((0,), ["promoted"]).told == ["promoted"]
    assert Emptied((0,), ["promoted"]).told == ()


def test_star_imports_and_attributes_of_packages_have_the_old_names():
    code = """
import splitbrain.experiments.compare
assert splitbrain.experiments.compare.whole
from splitbrain.actors import clocks
assert clocks.__name__ == "splitbrain.actors.clocks"
from splitbrain.experiments.hunt.search import *
assert Quarry is HuntTarget
from splitbrain.experiments.store import *
assert seal
from splitbrain.actors.protocols.raft.messages import *
assert Committed and AppendEntries
"""
    subprocess.run([sys.executable, "-c", code], check=True)


def test_a_package_with_lazy_names_has_its_renamed_and_retired_ones():
    from splitbrain.experiments.results import store

    assert store.seal is store.finalise
    assert store.runs is store.folder.runs
