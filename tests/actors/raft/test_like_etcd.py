"""Raft with etcd's settings waits where etcd does. tests/servers/test_faults_vs_etcd.py has the real one beside it."""

import pytest
from support.fabrics.fake_node import FakeNode

import splitbrain
from splitbrain.actors.protocols.raft.like_etcd.requests import EtcdLikeRaft
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import MS

ETCD = {
    "election_timeout": "500ms..1s",
    "heartbeat": "50ms",
    "pre_vote": True,
    "check_quorum": "shortest",
    "forward": True,
    "reads": "follower",
    "parallel_write": True,
}


def metrics_under(chaos, store, *, register=(), keys=(), **settings):
    experiment = {
        "name": "like-etcd",
        "cluster": {"nodes": 3},
        "system": {"raft": ETCD | settings},
        "workload": {"register": {"rate": "20/s", "timeout": "3s", **dict(register)}},
        "duration": "5s",
        "warm_up": "2s",
        "chaos": [{"at": "2s", "for": "2s", **step} for step in chaos],
        "check": ["linearizable", "raft-safety", "invariants"],
        **dict(keys),
    }
    (run,) = splitbrain.run(experiment, store=store).runs
    assert all(verdict.valid is not False for verdict in run.verdicts.values())
    return run.metrics


@pytest.mark.costly
@pytest.mark.parametrize(("stalled", "elections"), [("leader", 2), ("follower", 1)])
def test_a_stalled_disk_deposes_only_a_leader(tmp_path, stalled, elections):
    assert metrics_under([{"slow_fsync": {"nodes": stalled, "time": "2s"}}], tmp_path)["elections"] == elections


def test_without_like_etcd_a_leader_with_a_stalled_disk_stays(tmp_path):
    stall = {"slow_fsync": {"nodes": "leader", "time": "2s"}}
    assert metrics_under([stall], tmp_path, like_etcd=False)["elections"] == 1


def test_nobody_campaigns_while_all_disks_stall(tmp_path):
    stall = {"slow_fsync": {"nodes": "all", "time": "2s"}}
    assert metrics_under([stall], tmp_path)["elections"] == 1


def test_a_follower_answers_a_write_without_waiting_for_a_heartbeat(tmp_path):
    writes = {"mix": {"write": "100%"}, "rate": "5/s", "routing": {"choose": "spread"}}
    assert metrics_under([], tmp_path, register=writes)["latency_p99_ms"] < 10


def test_writes_wait_for_the_first_leader(tmp_path):
    metrics = metrics_under([], tmp_path, register={"mix": {"write": "100%"}}, keys={"warm_up": "0s"})
    assert metrics["availability"] == 1
    assert metrics["longest_outage_ms"] > 300


@pytest.mark.costly
def test_a_restarted_cluster_campaigns_early(tmp_path):
    """The shortest time-out is 2 ticks then, and the longest 11. Without the advance, they are 10 and 19."""
    kill = {"kill": {"nodes": "all"}, "max_affected": "all", "for": "500ms"}
    assert 500 < metrics_under([kill], tmp_path)["leaderless_ms"] < 500 + 9 * 50


def test_clients_wait_for_a_cluster_that_refuses_them(tmp_path):
    kill = {"kill": {"nodes": "all"}, "max_affected": "all", "for": "1s"}
    assert metrics_under([kill], tmp_path, register={"mix": {"write": "100%"}})["availability"] == 1


@pytest.mark.costly
@pytest.mark.parametrize("reads", ["log", "read-index", "lease", "follower"])
def test_each_kind_of_read_stays_linearizable_when_the_leader_is_cut_off(tmp_path, reads):
    spread = {"keys": 1, "timeout": "300ms", "routing": {"choose": "spread"}}
    assert (
        metrics_under([{"partition": {"isolate": "leader"}}], tmp_path, register=spread, reads=reads)["elections"] > 1
    )


def test_a_rolling_restart_loses_no_write(tmp_path):
    keys = {"chaos": [{"at": "2s", "rolling_restart": {"nodes": "all", "down": "200ms"}}], "duration": "6s"}
    metrics = metrics_under([], tmp_path, register={"mix": {"write": "100%"}}, keys=keys, first_leader="n1")
    assert metrics["elections"] > 1
    assert metrics["availability"] == 1


@pytest.mark.parametrize(
    ("heartbeat", "restarts"), [("200ms", []), ("50ms", [{"at": "2s", "restart": {"nodes": "n2", "down": "10ms"}}])]
)
def test_neither_coarse_ticks_nor_a_restart_let_a_server_campaign_during_a_lease(tmp_path, heartbeat, restarts):
    """The lease rests on n2 alone, and n3 would vote for it at once. An invariant compares leases and leaders."""
    cuts = [{"at": at, "partition": {"between": ["n1", peer]}} for at, peer in (("1s", "n3"), ("2s", "n2"))]
    settings = {"reads": "lease", "first_leader": "n1", "heartbeat": heartbeat, "election_timeout": "500ms..590ms"}
    assert metrics_under([], tmp_path, keys={"chaos": cuts + restarts}, **settings)["elections"] > 1


@pytest.mark.parametrize(("heartbeat_ms", "ticks"), [(10, {15, 16, 17}), (50, {3, 4}), (140, {2, 3})])
def test_election_timeouts_differ_in_ticks_and_outlast_a_heartbeat(heartbeat_ms, ticks):
    settings = RaftSettings((150 * MS, 180 * MS), heartbeat_ms * MS)
    server = EtcdLikeRaft(FakeNode(), settings)
    assert {server.ticks_in(server.drawn_timeout_ns()) for _ in range(50)} == ticks


@pytest.mark.costly
def test_a_far_follower_with_a_full_window_answers_without_waiting_for_a_heartbeat(tmp_path):
    cluster = {"regions": {"us-east-1": 2, "us-east-2": 1}, "latency": {"us-east-1": {"us-east-2": "10ms"}}}
    writes = {"mix": {"write": "100%"}, "rate": "5/s", "client_regions": ["us-east-2"]}
    metrics = metrics_under([], tmp_path, register=writes, keys={"cluster": cluster}, in_flight=1, first_leader="n1")
    assert metrics["latency_p50_ms"] < 15
