"""What a simulation shows, the faults that it takes, its errors, and what it leaves behind."""

import gc
import os
import re
import signal
import subprocess
import sys
import threading
from collections import Counter
from pathlib import Path
from typing import Any

import pytest
import yaml
from support.command import ROOT
from support.plans.random_plays import results_of

import splitbrain
from splitbrain import BadRequest, FabricError, InvalidFile, NotInjected, Pending, Simulation
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import MS
from splitbrain.cluster.sim.copies import NotCopied

RAFT: dict[str, Any] = {
    "name": "stepped",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"clients": 2, "rate": "50/s", "timeout": "200ms"}},
    "duration": "1s",
}
OWN = RAFT | {"cluster": {"nodes": 1}, "system": {"use": "tally.py:Tally"}}
TALLY = """
from splitbrain.faults import DurationNs, Fault, Injected, Target
from splitbrain.nodes import SECOND, Service
from tally_limits import MOST


class Tally(Service):
    supported_faults = ("crash",)
    seen = []

    def start(self):
        self.name, self.calls, self.gate = "tally", [], self.promise()
        self.note = lambda: self.calls.clear()
        self.spawn(self.idle())

    async def idle(self):
        try:
            await self.gate
        finally:
            open(__file__ + ".closed", "a").close()

    @property
    def total(self):
        return len(self.calls)

    async def on_read(self, key, value=None):
        import tally_late

        self.calls.append(key)
        if self.total > MOST:
            self.node.set_timer("boom", 0)

    on_write = on_cas = on_read

    def boom(self):
        raise ValueError("too many calls")

    timers = {"boom": boom}


class Stall(Fault, frozen=True):
    nodes: Target
    time_ns: DurationNs = SECOND

    def inject(self, control, resolve, rng):
        nodes = resolve(self.nodes)
        return Injected(nodes, f"{self.time_ns} ns", control.slow_fsync(nodes, self.time_ns))
"""


@pytest.fixture(autouse=True)
def _in_a_folder_with_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("tally.py").write_text(TALLY)
    Path("tally_limits.py").write_text("MOST = 1000\n")
    Path("tally_late.py").write_text("")


def with_a_leader(**changes: Any) -> tuple[Simulation, str]:
    sim = splitbrain.simulate(RAFT | changes)
    sim.run_until("400ms")
    assert sim.leader is not None
    return sim, sim.leader


# pending and step


@pytest.mark.costly
def test_each_step_is_the_first_of_what_was_pending() -> None:
    """With timers that are set again and cancelled, and the timers and syncs of crashed nodes."""
    chaos = [
        {"every": "150ms", "crash": {"nodes": "random"}, "for": "20ms"},
        {"at": "310ms", "sequence": [{"wait": "5ms"}, {"loss": {"nodes": "all", "share": "10%"}, "for": "50ms"}]},
        {"at": "700ms", "rolling_restart": {"nodes": "n1", "down": "10ms", "pause": "10ms", "stop": "crash"}},
        {"when": "leader elected", "delay": {"nodes": "all", "time": "1ms"}},
    ]
    sim = splitbrain.simulate(RAFT | {"chaos": chaos, "cluster": {"nodes": 3, "fsync": "15ms"}})
    seen: Counter[tuple[str, str | None]] = Counter()
    while (pending := sim.pending()) and (step := sim.step()) is not None:
        assert pending[0] == Pending(**{field: getattr(step, field) for field in Pending.__struct_fields__})
        seen[step.kind, step.action or step.outcome] += 1
    faults = {("fault", action) for action in ("inject", "heal", "continue")}
    assert seen.keys() == {("message", "done"), ("message", "dropped"), ("timer", "done"), ("sync", "done"), *faults}


@pytest.mark.costly
@pytest.mark.parametrize("cores", [1, 2])
def test_pending_has_each_timer_that_is_set_and_each_message_that_is_neither_handled_nor_lost(cores: int) -> None:
    chaos = [{"every": "250ms", "pause": {"nodes": "random"}, "for": "200ms"}]
    cluster = {"nodes": 3, "cpu": {"message": "4ms", "cores": cores}}
    sim = splitbrain.simulate(RAFT | {"chaos": chaos, "cluster": cluster, "duration": "500ms"})
    assert sim._run is not None
    loop, queued = sim._run.loop, 0
    while sim.step() is not None:
        pending = sim.pending()
        timers = sorted((entry.node, entry.name) for entry in pending if entry.kind == "timer")
        names = loop.setup.topology.name
        assert timers == sorted((names(id_), name) for id_, node in loop.nodes.items() for name in node.deadlines())
        assert sum(entry.kind == "message" for entry in pending) == loop.sent - loop.delivered - loop.dropped
        queued += any(entry.is_queued and entry.time_ns is None for entry in pending)
    assert queued


def test_a_message_to_a_paused_node_is_queued() -> None:
    sim, leader = with_a_leader()
    (paused,) = sim.pause("follower").nodes
    step = next(step for step in iter(sim.step, None) if step.kind == "message" and step.node == paused)
    assert (step.sender, step.name, step.outcome) == (leader, "AppendEntries", "queued")
    assert [entry.message for entry in sim.pending() if entry.is_queued] == [step.message]


def test_faults_that_wait_for_a_condition_come_last_and_have_no_time() -> None:
    chaos = [
        {"at": "100ms", "name": "first", "pause": {"nodes": "n1"}, "until": "node crashes"},
        {"after": "first", "crash": {"nodes": "n2"}},
        {"at": "5s", "wipe": {"nodes": "n3"}},  # after the run
    ]
    sim, _ = with_a_leader(chaos=chaos)
    faults = [(entry.time_ns, entry.action, entry.name) for entry in sim.pending() if entry.kind == "fault"]
    assert faults == [(None, "heal", "pause"), (None, "inject", "crash")]
    is_timeless = [entry.time_ns is None for entry in sim.pending()]
    assert is_timeless == sorted(is_timeless)


# inspect


def test_a_state_stays_as_it_was_when_it_was_inspected() -> None:
    sim, leader = with_a_leader()
    read, unread = sim.inspect(leader), sim.inspect(leader)
    entries = list(read.log.entries)
    sim.run_until("800ms")
    assert read.log.entries == unread.log.entries == entries != sim.inspect(leader).log.entries
    assert (unread.role, unread.up, unread.paused, unread.term) == ("leader", True, False, 1)


def test_a_node_that_is_down_has_no_state_and_restarts_as_the_next_incarnation() -> None:
    sim, leader = with_a_leader()
    crash = sim.crash("leader")
    down = sim.inspect(leader)
    assert (crash.nodes, crash.is_active, down.up, down.role, sim.leader) == ((leader,), True, False, None, None)
    with pytest.raises(AttributeError, match=f"{leader} is down"):
        _ = down.term
    crash.heal()
    assert (crash.is_active, sim.inspect(leader).incarnation, sim.inspect(leader).role) == (False, 1, "follower")


def test_a_service_shows_attributes_and_properties_and_nothing_that_leads_into_the_run() -> None:
    sim = splitbrain.simulate(OWN)
    sim.run_until(lambda: len(sim.inspect("n1").calls) == 3)
    state = sim.inspect("n1")
    assert (state.name, state.attributes["name"], state.total) == ("n1", "tally", 3)
    assert (state.gate, state.note) == (NotCopied("Named"), NotCopied("function"))
    state.calls.clear()
    state.seen.append(1)
    assert (sim.inspect("n1").total, sim.inspect("n1").seen) == (3, [])
    with pytest.raises(AttributeError, match="n1 has no attribute 'cals'; it has calls"):
        _ = state.cals


# faults


def test_a_fault_begins_at_the_first_nanosecond_in_which_nothing_has_happened() -> None:
    sim, _ = with_a_leader(chaos=[{"at": "500ms", "pause": {"nodes": "n1"}, "for": "1ms"}])
    assert [sim.delay("all", time="1ms").time_ns for _ in range(2)] == [400 * MS, 400 * MS + 1]
    step = sim.step()
    assert step is not None
    assert sim.delay("all", time="1ms").time_ns == step.time_ns + 1
    sim.run_until("500ms")
    assert sim.delay("all", time="1ms").time_ns == 500 * MS + 1


def test_heal_ends_the_injected_faults_and_not_the_scheduled_ones() -> None:
    sim, _ = with_a_leader(chaos=[{"at": "300ms", "delay": {"nodes": "all", "time": "1ms"}}])
    sim.partition(between=["n1", "n2"])
    sim.pause("n3", for_="500ms")
    sim.run_until("450ms")
    sim.heal()
    records = [(fault.fault, fault.healed_ns) for fault in sim.finish().recording().faults]
    assert records == [("delay", 1000 * MS), ("partition", 450 * MS + 1), ("pause", 450 * MS)]


def test_the_hottest_server_is_the_one_that_a_file_would_hit() -> None:
    sim, _ = with_a_leader()
    (written,) = splitbrain.run(RAFT | {"chaos": [{"at": "400ms", "pause": {"nodes": "not hottest"}}]}).runs
    assert sim.pause("not hottest").nodes == tuple(f"n{node + 1}" for node in written.recording().faults[0].nodes)


@pytest.mark.costly
def test_a_user_defined_fault_is_found_beside_the_experiment_and_kept_with_the_run(tmp_path: Path) -> None:
    (tmp_path / "sub").mkdir()
    Path("tally.py").rename("sub/faults.py")
    Path("tally_limits.py").rename("sub/tally_limits.py")
    Path("sub/raft.yaml").write_text(yaml.safe_dump(RAFT))
    sim = splitbrain.simulate("sub/raft.yaml")
    assert sim.inject("faults.py:Stall", "n2", time="3ms").detail == "3000000 ns"
    Path("sub/faults.py").unlink()
    played = sim.finish()
    assert not (played.stored.path / "experiment.yaml").exists()  # it does not have the fault
    assert results_of(splitbrain.run(played.stored.path).runs[0]) == results_of(played)


@pytest.mark.parametrize(
    ("fault", "keys"),
    [
        ("crash", {"nodes": "n9"}),
        ("crash", {}),
        ("crash", {"nodes": "teller"}),
        ("delay", {"nodes": "n1", "tme": "1ms"}),
        ("delay", {"nodes": "n1", "time": 3}),
        ("add_node", {"nodes": "n1"}),
        ("bandwidth", {"nodes": "n1", "rate": "0.0000001B/s"}),
    ],
)
def test_a_mistake_has_the_message_that_it_has_in_a_file_and_changes_nothing(fault: str, keys: dict[str, Any]) -> None:
    experiment = RAFT | {"system": "bully"}
    with pytest.raises(InvalidFile) as in_a_file:
        splitbrain.run(experiment | {"chaos": [{"at": "0s", fault: keys}]})
    sim = splitbrain.simulate(experiment)
    with pytest.raises(InvalidFile) as injected:
        sim.inject(fault, **keys)
    problem = re.split(r";? [wW]rite the step as ", str(in_a_file.value))[0]  # only a file gets a line to paste
    assert (str(injected.value).endswith(problem), sim.now_ns) == (True, 0)


def test_a_fault_that_the_system_does_not_support_is_refused() -> None:
    with pytest.raises(InvalidFile, match="Tally does not support pause: it supports crash"):
        splitbrain.simulate(OWN).pause("n1")


def test_a_fault_that_hits_nobody_or_too_many_raises_and_is_recorded_as_in_a_file() -> None:
    sim = splitbrain.simulate(RAFT)
    assert not sim.crash("leader", allow_empty=True).is_active
    with pytest.raises(NotInjected, match="leader: nobody is that now"):
        sim.crash("leader")
    sim.crash("n1")
    with pytest.raises(NotInjected, match=r"2 of 3 servers would be down at once.*max_affected='all'"):
        sim.crash("n2", max_affected="minority")
    assert sim.crash("n2").nodes == ("n2",)
    assert sim.finish().verdicts["schedule"].valid == "unknown"


# errors


def test_wrong_requests_name_the_remedy() -> None:
    sim, _ = with_a_leader()
    steady = splitbrain.simulate(RAFT | {"chaos": {"steady_state": "leader elected"}})
    late = splitbrain.simulate(RAFT)
    late.run_until("1s")
    for request, message in (
        (lambda: sim.inspect("n7"), "there is no node 'n7'; there are n1, n2, n3, c1"),
        (lambda: sim.run_until("1ms"), "it is 400ms already"),
        (lambda: sim.run_until(3), "write a string with a unit"),  # type: ignore[arg-type]
        (lambda: sim.inject("crsh"), "did you mean crash"),
        (lambda: sim.crash("n1", duration="1s"), "write for_='1s'"),
        (lambda: sim.crash("n1", nodes="n2"), "got nodes twice"),
        (lambda: sim.crash("n1", "n2"), "put nodes in one list"),
        (lambda: sim.pause("n1", until="commit > 30"), "use run_until and heal"),
        (lambda: late.heal(sim.pause("n1")), "not a fault of this simulation"),
        (lambda: steady.crash("n1"), "before the steady state"),
        (lambda: late.crash("n1"), "the workload has ended"),
    ):
        with pytest.raises(BadRequest, match=message):
            request()


def test_a_condition_that_does_not_come_to_hold_raises() -> None:
    sim = splitbrain.simulate(RAFT)
    with pytest.raises(TimeoutError, match="within 1ms; it is 1ms now"):
        sim.run_until(lambda: sim.leader, within="1ms")
    with pytest.raises(TimeoutError, match="before the run ended; it is 1200ms now"):
        sim.run_until(lambda: False)


def test_several_runs_are_refused_until_one_is_chosen() -> None:
    several = RAFT | {"repeat": 2, "variants": {"a": {}, "b": {}}, "matrix": {"cluster.nodes": [3, 5]}}
    with pytest.raises(BadRequest, match=r"is 8 runs.*variant= \(a, b\) and seed= \(\d, \d\) and sets=.*\(3, 5\)"):
        splitbrain.simulate(several)
    plan = splitbrain.simulate(several, variant="b", seed=7, sets={"cluster.nodes": "5"}).finish().stored.plan
    assert (plan.variant, plan.seed, len(plan.cluster.regions)) == ("b", 7, 5)


@pytest.mark.parametrize("end", ["finish", "close"])
def test_it_cannot_be_used_after_its_end(end: str) -> None:
    sim = splitbrain.simulate(RAFT)
    getattr(sim, end)()
    for use in (sim.step, sim.pending, sim.finish, sim.heal, lambda: sim.inspect("n1"), lambda: sim.crash("n1")):
        with pytest.raises(BadRequest, match=f"this simulation is {end.removesuffix('e')}ed"):
            use()


def test_an_error_in_a_users_handler_is_that_of_run_and_leaves_the_state_to_inspect() -> None:
    Path("tally_limits.py").write_text("MOST = 2\n")
    with pytest.raises(InvalidFile) as ran:
        splitbrain.run(OWN)
    sim = splitbrain.simulate(OWN)
    with pytest.raises(InvalidFile) as stepped:
        sim.run_until(lambda: False)
    assert sim.inspect("n1").total == 3
    with pytest.raises(BadRequest, match=r"can't go on.*too many calls"):
        sim.step()
    with pytest.raises(InvalidFile) as finished:
        sim.finish()
    assert stepped.value.problems == finished.value.problems == ran.value.problems


def test_an_error_in_a_built_in_handler_is_that_of_run_and_is_stored(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Raft, "timers", {**Raft.timers, "election": lambda _: 1 // 0})
    with pytest.raises(FabricError) as ran:
        splitbrain.run(RAFT, store="ran")
    with pytest.raises(FabricError) as finished:
        splitbrain.simulate(RAFT).finish()
    assert str(finished.value) == str(ran.value)
    assert splitbrain.load_run("@last").stored.state == "failed"


def test_a_run_that_was_interrupted_inside_a_step_is_not_stored(monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupt(_: Raft) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(Raft, "timers", {**Raft.timers, "election": interrupt})
    sim = splitbrain.simulate(RAFT)
    with pytest.raises(KeyboardInterrupt):
        sim.run_until("1s")
    with pytest.raises(BadRequest, match="in the middle of a step: KeyboardInterrupt"):
        sim.finish()
    assert not Path("runs").exists()


# its files and its process


@pytest.mark.costly
def test_it_runs_and_stores_the_files_that_it_began_with() -> None:
    (first,) = splitbrain.run(OWN).runs
    fresh = splitbrain.simulate(OWN)
    fresh.run_until("100ms")
    Path("tally.py").write_text("raise ValueError")
    Path("tally_limits.py").write_text("MOST = 0")
    stored = splitbrain.simulate(first.stored.path)
    for sim in (stored, fresh):
        run = sim.finish()
        assert results_of(run) == results_of(first)
        assert results_of(splitbrain.run(run.stored.path).runs[0]) == results_of(first)


def process_state() -> tuple[Any, ...]:
    imports = list(sys.path), list(sys.meta_path), "tally_limits" in sys.modules
    collector = gc.get_threshold(), gc.get_freeze_count() > 0, gc.isenabled()  # frozen objects can be freed
    return imports, collector, signal.getsignal(signal.SIGINT), threading.enumerate(), os.listdir("/dev/fd")


@pytest.mark.costly
def test_an_abandoned_simulation_leaves_nothing_behind() -> None:
    """In a process of its own, where nothing else opens or closes descriptors."""
    code = f"import runpy; runpy.run_path({__file__!r})['abandon_a_simulation']()"
    subprocess.run([sys.executable, "-c", code], env={**os.environ, "PYTHONPATH": str(ROOT / "tests")}, check=True)


def abandon_a_simulation() -> None:
    before = process_state()
    sim = splitbrain.simulate(OWN | {"record": "messages"})
    sim.run_until("500ms")
    assert process_state() == before
    assert not Path("tally.py.closed").exists()
    del sim
    assert Path("tally.py.closed").exists()  # the service's flow
    assert not Path("runs").exists()
