"""Hunts and sweeps resume after an upgrade. The releases made the stores in this folder, with `save.sh`."""

import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from support.command import ROOT, splitbrain
from support.interrupted import as_if_never_run

from splitbrain.experiments.define.defaults import CURRENT
from splitbrain.experiments.results.store import find_runs, runs
from splitbrain.experiments.run.sweep import axis_of, plan_sweep
from splitbrain.experiments.tools.search.hunt import saved_progress
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, drawn_for

HERE = Path(__file__).parent
DEFAULTS = {"4e8ac39": 2, "7b718d8": 3, "8cb6d9d": 4, "90b72ae": 5, "ef2f991": 6, "49eeb5e": 7, "ec6ae12": 8}
FILES = PINNED, UNPINNED = HERE / "pinned.yaml", HERE / "unpinned.yaml"
HUNT = ("hunt", "--orders", 0, "--jobs", 1, "--json", "--resume")
SWEEP = ("sweep", "--over", "cluster.nodes=3", "--json")
BROKEN = (PINNED, "--variant", "raft", "--mutant", "commit-without-majority", "--until-found", "--shrink", 0)
each_file = pytest.mark.parametrize("file", FILES, ids=["pinned", "unpinned"])


@pytest.fixture(params=DEFAULTS)
def store(request, tmp_path):
    return shutil.copytree(HERE / request.param, tmp_path / request.param)


def runs_of(file, store):
    return [run for run in runs(store) if run.plan.experiment == file.stem]


@each_file
def test_a_hunt_continues_with_the_defaults_that_it_began_with(store, file):
    assert [splitbrain(*HUNT, file, "--runs", most, store=store).document["runs"] for most in (1, 3, 1)] == [2, 3, 3]
    target, _ = saved_progress.find(store, HuntTarget(swarm_of(file)), 0)
    assert drawn_for(target, 3).get("defaults", CURRENT) == (2 if file == PINNED else DEFAULTS[store.name])


def test_a_finding_keeps_its_file_and_is_tried_again_without_one(store):
    (file,) = store.glob("found/*.yaml")
    saved = file.read_text()
    for _ in range(2):
        (finding,) = splitbrain(*HUNT, *BROKEN, store=store).document["found"]
        assert (Path(finding["file"]).name, file.read_text()) == (file.name, saved)
    file.unlink()
    (finding,) = splitbrain(*HUNT, *BROKEN, store=store).document["found"]
    assert splitbrain("run", finding["file"], store=store).code == 1


def test_a_hunt_of_a_built_in_experiment_resumes_though_it_was_reworded(store):
    assert splitbrain(*HUNT, "hunt-bully", "--runs", 1, store=store).document["runs"] == 2


def test_a_hunt_resumes_with_another_description(tmp_path):
    splitbrain(*HUNT, PINNED, "--runs", 2, store=tmp_path)
    (file := tmp_path / "described.yaml").write_text(PINNED.read_text() + "description: Reworded.\n")
    assert splitbrain(*HUNT, file, "--runs", 1, store=tmp_path).document["runs"] == 2


def test_the_name_of_saved_progress_never_changes():
    assert saved_progress.path_of(Path(), HuntTarget(swarm_of(PINNED)), 0).name == "pinned-483cec3f745b.json"


@each_file
def test_a_sweep_runs_only_what_is_missing(store, file):
    kept, removed = runs_of(file, store)
    as_if_never_run(removed.path)
    said = splitbrain(*SWEEP, file, store=store)
    assert (said.code, said.document["sweep"]) == (0, kept.origin.group)
    assert [run.plan.revision for run in runs_of(file, store)] == [kept.plan.revision] * 2
    assert "its inputs can't be checked" in said.err
    assert ("keeps defaults" in said.err) == (file == UNPINNED and kept.plan.revision < CURRENT)


@each_file
def test_a_finished_sweep_runs_again_as_in_an_empty_store(store, file):
    old = runs_of(file, store)
    said = splitbrain(*SWEEP, file, store=store)
    assert (said.code, "reused" in said.err) == (0, False)
    assert [run.plan.revision for run in find_runs(store, "@last-group")] == [2 if file == PINNED else CURRENT] * 2
    assert [run.path for run in find_runs(store, old[0].origin.group)] == [run.path for run in old]


def test_a_sweep_resumes_with_another_description(store, tmp_path):
    as_if_never_run(runs_of(PINNED, store)[-1].path)
    (file := tmp_path / "described.yaml").write_text(PINNED.read_text() + "description: Reworded.\n")
    assert splitbrain(*SWEEP, file, store=store).document["sweep"] == runs_of(PINNED, store)[0].origin.group
    assert len(runs_of(PINNED, store)) == 2


@pytest.mark.parametrize(
    ("old", "new"), [("defaults: 2\n", ""), ("10/s", "11/s"), ("system: raft", "system: {raft: {first_leader: n2}}")]
)
def test_a_changed_file_begins_again(store, old, new, tmp_path):
    (file := tmp_path / "changed.yaml").write_text(PINNED.read_text().replace(old, new))
    assert saved_progress.find(store, HuntTarget(swarm_of(file)), 0) is None
    sweep = plan_sweep(file, [axis_of("cluster.nodes=3")], sets={}, fabric="sim", store=store)
    assert not (store / f"{sweep.name}.yaml").exists()


GROWING = (
    "actors.protocols.raft.settings:RaftKeywordSettings",
    "actors.protocols.dynamo.settings:DynamoSettings",
    "experiments.measure.workloads.sets:Sets",
    "chaos.faults.partition:Partition",
)


def make_later_version(folder):
    """This version with the next defaults. Each class of GROWING gets a new behaviour, and an optional setting."""
    package = shutil.copytree(
        ROOT / "splitbrain", folder / "splitbrain", ignore=shutil.ignore_patterns("*.c", "*.pyc.*")
    )
    (folder / "splitbrain-99.dist-info").mkdir()
    rows = "".join(f"Change({CURRENT + 1}, '{name}.is_later', False, ''), " for name in GROWING)
    edits = [("experiments.define.defaults", "\nCURRENT =", f"\nCHANGES += ({rows})\nCURRENT =")]
    for module, name in (each.split(":") for each in GROWING):
        edits.append((module, rf'(?s)(class {name}\(.*?"""\n)', r"\1    is_later: bool = True\n    later: int = 0\n"))
    for module, old, new in edits:
        file = package / f"{module.replace('.', '/')}.py"
        text, count = re.subn(old, new, file.read_text(), count=1)
        assert count, f"{module} no longer has {old}"
        file.write_text(text)


@pytest.mark.long
@pytest.mark.parametrize("saved_by", ["this version", *DEFAULTS])
def test_the_next_version_resumes_too(saved_by, tmp_path):
    def later(*words):
        command = [sys.executable, "-m", "splitbrain", *map(str, words), "--store", store]
        env = {"PYTHONPATH": str(tmp_path)}
        return json.loads(subprocess.run(command, cwd=tmp_path, env=env, stdout=subprocess.PIPE, check=True).stdout)

    make_later_version(tmp_path)
    store = tmp_path / "store"
    if saved_by in DEFAULTS:
        shutil.copytree(HERE / saved_by, store)
    for file in FILES:
        if saved_by not in DEFAULTS:
            splitbrain(*HUNT, file, "--runs", 2, store=store)
            splitbrain(*SWEEP, file, store=store)
        before = runs_of(file, store)
        as_if_never_run(before[-1].path)
        assert later(*HUNT, file, "--runs", 1)["runs"] == 2
        assert later(*SWEEP, file)["sweep"] == before[0].origin.group
        assert len(list(store.glob(f"2*-{file.stem}-*"))) == 2
    assert later(*SWEEP, UNPINNED, "--set", f"defaults={CURRENT + 1}")["sweep"] != before[0].origin.group
