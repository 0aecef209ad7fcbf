"""Logs whose brokers lose a disk, or their last records by an unclean election."""

from typing import Any

import pytest

import splitbrain

pytestmark = pytest.mark.costly


def verdicts_of(store: Any, broker: dict[str, Any], chaos: list[Any], **keeper: Any) -> dict[str, Any]:
    """Messages for 3 s through one partition."""
    document = {
        "name": "lost-records",
        "services": {
            "shop": {"sender": {"timeout": "200ms"}},
            "log": {"nodes": broker["replicas"], "broker": {"partitions": 1, "lag": "100ms", **broker}},
            "keeper": {"keeper": {"session": "150ms", "beat_every": "50ms", **keeper}},
            "consumer": {"worker": {"timeout": "200ms", "group": {"faster": 50}}},
            "inbox": {"inbox": {}},
        },
        "workload": {"messages": {"clients": 20, "rate": "30/s", "settle": "1s"}},
        "duration": "4s",
        "chaos": {"steps": [{**step, "max_affected": "all"} for step in chaos], "beyond_fault_model": True},
        "check": ["delivered", "messages of log"],
    }
    (run,) = splitbrain.run(document, store=store).runs
    return {name: run.verdicts[name].valid for name in document["check"]}


@pytest.mark.parametrize("away", [[], ["log2"], ["log2", "log3"]])
def test_no_acknowledged_record_is_lost_with_the_disk_of_the_leader(away: list[str], tmp_path) -> None:
    """It is back within its session; perhaps as the only replica that is in sync."""
    chaos = [
        {"at": "0s", "pause": {"nodes": "consumer"}, "for": "2s"},
        *({"at": f"{600 + 400 * index}ms", "crash": {"nodes": one}, "for": "1s"} for index, one in enumerate(away)),
        {"at": "1400ms", "wipe": {"nodes": "log1"}, "for": "20ms"},
    ]
    assert set(verdicts_of(tmp_path, {"replicas": 3, "min_in_sync": 2}, chaos).values()) == {True}


def test_a_keeper_that_trusts_an_empty_broker_is_caught(tmp_path) -> None:
    chaos = [{"at": "1s", "wipe": {"nodes": "log1"}, "for": "20ms"}]
    assert verdicts_of(tmp_path, {"replicas": 3}, chaos, mutant="trusts-empty-broker")["messages of log"] is False


@pytest.mark.parametrize("fault", ["crash", "pause"])
@pytest.mark.parametrize("away", ["400ms", "1500ms"])
def test_a_consumer_goes_back_to_where_an_unclean_leader_has_forked(fault: str, away: str, tmp_path) -> None:
    """When it returns, the new log is shorter than its offset, or longer. It has read all of the old one."""
    chaos = [
        {"at": "500ms", "crash": {"nodes": "log2"}, "for": "700ms"},
        {"at": "1100ms", "pause": {"nodes": "shop"}, "for": "150ms"},
        {"at": "1200ms", "crash": {"nodes": "log1"}, "for": "1s"},
        {"at": "1200ms", fault: {"nodes": "consumer"}, "for": away},
    ]
    assert verdicts_of(tmp_path, {"replicas": 2, "min_in_sync": 1}, chaos, unclean=True)["delivered"] is True
