"""A checker judges only what it understands: another one accuses a right system of what it never promised."""

from pathlib import Path

import pytest
from support.controls import as_class
from support.systems import SIMULATED_WORKLOADS

import splitbrain
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.workloads import WORKLOADS

SYSTEMS = {
    "append": "raft",
    "register": "raft",
    "set": "etcd",
    "siblings": "dynamo",
    "turns": "dynamo",
    "words": "dynamo",
    "bank": "transactions",
    "list-append": "transactions",
    "rw-register": "transactions",
    "predicate": "transactions",
    "flash-sale": "transactions",
    "report": "transactions",
    "shop": "transactions",
    "transfers": "accounts",
    "changes": "typed-replica",
    "queue": {"use": f"{as_class.__file__}:Server", "with": {"store": "Queues"}},
}
SERVICES = {
    "ledger": {"ledger": {"ledger": {}}, "events": {"event-store": {}}},
    "orders": {"outbox": {"outbox": {}}, "inbox": {"inbox": {}}},
    "carts": {
        "browser": {"browser": {}},
        "resolver": {"resolver": {}},
        "directory": {"directory": {}},
        "store": {"nodes": 1, "carts": {}},
    },
    "messages": {
        "shop": {"sender": {}},
        "log": {"nodes": 3, "broker": {}},
        "keeper": {"keeper": {}},
        "consumer": {"worker": {}},
        "inbox": {"inbox": {}},
    },
    "kafka": {"client": {"log-client": {}}, "log": {"nodes": 3, "broker": {}}, "keeper": {"keeper": {}}},
}
GIVEN = {"shop": {"method": "charge"}}  # what a workload can't do without
ALONE = ("transactions", "accounts")  # systems that run on one server

MEANT = [name for name, kind in SIMULATED_WORKLOADS.items() if kind.model]
"""All but those whose functions mean what a service makes of them."""


def file_of(workload: str, *checkers: str) -> dict[str, object]:
    if workload in SERVICES:
        there: dict[str, object] = {"services": SERVICES[workload]}
    else:
        system = SYSTEMS[workload]
        there = {"cluster": {"nodes": 1 if system in ALONE else 3}, "system": system}
    return there | {
        "name": "judged",
        "workload": {workload: {"clients": 6, "rate": "100/s", **GIVEN.get(workload, {})}},
        "duration": "4s",
        "check": list(checkers),
    }


@pytest.mark.costly
@pytest.mark.parametrize("workload", [name for name in MEANT if name != "set"])  # linearizable only on etcd
@pytest.mark.sampled(every=4)
def test_none_that_a_workload_may_name_accuses_a_right_system(workload: str, tmp_path: Path) -> None:
    checkers = [name for name, row in CHECKERS.items() if row.models and row.understands(WORKLOADS[workload])]
    run = splitbrain.run(file_of(workload, *checkers), store=tmp_path).runs[0]
    assert not [name for name, verdict in run.verdicts.items() if verdict.valid is False]


@pytest.mark.costly
@pytest.mark.parametrize("workload", MEANT)
@pytest.mark.sampled(every=4)
def test_all_others_of_operations_are_refused(workload: str, tmp_path: Path) -> None:
    others = [name for name, row in CHECKERS.items() if not row.understands(WORKLOADS[workload])]
    assert others
    for name in others:
        with pytest.raises(InvalidFile, match=f"{name} does not understand the operations of {workload}"):
            splitbrain.run(file_of(workload, name), store=tmp_path)
