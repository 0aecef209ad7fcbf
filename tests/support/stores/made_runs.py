"""Run folders of any size, written by the store's own code: what a run of a million operations would leave behind."""

from pathlib import Path
from random import Random
from typing import Any

import msgspec

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.history import Operation
from splitbrain.actors.message import Event
from splitbrain.cluster.journal import Entry, FaultHealed, FaultInjected, MessageSent, NodeStarted
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import models_of, topology_of
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording, record
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun, Summary, create, tables
from splitbrain.experiments.results.store.description import METRICS_VERSION
from splitbrain.experiments.run.request import Changes, plans_of_mapping

SECOND = 1_000_000_000
EXPERIMENT = {
    "name": "made",
    "description": "Written by a test.",
    "cluster": {"regions": {"us-east-1": 2, "eu-west-1": 1}, "latency": "aws-2025"},
    "system": "raft",
    "workload": {"register": {"clients": 6, "rate": "1/s"}},  # the report of a failed run repeats its plan
    "duration": "60s",
}


def made_run(
    store: Path,
    operations: int,
    *,
    messages: int = 0,
    faults: int = 3,
    verdicts: dict[str, Verdict] | None = None,
    texts: str = "k",
    **summary: Any,
) -> StoredRun:
    """Write a run with so many operations, messages and faults.

    Args:
        texts: what stands in keys, values, errors, kinds, details and notes.
        summary: fields of the summary besides those.
    """
    plan = plans_of_mapping({**EXPERIMENT, "record": "messages"}, Changes()).plans[0]
    recording, entries = _recorded(plan, operations, messages=messages, faults=faults, texts=texts)
    with create(store, plan, group="gmade", source=b"name: made\n") as folder:
        tables.write(folder.path, recording, entries)
        whole: dict[str, Any] = {"run": folder.origin.run, "dir": str(folder.path), "experiment": plan.experiment}
        whole |= {
            "variant": None,
            "fabric": "sim",
            "seed": plan.seed,
            "params": plan.params,
            "digest": "d" * 32,
            "metrics_version": METRICS_VERSION,
            "ok": True,
        }
        folder.finish(Summary(**(whole | {"verdicts": verdicts or {}} | summary)))
    return open_run(folder.path)


def _recorded(plan: Plan, operations: int, *, messages: int, faults: int, texts: str) -> tuple[Recording, list[Entry]]:
    draw, end_ns = Random(1), plan.duration_ns
    topology = topology_of(plan)
    events: list[tuple[int, int, Event]] = [(0, node, NodeStarted(0, "sim")) for node in topology.servers]
    events += [(0, 0, RoleChanged("follower", 0)), (SECOND, 0, RoleChanged("leader", 1))]
    for number in range(faults):
        at_ns = (number + 1) * end_ns // (faults + 2)
        events.append((at_ns, -1, FaultInjected(number, "partition", at_ns, (0,), f"n1 | {texts}")))
        events.append((at_ns + SECOND, -1, FaultHealed(number)))
    for place in range(messages):
        at_ns = place * end_ns // messages
        due_ns = () if place % 10 == 0 else (at_ns + draw.randrange(10_000, 40_000_000),)
        source, target = draw.sample(range(len(topology.regions)), 2)
        events.append((at_ns, source, MessageSent(target, texts if place % 3 else "AppendEntries", 40, due_ns)))
    events.sort(key=lambda one: one[0])
    entries = [Entry(*one) for one in events]
    history = [
        _operation(place, place * end_ns // operations, draw, topology.clients, texts) for place in range(operations)
    ]
    recording = record(topology, end_ns, plan.warm_up_ns, entries)
    return msgspec.structs.replace(recording, history=history, models=models_of(plan)), entries


def _operation(place: int, at_ns: int, draw: Random, clients: range, texts: str) -> Operation:
    outcome = "info" if place % 97 == 0 else "fail" if place % 31 == 0 else "ok"
    ended_ns = at_ns + int(draw.lognormvariate(17, 0.7))
    return Operation(
        process=place % 6,
        node=clients[place % len(clients)],
        workload="register",
        function=("read", "write", "cas")[place % 3],
        key=f"{texts}{place % 8}",
        value=texts if place % 3 else None,
        intended_ns=at_ns,
        invoke_ns=at_ns,
        return_ns=None if outcome == "info" else ended_ns,
        outcome=outcome,  # type: ignore[arg-type]
        result=texts,
        error=None if outcome == "ok" else "timeout",
        ended_ns=ended_ns,
    )
