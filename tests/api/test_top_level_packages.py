"""The top folders of a checkout can be imported only below `splitbrain`, and their names are free for users."""

import subprocess
import sys

import pytest
from support.command import ROOT

PACKAGES = ("actors", "cluster", "chaos", "experiments", "benchmarks")
MUTANT = """
from actors.limits import LIMIT
from splitbrain.nodes import Raft

class Mine(Raft):
    limit = LIMIT
"""
EXPERIMENT = "{name: t, cluster: {nodes: 1}, system: {use: mine.py:Mine}, workload: register, duration: 1s}"


def python(*words, folder):
    """Run Python with the checkout on its import path."""
    env = {"PYTHONPATH": str(ROOT)}
    return subprocess.run([sys.executable, *words], cwd=folder, env=env, capture_output=True, text=True, check=False)


def write_packages(folder, has_init):
    for package in PACKAGES:
        (folder / package).mkdir()
        if has_init:
            (folder / package / "__init__.py").touch()
        (folder / package / "limits.py").write_text("LIMIT = 3")


@pytest.mark.parametrize("package", PACKAGES)
def test_a_top_folder_of_the_checkout_is_no_package(package, tmp_path):
    done = python("-c", f"import splitbrain, {package}.anything", folder=tmp_path)
    assert done.stderr.splitlines()[-1] == f"ModuleNotFoundError: No module named '{package}'"


@pytest.mark.parametrize("has_init", [True, False])
def test_a_program_imports_its_own_packages_with_these_names(has_init, tmp_path):
    write_packages(tmp_path, has_init)
    imports = "".join(f"import splitbrain.{package}, {package}.limits\n" for package in PACKAGES)
    done = python("-c", imports, folder=tmp_path)
    assert done.returncode == 0, done.stderr


@pytest.mark.slow
@pytest.mark.parametrize("has_init", [True, False])
def test_a_system_imports_such_a_package_from_beside_its_file(has_init, tmp_path):
    (project := tmp_path / "project").mkdir()
    write_packages(project, has_init)
    (project / "mine.py").write_text(MUTANT)
    (project / "mine.yaml").write_text(EXPERIMENT)
    done = python("-m", "splitbrain", "run", "project/mine.yaml", "--twice", folder=tmp_path)
    assert done.returncode == 0, done.stderr
