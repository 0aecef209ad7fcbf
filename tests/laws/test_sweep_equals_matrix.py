"""`sweep --over` gives the runs and the exit code of the equal `matrix`."""

import json
from collections import Counter

import msgspec
import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import splitbrain

from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.run.request import Changes, load_changed
from splitbrain.experiments.run.sweep import Axis, plan_sweep

BASE = {
    "name": "grid",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"rate": "20/s"}},
    "duration": "3s",
    "chaos": [{"at": "1s", "for": "1s", "kill": {"nodes": "n1"}}],
}
KILL = {"kill": {"places": "servers", "chaos": [{"at": "$start", "for": "$length", "kill": {"nodes": "$place"}}]}}
AXES = {
    "workload.register.timeout": ["1s", "5s"],
    "cluster.nodes": [3, 5],
    "cluster.fsync": ["1ms", "2ms"],
    "chaos.0.for": ["500ms", "1s"],
}
KEYS = {
    "scenarios": st.sampled_from([KILL, KILL | {"calm": []}]),
    "variants": st.just({"a": {}, "b": {"system.raft.pre_vote": True}}),
    "matrix": st.just({"workload.register.keys": [2, 4]}),
    "repeat": st.just(2),
}


def both_files(folder, keys, axes):
    file = BASE | keys
    (folder / "sweep.yaml").write_text(json.dumps(file))
    (folder / "matrix.yaml").write_text(json.dumps(file | {"matrix": file.get("matrix", {}) | axes}))
    return folder / "sweep.yaml", folder / "matrix.yaml"


def swept(file, axes):
    return plan_sweep(
        file, [Axis(path, tuple(map(str, values))) for path, values in axes.items()], sets={}, fabric="sim"
    ).plans


def in_any_order(plans):
    return Counter(
        msgspec.json.encode(
            replace(plan, place=0, matrix=as_text(plan.matrix), params=as_text(plan.params)), order="sorted"
        )
        for plan in plans
    )


def as_text(values):
    return {path: str(value) for path, value in values.items()}


@pytest.mark.costly
@given(st.fixed_dictionaries({}, optional=KEYS), st.lists(st.sampled_from(list(AXES)), min_size=1, max_size=2))
@example({"scenarios": KILL}, ["workload.register.timeout", "chaos.0.for"])
@settings(max_examples=15)
def test_the_plans_are_equal(tmp_path_factory, keys, paths):
    axes = {path: AXES[path] for path in paths}
    sweep, matrix = both_files(tmp_path_factory.mktemp("grid"), keys, axes)
    assert in_any_order(swept(sweep, axes)) == in_any_order(load_changed(matrix, Changes())[1])


def test_an_axis_that_the_scenarios_set_is_refused(tmp_path):
    keys = {"scenarios": KILL, "chaos": [], "variants": {"a": {}, "b": {}}}
    file, _ = both_files(tmp_path, keys, {})
    with pytest.raises(InvalidFile, match="the scenarios set it"):
        plan_sweep(file, [Axis("duration", ("3s", "4s"))], sets={}, fabric="sim")


@pytest.mark.costly
@pytest.mark.parametrize(("verdict", "code"), [("disagrees", 0), ("holds", 1)])
def test_a_claim_decides_both_exit_codes(tmp_path, verdict, code):
    claim = {
        "id": "X1",
        "says": "A request takes a minute.",
        "metric": "latency_p50_ms",
        "at_least": "60s",
    }
    claim |= {"verdict": verdict, "because": "it takes milliseconds"}
    sweep, matrix = both_files(tmp_path, {"claim": [claim]}, {"cluster.fsync": ["1ms", "2ms"]})
    assert splitbrain("sweep", sweep, "--over", "cluster.fsync=1ms,2ms", "--jobs", 1, store=tmp_path / "a").code == code
    assert splitbrain("run", matrix, "--jobs", 1, store=tmp_path / "b").code == code


def test_repeated_variants_and_scenarios_add_up(tmp_path):
    file, _ = both_files(tmp_path, {"variants": {"a": {}, "b": {}, "c": {}}, "scenarios": KILL | {"calm": []}}, {})
    options = ["--variant", "c", "--variant", "a", "--scenario", "own", "--scenario", "calm", "--scenario", "own"]
    plans = splitbrain("validate", file, *options, "--plan", "--json").document["plans"]
    assert [f"{plan['variant']} {plan['scenario']['name']}" for plan in plans] == ["a calm", "a own", "c calm", "c own"]
