"""A table simulates each distinct run once, and a copied run can't be told from a fresh one."""

import gc
import json
import shutil
import tempfile
from pathlib import Path
from typing import Any

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

import splitbrain
from splitbrain.cluster.fabric import unwatched
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import checksums
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.run import equal_runs, runner
from splitbrain.experiments.run.batch import Batch, run_batch
from splitbrain.experiments.run.execute import Finished, new_group
from splitbrain.experiments.run.leader_places import TARGET_SETTINGS
from splitbrain.experiments.run.request import Changes, plans_of_mapping

pytestmark = pytest.mark.costly

REGIONS = ("us-east-1", "us-east-2", "ca-central-1")
SETTINGS = {"clock_jump": {"by": "1s"}, "delay": {"time": "100ms"}, "slow_fsync": {"time": "100ms"}}


def table(fault: str = "kill", *, at_ms: int = 800, **more: Any) -> dict[str, Any]:
    """A file with one fault on the leader and at each other place."""
    setting = TARGET_SETTINGS[fault]
    targets = ("leader", *(REGIONS if setting == "region" else ("n1", "n2", "n3")))
    return {
        "name": "places",
        "system": {"raft": {}},
        "cluster": {"regions": dict.fromkeys(REGIONS, 1)},
        "workload": {"register": {"rate": "30/s"}},
        "duration": "1500ms",
        "scenarios": {
            f"at-{target}": [{"at": f"{at_ms}ms", "for": "300ms", fault: {setting: target, **SETTINGS.get(fault, {})}}]
            for target in targets
        },
    } | more


def plans_of(file: dict[str, Any]) -> list[Plan]:
    return list(plans_of_mapping(file, Changes()).plans)


def run(plans: list[Plan], store: Path, **more: Any) -> list[Finished]:
    batch = Batch(plans=plans, store=store, group=new_group(), **{"workers": 1, "may_reuse": True} | more)
    return [done for _, done in sorted(run_batch(batch, unwatched))]


def content(done: Finished) -> dict[str, Any]:
    """All files of a run, without its ids and wall times."""
    stored = open_run(done.path)
    assert (stored.summary.run, stored.summary.dir) == (done.summary.run, done.summary.dir)
    assert stored.summary.run == stored.origin.run
    files: dict[str, Any] = {path.name: path.read_bytes() for path in done.path.iterdir()}
    return files | {
        "checksums.sha256": {name: checksums.verify(done.path, name) for name in files},
        "plan.json": json.loads(files["plan.json"])
        | {"origin": replace(stored.origin, run="", group="", created_ns=0)},
        "summary.json": json.loads(files["summary.json"]) | dict.fromkeys(("run", "dir", "wall_s")),
    }


@pytest.fixture
def simulated(monkeypatch) -> list[Plan]:
    """The plans that have reached the simulator."""
    plans, run_plan = [], runner.run_plan
    monkeypatch.setattr(runner, "run_plan", lambda plan, *a, **k: plans.append(plan) or run_plan(plan, *a, **k))
    return plans


def assert_equals_fresh(before: dict[str, Any], after: dict[str, Any]) -> None:
    with tempfile.TemporaryDirectory() as used, tempfile.TemporaryDirectory() as empty:
        old, new = run(plans_of(before), Path(used)), run(plans_of(after), Path(used))
        for done in old:
            shutil.rmtree(done.path)
        assert list(map(content, new)) == list(map(content, run(plans_of(after), Path(empty), may_reuse=False)))
        assert [entry.run for entry in entries(Path(used))] == [done.summary.run for done in new]


SYSTEMS = [{"raft": {}}, {"raft": {"pre_vote": True}}, {"raft": {"election_timeout": "60ms..70ms"}}]
PARTS = {
    "seed": st.integers(1, 50),
    "system": st.sampled_from(SYSTEMS),
    "cluster": st.sampled_from([{"regions": dict.fromkeys(REGIONS, count)} for count in (1, 2)]),
    "record": st.sampled_from(["history", "events", "messages"]),
    "check": st.just(["linearizable"]),
    "expect": st.sampled_from([["operations > 1"], ["operations < 1"]]),
    "description": st.just("other words"),
}
FILES = st.builds(
    lambda fault, at_ms, parts: table(fault, at_ms=at_ms, **parts),
    st.sampled_from(list(TARGET_SETTINGS)),
    st.integers(1, 11).map(lambda tenths: 1200 - 100 * tenths),
    st.fixed_dictionaries({}, optional=PARTS),
)
EDITS = st.one_of(st.just({}), *(st.fixed_dictionaries({key: values}) for key, values in PARTS.items()))


@settings(max_examples=max(3, settings().max_examples // 10))
@example(table(at_ms=10), {})  # nobody leads yet
@given(FILES, EDITS)
def test_a_used_store_gives_the_files_of_fresh_runs_also_after_the_old_ones_are_removed(file, edit):
    assert_equals_fresh(file, file | edit)


@pytest.mark.slow
@pytest.mark.parametrize(
    "design",
    [
        {"system": {"raft": {}}, "cluster": {"regions": dict.fromkeys(REGIONS, 1)}},
        {"system": {"dynamo": {}}, "cluster": {"nodes": 3}},
        {
            "services": {
                "db": {"raft": {}, "regions": dict.fromkeys(REGIONS, 1)},
                "other": {"raft": {}, "regions": {REGIONS[0]: 1}},
            }
        },
    ],
    ids=["raft", "dynamo", "services"],
)
@pytest.mark.sampled(every=2)
def test_the_common_scenarios_equal_fresh_runs(design):
    file = {
        "name": "common",
        "workload": {"register": {"rate": "10/s", "mix": {"read": "50%", "write": "50%"}}},
        "duration": "5s",
        "scenarios": "common",
    } | design
    assert_equals_fresh(file, file)


@pytest.mark.parametrize("fault", ["kill", "region_cut"])
def test_each_digest_is_simulated_once(fault, tmp_path, simulated):
    first, second = (run(plans_of(table(fault)), tmp_path) for _ in range(2))
    assert len(simulated) == len({done.summary.digest for done in first}) == len(first) - 1
    assert not any(done.is_reused for done in first)
    assert all(done.is_reused for done in second)


@pytest.mark.slow
def test_an_edit_runs_only_its_design_again_also_in_a_pool(tmp_path):
    run(plans_of(table(variants={"a": {}, "b": {}})), tmp_path, workers=2)
    edited = run(plans_of(table(variants={"a": {}, "b": {"cluster": {"fsync": "2ms"}}})), tmp_path, workers=2)
    assert {(done.plan.variant, done.is_reused) for done in edited} == {("a", True), ("b", False)}


def test_other_sources_run_again(tmp_path, monkeypatch):
    run(plans_of(table()), tmp_path)
    monkeypatch.setattr(equal_runs, "sources_hash", lambda: "edited")
    assert not any(done.is_reused for done in run(plans_of(table()), tmp_path))


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("name", ["events.parquet", "summary.json"])
def test_damaged_runs_are_made_again(name, tmp_path):
    old = run(plans_of(table()), tmp_path)
    whole = list(map(content, old))
    for done in old:
        (done.path / name).write_bytes(b"damaged")
    assert list(map(content, run(plans_of(table()), tmp_path))) == whole
    assert sum(path.is_dir() for path in tmp_path.glob("*-places-*")) == 2 * len(old)


@pytest.mark.slow
def test_a_replay_and_a_table_with_a_users_function_always_run(tmp_path, simulated):
    (tmp_path / "own.py").write_text("def one(run):\n    return 1\n")
    file = table(metrics=[f"{tmp_path}/own.py:one"])
    count = sum(len(splitbrain.run(file, store=tmp_path / "s", jobs=1).runs) for _ in range(2))
    assert len(simulated) == count
    cell = splitbrain.run(table(), store=tmp_path / "s", jobs=1).runs[-1]
    simulated.clear()
    splitbrain.run(cell, store=tmp_path / "s")
    assert len(simulated) == 1


@pytest.mark.slow
def test_one_job_holds_no_recording_of_an_earlier_run(tmp_path, monkeypatch):
    held, run_plan = [], runner.run_plan

    def counting(*arguments, **keywords):
        gc.collect()
        held.append(sum(type(one) is Recording for one in gc.get_objects()))
        return run_plan(*arguments, **keywords)

    monkeypatch.setattr(runner, "run_plan", counting)
    runs = splitbrain.run(table(), store=tmp_path, jobs=1).runs
    assert held[-1] <= held[0]
    assert all(one.recording().history for one in runs)
