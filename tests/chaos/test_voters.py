"""The limit on servers that are down: who counts, and how a file lifts it."""

from random import Random

import pytest
import yaml

from splitbrain.chaos.voters import Voters
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory


def document(steps, nodes=3, system="raft", **keys):
    chaos = yaml.safe_load(steps) if isinstance(steps, str) else steps
    return {
        "name": "limit",
        "cluster": {"nodes": nodes},
        "system": system,
        "duration": "8s",
        "workload": {"register": {"rate": "2/s"}},
        "chaos": chaos,
        "max_affected": "minority",
        **keys,
    }


def injected(file):
    plan = plan_of(file)
    return {fault.step for fault in run_in_memory(plan, controller_of(plan), with_digest=False).recording.faults}


KILL = "{at: 1s, kill: {nodes: n3}}"
REMOVE = "{at: 2s, remove_node: {nodes: n3}}"
LAST = "{name: last, at: 7s, crash: {nodes: n1}}"
THREE = {"raft": {"voters": 3}}


@pytest.mark.parametrize(
    ("system", "before"),
    [
        (THREE, f"{KILL}, {REMOVE}, {{at: 4s, add_node: {{nodes: n4}}}}"),
        (THREE, f"{KILL}, {{at: 2s, replace_node: {{nodes: n3, by: n4}}}}"),
        ("raft", f"{KILL}, {{at: 3s, members: {{voters: [n1, n2, n4], learners: n3}}}}"),
        ("raft", f"{REMOVE}, {{at: 4s, add_node: {{nodes: n3}}}}"),
        ({"raft": {"voters": 3, "learners": 1}}, "{at: 1s, kill: {nodes: n4}}"),
        ("dynamo", REMOVE),
    ],
)
def test_a_learner_or_a_removed_server_does_not_count(system, before):
    file = document(f"[{before}, {LAST}]", 4, system)
    assert "last" in injected(file)


def test_a_promoted_server_counts():
    steps = f"[{{at: 2s, add_node: {{nodes: n4}}}}, {{at: 5s, kill: {{nodes: n4}}}}, {LAST}]"
    assert "last" not in injected(document(steps, 4, THREE))


@pytest.mark.costly
def test_counting_voters_only_adds_injections(monkeypatch):
    gained = 0
    for seed in range(40):
        rng = Random(seed)
        nodes = rng.randint(4, 7)
        names, voters = [f"n{number + 1}" for number in range(nodes)], rng.randint(3, nodes)
        steps = [
            {
                "name": f"s{index}",
                "at": f"{500 + 150 * index}ms",
                "for": f"{rng.randint(100, 900)}ms",
                rng.choice(["crash", "kill", "pause", "remove_node"]): {"nodes": rng.sample(names, rng.randint(1, 2))},
            }
            for index in range(9)
        ]
        file = document(steps, nodes, {"raft": {"voters": voters, "learners": nodes - voters}}, duration="2s")
        with monkeypatch.context() as patch:
            patch.setattr(Voters, "can_spare", lambda *_: False)
            by_all_servers = injected(file)
        by_both_counts = injected(file)
        assert by_all_servers <= by_both_counts, seed
        gained += len(by_both_counts - by_all_servers)
    assert gained


@pytest.mark.parametrize(
    ("of_file", "of_step", "is_injected"),
    [
        (None, None, True),
        ("minority", None, False),
        ("all", None, True),
        (2, None, True),
        ("all", 1, False),
        (1, "all", True),
    ],
)
def test_a_files_limit_applies_to_steps_without_their_own(of_file, of_step, is_injected):
    last = {"name": "last", "crash": {"nodes": "n1"}, "max_affected": of_step}
    file = document([yaml.safe_load(KILL), {"at": "2s", "sequence": [last]}], max_affected=of_file)
    assert ("last" in injected(file)) == is_injected


@pytest.mark.costly
@pytest.mark.parametrize("target", ["n1", "leader", "follower", "all", "not n3", "majority", "[n1, follower]"])
@pytest.mark.parametrize("fault", ["kill", "pause", "restart"])
def test_a_step_that_names_its_targets_happens_however_many_servers_are_down(fault, target):
    steps = f"[{{at: 1s, kill: follower}}, {{name: last, at: 1500ms, {fault}: {target}}}]"
    assert "last" in injected(document(steps, max_affected=None, duration="2s"))


def recording_of(steps, nodes=3, seed=1, max_affected=None):
    plan = plan_of(document(steps, nodes, max_affected=max_affected, duration="3s", seed=seed))
    return run_in_memory(plan, controller_of(plan), with_digest=False).recording


@pytest.mark.parametrize(
    "keys",
    [
        "every: 100ms, for: 1ms, crash: random",
        "every: 100ms, for: 1ms, crash: [n4, random]",
        "every: 100ms, for: 1ms, crash: 40%",
        "random: {between: 100ms, heal: 1ms}, crash: n1",
        "random: {between: 100ms, heal: 1ms}, sequence: [{crash: n1}]",
    ],
)
@pytest.mark.parametrize("limit", [None, "all"])
def test_a_step_at_random_times_or_with_random_targets_keeps_to_a_minority(keys, limit):
    recording = recording_of(f"[{{at: 1s, kill: [n4, n5]}}, {{start: 2s, {keys}}}]", 5, max_affected=limit)
    assert ({node for fault in recording.faults for node in fault.nodes} == {3, 4}) == (limit is None)


@pytest.mark.parametrize(("fault", "stopped"), [("restart_loop", {0, 2}), ("rolling_restart", {2})])
def test_only_a_rollout_waits_for_servers_that_are_down(fault, stopped):
    recording = recording_of(f"[{KILL}, {{at: 2s, {fault}: n1}}]")
    assert {seen.node for seen in of_kinds(recording.events, NodeStopped)} == stopped


@pytest.mark.parametrize("seed", range(6))
def test_a_second_outage_of_a_follower_hits_one_that_is_up(seed):
    first, second = recording_of("[{at: 1s, kill: follower}, {at: 2s, kill: follower}]", seed=seed).faults
    assert first.nodes != second.nodes
