"""`list groups` names each setting that changed, also next to a sweep. The oracle is a plain diff of plan.json."""

import json
import random
from itertools import pairwise

import pytest
from support.command import splitbrain as command

import splitbrain
from splitbrain.experiments.compare.sides.history import GroupChange, changes_text

BASE = {
    "name": "week",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"rate": "30/s", "read_at": "leader"}},  # its default would follow `reads`
    "duration": "20ms",
}
CHOICES = {
    "cluster.nodes": (1, 3, 5),
    "cluster.fsync": ("1ms", "2ms", "7ms"),
    "system.raft.reads": ("log", "stale", "lease"),
    "workload.register.keys": (2, 4, 6),
}


def planned_values(runs):
    """By each path of CHOICES, the values in the stored plans."""
    plans = [json.loads((run.stored.path / "plan.json").read_text()) for run in runs.runs]
    return {
        "cluster.nodes": {len(plan["cluster"]["regions"]) for plan in plans},
        "cluster.fsync": {plan["cluster"]["fsync_ns"] for plan in plans},
        "system.raft.reads": {plan["system"]["settings"]["reads"] for plan in plans},
        "workload.register.keys": {plan["workloads"][0]["settings"]["keys"] for plan in plans},
    }


def run(store, sets, **keys):
    return splitbrain.run(BASE | keys, sets=sets, store=store, jobs=1)


def last_line(store):
    return " ".join(command("list", "groups", "--limit", "1", store=store).out.split())


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("seed", range(4))
def test_the_changes_are_the_differences_of_the_plans(seed, tmp_path):
    draw, values = random.Random(seed), []
    for _ in range(7):
        matrix = {path: draw.sample(CHOICES[path], 2) for path in draw.sample(list(CHOICES), draw.randrange(3))}
        sets = {path: draw.choice(choices) for path, choices in CHOICES.items() if path not in matrix}
        values.append(planned_values(run(tmp_path, sets, matrix=matrix)))
    groups = command("list", "groups", "--json", store=tmp_path).document["groups"]
    for group, (old, new) in zip(groups[-2::-1], pairwise(values), strict=True):
        named = {change["name"] for change in group["changes"]}
        settings = {change["name"] for change in group["changes"] if change["kind"] == "setting"}
        assert named >= {path for path in CHOICES if old[path] != new[path]}
        assert settings == {path for path in CHOICES if old[path].isdisjoint(new[path])}


def test_the_move_from_three_servers_to_five_after_a_sweep(tmp_path):
    run(tmp_path, {"cluster.nodes": 3}, matrix={"cluster.fsync": ["1ms", "2ms"]})
    run(tmp_path, {"cluster.nodes": 5, "cluster.fsync": "7ms"})
    assert "nodes 3 → 5; fsync 1ms, 2ms → 7ms a group's" in last_line(tmp_path)


def test_a_change_in_one_variant_next_to_a_sweep(tmp_path):
    variants = {"fast": {"cluster.fsync": "1ms"}, "slow": {"cluster.fsync": "5ms"}}
    run(tmp_path, {}, variants=variants, matrix={"cluster.nodes": [1, 3]})
    run(tmp_path, {}, variants=variants | {"fast": {"cluster.fsync": "5ms"}})
    assert "fsync 1ms → 5ms" in last_line(tmp_path)


def test_another_order_of_regions_and_another_round_trip_are_named(tmp_path):
    run(tmp_path, {}, cluster={"regions": {"us": 1, "eu": 1}, "latency": {"us": {"eu": "10ms"}}})
    run(tmp_path, {}, cluster={"regions": {"eu": 1, "us": 1}, "latency": {"us": {"eu": "20ms"}}})
    assert "latency {eu/us: 10ms} → {eu/us: 20ms}; regions us,eu → eu,us" in last_line(tmp_path)


def test_a_line_leaves_out_only_settings_of_faults():
    changes = [GroupChange("setting", f"{part}.{word}", 1, 2) for part in ("cluster", "chaos.0") for word in "abcde"]
    texts = changes_text(changes).split("; ")
    assert texts[:5] == [f"{word} 1 → 2" for word in "abcde"]
    assert texts[7:] == ["chaos.0.c 1 → 2", "2 more of chaos"]
