"""Workers that read a log: what they commit, and when."""

from typing import Any

import pytest

import splitbrain
from splitbrain.experiments.run.trial import try_document

pytestmark = pytest.mark.costly


def document(services: dict[str, Any]) -> dict[str, Any]:
    """Messages for 2 s, and then nothing new."""
    phases = [{"for": "2s", "rate": "100/s"}, {"for": "3s", "rate": "1/s"}]
    return {
        "name": "worker",
        "services": {
            "producer": {"sender": {}},
            "log": {"nodes": 3, "broker": {"partitions": 2}},
            "keeper": {"keeper": {}},
            "inbox": {"inbox": {}},
            **services,
        },
        "workload": {"messages": {"clients": 6, "phases": phases, "settle": "3s", "keys": 4}},
        "duration": "5s",
    }


def test_what_is_done_is_committed_in_time_though_no_more_comes() -> None:
    """Else whoever comes next would do it again, however much later that is."""
    services = {
        "consumer": {"worker": {"commit_every": "500ms", "group": {"faster": 50}}},
        "inbox": {"inbox": {"knows_copies": False}},
    }
    crash = {"at": "3s", "crash": {"nodes": "consumer"}, "for": "300ms"}
    trial = try_document(document(services) | {"chaos": [crash], "expect": ["doubled_messages == 0"]})
    assert trial.violated == frozenset(), trial.reasons


def test_a_worker_that_commits_by_transactions_tells_how_far_it_is_behind() -> None:
    group = {"faster": 50, "poll_records": 1}
    services = {
        "relay": {"worker": {"to": "out", "commit": "together", "work": "20ms", "group": group}},
        "out": {"nodes": 3, "broker": {"partitions": 2}},
    }
    trial = try_document(document(services) | {"expect": ["lag_max >= 10"]})
    assert trial.violated == frozenset(), trial.reasons


@pytest.mark.parametrize("eager", [False, True])
def test_a_member_commits_before_it_gives_up_a_partition(eager: bool) -> None:
    services = {
        "consumer": {"nodes": 2, "worker": {"commit_every": "5s", "group": {"faster": 10, "eager": eager}}},
        "inbox": {"inbox": {"knows_copies": False}},
    }
    late = {"at": "0s", "pause": {"nodes": "consumer2"}, "for": "1s"}
    expected = ["doubled_messages == 0", "lost_messages == 0", "rebalances >= 2"]
    trial = try_document(document(services) | {"chaos": [late], "expect": expected})
    assert trial.violated == frozenset(), trial.reasons


@pytest.mark.parametrize(
    ("static", "work", "expected"),
    [(True, "100ms", "evictions == 0"), (True, "1s", "evictions >= 1"), (False, "100ms", "evictions >= 1")],
)
def test_a_static_member_that_polls_late_stays_until_its_session_ends(static: bool, work: str, expected: str) -> None:
    group = {"heartbeat": "30ms", "session": "500ms", "poll_interval": "50ms", "poll_records": 1, "static": static}
    trial = try_document(document({"consumer": {"worker": {"work": work, "group": group}}}) | {"expect": [expected]})
    assert trial.violated == frozenset(), trial.reasons


def test_a_member_joins_though_a_round_trip_is_longer_than_the_time_between_heartbeats(tmp_path) -> None:
    services = {"consumer": {"worker": {"at_once": 500, "group": {"heartbeat": "30ms", "session": "1s"}}}}
    far = {"cluster": {"inside_region": "60ms"}, "check": ["delivered"]}
    (run,) = splitbrain.run(document(services) | far, store=tmp_path).runs
    assert run.verdicts["delivered"].valid is True
