"""The limit on servers that are down: who counts, and how a file lifts it."""

from random import Random

import pytest
import yaml

from splitbrain.chaos.voters import Voters
from splitbrain.experiments.define.spec.idle_steps import idle_steps
from splitbrain.experiments.define.spec.models import file_model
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
        **keys,
    }


def injected(file):
    plan = plan_of(file)
    return {fault.step for fault in run_in_memory(plan, controller_of(plan), with_digest=False).recording.faults}


def skip_warnings(file):
    return [text for _, text, _ in idle_steps(file_model().model_validate(file)) if "skipped" in text]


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
    assert not skip_warnings(file)


def test_a_promoted_server_counts():
    steps = f"[{{at: 2s, add_node: {{nodes: n4}}}}, {{at: 5s, kill: {{nodes: n4}}}}, {LAST}]"
    assert "last" not in injected(document(steps, 4, THREE))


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
    [(None, None, False), ("all", None, True), (2, None, True), ("all", 1, False), (1, "all", True)],
)
def test_a_files_limit_applies_to_steps_without_their_own(of_file, of_step, is_injected):
    last = {"name": "last", "crash": {"nodes": "n1"}, "max_affected": of_step}
    file = document([yaml.safe_load(KILL), {"at": "2s", "sequence": [last]}], max_affected=of_file)
    assert ("last" in injected(file), not skip_warnings(file)) == (is_injected, is_injected)
