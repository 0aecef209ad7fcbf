"""Diagnoses of faults in built-in systems, against the records of those faults and the history."""

import re
from itertools import pairwise

import pytest

from splitbrain.benchmarks.why import stored_run
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.tools.debug.diagnosis import words
from splitbrain.experiments.tools.debug.diagnosis.evidence import gather
from splitbrain.experiments.tools.debug.diagnosis.why import explain, why
from splitbrain.experiments.views.exporters.entries import operations, outline

pytestmark = pytest.mark.costly

RAFT = """
cluster: {nodes: 3}
system: raft
workload: {register: {clients: 10, rate: 60/s, timeout: 1s}}
"""
DYNAMO = """
cluster: {nodes: 3}
system: {dynamo: {quorum: strict, r: 3, w: 3, anti_entropy: none}}
workload: {siblings: {clients: 20, rate: 60/s, timeout: 1s, settle: 0s}}
"""
SHOP = """
services:
  web: {nodes: 2, shop-front: {workers: 10}, cpu: {request: 4ms}}
  cache: {cache: {lifetime: 1s}}
  db: {relational: {rows_in_memory: 100}}
workload: {register: {clients: 100, rate: 60/s, keys: 10, mix: {read: 70%, write: 30%}}}
"""
SHARDS = """
services:
  likes: {likes: {cure: none}}
  shard: {nodes: 4, cpu: {request: 20ms}, shard: {}}
workload: {calls: {clients: 200, rate: 70/s, keys: 1000, mix: {like: 100%}}}
"""
RETRYING = """
from splitbrain.actors.service import Service
from splitbrain.actors.flow import Failed

class Web(Service):
    async def on_read(self, key):
        while True:
            try:
                return await self.call("db", "read", key, timeout_ns=50_000_000)
            except Failed:
                await self.sleep(200_000_000)
"""
READS = "workload: {register: {clients: 100, rate: 50/s, mix: {read: 100%}}}\n"
SLOW_DISK = "slow_fsync: {nodes: db, time: 50ms}"


def run(folder, system, chaos, more=""):
    file = folder / "why.yaml"
    file.write_text(f"name: why\n{system}duration: 5s\nrecord: messages\nchaos: [{chaos}]\n{more}")
    (plan,) = unfold(load_spec(file), fabric="sim")
    return stored_run(plan)


@pytest.mark.parametrize(
    ("system", "fault", "cause"),
    [
        (RAFT, "partition: {isolate: leader}", "partition"),
        (RAFT, "crash: {nodes: leader}", "restart"),
        (DYNAMO, "pause: {nodes: n2}", "pause"),
        (SHOP, "partition: {isolate: db}", "partition"),
    ],
    ids=["raft-partition", "raft-crash", "dynamo-pause", "shop-partition"],
)
@pytest.mark.sampled(every=4)
def test_operations_without_an_answer_lead_to_the_server_that_the_fault_hit(tmp_path, system, fault, cause):
    with run(tmp_path, system, f"{{at: 3s, {fault}, for: 1500ms}}") as stored:
        evidence, recording, history = gather(stored), outline(stored), list(operations(stored))
    found, ((hit,),) = explain(evidence), [one.nodes for one in recording.faults]
    assert found.cause == cause, found
    assert (found.servers or (f"{found.service}1",)) == (recording.topology.name(hit),)
    during = [one for one in history if found.since_ms - 1 <= one.intended_ns / 1e6 <= found.until_ms + 1]
    assert found.unanswered >= sum(one.outcome == "info" for one in during) > 0
    for one in evidence.operations:  # the portions fill each operation, without gap or overlap
        times_ns = sorted((portion.begin_ns, portion.end_ns) for portion in one.portions)
        assert all(first[1] == second[0] for first, second in pairwise(times_ns))
        assert sum(end_ns - begin_ns for begin_ns, end_ns in times_ns) == one.took_ns


def test_a_restart_that_costs_little_is_not_the_cause(tmp_path):
    chaos = f"{{at: 2500ms, {SLOW_DISK}}}, {{at: 2500ms, restart: {{nodes: web1, down: 10ms}}}}"
    with run(tmp_path, SHOP, chaos) as stored:
        found = why(stored)
    assert (found.cause, found.service) == ("slow-disk", "db")
    now_ms, before_ms = re.search(r"takes ([\d.]+) ms on average instead of ([\d.]+) ms", found.evidence[1]).groups()
    assert float(now_ms) - float(before_ms) == pytest.approx(50, rel=0.1)


def test_a_rise_that_began_in_the_warm_up_is_compared_with_the_time_before(tmp_path):
    with run(tmp_path, SHOP, f"{{at: 2200ms, {SLOW_DISK}}}", "warm_up: 2500ms") as stored:
        found = why(stored)
    assert found.cause == "slow-disk"
    assert found.since_ms == pytest.approx(2200, abs=300)


def test_a_disk_whose_syncs_took_no_time_can_become_slow(tmp_path):
    system = DYNAMO.replace("nodes: 3", "nodes: 3, fsync: 0ms")
    with run(tmp_path, system, "{at: 3s, slow_fsync: {nodes: n2, time: 50ms}}") as stored:
        found = why(stored)
    assert (found.cause, found.servers) == ("slow-disk", ("n2",))


def test_fewer_workers_are_a_change_of_the_configuration(tmp_path):
    chaos = "{at: 2500ms, configure: {nodes: db, setting: workers, to: 1, down: 1ms}}"
    system = "services: {db: {database: {query: 20ms, workers: 8}}}\n"
    with run(
        tmp_path, system + "workload: {register: {clients: 200, rate: 60/s, mix: {read: 100%}}}\n", chaos
    ) as stored:
        assert why(stored).cause == "configuration-change"


def test_a_hot_key_is_no_slow_processor(tmp_path):
    with run(tmp_path, SHARDS, "{at: 3s, hot_key: {share: 90%}, for: 1s}") as stored:
        found = why(stored)
    assert (found.cause, found.service, len(found.servers)) == ("hot-key", "shard", 1)


def test_two_causes_of_equal_weight_are_unclear(tmp_path):
    chaos = "{at: 3s, slow_fsync: {nodes: db, time: 30ms}}, {at: 3s, delay: {nodes: db, time: 20ms}}"
    with run(tmp_path, SHOP.replace("read: 70%, write: 30%", "write: 100%"), chaos) as stored:
        found = why(stored)
    assert (found.cause, found.service) == ("unclear", None)
    assert min(found.explained["network"], found.explained["slow-disk"]) > 0.3


@pytest.mark.parametrize(
    ("fault", "cause"), [("partition: {isolate: db}", "partition"), ("delay: {nodes: db, time: 60ms}", "unclear")]
)
def test_a_sleep_after_a_failed_call_is_no_slow_code(tmp_path, fault, cause):
    (tmp_path / "web.py").write_text(RETRYING)
    system = "services: {web: {use: web.py:Web}, db: {database: {query: 2ms}}}\n" + READS
    with run(tmp_path, system, f"{{at: 3s, {fault}, for: 700ms}}") as stored:
        assert why(stored).cause == cause


def test_a_link_that_is_cut_twice_is_a_partition(tmp_path):
    chaos = ", ".join(f"{{at: {at}, partition: {{isolate: db}}, for: 300ms}}" for at in ("2s", "2800ms"))
    with run(
        tmp_path,
        "services: {web: {shop-front: {}}, cache: {cache: {lifetime: 1ms}}, db: {relational: {}}}\n" + READS,
        chaos,
    ) as stored:
        assert why(stored).cause == "partition"


def test_a_chance_streak_among_many_losses_is_no_partition(tmp_path):
    with run(tmp_path, RAFT, "{at: 3s, loss: {nodes: leader, share: 60%}, for: 1500ms}", "seed: 3") as stored:
        assert why(stored).cause == "message-loss"


def test_the_first_election_does_not_hide_a_partition_from_few_clients(tmp_path):
    system = "cluster: {nodes: 3, fsync: 10ms}\nsystem: {raft: {early_election: false}}\n"
    system += "workload: {register: {clients: 2, timeout: 1s}}\n"
    with run(tmp_path, system, "{at: 3s, partition: {isolate: leader}, for: 1500ms}") as stored:
        found = why(stored)
    assert (found.cause, found.evidence[-1]) == ("partition", words.SLOW_START)
