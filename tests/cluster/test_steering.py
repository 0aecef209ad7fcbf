"""The script of a run: writing it changes nothing, and it holds all that nodes are handed, in order."""

from collections import Counter

import pytest
from support.fabrics.scenario import RAFT, raft_setup

from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults.clock_drift import ClockDrift
from splitbrain.chaos.faults.crash import Crash
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.faults.pause import Pause
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.control import SimControl
from splitbrain.cluster.sim.fabric import loop_of
from splitbrain.cluster.sim.script import ScriptRecordingControl, ScriptRecordingLoop, script_of
from splitbrain.cluster.sim.simulation import Simulator

STEPS = (
    Step("partition", Partition(isolate=("n1",)), at_ns=300 * MS, for_ns=400 * MS),
    Step("crash", Crash(nodes=("n2",)), at_ns=500 * MS, for_ns=300 * MS),
    Step("pause", Pause(nodes=("n3",)), at_ns=850 * MS, for_ns=100 * MS),
    Step("clock_drift", ClockDrift(nodes=("n1",), ppm=10_000), at_ns=100 * MS),
)


def director() -> Controller:
    return Controller(STEPS, seed=1, duration_ns=SECOND)


@pytest.fixture(scope="module")
def setup():
    return raft_setup(Raft, RAFT, servers=3, duration_ns=SECOND)


def test_writing_it_down_changes_nothing_of_the_run(setup):
    loops = []
    for scribe in (False, True):
        whoever, journal = director(), Journal(None, host="sim", origin_ns=0)
        loop = ScriptRecordingLoop(setup, journal, whoever) if scribe else loop_of(setup, journal, whoever)
        if scribe:
            whoever.begin(ScriptRecordingControl(loop), loop.record)
            loop.schedule_director()
            for node in range(len(setup.topology.regions)):
                loop.start(node)
            loop.run_until(setup.duration_ns, lambda _: None)
            whoever.finish(loop.now_ns)
            loop.run_until(loop.now_ns + setup.drain_ns, lambda _: None)
            loop.record_loads()
            loop.record(loop.traffic())
        else:
            Simulator(loop, whoever).run()
        loops.append((loop.hexdigest(), loop.delivered))
    assert loops[0] == loops[1]


def test_it_holds_the_levers_of_each_fault_on_each_node_in_the_order_of_time(setup):
    script = script_of(setup, director())
    levers = Counter((turn.name, turn.node) for turn in script if turn.kind == "lever")
    for lever in (("crash", 1), ("start", 1), ("pause", 2), ("resume", 2), ("apply_rules", -1), ("ail", 0)):
        assert levers[lever] >= 1, lever
    assert [turn.time_ns for turn in script] == sorted(turn.time_ns for turn in script)
    told = [turn for turn in script if turn.kind == "tell"]
    assert Counter(type(turn.what).__name__ for turn in told)["FaultInjected"] == len(STEPS)


class Failing(Raft):
    """Its code can't send a heartbeat."""

    def on_heartbeat(self):
        raise ZeroDivisionError


def test_it_ends_before_the_step_in_which_a_nodes_code_fails():
    script = script_of(raft_setup(Failing, RAFT, servers=3, duration_ns=SECOND), director())
    assert script[-1].time_ns < SECOND
    assert any(turn.name == "election" for turn in script)


def test_the_same_setup_has_the_same_script(setup):
    assert script_of(setup, director()) == script_of(setup, director())


def test_a_script_records_every_fault_primitive_of_the_simulator():
    """Steered hosts would never apply one that is not recorded. `traffic` and `is_syncing` only read."""
    own = {name for name, value in vars(SimControl).items() if callable(value) and not name.startswith("_")}
    assert own - {"traffic", "is_syncing"} <= set(vars(ScriptRecordingControl))
