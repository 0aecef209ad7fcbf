"""`writes_lost` against what the servers hold in the end, and against the checkers."""

import pytest
import yaml
from support.stores.spied import Spied

from splitbrain.experiments.measure.metrics import measure
from splitbrain.experiments.results.judge.verdicts import verdicts_of
from splitbrain.nodes import Actor, Reply, Request

COVERS = (
    *("writes_lost_is_bound", "writes_overwritten", "orders_lost", "records_lost"),
    *("writes_lagging", "items_lagging", "messages_lagging", "orders_lagging", "events_lagging"),
)
FAILOVER = """
cluster: {latency: {us: {eu: 40ms}}}
services:
  db: {regions: {us: 1, eu: 1}, log-shipping: {confirm: none}}
  monitor: {regions: {eu: 1}, monitor: {session: 300ms, beat_every: 30ms}}
workload: {%s: {rate: 100/s, keys: 4, timeout: 300ms, client_regions: us}}
duration: 2s
chaos: [{at: 700ms, region_cut: {region: eu}, for: 600ms}]
final: {wait: 1s}
"""
ONE_DOWN = """
cluster: {nodes: 5, latency: {p50: 1ms, p99: 5ms}}
system: {dynamo: {n: 3, r: 1, w: 3, read_repair: none, anti_entropy: none}}
workload: {%s}
duration: 10s
chaos: [{at: 1s, crash: {nodes: n2}}]
"""


def judged(document, checker):
    """A run's `writes_lost` or the reason why it has none, whether the checker passes, and the run."""
    spied = Spied()
    lost = spied.run(document)["writes_lost"]
    verdict = verdicts_of([checker], spied.recording)[checker]
    return spied.reasons["writes_lost"] if lost is None else lost, verdict.valid, spied


@pytest.mark.costly
def test_it_counts_the_acknowledged_elements_that_the_new_primary_lacks():
    lost, valid, spied = judged(yaml.safe_load(FAILOVER % "set"), "set")
    (primary,) = (server for server in spied.actors("db").values() if server.leading)
    added = [add for add in spied.recording.history if add.function == "add" and add.outcome == "ok"]
    assert lost == sum(add.value not in primary.values[add.key] for add in added) > 0
    assert valid is False


def test_the_servers_record_shows_the_losses_that_a_register_hides():
    metrics = Spied().run(yaml.safe_load(FAILOVER % "register"))
    assert metrics["confirmed_lost"] > metrics["writes_missing"]
    assert (metrics["writes_lost"], metrics["writes_lost_is_bound"]) == (metrics["confirmed_lost"], 0)


@pytest.mark.costly
@pytest.mark.parametrize("workload", ["register", "set"])
@pytest.mark.parametrize("final", [{}, None])
def test_raft_loses_nothing_and_only_final_reads_of_sets_prove_it(workload, final):
    load = {
        workload: {"rate": "60/s", "keys": 2, "mix": {"add" if workload == "set" else "write": "50%", "read": "50%"}}
    }
    document = {"cluster": {"nodes": 3}, "system": "raft", "workload": load, "duration": "1s", "final": final}
    metrics = Spied().run(document)
    expected = (None, None) if final is None else (0, workload == "register")
    assert (metrics["writes_lost"], metrics["writes_lost_is_bound"]) == expected


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("workload", "checker"),
    [
        ("siblings: {rate: 40/s, keys: 20, settle: 8s}", "writes-kept"),
        ("set: {rate: 10/s, keys: 10, mix: {add: 50%, read: 50%}}", "set"),
    ],
)
def test_the_empty_fallback_of_a_stopped_server_proves_no_loss(workload, checker):
    document = yaml.safe_load(ONE_DOWN % workload)
    lost = judged(document, checker)[0]
    assert lost == 0 or "add `final: {}`" in lost
    assert judged(document | {"final": {}}, checker)[:2] == (0, True)


class Alone(Actor):
    """Registers that each server keeps to itself."""

    def start(self):
        self.values = {}

    def on_request(self, client, request):
        command = request.command
        if command.function == "write":
            self.values[command.key] = command.value
        self.node.send(client, Reply(command.process, command.serial, None, self.values.get(command.key)))

    handlers = {Request: on_request}


@pytest.mark.parametrize(("keys", "is_overwritten"), [(300, False), (2, True)])
def test_registers_that_one_server_keeps_to_itself_are_missing_but_not_lost(keys, is_overwritten):
    workload = {"register": {"rate": "10/s", "keys": keys, "mix": {"write": "100%"}}}
    system = {"use": f"{__file__}:Alone"}
    document = {"cluster": {"nodes": 2}, "system": system, "workload": workload, "duration": "600ms", "final": {}}
    lost, valid, spied = judged(document, "linearizable")
    keys_written = [write.key for write in spied.recording.history if write.function == "write"]
    assert (len(set(keys_written)) < len(keys_written), valid) == (is_overwritten, False)
    missing = measure(spied.recording)["writes_missing"]
    assert 0 < missing <= len(keys_written) if is_overwritten else missing == len(keys_written)
    assert lost == 0 or "whose copy will last" in lost


def test_siblings_that_only_some_servers_lack_lag_and_fail_the_checker():
    no_repair = {"read_repair": "none", "anti_entropy": "none", "hinted_handoff": False}
    document = {
        "cluster": {"nodes": 3},
        "system": {"dynamo": {"r": 1, "w": 1, "quorum": "strict", **no_repair}},
        "workload": {"siblings": {"rate": "40/s"}},
        "duration": "1s",
        "chaos": [{"at": "100ms", "partition": {"isolate": "n1"}}],
        "final": {"wait": "2s"},
    }
    lost, valid, spied = judged(document, "writes-kept")
    assert (lost, measure(spied.recording)["writes_lagging"] > 0, valid) == (0, True, False)


UNCLEAN = """
services:
  shop: {sender: {acks: all}}
  log: {nodes: 2, broker: {partitions: 1, replicas: 2, min_in_sync: 1, lag: 200ms}}
  keeper: {keeper: {unclean: true, session: 200ms, beat_every: 50ms}}
  consumer: {worker: {group: {faster: 50}}}
  inbox: {inbox: {}}
workload: {messages: {phases: [{for: 1500ms, rate: 20/s}, {for: 5s, rate: 0/s}]}}
duration: 5s
max_affected: all
final: {wait: 2s}
chaos:
  - {at: 500ms, for: 1700ms, kill: log2}
  - {at: 2s, for: 1500ms, kill: log1}
"""


@pytest.mark.parametrize("returns_as_leader", [False, True])
def test_the_lost_records_are_the_acknowledged_ones_that_the_log_lacks_in_the_end(returns_as_leader):
    document = yaml.safe_load(UNCLEAN)
    if returns_as_leader:
        document["chaos"].append({"at": "3200ms", "for": "1500ms", "kill": "log2"})
    spied = Spied()
    metrics = spied.run(document)
    sent = sum(send.function == "send" and send.outcome == "ok" for send in spied.recording.history)
    (kept,) = {broker.partitions[0].end for broker in spied.actors("log").values()}
    assert (metrics["records_lost"], kept == sent) == (sent - kept, returns_as_leader)
