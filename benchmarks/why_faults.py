"""Runs of the catalogue's ordinary files with one fault, drawn by seed, and the score of a diagnosis of each.

Only the score reads the records of faults.
"""

from collections.abc import Mapping, Sequence
from random import Random
from typing import Literal, NamedTuple, TypeAlias, get_args

import msgspec

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.load import read_extended, spec_of
from splitbrain.experiments.measure.recording import FaultRecord
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.tools.debug.diagnosis.why import Diagnosis
from splitbrain.experiments.views.exporters.entries import operations, outline

Score: TypeAlias = Literal["right", "unclear", "wrong", "no_effect"]
SCORES: tuple[Score, ...] = get_args(Score)


class File(NamedTuple):
    """An experiment of the catalogue, to be run with a steady load and without its own faults and variants."""

    name: str
    warm_up_s: int
    targets: tuple[str, ...]  # the possible targets of the main fault
    others: str  # the target of a second fault
    overrides: Mapping[str, str] = {}


RAFT, DYNAMO = ("leader", "leader", "leader", "follower"), ("random", "random majority")
SETTLED = {"workload.siblings.settle": "0s"}
STEADY_MESSAGES = {"workload.messages.phases": "[{for: 8s, rate: 60/s}]"}
DEVELOPED_ON = (
    File("raft-under-partition", 4, RAFT, "follower"),
    File("hinted-handoff", 1, DYNAMO, "random", {**SETTLED, "system.dynamo.quorum": "strict"}),
    File("latency-spike", 2, ("db", "db", "cache", "web1"), "web2"),
    File("hot-partition", 1, ("shard1", "shard", "likes1"), "likes2"),
    File("debug-and-compare", 1, RAFT, "follower", {"workload.register.rate": "100/s"}),
    File("write-overload", 1, ("store", "intake1"), "intake2", STEADY_MESSAGES),
    File("distributed-transactions", 1, ("commit", "east"), "saga", {"workload.transfers.rate": "60/s"}),
)
HELD_OUT = (
    File("rolling-upgrade", 2, RAFT, "follower"),
    File("reads-compared", 6, RAFT, "follower", {"system.raft.reads": "read-index"}),
    File("multi-raft", 5, ("random",), "random", {"system.multi-raft.groups": "4", "workload.register.rate": "150/s"}),
    File("quorums", 1, DYNAMO, "random", {"workload.siblings.rate": "100/s"}),
    File("quorums-sloppy", 1, DYNAMO, "random", SETTLED),
    File("hedged-requests", 2, ("db1", "db", "cache", "web1"), "web2"),
    File("overload-cures", 1, ("db", "cache", "web1"), "web2", {"workload.register.phases": "[{for: 8s, rate: 60/s}]"}),
    File("cross-region-replication", 1, ("db1", "db2"), "monitor", {"workload.register.rate": "100/s"}),
)
FAULTS = {
    "partition": ("{{isolate: {target}}}", ("partition",)),
    "crash": ("{{nodes: {target}}}", ("crash", "restart")),
    "pause": ("{{nodes: {target}}}", ("pause",)),
    "hot_key": ("{{share: {share}%}}", ("hot-key",)),
    "slow_fsync": ("{{nodes: {target}, time: {time}ms}}", ("slow-disk",)),
    "slow_cpu": ("{{nodes: {target}, time: {cpu}ms}}", ("slow-processor",)),
    "delay": ("{{nodes: {target}, time: {time}ms}}", ("network",)),
}
"""Fault -> the template of its settings, and the causes that count as correct for it."""
SECOND_FAULTS = (
    "restart: {{nodes: {others}, down: 10ms}}",
    "delay: {{nodes: {others}, time: 200us}}, for: 3s",
    "slow_fsync: {{nodes: {others}, time: 200us}}, for: 3s",
    "pause: {{nodes: {others}}}, for: 5ms",
    "surge: {{factor: 1.3}}, for: 3s",
)
"""Faults that are too small to matter beside the first."""
LEFT_OUT = ("variants", "matrix", "chaos", "check", "expect", "claim")
MAIN = "main"  # the name of the first fault's step


def plan_of(files: Sequence[File], seed: int) -> Plan:
    """A run with one fault, short or lasting, and in half of the runs a second one. Seeds cycle through all pairs."""
    draws = Random(seed)
    file, fault = files[seed // len(FAULTS) % len(files)], list(FAULTS)[seed % len(FAULTS)]
    settings = FAULTS[fault][0].format(
        target=draws.choice(file.targets),
        share=draws.choice((50, 90)),
        time=draws.choice((30, 100, 300, 1500)),
        cpu=draws.choice((3, 10, 30)),
    )
    at_ms = file.warm_up_s * 1000 + draws.randrange(2000, 3500)
    steps = [f"{{name: {MAIN}, at: {at_ms}ms, {fault}: {settings}{draws.choice((', for: 500ms', ', for: 2s', ''))}}}"]
    if draws.random() < 0.5:
        second = draws.choice(SECOND_FAULTS).format(others=file.others)
        steps.append(f"{{at: {at_ms + draws.randrange(-100, 100)}ms, allow_empty: true, {second}}}")
    overrides = {
        **file.overrides,
        "chaos": f"[{', '.join(steps)}]",
        "duration": f"{file.warm_up_s + 7}s",
        "warm_up": f"{file.warm_up_s}s",
        "record": "messages",
        "repeat": "1",
        "seed": str(seed),
    }
    path = CATALOG / f"{file.name}.yaml"
    tree = read_extended(path)
    assert isinstance(tree.value, dict)
    base = Tree(tree.mark, {key: value for key, value in tree.value.items() if key not in LEFT_OUT}, tree.keys)
    (plan,) = unfold(spec_of(base, path, overrides), fabric="sim")
    return msgspec.structs.replace(plan, check=(), check_options={})


def score(stored: StoredRun, found: Diagnosis) -> Score:
    """A cause is right if it is of the fault's kind, and names a server that the fault hit, or its service."""
    recording = outline(stored)
    fault = next(record for record in recording.faults if record.step == MAIN)
    if found.cause == "unclear":
        return "unclear"
    if found.cause == "none":
        return "wrong" if _had_effect(stored, fault) else "no_effect"
    topology = recording.topology
    hit = [node for node in fault.nodes if node in topology.servers]
    peers = topology.services[topology.service_of(hit[0])] if hit else ()
    if fault.fault == "partition" and 2 * len(hit) > len(peers):
        hit = list(peers)  # to isolate a majority is to isolate the rest
    names, services = set(map(topology.name, hit)), set(map(topology.service_of, hit))
    is_located = not hit or (bool(names & set(found.servers)) if found.servers else found.service in services)
    return "right" if found.cause in FAULTS[fault.fault][1] and is_located else "wrong"


def _had_effect(stored: StoredRun, fault: FaultRecord) -> bool:
    """Whether ten operations, and 1% of all, took three times as long as the slowest one before the fault."""
    plan, before, after = stored.plan, [0], list[int]()
    for operation in operations(stored):
        if plan.warm_up_ns <= operation.intended_ns < plan.duration_ns:
            ended_ns = operation.ended_ns or plan.duration_ns + SECOND
            (before if ended_ns < fault.injected_ns else after).append(ended_ns - operation.intended_ns)
    limit_ns = 3 * max(before)
    return sum(took_ns > limit_ns for took_ns in after) >= max(10, (len(before) + len(after)) / 100)
