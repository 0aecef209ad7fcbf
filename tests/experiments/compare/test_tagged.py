"""As a side of a comparison, a tag means its newest runs."""

from shutil import rmtree

import pytest

import splitbrain
from splitbrain.experiments.compare.sides.named import lost_among, sides_named
from splitbrain.experiments.results.store.marks import tag

DISK = {"name": "disk", "system": "raft", "workload": {"register": {"rate": "30/s"}}, "duration": "1s"}


@pytest.fixture
def run(tmp_path):
    def run(fsync, tags=("main",), **keys):
        runs = splitbrain.run(DISK | {"cluster": {"nodes": 1, "fsync": fsync}} | keys, store=tmp_path).runs
        for one in runs:
            tag(one.stored.path, add=tags)
        return {one.stored.path for one in runs}

    return run


def sides(store, *names, group_by=None, baseline=None):
    return [{run.path for run in runs} for _, runs in sides_named(store, names, group_by=group_by, baseline=baseline)]


@pytest.mark.slow
def test_a_moved_baseline_is_its_newest_group_and_the_screen_says_so(run, tmp_path):
    _, new, candidate = run("8ms", repeat=3), run("1ms", repeat=2), run("2ms", tags=(), repeat=2)
    assert sides(tmp_path, "main", "@last-group") == sides(tmp_path, "@last-group", baseline="main") == [new, candidate]
    screen = " ".join(splitbrain.compare("main", "@last-group", store=tmp_path).text().split())
    assert "3 older runs from before a change of cluster.fsync" in screen


def test_older_runs_with_the_same_settings_add_their_seeds(run, tmp_path):
    _, second, again = run("1ms", seed=1), run("1ms", seed=2), run("1ms", seed=1)
    assert sides(tmp_path, "main") == [second | again]


def test_each_variant_and_experiment_has_its_own_newest_runs(run, tmp_path):
    run("8ms", variants={"a": {}})
    kept = run("8ms", variants={"b": {}}) | run("1ms", variants={"a": {}}) | run("2ms", name="c", variants={"a": {}})
    assert sides(tmp_path, "main", "@last")[0] == set.union(*sides(tmp_path, "main")) == kept


def test_a_tag_can_be_split_by_the_setting_that_changed(run, tmp_path):
    assert [run("8ms"), run("1ms")] == sides(tmp_path, "main", group_by="cluster.fsync")


@pytest.mark.costly
def test_changed_code_supersedes_other_seeds_too(run, tmp_path):
    for seed in (1, 2):
        (code := tmp_path / f"own{seed}" / "own.py").parent.mkdir()
        code.write_text(f"from splitbrain.nodes import Raft\nclass Own(Raft):\n    edit = {seed}\n")
        new = run("1ms", seed=seed, system={"use": f"{code}:Own"})
    assert sides(tmp_path, "main") == [new]


@pytest.mark.costly
def test_a_missing_run_is_not_lost_once_its_group_is_superseded(run, tmp_path):
    def lost():
        return lost_among(tmp_path, ["main"], sides_named(tmp_path, ["main"], group_by=None, baseline=None))

    rmtree(run("8ms", repeat=3).pop())
    assert lost()
    run("1ms")
    assert not lost()
