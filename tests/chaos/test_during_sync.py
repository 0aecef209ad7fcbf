"""`power_loss` and `during: sync` on emulated nodes."""

import pytest
from support.fabrics.runs import entries_of
from support.fabrics.scenario import small_setup
from support.fabrics.witnesses import Heard, Saver

import splitbrain
from splitbrain.actors.settings import MS, SECOND, Settings
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults.power_loss import PowerLoss
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.journal import NodeStopped
from splitbrain.cluster.sim.fabric import run


@pytest.mark.parametrize("during", [None, "sync"])
def test_a_disk_without_latency_loses_writes_only_during_a_sync(during, tmp_path):
    """Each node saves the next number every 3 ms."""
    setup = small_setup([ActorSpec(Saver, Settings())] * 5, fsync_ns=0)
    step = Step("power_loss", PowerLoss(nodes=("all",)), 100 * MS, None, 10 * MS, max_affected=5, during=during)
    run(setup, Controller((step,), seed=1, duration_ns=SECOND), tmp_path, lambda _: None)
    entries = list(entries_of(setup, tmp_path))
    (stopped_ns,) = {entry.time_ns for entry in entries if isinstance(entry.item, NodeStopped)}
    heard = [entry for entry in entries if isinstance(entry.item, Heard)]
    loaded = [entry.item.number for entry in heard if entry.item.sender == entry.node and entry.item.incarnation]
    assert (min(loaded) <= stopped_ns // (3 * MS)) == (during == "sync")


def raft(folder, *chaos, duration="8s"):
    keys = {"cluster": {"nodes": 3}, "workload": {"register": {"rate": "10/s"}}, "duration": duration}
    (result,) = splitbrain.run({"name": "syncs", "system": "raft", "chaos": list(chaos), **keys}, store=folder).runs
    return result


def test_raft_survives_losses_of_power_during_syncs(tmp_path):
    result = raft(tmp_path, {"every": "3s", "during": "sync", "power_loss": {"nodes": "leader"}, "for": "100ms"})
    assert (result.ok, len(result.recording().faults)) == (True, 2)


@pytest.mark.parametrize(
    ("duration", "reason"), [("8s", "n1 made no sync call in 5 s"), ("3s", "the run ended before a sync")]
)
def test_a_step_says_that_no_sync_came(duration, reason, tmp_path):
    step = {"at": "1s", "during": "sync", "power_loss": {"nodes": "n1"}}
    result = raft(tmp_path, {"at": "0s", "pause": {"nodes": "n1"}}, step, duration=duration)
    assert [skipped.reason for skipped in result.recording().skipped] == [reason]


@pytest.mark.parametrize("action", [{"wait": "1s"}, {"crash": {"host_of": "n1"}}])
def test_during_needs_nodes(action, tmp_path):
    with pytest.raises(Exception, match="`during` goes with a fault that names its nodes"):
        raft(tmp_path, {"at": "1s", "during": "sync", **action})
