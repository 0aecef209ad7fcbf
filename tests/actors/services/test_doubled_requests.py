"""The network doubles requests: nothing that is recorded as failed has happened by the other copy."""

from typing import Any

import pytest
from msgspec.structs import replace

from splitbrain.actors.services.log.sender import Sender
from splitbrain.actors.settings import MS
from splitbrain.chaos.zoo.engines import IgnoresIncarnations
from splitbrain.experiments.define.plan.actors import with_plan
from splitbrain.experiments.measure.checkers.messages.log import MESSAGES
from splitbrain.experiments.measure.checkers.table import CHECKERS
from splitbrain.experiments.measure.recording.services import by_service
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory, try_document

pytestmark = pytest.mark.costly


def doubled(nodes: str, time: str = "3s", share: str = "100%") -> dict[str, Any]:
    return {"at": "0s", "duplicate": {"nodes": nodes, "share": share}, "for": time}


def crash(nodes: str, at_ms: int, for_ms: int) -> dict[str, Any]:
    return {"at": f"{at_ms}ms", "crash": {"nodes": nodes}, "for": f"{for_ms}ms", "max_affected": "all"}


def assert_only_the_mutant_fails(document: dict[str, Any], seed: int, system: str, mutant: str) -> None:
    assert try_document(document, seed).reasons == {}
    next(service[system] for service in document["services"].values() if system in service)["mutant"] = mutant
    assert try_document(document, seed).violated


@pytest.mark.parametrize("seed", [2, 3])
def test_a_broker_does_not_refuse_one_copy_of_a_batch_and_write_the_other(seed: int) -> None:
    """The in-sync set changes between the copies, and the producer gives up."""
    broker = {"partitions": 8, "replicas": 2, "lag": "200ms", "fetch_every": "50ms", "timeout": "300ms"}
    document = {
        "name": "doubled",
        "cluster": {"latency": "lan", "inside_region": "10ms"},
        "services": {
            "producer": {"sender": {"timeout": "300ms", "patience": "20ms"}},
            "log": {"nodes": 2, "broker": broker},
            "keeper": {"keeper": {"session": "200ms", "beat_every": "50ms"}},
            "consumer": {"worker": {"at_once": 50, "timeout": "300ms", "group": {"faster": 50}}},
            "inbox": {"inbox": {}},
        },
        "workload": {"messages": {"clients": 20, "rate": "40/s", "timeout": "1500ms", "settle": "1s", "keys": 32}},
        "duration": "8s",
        "chaos": [
            doubled("log", "6s"),
            {"every": "900ms", "crash": {"nodes": "log2"}, "for": "400ms", "max_affected": "all"},
        ],
        "check": ["delivered", "messages of log"],
    }
    assert try_document(document, seed).reasons == {}


def test_a_refused_batch_must_not_be_read_unless_an_earlier_engine_may_have_taken_its_copy() -> None:
    document = {
        "name": "doubled",
        "services": {
            "producer": {"sender": {}},
            "log": {"broker": {"partitions": 1, "replicas": 1, "min_in_sync": 1}},
            "keeper": {"keeper": {}},
            "consumer": {"worker": {"group": {"faster": 50}}},
            "inbox": {"inbox": {}},
        },
        "workload": {"messages": {"rate": "20/s", "settle": "500ms"}},
        "duration": "2s",
        "chaos": [doubled("log", "500ms")],
    }
    plan = plan_of(document, 1)
    run = by_service(run_in_memory(plan, controller_of(plan)).recording)["log"]

    def verdict(*, early: bool, earlier_engine: bool) -> Any:
        """If the appends during the fault, or those after it, had been refused."""
        history = [
            replace(one, outcome="fail") if one.function == "append" and (one.invoke_ns < 500 * MS) is early else one
            for one in run.history
        ]
        return MESSAGES(replace(run, history=history, copies_may_differ=earlier_engine)).valid

    assert verdict(early=True, earlier_engine=True) is True
    assert verdict(early=False, earlier_engine=True) is False
    assert verdict(early=True, earlier_engine=False) is False


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("seed", [1, 6])
def test_a_log_client_does_not_commit_after_a_restart_what_it_refused_before(seed: int) -> None:
    near = {"regions": {"us": 1}}
    document = {
        "name": "doubled",
        "cluster": {"latency": {"us": {"eu": "400ms"}}},
        "services": {
            "client": {**near, "log-client": {"group": {"faster": 50}, "workers": 1, "queue": 0}},
            "log": {**near, "broker": {"partitions": 1, "replicas": 1, "min_in_sync": 1}},
            "keeper": {**near, "keeper": {"session": "200ms", "beat_every": "50ms"}},
            "far": {"regions": {"eu": 1}, "inbox": {}},  # so that there are clients whose copies come much later
        },
        "workload": {"kafka": {"clients": 80, "rate": "60/s", "partitions": 1, "timeout": "2s", "sends": "70%"}},
        "duration": "5s",
        "chaos": [doubled("client", share="50%"), *(crash("client", at_ms, 1) for at_ms in range(500, 2900, 300))],
        "check": ["kafka"],
    }
    assert_only_the_mutant_fails(document, seed, "log-client", "forgets-requests")


@pytest.mark.parametrize("seed", [3, 5])
def test_a_ledger_without_versions_answers_both_copies_alike(seed: int) -> None:
    """One copy finds too little money, because the other has taken it."""
    document = {
        "name": "doubled",
        "cluster": {"inside_region": "10ms"},
        "services": {"ledger": {"ledger": {"expects_version": False}}, "events": {"event-store": {}}},
        "workload": {"ledger": {"clients": 1, "accounts": 1, "deposits": "50%", "mix": {"move": "100%"}}},
        "duration": "3s",
        "chaos": [
            doubled("ledger"),
            {"at": "0s", "reorder": {"nodes": "events", "share": "30%", "time": "60ms"}, "for": "3s"},
        ],
        "check": ["ledger"],
    }
    assert_only_the_mutant_fails(document, seed, "ledger", "refuses-alone")


def test_a_counter_that_is_starting_does_not_sell_to_the_second_copy() -> None:
    document = {
        "name": "doubled",
        "cluster": {"inside_region": "20ms"},
        "services": {"counter": {"counter": {"stock": 1000}}, "db": {"transactions": {}}},
        "workload": {"calls": {"clients": 50, "rate": "500/s", "keys": 1, "mix": {"buy": "100%"}}},
        "duration": "300ms",
        "chaos": [doubled("counter", "200ms")],
    }
    plan = plan_of(document, 1)
    history = run_in_memory(plan, controller_of(plan)).recording.history
    sold = max(one.result for one in history if isinstance(one.result, int))
    assert any(one.error == "busy: starting" for one in history)
    assert sum(one.outcome == "ok" for one in history) == sold


@pytest.mark.parametrize("seed", [0, 2])
def test_a_browser_does_not_refuse_what_it_passed_on_before_its_restart(seed: int) -> None:
    document = {
        "name": "doubled",
        "cluster": {"inside_region": "20ms"},
        "services": {
            "browser": {"browser": {"timeout": "100ms"}},
            "resolver": {"resolver": {}},
            "directory": {"directory": {}},
            "store": {"carts": {}},
        },
        "workload": {
            "carts": {"clients": 20, "rate": "200/s", "keys": 4, "removes": "0%", "timeout": "1s", "settle": "1s"}
        },
        "duration": "7s",
        "chaos": [doubled("browser"), crash("resolver", 1000, 1000), crash("browser", 1100, 1)],
        "check": ["carts-kept"],
    }
    assert_only_the_mutant_fails(document, seed, "browser", "refuses-without-address")


@pytest.mark.parametrize("seed", [0, 1])
def test_a_server_does_not_take_after_a_restart_the_copy_of_what_it_had_no_room_for(seed: int) -> None:
    phases = [{"for": "3s", "rate": "200/s"}, {"for": "2s", "rate": "5/s"}]
    document = {
        "name": "doubled",
        "cluster": {"inside_region": "20ms"},
        "services": {
            "producer": {"sender": {"timeout": "300ms", "workers": 1, "queue": 0, "idempotent": False}},
            "log": {"broker": {"partitions": 1, "replicas": 1, "min_in_sync": 1}},
            "keeper": {"keeper": {}},
            "consumer": {"worker": {"group": {"faster": 50}}},
            "inbox": {"inbox": {}},
        },
        "workload": {"messages": {"clients": 20, "phases": phases, "timeout": "500ms", "settle": "2s"}},
        "duration": "5s",
        "chaos": [doubled("producer"), *(crash("producer", at_ms, 1) for at_ms in range(500, 2900, 200))],
        "check": ["delivered"],
    }
    assert not try_document(document, seed).violated
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Sender, "engine_type", IgnoresIncarnations)
        plan = plan_of(document, seed)
        run = with_plan(run_in_memory(plan, controller_of(plan)).recording, plan)
    assert CHECKERS["delivered"](run).valid is False
    assert CHECKERS["delivered"](replace(run, copies_may_differ=True)).valid is not False
