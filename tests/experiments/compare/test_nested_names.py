"""Sides are named by what differs, however deep it lies, and a frame keeps the types of their settings."""

import pytest

import splitbrain
from splitbrain.experiments.compare.sides.setups import Setup
from splitbrain.experiments.compare.sides.titles import name_designs

BASE = {
    "name": "nested",
    "cluster": {"regions": {"us": 1, "eu": 1, "ap": 1}},
    "system": "raft",
    "workload": {"register": {"rate": "30/s"}},
    "duration": "20ms",
}
VERSIONED = """
from splitbrain.nodes import Actor, Request, Settings

class Versioned(Settings, frozen=True):
    version: str = ""
    level: float = 0

class Store(Actor):
    settings_type = Versioned
    handlers = {Request: lambda self, client, request: None}
"""


def table(trip, **more):
    return {"us": {"eu": trip, "ap": "190ms"}, "eu": {"ap": "170ms"}} | more


def mixture(time):
    return {"mixture": [{"share": "99%", "mean": "1ms"}, {"share": "1%", "p50": time, "p99": "1s"}]}


@pytest.mark.costly
@pytest.mark.parametrize(
    ("path", "values", "names"),
    [
        ("cluster.latency", [table("10ms"), table("20ms")], ["latency=eu/us:10ms", "latency=eu/us:20ms"]),
        (
            "cluster.latency",
            [table("10ms", ap={"ap": "1ms"}), table("10ms", ap={"ap": "2ms"})],
            ["latency=ap/ap:1ms", "latency=ap/ap:2ms"],
        ),
        (
            "cluster.latency",
            [table({"one_way": {"p50": "5ms", "p99": time}}) for time in ("20ms", "30ms")],
            ["latency=p99:20ms", "latency=p99:30ms"],
        ),
        ("cluster.fsync", [mixture("80ms"), mixture("90ms")], ["fsync=p50:80ms", "fsync=p50:90ms"]),
        ("workload.register.retry", [{"attempts": 2}, {"attempts": 3}], ["attempts=2", "attempts=3"]),
        ("system.raft.leader_priority", [["eu"], ["us"]], ["leader_priority=[eu]", "leader_priority=[us]"]),
    ],
)
def test_a_side_that_differs_only_in_a_nested_setting_is_named_by_it(path, values, names, tmp_path):
    for value in values:
        splitbrain.run(BASE, sets={"cluster.latency": table("10ms"), path: value}, store=tmp_path)
    assert list(splitbrain.load_runs(store=tmp_path).to_frame()["design"]) == names


@pytest.mark.costly
@pytest.mark.parametrize("is_sweep", [False, True])
def test_a_frame_converts_only_what_the_plan_holds_as_a_number(is_sweep, tmp_path):
    (tmp_path / "versioned.py").write_text(VERSIONED)
    file = BASE | {"cluster": {"nodes": 1}, "system": {"use": f"{tmp_path}/versioned.py:Store"}}
    store = tmp_path / "runs"
    if is_sweep:
        matrix = {"system.with.version": ["3.1", "3.10"], "system.with.level": [0.5, 2]}
        frame = splitbrain.run(file | {"matrix": matrix}, store=store, jobs=1).to_frame()
    else:
        for version, level in (("'3.1'", 0.5), ("'3.10'", 2)):
            splitbrain.run(file, sets={"system.with.version": version, "system.with.level": level}, store=store)
        frame = splitbrain.load_runs(store=store).to_frame()
    values = {name.rpartition(".")[2]: set(frame[name]) for name in frame}
    assert (values["version"], values["level"]) == ({"3.1", "3.10"}, {0.5, 2})


def test_the_usual_values_are_those_of_a_design_that_ran():
    """Five servers are the commonest number, and one server in each region is the commonest placement."""
    designs = [("3", "a,b,c", "1ms"), ("3", "a,b,c", "2ms")]
    designs += [("5", regions, "1ms") for regions in ("a:2,b:2,c:1", "a:1,b:2,c:2", "a:3,b:1,c:1")]
    paths = ("cluster.nodes", "cluster.regions", "cluster.fsync")
    setups = [Setup("week", "", "sim", "g", {}, dict(zip(paths, values, strict=True)), (), {}) for values in designs]
    names = name_designs([{"": setup} for setup in setups])
    assert tuple(word.partition("=")[2] for word in names.usual) in designs
    assert len(set(names.titles)) == len(designs)
