"""Two services that never call each other are two systems: each has its own keys, leaders, terms and log."""

from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

import splitbrain
from splitbrain.experiments.cli.check import check as check_command
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording.connected import by_connected_services
from splitbrain.experiments.results.anomalies.contradictions import Contradiction, _leaders, _services, contradictions
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.run.trial import judged_lines

pytestmark = pytest.mark.costly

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


def test_two_stores_lose_no_writes_and_differ_in_no_keys_by_their_equal_keys(tmp_path: Path) -> None:
    services = {name: {"nodes": 3, "dynamo": {}} for name in "ab"}
    workloads = [
        {"name": f"of-{name}", "service": name, "siblings": {"rate": "50/s", "keys": keys, "settle": "2s"}}
        for name, keys in (("a", 2), ("b", 5))
    ]
    metrics = run_of(services, tmp_path, workload=workloads, check=[], duration="4s", final={}).metrics
    assert [metrics[name] for name in ("writes_lost", "stale_reads_share", "keys_apart")] == [0, 0, 0]
    assert (metrics["fullest_server"], metrics["emptiest_server"]) == (1, 1)
    assert "converged_ms" in metrics
    assert "configurations_committed" not in metrics


def pictures_of(store: Path) -> list[Contradiction]:
    with opened(find_run(store, "@last")) as source:
        return contradictions(source)[0]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("check", ["linearizable", "linearizable of b", "read-your-writes"])
def test_the_report_draws_the_operations_that_the_verdict_names(check: str, tmp_path: Path) -> None:
    services = two_rafts() | {"b": {"nodes": 3, "dynamo": {"r": 1, "w": 1}}}
    chaos = [{"at": "500ms", "partition": {"isolate": "b1"}, "for": "2s"}]
    run = run_of(services, tmp_path, chaos=chaos, check=[check])
    pictures, topology = pictures_of(tmp_path), run.recording().topology
    assert pictures
    for picture in pictures:
        assert {topology.service_of(bar.node) for bar in picture.intervals} == {"b"}
        assert all(bar.text.partition(")")[0] in picture.words for bar in picture.named)


@pytest.mark.parametrize(
    ("check", "fields"),
    [
        ("election-safety", {"violations": (Violation(services=("b",)),)}),
        ("election-safety", {"evidence": {"service": "b"}}),
        ("election-safety of b", {}),
    ],
)
def test_the_report_draws_only_the_accused_services_leaders(check: str, fields: Any, tmp_path: Path) -> None:
    run_of(two_rafts(), tmp_path)
    verdict = Verdict(valid=False, checked=1, **fields)
    with opened(find_run(tmp_path, "@last")) as source:
        assert [bar.owner[0] for bar in _leaders(source, 1, _services(source, check, verdict))] == ["b"]


def test_two_stores_of_carts_lose_no_items_by_their_equal_keys(tmp_path: Path) -> None:
    services = {name: {"nodes": 3, "carts": {}} for name in "ab"}
    workloads = [{"name": f"of-{name}", "service": name, "carts": {"rate": "40/s", "settle": "2s"}} for name in "ab"]
    metrics = run_of(services, tmp_path, workload=workloads, check=[], duration="4s", final={}).metrics
    assert (metrics["items_lost"], metrics["stale_carts_share"] < 0.01) == (0, True)


def test_a_shared_monitor_connects_no_databases(tmp_path: Path) -> None:
    services = {name: {"nodes": 3, "log-shipping": {}} for name in "ab"} | {"monitor": {"monitor": {}}}
    assert run_of(services, tmp_path).verdicts["linearizable"].valid is True


def test_a_shared_keeper_connects_no_logs(tmp_path: Path) -> None:
    services: dict[str, Any] = {"keeper": {"keeper": {}}}
    for name in "ab":
        services |= {
            name: {"sender": {"log": f"log-{name}", "effects": f"inbox-{name}"}},
            f"log-{name}": {"broker": {"replicas": 1, "min_in_sync": 1}},
            f"worker-{name}": {"worker": {"log": f"log-{name}", "to": f"inbox-{name}", "group": {"faster": 50}}},
            f"inbox-{name}": {"inbox": {}},
        }
    workloads = [{"name": f"of-{name}", "service": name, "messages": {"rate": "30/s", "settle": "2s"}} for name in "ab"]
    run = run_of(services, tmp_path, workload=workloads, check=["delivered"], duration="4s")
    assert (run.verdicts["delivered"].valid, run.metrics["lost_messages"]) == (True, 0)


@pytest.mark.parametrize("lossy", "ab")
@pytest.mark.sampled(every=2)
def test_the_lost_events_of_either_outbox_are_counted(lossy: str, tmp_path: Path) -> None:
    services: dict[str, Any] = {}
    for name in "ab":
        outbox = {"to": f"inbox-{name}", "publish": "after" if name == lossy else "polling"}
        services |= {name: {"outbox": outbox}, f"inbox-{name}": {"inbox": {}}}
    workloads = [{"name": f"of-{name}", "service": name, "orders": {"rate": "200/s", "settle": "4s"}} for name in "ab"]
    chaos = [
        {"at": "500ms", "partition": {"between": [lossy, f"inbox-{lossy}"]}, "for": "500ms"},
        {"at": "900ms", "crash": {"nodes": lossy}, "for": "50ms"},
    ]
    run = run_of(services, tmp_path, workload=workloads, check=["events-told"], chaos=chaos, duration="6s")
    assert (run.verdicts["events-told"].valid, run.metrics["events_lost"] > 0) == (False, True)


def test_a_hunt_counts_the_commits_as_a_run_does(tmp_path: Path) -> None:
    run = run_of(two_rafts(), tmp_path)
    line = judged_lines(["commits > 0"], run.recording(), {})["commits > 0"]
    assert (line.holds, line.value) == (True, run.metrics["commits"])


def test_a_check_by_a_model_says_that_it_takes_all_services_for_one(tmp_path: Path) -> None:
    run_of(two_rafts(), tmp_path)
    answer = CliRunner().invoke(check_command, ["@last", "--model", "kv", "--store", str(tmp_path)])
    assert "this run has separate services" in " ".join(answer.output.split())
