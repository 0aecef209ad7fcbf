"""Brokers that acknowledge records before they sync them."""

import pytest

import splitbrain
from splitbrain.actors.settings import MS

pytestmark = pytest.mark.costly


def run_with(store, *chaos, sync_every="30s"):
    """Messages for 2 s through one partition, which log1 leads."""
    document = {
        "name": "unsynced",
        "services": {
            "shop": {"sender": {"timeout": "200ms"}},
            "log": {"nodes": 3, "broker": {"partitions": 1, "lag": "200ms", "sync_every": sync_every}},
            "keeper": {"keeper": {"session": "300ms", "beat_every": "50ms"}},
            "consumer": {"worker": {"timeout": "200ms", "group": {"faster": 50}}},
            "inbox": {"inbox": {}},
        },
        "workload": {"messages": {"clients": 20, "rate": "40/s", "settle": "1s"}},
        "duration": "3s",
        "chaos": [{**step, "max_affected": "all"} for step in chaos],
        "check": ["messages of log"],
    }
    (run,) = splitbrain.run(document, store=store).runs
    return run


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("fault", "nodes", "sync_every", "keeps_all"),
    [
        ("kill", "log", "30s", True),
        ("power_loss", "log1", "30s", True),
        ("power_loss", "log2", "30s", True),
        ("power_loss", "log", "30s", False),
        ("power_loss", "log", "0s", True),
    ],
)
def test_records_are_lost_only_if_all_replicas_lose_their_page_cache(fault, nodes, sync_every, keeps_all, tmp_path):
    """The brokers are back before the keeper misses them."""
    run = run_with(tmp_path, {"at": "1500ms", fault: {"nodes": nodes}, "for": "20ms"}, sync_every=sync_every)
    assert run.verdicts["messages of log"].valid is keeps_all
    assert run.metrics["availability"] > 0.9


def test_a_periodic_sync_makes_earlier_records_durable(tmp_path):
    idle = {"at": "700ms", "pause": {"nodes": "shop"}, "for": "700ms"}
    run = run_with(tmp_path, idle, {"at": "1200ms", "power_loss": {"nodes": "log"}, "for": "20ms"}, sync_every="1s")
    assert run.verdicts["messages of log"].valid is True


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("sync_every", "waits"), [("0s", True), ("1s", False)])
def test_a_write_waits_for_a_slow_fsync_only_by_default(sync_every, waits, tmp_path):
    run = run_with(tmp_path, {"at": "0s", "slow_fsync": {"nodes": "log", "time": "20ms"}}, sync_every=sync_every)
    assert (run.metrics["latency_p50_ms"] > 20) is waits


def test_a_full_disk_stops_writes_at_once(tmp_path):
    run = run_with(tmp_path, {"at": "500ms", "disk_full": {"nodes": "log"}})
    sends = (operation for operation in run.recording().history if operation.function == "send")
    acknowledged_ns = [send.invoke_ns for send in sends if send.outcome == "ok"]
    assert 300 * MS < max(acknowledged_ns) < 500 * MS
