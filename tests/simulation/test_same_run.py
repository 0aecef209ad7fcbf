"""Stepping through a run gives the run that `splitbrain.run` gives, and its stored plan repeats it with all faults."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from random import Random
from typing import Any

import pytest
from support.plans.random_files import document_of
from support.plans.random_plays import play, results_of
from support.search import sized

import splitbrain
from splitbrain.cluster.models.capacity import Capacity, Cost, MachineModel, write_capacity

pytestmark = pytest.mark.costly

FAULTS = [
    {"at": "200ms", "delay": {"nodes": "all", "time": "2ms"}, "for": "100ms"},  # at the end of the warm-up
    {"at": "350ms", "crash": {"nodes": "random"}, "for": "150ms"},
    {"every": "300ms", "pause": {"nodes": "random"}, "for": "40ms", "max_affected": "all"},
    {"when": "node recovers", "loss": {"nodes": "all", "share": "20%"}, "until": "node crashes", "for": "100ms"},
]
WORKLOAD = {"register": {"clients": 4, "rate": "150/s", "timeout": "200ms"}}
BASE = {"name": "stepped", "workload": WORKLOAD, "duration": "900ms", "warm_up": "200ms", "chaos": FAULTS}
RAFT = BASE | {"cluster": {"nodes": 3}, "system": {"raft": {"election_timeout": "60ms..120ms", "heartbeat": "20ms"}}}
EXPERIMENTS: dict[str, dict[str, Any]] = {
    "raft": RAFT | {"check": ["linearizable", "raft-safety", "invariants"]},
    "raft, history": RAFT | {"record": "history", "check": ["linearizable"]},
    "raft, messages": RAFT | {"record": "messages"},
    "raft, late steady state": RAFT | {"chaos": {"steps": FAULTS, "steady_state": "commit >= 35"}},
    "raft, stopped": RAFT | {"chaos": {"steps": FAULTS, "stop_when": ["commit >= 60"]}},
    "raft, stopped in the warm-up": RAFT | {"chaos": {"stop_when": ["leader elected"]}},
    "raft, shared cores": RAFT | {"cluster": {"nodes": 3, "capacity": "machine.yaml"}},
    "raft, final phase": RAFT | {"final": {"wait": "100ms", "timeout": "500ms"}},
    "dynamo": BASE | {"cluster": {"nodes": 4}, "system": "dynamo"},
    "multi-raft": BASE | {"cluster": {"nodes": 4, "cpu": {"message": "1ms"}}, "system": {"multi-raft": {"groups": 3}}},
    "services": BASE
    | {
        "cluster": {"cpu": {"message": "1ms", "cores": 2}},
        "services": {"intake": {"nodes": 2, "intake": {}}, "store": {"row-store": {}}},
        "workload": {"messages": {"clients": 8, "rate": "200/s", "timeout": "200ms", "settle": "100ms"}},
        "check": ["delivered"],
    },
    "own": BASE | {"cluster": {"nodes": 2}, "system": {"use": "notes.py:Notes"}},
}
NOTES = """
from splitbrain.nodes import MS, Service


class Notes(Service):
    def start(self):
        self.values = dict(self.node.load().facts)
        self.history = []
        self.waiting = self.promise()

    async def on_read(self, key):
        await self.sleep(3 * MS)
        return self.values.get(key) if self.history else None

    async def on_write(self, key, value):
        self.values[key] = value
        self.history.append([key, value])
        self.node.save(**{key: value})

    async def on_cas(self, key, value):
        return None
"""


@pytest.fixture(autouse=True)
def _in_a_folder_with_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "notes.py").write_text(NOTES)
    costs = MachineModel(cores=1, turn_ns=50_000, frame_ns=20_000, wake_ns=30_000, handle=Cost(100_000))
    write_capacity(tmp_path / "machine.yaml", Capacity(fsync_ns=500_000, costs=costs))


@pytest.fixture(params=[1, 2])
def seed(request: pytest.FixtureRequest) -> int:
    return request.param


@pytest.mark.sampled(every=17)
@pytest.mark.parametrize("name", EXPERIMENTS)
def test_stepping_and_looking_change_nothing(name: str, seed: int) -> None:
    with splitbrain.simulate(EXPERIMENTS[name], seed=seed) as sim:
        play(sim, Random(f"{name} {seed}"), moves=50, stride_ms=60)
        stepped = sim.finish()
    (ran,) = splitbrain.run(EXPERIMENTS[name], seed=seed).runs
    assert results_of(stepped) == results_of(ran)
    assert stepped.stored.plan == ran.stored.plan
    assert stepped.recording().events == ran.recording().events
    assert {file.name for file in stepped.stored.path.iterdir()} == {file.name for file in ran.stored.path.iterdir()}


def test_a_run_of_single_steps_is_the_same_run() -> None:
    with splitbrain.simulate(EXPERIMENTS["raft"]) as sim:
        times_ns = [step.time_ns for step in iter(sim.step, None)]
        assert sim.step() is None
        assert not sim.pending()
        stepped = sim.finish()
    assert times_ns == sorted(times_ns)
    assert results_of(stepped) == results_of(splitbrain.run(EXPERIMENTS["raft"]).runs[0])


@pytest.mark.sampled(every=16)
@pytest.mark.parametrize("name", [name for name in EXPERIMENTS if "warm-up" not in name])
def test_the_stored_run_repeats_the_faults_that_were_injected(name: str) -> None:
    with splitbrain.simulate(EXPERIMENTS[name]) as sim:
        play(sim, Random(name), moves=70, stride_ms=40, faults=True)
        played = sim.finish()
    assert len(played.stored.plan.chaos) > len(FAULTS)
    assert results_of(splitbrain.run(played.stored.path).runs[0]) == results_of(played)


@pytest.mark.slow
@pytest.mark.parametrize("number", range(sized(30, search=300)))
def test_plays_of_random_files_are_repeated(number: int) -> None:
    with splitbrain.simulate(document_of(number)) as sim:
        play(sim, Random(number), moves=60, stride_ms=60, faults=True)
        played = sim.finish()
    assert results_of(splitbrain.run(played.stored.path).runs[0]) == results_of(played)


def test_injected_faults_are_steps_that_a_file_could_have() -> None:
    with splitbrain.simulate(RAFT) as sim:
        sim.run_until("400ms")
        cut = sim.partition("leader")
        sim.run_until("450ms")
        sim.slow_fsync("follower", time="5ms", for_="30ms", name="slow")
        sim.run_until("710ms")
        cut.heal()
        played = sim.finish()
    added = [
        {"at": "400ms", "partition": {"isolate": "leader"}, "until": "710ms"},
        {"at": "450ms", "slow_fsync": {"nodes": "follower", "time": "5ms"}, "for": "30ms", "name": "slow"},
    ]
    (written,) = splitbrain.run(RAFT | {"chaos": [*FAULTS, *added]}).runs
    assert played.stored.plan == written.stored.plan
    assert results_of(played) == results_of(written)


def test_simulations_can_take_turns_in_several_threads() -> None:
    names = ("raft", "own", "services")
    simulations = [splitbrain.simulate(EXPERIMENTS[name]) for name in names]
    with ThreadPoolExecutor(3) as threads:
        for _ in range(5):
            list(threads.map(lambda sim: play(sim, Random(sim.now_ns), moves=5, stride_ms=60), simulations))
        finished = list(threads.map(splitbrain.Simulation.finish, simulations))
    for name, run in zip(names, finished, strict=True):
        assert results_of(run) == results_of(splitbrain.run(EXPERIMENTS[name]).runs[0])
