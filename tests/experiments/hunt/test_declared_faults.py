"""Searches choose faults by what they declare, so a user's fault is treated like the built-in one that it copies."""

import json
import re

import pytest

from splitbrain.chaos.fault import outage_of
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.streams import stream
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.hunt.adversaries.context import AdversaryContext
from splitbrain.experiments.tools.search.hunt.adversaries.table import ADVERSARIES
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of_mapping

pytestmark = pytest.mark.costly

COPIES = """
from splitbrain.faults import Fault, Target

class Down(Fault, frozen=True):
    effects = ("restart",)
    takes_down = stops = True
    nodes: Target

class Frozen(Fault, frozen=True):
    effects = ("delay",)
    takes_down = True
    nodes: Target

class Cut(Fault, frozen=True):
    effects = ("loss",)
    nodes: Target
"""
SERVERS = ("n1", "n2", "n3", "n4", "n5")
RAFT = {"system": "raft", "cluster": {"nodes": 5}, "hunt": {"answers": ["each Committed"]}}
ETCD = {"system": {"etcd": {"clock": "virtual"}}, "cluster": {"nodes": 3}}
OTHERS = [
    {"random": {"between": "2s", "heal": "1s"}, "delay": {"nodes": "random", "time": "20ms"}},
    {"random": {"between": "2s"}, "remove_node": {"nodes": "random"}},
]


@pytest.fixture(scope="module")
def step(tmp_path_factory):
    """Makes a recurring step of a built-in fault, or of a class in COPIES."""
    path = tmp_path_factory.mktemp("faults") / "copies.py"
    path.write_text(COPIES)

    def make(fault, target="random"):
        settings = {{"partition": "isolate", "region_cut": "region"}.get(fault, "nodes"): target}
        named = {fault: settings} if fault in FAULTS else {"fault": f"{path}:{fault}", "with": settings}
        return {"random": {"between": "2s", "heal": "1s"}, **named}

    return make


def swarm_with(base, *chaos):
    return swarm_of_mapping({"name": "drawn", "duration": "10s", "workload": "register", **base, "chaos": [*chaos]})


def adversaries(step, fault):
    """The adversaries that yield a step, and those among them that stop a server."""
    space = swarm_with(RAFT, step(fault), step(fault, "all") | {"max_affected": "all"}, *OTHERS).spaces[0]
    scripts = {
        name: [one for seed in range(3) for one in script(AdversaryContext(space, stream(seed), 10**10, SERVERS))]
        for name, script in ADVERSARIES.items()
    }
    stops = re.compile(rf'(crash|restart|{fault})": ')
    return {name: bool(stops.search(json.dumps(steps))) for name, steps in scripts.items() if steps}


def scenarios(step, fault):
    swarm = swarm_with(ETCD, step(fault))
    steps = [one for seed in range(25) for one in draw_document(swarm, seed)["chaos"]]
    return {one.get("name", "").rpartition("-")[0] for one in steps}


def test_the_built_in_faults_that_make_nodes_unavailable():
    assert {name: outage_of(kind) for name, kind in FAULTS.items() if outage_of(kind)} == {
        **dict.fromkeys(("crash", "kill", "power_loss", "region_outage", "wipe"), "stop"),
        **dict.fromkeys(("partition", "region_cut"), "cut"),
        "restart": "restart",
        "pause": "pause",
    }


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("fault", ["power_loss", "kill", "Down"])
def test_each_kind_of_crash_gets_the_adversaries_and_scenarios_of_crash(step, fault):
    of_crash = adversaries(step, "crash")
    assert all(of_crash[name] for name in ("cut_power", "betray", "outrun", "take_back"))
    assert adversaries(step, fault) == of_crash
    assert scenarios(step, fault) - {"first_boot"} == scenarios(step, "crash") > {"single", "all_down", "mid_sync"}


@pytest.mark.parametrize(("fault", "like"), [("Frozen", "pause"), ("Cut", "partition"), ("region_cut", "partition")])
def test_pauses_and_cuts_get_the_same_scenarios(step, fault, like):
    assert scenarios(step, fault) == scenarios(step, like) > {"single", "old_leader"}


def test_a_fault_that_loses_data_is_aimed_but_keeps_the_limit_on_servers_that_are_down(step):
    assert scenarios(step, "wipe") == scenarios(step, "crash") - {"all_down", "late_return"}
    swarm = swarm_with(ETCD, step("wipe"))
    documents = [draw_document(swarm, seed) for seed in range(25)]
    assert {document["max_affected"] for document in documents} == {"minority"}
    assert "max_affected" not in json.dumps([document["chaos"] for document in documents])


@pytest.mark.parametrize(
    ("base", "fault"), [(RAFT, "power_loss"), (RAFT, "Down"), (ETCD, "wipe"), (ETCD, "region_cut")]
)
def test_the_drawn_runs_are_valid(step, base, fault):
    swarm = swarm_with(base, step(fault))
    plans = [plan_of(draw_document(swarm, seed)) for seed in range(6)]
    assert any(plan.chaos for plan in plans)
