"""A fault lasts until its nodes run again."""

import time

import pytest
from support.command import splitbrain
from support.fabrics.stage import Stage, crash, step
from support.stopped_runs import is_only_stopped
from support.stores.listing import runs

from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.controller import Step
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.faults.restart import Restart
from splitbrain.cluster.journal import NOBODY, FaultHealed, FaultInjected, NodeStarted
from splitbrain.cluster.ray_fabric.coordination.restarts import Restarts
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.results.store.recorded import recording_of

SLOW_IMPORT = """
import time
from splitbrain.nodes import Service

with open({log!r}, "a") as log:
    print(time.time_ns(), file=log)
time.sleep(1)

class Echo(Service):
    def on_ping(self, key, number):
        return number
"""
CRASHED_TWICE = """
name: crashed-twice
duration: 5s
cluster: {nodes: 2}
system: {use: slow.py:Echo}
workload: {calls: {rate: 20/s, mix: {ping: 100%}}}
chaos: [{at: 1s, for: 300ms, repeat: 2, power_loss: {nodes: all}, max_affected: all}]
"""
EXITS_ONCE = """
import os
from splitbrain.nodes import Service

class Echo(Service):
    def on_ping(self, key, number):
        if not os.path.exists({mark!r}):
            open({mark!r}, "w").close()
            os._exit(1)
        return number
"""
LOST_ONCE = """
name: lost-once
duration: 60s
cluster: {nodes: 1, host_loss: restart}
system: {use: exits.py:Echo}
workload: {calls: {rate: 20/s, timeout: 300ms, mix: {ping: 100%}}}
chaos: {steps: [], stop_when: [FaultHealed.number >= 0]}
"""


class Tracker:
    """`Restarts` with a clock that the test sets, and the heals that it has recorded."""

    def __init__(self):
        self.now_ns, self.heals = 0, {}
        self.restarts = Restarts(Topology(("us",) * 3, 3), self._publish, lambda: self.now_ns)

    def _publish(self, _, event, at_ns=None):
        self.heals[event.number] = self.now_ns if at_ns is None else at_ns

    def crash(self, number, nodes, *, for_ns):
        self.restarts.stopped(nodes)
        self.now_ns += for_ns
        self.restarts.requested(nodes, number)
        self.restarts.publish(NOBODY, FaultHealed(number))


def test_a_fault_ends_when_its_last_node_runs():
    tracker = Tracker()
    tracker.crash(0, (0, 1), for_ns=300 * MS)
    tracker.restarts.started(1, 340 * MS)
    assert tracker.heals == {}
    tracker.restarts.started(0, 320 * MS)  # from a machine whose events take longer
    assert (tracker.heals, tracker.restarts.notes()) == ({0: 340 * MS}, ())


def test_other_faults_end_at_once():
    tracker = Tracker()
    tracker.crash(0, (0,), for_ns=SECOND)
    tracker.restarts.publish(NOBODY, FaultHealed(1))
    assert tracker.heals == {1: SECOND}


def test_a_node_that_crashes_again_before_it_runs_ends_both_faults():
    tracker = Tracker()
    tracker.crash(0, (0,), for_ns=SECOND)
    tracker.crash(1, (0,), for_ns=SECOND)
    tracker.restarts.started(0, 2100 * MS)
    assert tracker.heals == {0: 2100 * MS, 1: 2100 * MS}


def test_slow_restarts_have_one_note():
    tracker = Tracker()
    tracker.crash(0, (0, 1, 2), for_ns=300 * MS)
    for node, at_ms in enumerate((350, 2300, 1000)):
        tracker.restarts.started(node, at_ms * MS)
    (note,) = tracker.restarts.notes()
    assert note.startswith("2 restarts were slow: n2 was down for 2.3 s instead of 0.3 s")


@pytest.mark.parametrize("first", [step(crash("n1"), for_=1), step(Restart(nodes=("n1",), down_ns=SECOND))])
def test_the_next_step_waits_until_the_nodes_run(first):
    stage = Stage(Step(at_ns=SECOND, sequence=(first, step(Partition(isolate=("n2",)), for_=1))))
    stage.levers.is_healing = lambda injection: injection == 0 and stage.levers.now_ns < 4 * SECOND
    assert [at_s for at_s, _ in stage.until(10).told(FaultInjected)] == [1, 4]


@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.timeout(300)
def test_a_slow_import_happens_before_time_0_and_faults_end_with_their_restarts(tmp_path):
    imports = tmp_path / "imports"
    (tmp_path / "slow.py").write_text(SLOW_IMPORT.format(log=str(imports)))
    (tmp_path / "twice.yaml").write_text(CRASHED_TWICE)
    done = splitbrain("run", tmp_path / "twice.yaml", "--fabric", "ray", store=tmp_path / "runs")
    assert done.code == 0, done.err
    (run,) = runs(tmp_path / "runs")
    recording = recording_of(run)
    assert max(map(int, imports.read_text().split())) < run.start_wall_ns < time.time_ns() - recording.end_ns
    starts = [observed for observed in recording.events if isinstance(observed.event, NodeStarted)]
    assert recording.faults
    for number, fault in enumerate(recording.faults, start=1):
        assert fault.healed_ns >= max(start.time_ns for start in starts if start.event.incarnation == number)


@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.timeout(300)
def test_the_outage_of_a_host_that_exits_ends_when_its_node_runs(tmp_path):
    (tmp_path / "exits.py").write_text(EXITS_ONCE.format(mark=str(tmp_path / "mark")))
    (tmp_path / "lost.yaml").write_text(LOST_ONCE)
    done = splitbrain("run", tmp_path / "lost.yaml", "--fabric", "ray", store=tmp_path / "runs")
    (run,) = runs(tmp_path / "runs")
    assert is_only_stopped(run.summary), done.err
    recording = recording_of(run)
    (outage,) = recording.faults
    (restart,) = (one for one in recording.events if isinstance(one.event, NodeStarted) and one.event.incarnation)
    assert outage.injected_ns < restart.time_ns <= outage.healed_ns
