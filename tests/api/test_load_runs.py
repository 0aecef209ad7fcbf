"""The law of `load_runs`: stored runs give what they gave when they were new, and execute nothing."""

import json
import shutil
import subprocess
import sys

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from support.command import ROOT, write
from support.command import splitbrain as called
from support.stores.damage import without_checksums

import splitbrain
from splitbrain import StoreError, load_run, load_runs

pytestmark = pytest.mark.costly

SMALL = {
    "name": "small",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"rate": "20/s"}},
    "duration": "1s",
}
VARIANTS = {"slow": {"cluster.fsync": "20ms"}, "fast": {}}
UNMET = {"variants": VARIANTS, "expect": ["slow.latency_p50_ms < fast.latency_p50_ms"]}
SCENARIOS = {"scenarios": {"calm": [], "down": [{"at": "500ms", "crash": {"nodes": "n1"}, "for": "200ms"}]}}
USE_EVERYTHING = """
import pathlib, splitbrain
result = splitbrain.load_runs("@last-group")
for target in (result, *result.runs):
    repr(target)
    for name in set(dir(target)) - set(dir(tuple)):
        if not name.startswith("_"):
            member = getattr(target, name)
            repr(member() if callable(member) else member)
list(result.runs[0].recording().events)
splitbrain.compare(*result.runs)._repr_html_()
assert not pathlib.Path("mark").exists()
splitbrain.load_run("@last", trust=True).check()
assert pathlib.Path("mark").exists()
"""


def content(result):
    tables = [(table.columns, table.fetchall()) for table in (result.history(), result.events(), result.seconds())]
    harms = [run.harms for run in result.runs]
    judged = result.ok, result.expect, result.claims
    return judged, result.metrics(), result.verdicts(), result.scenarios(), harms, tables


@settings(max_examples=3, deadline=None)
@given(
    designs=st.sampled_from([{}, UNMET, {"matrix": {"cluster.nodes": [3, 1]}}]),
    faults=st.sampled_from([{}, SCENARIOS]),
    seed=st.integers(0, 1000),
    repeat=st.integers(1, 2),
)
@example(designs=UNMET, faults=SCENARIOS, seed=1, repeat=2)
def test_every_name_gives_the_fresh_result(tmp_path_factory, designs, faults, seed, repeat):
    store = tmp_path_factory.mktemp("runs")
    fresh = splitbrain.run(SMALL | designs | faults, seed=seed, repeat=repeat, store=store, jobs=1)
    stored = load_runs("small", store=store)
    assert (stored.group, content(stored)) == (fresh.group, content(fresh))
    called("tag", fresh.group, "main", store=store)
    splitbrain.run(SMALL, store=store)
    for name in (fresh.group, fresh.group[:-1], "small~1", "@last-group~1"):
        assert load_runs(name, store=store) == stored
    assert load_runs("main", store=store) == stored._replace(group="main")


def test_a_run_is_not_judged_by_its_group(tmp_path):
    fresh = splitbrain.run(SMALL | UNMET, store=tmp_path, jobs=1)
    assert not fresh.ok
    last = fresh.runs[-1].stored
    for name in ("@last", last.path, last.origin.run):
        result = load_runs(name, store=tmp_path)
        assert (result.ok, result.group, result.metrics()) == (True, last.origin.run, fresh.metrics()[-1:])


def test_a_group_that_lacks_a_run_is_not_ok(tmp_path):
    fresh = splitbrain.run(SMALL, repeat=2, store=tmp_path, jobs=1)
    shutil.rmtree(fresh.runs[0].stored.path)
    assert (fresh.ok, load_runs("small", store=tmp_path).ok) == (True, False)


def test_a_resumed_sweep_has_each_run_once(tmp_path):
    store = tmp_path / "runs"
    sweep = "sweep", write(tmp_path, json.dumps(SMALL)), "--over", "cluster.fsync=1ms,2ms", "--jobs", "1"
    called(*sweep, store=store)
    whole = load_runs("@last-group", store=store)
    (without_checksums(whole.runs[0].stored.path) / "summary.json").unlink()
    (store / ".groups" / f"{whole.group}.finished").unlink()
    assert not load_runs(whole.group, store=store).ok
    called(*sweep, store=store)
    resumed = load_runs(whole.group, store=store)
    assert (resumed.ok, resumed.group) == (True, whole.group)
    assert sorted(row["cluster.fsync"] for row in resumed.metrics()) == ["1ms", "2ms"]


def test_load_run_refers_a_group_to_load_runs(tmp_path):
    fresh = splitbrain.run(SMALL, repeat=2, store=tmp_path, jobs=1)
    for name in (fresh.group, "small", "@last-group"):
        with pytest.raises(StoreError, match=rf"load_runs\('{name}'\)"):
            load_run(name, store=tmp_path)
    with pytest.raises(StoreError, match="names no run"):
        load_runs("nope", store=tmp_path)


@pytest.mark.slow
def test_no_member_of_the_result_imports_the_users_files(tmp_path):
    home, mark = shutil.copytree(ROOT / "tests/experiments/store/own", tmp_path / "files"), tmp_path / "mark"
    for file in home.glob("*.py"):
        file.write_text(f"{file.read_text()}\nopen({str(mark)!r}, 'w').close()\n")
    splitbrain.run(home / "mine.yaml", repeat=2, store=tmp_path / "runs", jobs=1)
    mark.unlink()
    subprocess.run([sys.executable, "-c", USE_EVERYTHING], cwd=tmp_path, check=True)
