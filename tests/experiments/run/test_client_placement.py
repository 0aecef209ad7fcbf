"""Where clients are, how many there are, and faults on them."""

import json
from collections import Counter
from pathlib import Path
from typing import Any

import pytest

from splitbrain.chaos.controller import Controller
from splitbrain.experiments.define.plan.actors import client_pools, final_readers, topology_of
from splitbrain.experiments.define.spec import InvalidFile, overrides
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import load_spec
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.internal.liveness import liveness_of
from splitbrain.experiments.measure.formats import read_history
from splitbrain.experiments.measure.formats.writing import edn_lines, json_lines
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.run.trial import plan_of, run_in_memory, try_document
from splitbrain.experiments.tools.search.counterexample.resolve import explicit_document

LATENCY = {"us": {"eu": "20ms", "edge": "30ms"}, "eu": {"edge": "4ms"}}
PLACED = {"rate": "100/s", "timeout": "300ms", "client_regions": {"us": "80%", "edge": "20%"}}


def document(workload: dict[str, Any], *chaos: dict[str, Any], **keys: Any) -> dict[str, Any]:
    cluster = {"regions": {"us": 2, "eu": 1}, "latency": LATENCY}
    base = {"name": "clients", "seed": 1, "duration": "3s", "cluster": cluster, "system": "raft"}
    return base | {"workload": {"register": workload}} | ({"chaos": list(chaos)} if chaos else {}) | keys


def run(written: dict[str, Any]) -> Recording:
    plan = plan_of(written)
    return run_in_memory(plan, Controller(plan.chaos, seed=plan.seed, duration_ns=plan.duration_ns)).recording


def pools(written: dict[str, Any]) -> list[Any]:
    return [spec.settings for spec in client_pools(plan_of(written))]


@pytest.mark.parametrize(
    ("regions", "expected"),
    [
        (None, {"us": 5, "eu": 5}),
        ("edge", {"edge": 10}),
        (["edge", "us"], {"edge": 5, "us": 5}),
        ({"us": "80%", "eu": "0%", "edge": "20%"}, {"us": 8, "edge": 2}),
        ({"us": "99%", "edge": "1%"}, {"us": 9, "edge": 1}),
    ],
)
def test_shares_divide_the_clients_of_a_closed_loop(regions: Any, expected: dict[str, int]) -> None:
    written = document({"client_regions": regions})
    assert topology_of(plan_of(written)).regions[3:] == tuple(expected)
    assert [len(pool.processes) for pool in pools(written)] == list(expected.values())
    assert sorted(server for servers in final_readers(plan_of(written)).values() for server in servers) == [0, 1, 2]


def test_shares_divide_the_rate_of_an_open_loop() -> None:
    operations = Counter(operation.node for operation in run(document(PLACED | {"rate": "500/s"})).history)
    assert operations[4] / operations.total() == pytest.approx(0.2, abs=0.05)


def test_a_pool_knows_the_servers_by_distance() -> None:
    assert [pool.by_distance for pool in pools(document(PLACED))] == [((0, 1), (2,)), ((2,), (0, 1))]


def test_routing_has_a_short_form() -> None:
    assert plan_of(document({"routing": "nearest"})) == plan_of(document({"routing": {"choose": "nearest"}}))


def test_whole_shares_of_a_variant_replace_those_of_the_file() -> None:
    other = {"client_regions": {"eu": "50%", "edge": "50%"}}
    assert overrides.merged(tree_of(PLACED, "file"), tree_of(other, "variant")).plain() == PLACED | other


@pytest.mark.parametrize(
    ("written", "message"),
    [
        (document({"client_regions": "egde"}), "has no region 'egde'"),
        (document({"client_regions": []}), "names no regions"),
        (document({"client_regions": ["us", "us"]}), "appears twice"),
        (document({"client_regions": {"us": "80%"}}), "not 100%"),
        (document({"routing": "closest"}), "is not one of"),
        (document(PLACED | {"clients": 1}), "write 2 or more"),
        (document(PLACED, cluster={"nodes": 3}), "put the servers in regions too"),
        (document(PLACED, cluster={"regions": {"eu": 3}, "latency": {"us": LATENCY["us"]}}), "between edge and eu"),
        (document({}, cluster={"regions": {"us-east-1": 3, "eu-west-1": 0}}), "client_regions: eu-west-1"),
        (document(PLACED, {"at": "1s", "crash": {"nodes": "clients"}}), "hits only servers"),
        (document(PLACED, {"at": "1s", "region_outage": {"region": "edge"}}), "hits only servers"),
        (document(PLACED, {"at": "1s", "partition": {"bridge": "c1"}}), "made of servers"),
        (document(PLACED, {"at": "1s", "pause": {"nodes": "clients in eu"}}), "can mean no client here; there are c1"),
    ],
)
def test_a_mistake_is_explained(written: dict[str, Any], message: str) -> None:
    with pytest.raises(InvalidFile, match=message):
        plan_of(written)


@pytest.mark.costly
@pytest.mark.parametrize(
    "steps",
    [
        [],
        [{"at": "1s", "surge": {"factor": 3}}, {"at": "2s", "surge": {"factor": 3}}],
        [{"at": "0s", "slow_client": {"time": "2s"}}],
        [{"at": "0s", "for": "2500ms", "pause": {"nodes": "clients"}}],
    ],
)
def test_no_operation_waits_for_a_client_even_if_nothing_is_answered(steps: list[dict[str, Any]]) -> None:
    def waits(workload: dict[str, Any]) -> bool:
        events = run(document(workload, {"at": "0s", "crash": {"nodes": "all"}}, *steps)).events
        return any(type(observed.event).__name__ == "Backlog" for observed in events)

    assert not waits(PLACED)
    assert waits(PLACED | {"clients": 10})


@pytest.mark.parametrize(
    ("written", "clients"),
    [
        (document({"rate": "100/s"}, order=[]), 10),
        (document({"rate": "1/h"}), 10),
        (document({"rate": "1000000/s"}), 100_000),
    ],
)
def test_the_number_of_clients_stands_in_the_plan(written: dict[str, Any], clients: int) -> None:
    assert plan_of(written).workloads[0].settings["clients"] == clients


@pytest.mark.costly
@pytest.mark.parametrize(
    "fault",
    [
        {"pause": {"nodes": "clients in edge"}},
        {"partition": {"isolate": "c2"}},
        {"region_cut": {"region": "edge"}},
        {"loss": {"nodes": "all", "peers": "c2", "share": "100%"}},
        {"delay": {"nodes": "edge", "time": "2s"}},
    ],
)
def test_a_fault_on_one_pool_spares_the_other(fault: dict[str, Any]) -> None:
    written = document(PLACED, {"at": "1s", "for": "1s", **fault})
    answered = [operation for operation in run(written).history if operation.outcome == "ok"]
    assert {operation.node for operation in answered if 1.1e9 < (operation.return_ns or 0) < 2e9} == {3}
    assert try_document(explicit_document(written)).digest == try_document(written).digest


def test_in_a_partition_a_region_without_servers_joins_its_nearest() -> None:
    (fault,) = run(document(PLACED, {"at": "1s", "partition": {"isolate": "eu", "clients": True}})).faults
    assert fault.detail == "n3,c2 | n1,n2,c1"


@pytest.mark.parametrize(
    "fault",
    [
        {"pause": {"nodes": ["clients", "n3"]}},
        {"partition": {"isolate": ["clients", "n3"]}},
        {"partition": {"between": ["leader", "clients"]}},
        {"loss": {"nodes": "leader", "peers": "clients", "share": "100%"}},
    ],
)
def test_liveness_does_not_blame_the_system_for_a_fault_on_clients(fault: dict[str, Any]) -> None:
    trial = try_document(document(PLACED, {"at": "1s", **fault}, check=[{"liveness": {"within": "1s"}}]))
    assert "liveness" in trial.unknown


@pytest.mark.parametrize(("suffix", "lines"), [("edn", edn_lines), ("jsonl", json_lines)])
def test_an_exported_history_keeps_its_servers(suffix: str, lines: Any, tmp_path: Path) -> None:
    history, path = run(document(PLACED)).history, tmp_path / f"history.{suffix}"
    path.write_text("\n".join(lines(history)))
    servers = [operation.server for operation in history if operation.outcome == "ok"]
    assert None not in servers
    assert [operation.server for operation in read_history(path)[0] if operation.outcome == "ok"] == servers


def test_a_session_check_names_the_servers_that_answered() -> None:
    cut = {"at": "0s", "partition": {"isolate": "n1"}}
    recording = run(document(PLACED | {"routing": "spread", "keys": 1}, cut, system={"dynamo": {"r": 1, "w": 1}}))
    verdict = CHECKERS["read-your-writes"](recording)
    assert len(set(verdict.evidence["answered_by"].values())) > 1
    assert "n1 answered operation" in verdict.reason


@pytest.mark.parametrize(
    "routing", [{"failover": "region"}, {"failover": "never"}, {"choose": "nearest", "failover": "never"}]
)
def test_liveness_is_unknown_if_clients_cannot_leave_a_dead_server(routing: dict[str, str]) -> None:
    workload = {"rate": "20/s", "client_regions": "edge", "routing": routing}
    check = [{"liveness": {"within": "2s"}}]
    verdict = liveness_of(run(document(workload, {"at": "0s", "crash": {"nodes": "n3"}}, check=check)))
    assert verdict.valid == "unknown"
    assert "kept clients with n3" in verdict.reason


@pytest.mark.parametrize(("more", "warns"), [({}, True), ({"clients": 100}, False), ({"rate": "9/s"}, False)])
def test_too_few_clients_for_the_shares_get_a_warning(tmp_path: Path, more: dict[str, Any], warns: bool) -> None:
    path = tmp_path / "shares.yaml"
    path.write_text(json.dumps(document({"client_regions": {"us": "99%", "edge": "1%"}} | more)))
    assert any("clients instead of 1%" in problem.message for problem in load_spec(path).warnings) == warns
