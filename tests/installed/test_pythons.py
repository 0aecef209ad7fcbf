"""Which Python make chooses, and what an unsupported Python or platform gets."""

import os
import re
import shutil
import subprocess
import sys

import pytest
from packaging.requirements import Requirement
from packaging.specifiers import SpecifierSet
from packaging.utils import canonicalize_name
from support.installations import PYTHON, REQUIRED_TO_BUILD, ROOT, SETUP, copy_of_checkout, venv
from support.requirements import require
from support.search import sized

from splitbrain.experiments.cli.new_tests import WORKFLOW

pytestmark = pytest.mark.costly

REASON = f"needs Python {PYTHON}, the latest for which Ray has a build"
REMEDY = f"uv python install {PYTHON}"
TOO_OLD, TOO_NEW = f"3.{int(PYTHON[2:]) - 1}", f"3.{int(PYTHON[2:]) + 1}"
ONLY_FOR_REAL_SERVERS = {
    *(f"cluster/processes/{name}.py" for name in ("channel", "device", "postgres_supervisor")),
    *(f"cluster/processes/{name}.py" for name in ("outside_writes", "sync_tracker", "disk/blocks", "disk/identity")),
    *(f"cluster/processes/virtual/{name}.py" for name in ("one_core", "search_paths")),
}


def output(*command, **options):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options).stdout


@pytest.fixture
def make(tmp_path):
    """Calls make in a folder with the files that it reads."""
    require("make")
    for name in ("Makefile", "setup.cfg", "setup.py", "pyproject.toml", "constraints.txt"):
        shutil.copy(ROOT / name, tmp_path)
    for name in ("actors", "cluster", "experiments"):
        (tmp_path / name).symlink_to(ROOT / name)
    return lambda *words: output("make", *words, cwd=tmp_path, env={"PATH": os.environ["PATH"]})


def imitation(version, path):
    """A program that runs the code after `-c` as a Python of this version would."""
    change = f"import sys; sys.version_info = {version.replace('.', ',')}; sys._base_executable = '{path}'"
    path.write_text(f'#!/bin/sh\nexec "{sys.executable}" -ISc "{change}; $2"\n')
    path.chmod(0o755)
    return path


def test_the_metadata_and_the_manual_name_the_same_version():
    allowed = SpecifierSet(SETUP["options"]["python_requires"])
    assert list(allowed.filter([TOO_OLD, PYTHON, TOO_NEW])) == [PYTHON]
    assert (ROOT / ".python-version").read_text().strip() == SETUP["mypy"]["python_version"] == PYTHON
    assert all(f"Python {PYTHON}" in (ROOT / page).read_text() for page in ("README.md", "docs/start/install.md"))
    assert f'python-version: "{PYTHON}"' in WORKFLOW


def test_each_lower_bound_is_the_tested_version():
    pins = [line.split("==") for line in (ROOT / "constraints.txt").read_text().splitlines() if "==" in line]
    tested = {canonicalize_name(name): version for name, version in pins}
    listed = SETUP["options"]["install_requires"] + "".join(SETUP["options.extras_require"].values())
    for requirement in map(Requirement, [*listed.strip().splitlines(), *REQUIRED_TO_BUILD]):
        bounds = [part.version for part in requirement.specifier if part.operator == ">="]
        assert bounds == [tested[canonicalize_name(requirement.name)]], requirement


@pytest.mark.parametrize("version", [TOO_OLD, TOO_NEW])
@pytest.mark.parametrize("variable", ["PYTHON", "CANDIDATES"])
def test_make_refuses_in_one_line(version, variable, make, tmp_path):
    (line,) = make("install", f"{variable}={imitation(version, tmp_path / 'python')}").splitlines()
    assert REASON in line
    assert REMEDY in line
    assert not (tmp_path / ".venv").exists()


def test_make_passes_over_an_unsupported_python(make, tmp_path):
    wrong, right = imitation(TOO_NEW, tmp_path / "wrong"), imitation(PYTHON, tmp_path / "right")
    assert f'"{right}" -m venv --clear' in make("--dry-run", "install", f"CANDIDATES=missing {wrong} {right}")


def test_the_venv_is_made_again_only_for_another_python(make, tmp_path):
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", tmp_path / ".venv"], check=True)
    make("--touch", "setup")
    other = imitation(PYTHON, tmp_path / "other python")
    for same in ("CANDIDATES=missing", f"PYTHON={sys.executable}", "PYTHON=.venv/bin/python"):
        assert "Nothing to be done" in make("--dry-run", "setup", same)
    assert re.search("venv --clear.*--editable.*--requirement", make("--dry-run", "setup", f"PYTHON={other}"), re.S)


@pytest.mark.slow
@pytest.mark.parametrize("version", sized([TOO_NEW], search=[TOO_OLD, TOO_NEW]))
def test_pip_and_uv_name_the_supported_versions(version, python_for, uv, tmp_path):
    python, source = venv(python_for(version), tmp_path / "venv", "pip") / "python", copy_of_checkout(tmp_path)
    for command in ([python, "-m", "pip", "install"], [uv, "pip", "install", "--python", python]):
        said = " ".join(output(*command, source).split())
        assert REASON in said
        assert REMEDY in said


@pytest.mark.slow
def test_only_real_servers_use_what_macos_lacks(tmp_path):
    said = output(sys.executable, "-m", "mypy", "--platform", "darwin", "--cache-dir", tmp_path, cwd=ROOT)
    assert set(re.findall(r"^(?:splitbrain/)?(\S+):\d+: error", said, re.M)) == ONLY_FOR_REAL_SERVERS, said
