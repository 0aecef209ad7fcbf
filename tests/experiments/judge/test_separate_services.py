"""Two services that never call each other are two systems: each has its own keys, leaders, terms and log."""

from pathlib import Path
from typing import Any

import pytest

import splitbrain
from splitbrain.experiments.recording.connected import by_connected_services

WORKLOADS = [{"name": f"of-{name}", "service": name, "register": {"rate": "50/s", "keys": 2}} for name in "ab"]


def run_of(services: dict[str, Any], store: Path, **more: Any) -> splitbrain.Run:
    document = {"name": "two", "services": services, "workload": WORKLOADS, "duration": "3s", "check": ["linearizable"]}
    return splitbrain.run(document | more, seed=1, store=store).runs[0]


def two_rafts() -> dict[str, Any]:
    return {"a": {"nodes": 3, "raft": {}}, "b": {"nodes": 3, "raft": {}}}


@pytest.mark.parametrize("record", ["events", "history"])
def test_equal_keys_are_not_the_same_key(record: str, tmp_path: Path) -> None:
    assert run_of(two_rafts(), tmp_path, record=record).verdicts["linearizable"].valid is True


def test_the_wrong_one_is_named(tmp_path: Path) -> None:
    services = two_rafts() | {"b": {"nodes": 3, "dynamo": {"r": 1, "w": 1}}}
    chaos = [{"at": "500ms", "partition": {"isolate": "b1"}, "for": "2s"}]
    verdict = run_of(services, tmp_path, chaos=chaos).verdicts["linearizable"]
    assert (verdict.valid, verdict.reason[:3]) == (False, "b: ")


@pytest.mark.parametrize("record", ["events", "history"])
def test_services_with_one_database_are_judged_together(record: str, tmp_path: Path) -> None:
    services = {"a": {"web": {}}, "b": {"web": {}}, "cache": {"cache": {}}, "db": {"raft": {}}}
    run = run_of(services, tmp_path, record=record)
    assert by_connected_services(run.recording()) == {}


def test_leaders_of_two_services_are_no_rivals_and_their_logs_add_up(tmp_path: Path) -> None:
    metrics = run_of(two_rafts(), tmp_path).metrics
    assert (metrics["elections"], metrics["leaders_per_term_max"], metrics["leader_overlap_ms"]) == (2, 1, 0)
    assert metrics["commits"] == metrics["ok"] + metrics["elections"]  # each leader's first entry is empty
