"""Many Raft groups, on every fabric: a server crashes, and comes back with the logs and snapshots of all its groups."""

from support.fabrics.oracles import lost_appends
from support.fabrics.pace import LONGEST_NS, Paced
from support.fabrics.runs import RunOn
from support.fabrics.scenario import raft_setup

from splitbrain.actors.protocols.multi_raft.multi_raft import MultiRaft
from splitbrain.actors.protocols.multi_raft.settings import MultiRaftSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.controller import Step
from splitbrain.chaos.faults.crash import Crash
from splitbrain.experiments.measure.checkers.internal.raft_safety import raft_safety
from splitbrain.experiments.measure.checkers.linearizable import linearizable
from splitbrain.experiments.measure.recording import record
from splitbrain.experiments.measure.recording.in_groups import by_group
from splitbrain.experiments.measure.workloads.append import Append

CLIENTS = 4  # their node


def test_groups_survive_the_crash_of_a_server_that_they_share(run_on: RunOn) -> None:
    settings = MultiRaftSettings(groups=4, snapshot_every=15, trailing=2, chunk=4)
    workload = Append(clients=6, keys=12, rate=60, timeout_ns=SECOND)
    setup = raft_setup(MultiRaft, settings, servers=4, duration_ns=LONGEST_NS, workload=workload)
    steps = (Step("crash", Crash(nodes=("n2",)), 2 * SECOND, None, 600 * MS),)
    ended = run_on(setup, Paced(steps, by=[CLIENTS], beat_ns=SECOND // 60, duration_ns=5 * SECOND))
    run = record(setup.topology, setup.duration_ns, 0, ended.entries)
    assert sum(one.outcome == "ok" for one in run.history) > 50
    assert lost_appends(run.history) == []
    assert linearizable(run.history).valid is True
    groups = by_group(run)
    assert set(groups) == {1, 2, 3, 4}
    assert all(raft_safety(group.events, group.topology).valid is True for group in groups.values())
