"""Unfinished work of another release starts anew. A release made the store from the two files in this folder."""

import shutil
from pathlib import Path

import pytest
from support.command import splitbrain
from support.interrupted import as_if_never_run
from support.releases import RELEASED

from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.results.opening import find_runs, open_run
from splitbrain.experiments.results.store import inputs

HERE = Path(__file__).parent
PINNED, UNPINNED = HERE / "pinned.yaml", HERE / "unpinned.yaml"
HUNT = ("hunt", "--orders", 0, "--jobs", 1, "--json", "--resume")
SWEEP = ("sweep", "--over", "cluster.nodes=3", "--json")
BROKEN = (PINNED, "--variant", "raft", "--mutant", "commit-without-majority", "--until-found", "--shrink", 0)
NOT_REUSED = "is not reused: another release of splitbrain began it"


@pytest.fixture
def store(tmp_path):
    return shutil.copytree(RELEASED / "ec6ae12" / "unfinished", tmp_path / "runs")


@pytest.fixture
def upgrade(monkeypatch):
    """A function after which this is another version, with the same revision."""

    def to_next_version():
        monkeypatch.setattr(inputs, "versions", lambda: {"splitbrain": "99"})
        monkeypatch.setattr("splitbrain.experiments.tools.search.counterexample.finding.own_version", lambda: "99")

    return to_next_version


def runs_of(file, store):
    return [open_run(folder) for folder in sorted(store.glob(f"2*-{file.stem}-*"))]


def results_in(store):
    """The bytes of each file of the runs, the findings and the sweeps."""
    files = (*store.glob("2*/*"), *store.glob("found/**/*.yaml"), *store.glob("s*.yaml"))
    return {file: file.read_bytes() for file in files if file.is_file()}


def test_a_hunt_of_another_revision_starts_anew_and_keeps_its_finding(store):
    before = results_in(store)
    said = splitbrain(*HUNT, *BROKEN, store=store)
    assert "a new one begins" in said.err
    assert said.document["found"]
    assert before.items() < results_in(store).items()


def test_a_hunt_of_another_release_starts_anew_and_keeps_its_finding(tmp_path, upgrade):
    splitbrain(*HUNT, *BROKEN, store=tmp_path)
    before = results_in(tmp_path)
    upgrade()
    assert f"the saved hunt {NOT_REUSED}" in splitbrain(*HUNT, *BROKEN, store=tmp_path).err
    assert before.items() < results_in(tmp_path).items()


def test_a_hunt_resumes_with_another_description(tmp_path):
    splitbrain(*HUNT, UNPINNED, "--runs", 2, store=tmp_path)
    (file := tmp_path / "described.yaml").write_text(UNPINNED.read_text() + "description: Reworded.\n")
    assert splitbrain(*HUNT, file, "--runs", 1, store=tmp_path).document["runs"] == 2


@pytest.mark.costly
@pytest.mark.parametrize("file", [PINNED, UNPINNED], ids=["pinned", "unpinned"])
@pytest.mark.parametrize("is_finished", [False, True])
def test_a_sweep_of_another_revision_starts_anew(store, file, is_finished):
    old, last = runs_of(file, store)
    if not is_finished:
        as_if_never_run(last.path)
    before = results_in(store)
    said = splitbrain(*SWEEP, file, store=store)
    assert said.code == 0
    assert (f"sweep {old.origin.group} {NOT_REUSED}" in said.err) == (not is_finished)
    assert [run.plan.revision for run in find_runs(store, "@last-group")] == [REVISION] * 2
    assert before.items() < results_in(store).items()


@pytest.mark.costly
@pytest.mark.parametrize(
    "command", [SWEEP, ("run", "--set", "scenarios=common", "--scenario", "own")], ids=["sweep", "scenarios"]
)
def test_a_group_of_another_release_starts_anew(tmp_path, upgrade, command):
    words = (*command, UNPINNED, "--repeat", 2, "--variant", "raft", "--jobs", 1)
    splitbrain(*words, store=tmp_path)
    first, *_, last = runs_of(UNPINNED, tmp_path)
    as_if_never_run(last.path)
    before = results_in(tmp_path)
    upgrade()
    assert splitbrain(*words, store=tmp_path).err.count(NOT_REUSED) == 1
    assert find_runs(tmp_path, "@last-group")[0].origin.group != first.origin.group
    assert before.items() < results_in(tmp_path).items()
