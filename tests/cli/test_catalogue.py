"""A file of the catalogue is the same run, bit for bit, in two fresh processes with other hashes."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from support.command import SMALL, splitbrain, write
from support.plans.varied_files import ALL_FILES, VARIED_FILES
from support.real_servers import starts_real_servers

from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.define.spec.catalogue import CATALOG

ROOT = Path(__file__).parents[2]
PROGRAM = ROOT / "tests/support/plans/catalogue_digests.py"
FILES = [path for path in VARIED_FILES if not starts_real_servers(path)]
QUICK = [CATALOG / "leader-election.yaml", CATALOG / "raft-broken-quorum.yaml"]


def started(paths: list[Path], hash_seed: int) -> subprocess.Popen[str]:
    return subprocess.Popen(
        [sys.executable, str(PROGRAM), *map(str, paths)],
        env={**os.environ, "PYTHONHASHSEED": str(hash_seed), "PYTHONPATH": f"{ROOT}{os.pathsep}{ROOT / 'tests'}"},
        stdout=subprocess.PIPE,
        text=True,
    )


def printed(process: subprocess.Popen[str]) -> list[str]:
    out, _ = process.communicate()
    assert process.returncode == 0
    return out.splitlines()


def same_in_two_processes(paths: list[Path]) -> None:
    one, other = (started(paths, hash_seed) for hash_seed in (1, 2))
    found = printed(one)
    assert found == printed(other)
    assert {line.split()[0] for line in found} == {path.stem for path in paths}
    # The variants of a hunt may differ only in what it varies.
    digests = [line.split()[2] for line in found if not line.startswith("hunt-")]
    assert len(set(digests)) == len(digests), "and no two of them are the same run"


@pytest.mark.costly
def test_some_of_the_catalogue_in_two_processes() -> None:
    same_in_two_processes(QUICK)


@pytest.mark.slow
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_a_file_is_the_same_in_two_processes(path: Path) -> None:
    same_in_two_processes([path])


def systems_and_faults(path: Path) -> set[str | None]:
    plans = unfold(load_spec(path), fabric="sim")
    systems = {part.system.name for plan in plans for part in plan.parts}
    return systems | {step.fault for plan in plans for step in plan.chaos}


@pytest.mark.slow
def test_the_varied_files_have_each_system_and_fault_of_the_catalogue() -> None:
    found = {path: systems_and_faults(path) for path in ALL_FILES}
    assert set().union(*map(found.get, VARIED_FILES)) == set().union(*found.values())


@pytest.mark.slow
def test_an_experiment_that_comes_along_runs_by_its_name(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for command in (("run",), ("validate",), ("hunt", "--runs", "1")):
        name = "hunt-raft" if command[0] == "hunt" else "leader-election"
        assert splitbrain(command[0], name, *command[1:], store=tmp_path / "runs").code == 0
    near = splitbrain("run", "leader-electoin", store=tmp_path / "runs")
    assert (near.code, "leader-election" in near.err) == (2, True)


def test_a_file_here_comes_before_one_that_comes_along(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write(tmp_path, SMALL, "leader-election")
    said = splitbrain("run", "leader-election", "--json", store=tmp_path / "runs")
    assert said.document["runs"][0]["experiment"] == "small"


@pytest.mark.costly
@pytest.mark.parametrize(("hunt", "warns"), [("hunt: {calm: 100ms}", True), ("hunt: {sometimes: [ok >= 1]}", False)])
def test_a_plain_run_says_that_it_lacks_the_calm_of_a_hunt(tmp_path, hunt, warns):
    said = splitbrain("run", str(write(tmp_path, f"{SMALL}\n{hunt}\n")), store=tmp_path / "runs")
    assert (said.code, "only `splitbrain hunt` ends a run" in said.err) == (0, warns)


@pytest.mark.slow
def test_run_counts_many_passed_checks_and_show_names_them(tmp_path):
    checks = "linearizable, raft-safety, invariants, election-safety"
    text = "name: a\ncluster: {nodes: 3}\nsystem: raft\nworkload: register\nduration: 1s\n"
    file = write(tmp_path, f"{text}check: [{checks}]\n")
    assert "4 checks pass" in splitbrain("run", file, store=tmp_path / "runs").out
    shown = splitbrain("show", "@last", store=tmp_path / "runs").out
    assert all(name in shown for name in checks.split(", "))
