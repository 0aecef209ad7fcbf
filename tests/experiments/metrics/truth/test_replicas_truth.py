"""Metrics of replicated stores against what their replicas hold, send and believe."""

from collections import Counter
from statistics import mean

import pytest
from support.stores.spied import MS, Spied

from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.membership_gossip import ALIVE, DEAD
from splitbrain.actors.protocols.dynamo.messages import (
    Compare,
    CompareKeys,
    CompareRoots,
    Fetched,
    Repair,
    WriteReplica,
)
from splitbrain.actors.protocols.dynamo.replica import encode
from splitbrain.actors.workload import Call
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.experiments.measure.workloads.siblings import Siblings

COVERS = (
    *("writes_lost", "siblings_false", "resurrected", "false_conflicts", "siblings_max", "stale_reads_share"),
    *("clock_entries_mean", "vector_entries_mean", "clock_bytes_mean", "keys_apart", "converged_ms"),
    *("hints_kept", "handoff_keys", "read_repairs", "anti_entropy_keys", "anti_entropy_bytes"),
    *("keys_moved", "bytes_moved", "keys_moved_share", "rebalancing_ms", "latency_p99_rebalancing_ms"),
    *("fullest_server", "emptiest_server", "scan_shards_mean", "stale_share", "pbs_stale_share"),
    *("death_suspected_mean_ms", "death_known_max_ms", "deaths_false"),
)
NO_REPAIR = {"read_repair": "none", "anti_entropy": "none", "hinted_handoff": False, "quorum": "strict"}
CUT = {"at": "100ms", "partition": {"isolate": "a1"}, "for": "300ms"}


def stores(settings, chaos, *, nodes=3, workload=None, **more):
    """A store `a`, and beside it a store `b` with the same keys, whose clients write until the end."""
    siblings = {"rate": "100/s", "clients": 4, "keys": 30, "timeout": "100ms"}
    return {
        "services": {"a": {"nodes": nodes, "dynamo": {"timeout": "50ms"} | settings}, "b": {"nodes": 3, "dynamo": {}}},
        "workload": [
            {"name": "of-a", "service": "a", "siblings": siblings | (workload or {})},
            {"name": "of-b", "service": "b", "siblings": siblings | {"rate": "20/s"}},
        ],
        "duration": "1s",
        "chaos": [step | {"max_affected": "all"} for step in chaos],
    } | more


def apart(spied, service):
    """The keys that are not the same on all servers of a store in which each server is a replica."""
    held = [one.fingerprints for one in spied.actors(service).values()]
    return {key for one in held for key in one if len({other.get(key) for other in held}) > 1}


def with_sends():
    """Spies, and (time, message) of all that the servers of `a` will send."""
    spied, sent = Spied(), []
    spied.before(
        DrivenNode,
        "send",
        lambda node, _, message: node.id in spied.topology.services["a"] and sent.append((spied.now_ns, message)),
    )
    return spied, sent


def test_a_key_that_a_replica_lacks_is_apart_and_clocks_are_those_of_the_replicas():
    spied = Spied()
    metrics = spied.run(stores(NO_REPAIR, [CUT], workload={"keys": 500}, duration="500ms"))
    assert metrics["keys_apart"] == metrics["keys_apart[service=a]"] == len(apart(spied, "a")) > 0
    assert "still differ" in spied.reasons["converged_ms"]
    clocks = [one.clock for name in "ab" for actor in spied.actors(name).values() for one in actor.store.values()]
    assert metrics["clock_entries_mean"] == mean(one.entries for one in clocks)
    assert metrics["vector_entries_mean"] == pytest.approx(mean(one.entries / len(one.siblings) for one in clocks))
    assert metrics["clock_bytes_mean"] == mean(len(encode(one)) - len(encode(one.siblings)) for one in clocks)


@pytest.mark.costly
@pytest.mark.parametrize(
    "unrelated",
    [
        {"at": "450ms", "clock_jump": {"nodes": "a", "by": "1ms"}, "for": "10ms"},
        {"at": "450ms", "pause": {"nodes": "b1"}, "for": "10ms"},
        {"at": "1500ms", "restart": {"nodes": "a2"}},
    ],
    ids=["clock", "other store", "later restart"],
)
def test_replicas_converge_after_the_fault_that_kept_them_apart(unrelated):
    spied, sent = with_sends()
    apart_ms = []
    settings = NO_REPAIR | {"anti_entropy": "merkle", "anti_entropy_every": "250ms", "detector": "none"}
    document = stores(settings, [CUT, unrelated], workload={"settle": "1300ms", "rate": "60/s"}, duration="1600ms")
    metrics = spied.run(document, each_ms=lambda: apart(spied, "a") and apart_ms.append(spied.now_ns / MS))
    assert metrics["converged_ms[service=a]"] == pytest.approx(apart_ms[-1] - 400, abs=3)
    assert metrics["converged_ms"] == metrics["converged_ms[service=a]"] > 60
    compared = [one for _, one in sent if isinstance(one, CompareRoots | Compare | CompareKeys | Repair)]
    assert metrics["anti_entropy_bytes[service=a]"] == sum(len(encode(one)) for one in compared)
    assert metrics["anti_entropy_keys[service=a]"] == sum(
        len(one.copies) for one in compared if isinstance(one, Repair)
    )


def test_a_hint_is_handed_off_once_however_often_it_is_sent():
    (spied, sent), counts = with_sends(), Counter()
    spied.before(Dynamo, "keep_hint", lambda actor, owner, *_, **__: counts.update(kept=owner != actor.node.id))
    spied.before(Dynamo, "drop_hint", lambda *_: counts.update(["dropped"]))
    settings = {"anti_entropy": "none", "handoff_every": "50ms", "detector": "none"}
    metrics = spied.run(stores(settings, [CUT], nodes=4, workload={"keys": 8}))
    assert metrics["hints_kept"] == counts["kept"] > 0
    assert metrics["handoff_keys"] == counts["dropped"] > 0
    assert metrics["read_repairs[service=a]"] == sum(isinstance(one, WriteReplica) and one.repair for _, one in sent)


@pytest.mark.costly
def test_throttled_keys_move_from_the_first_batch_to_the_last():
    (spied, sent), keys = with_sends(), []
    spied.before(
        Dynamo, "copies", lambda *_: keys.append({key for one in spied.actors("a").values() for key in one.store})
    )
    settings = NO_REPAIR | {"n": 1, "r": 1, "w": 1, "spares": 1, "join_after": "300ms", "ring_delay": "100ms"}
    settings |= {"partitions": 8, "batch": 4, "transfer_bytes_s": 1500, "probe_every": "50ms", "probe_timeout": "20ms"}
    document = stores(settings, [], workload={"rate": "400/s", "keys": 60}, duration="2s")
    document["services"]["b"]["dynamo"] = {"anti_entropy": "none"}
    document["chaos"] = [{"at": "450ms", "slow_fsync": {"nodes": "b", "time": "30ms"}, "for": "1s"}]
    metrics = spied.run(document)
    batches = [(at_ns, one) for at_ns, one in sent if isinstance(one, Fetched) and one.copies]
    begin_ns, end_ns = batches[0][0], batches[-1][0]
    assert end_ns - begin_ns > 100 * MS * len(batches) / 2, "batches are far apart"
    assert metrics["rebalancing_ms"] == pytest.approx((end_ns - begin_ns) / MS, abs=2)
    assert metrics["keys_moved"] == sum(len(one.copies) for _, one in batches)
    assert metrics["bytes_moved"] == sum(len(encode(one)) for _, one in batches)
    assert metrics["keys_moved_share"] == pytest.approx(metrics["keys_moved"] / len(keys[0]), rel=0.05)
    assert metrics["latency_p99_rebalancing_ms"] == metrics["latency_p99_rebalancing_ms[service=a]"] < 30
    held = [len(one.store) for one in spied.actors("a").values()]
    assert metrics["fullest_server"] == pytest.approx(max(held) / mean(held))
    assert metrics["emptiest_server"] == pytest.approx(min(held) / mean(held))


def test_a_scan_of_hashed_keys_asks_every_server():
    words = {"rate": "100/s", "keys": 20, "mix": {"put": "50%", "scan": "50%"}}
    document = {"cluster": {"nodes": 4}, "system": "dynamo", "workload": {"words": words}, "duration": "200ms"}
    assert Spied().run(document)["scan_shards_mean"] == 4


def test_a_server_that_restarts_learns_of_an_old_crash_late_and_is_left_out():
    spied, first_ms, false = Spied(), {}, set()

    def look():
        actors = spied.actors("a")
        for observer, actor in actors.items():
            if 0 not in actors and (health := actor.record_of(0).health) != ALIVE:
                first_ms.setdefault("suspected", spied.now_ns / MS - 100)
                first_ms.setdefault((observer, health), spied.now_ns / MS - 100)
            false.update((observer, node) for node in actors if node and actor.record_of(node).health == DEAD)

    chaos = [{"at": "100ms", "crash": {"nodes": "a1"}}, {"at": "1500ms", "restart": {"nodes": "a2", "down": "1ms"}}]
    settings = {"probe_every": "50ms", "probe_timeout": "20ms", "suspicion_periods": 1, "anti_entropy": "none"}
    metrics = spied.run(stores(settings, chaos, nodes=4, workload={"rate": "5/s"}, duration="2s"), each_ms=look)
    assert metrics["death_suspected_mean_ms"] == pytest.approx(first_ms["suspected"], abs=2)
    assert metrics["death_known_max_ms"] == pytest.approx(max(first_ms[node, DEAD] for node in (1, 2, 3)), abs=2)
    assert metrics["deaths_false"] == len(false)


@pytest.mark.costly
def test_stale_reads_and_conflicts_of_the_warm_up_do_not_count():
    settings = NO_REPAIR | {"r": 1, "w": 1, "trace_trips": True, "detector": "none"}
    spied = Spied()
    metrics = spied.run(stores(settings, [CUT], workload={"keys": 2, "rate": "200/s"}, warm_up="600ms"))
    gets = [one for one in spied.recording.history if one.function == "get" and one.outcome == "ok"]
    assert metrics["siblings_max"] == max(len(one.result) for one in gets if one.intended_ns >= 600 * MS)
    assert metrics["false_conflicts"] == 0
    # On a network without faults each replica has a write before its acknowledgement has led to the next read.
    assert metrics["stale_reads_share[service=a]"] < 0.02
    assert (
        metrics["stale_share"]
        == metrics["stale_share[service=a]"]
        == pytest.approx(metrics["pbs_stale_share"], abs=0.05)
    )
    cold = Spied().run(stores(settings, [CUT], workload={"keys": 2, "rate": "200/s"}))
    assert min(cold["stale_reads_share[service=a]"], cold["stale_share"]) > 0.05


def test_lost_writes_are_those_that_no_replica_has_and_no_write_replaced():
    spied = Spied()
    workload = {"keys": 2, "settle": "1200ms", "mix": {"get": "20%", "put": "75%", "delete": "5%"}}
    settings = {"conflicts": "lww", "quorum": "strict", "anti_entropy": "none"}
    metrics = spied.run(stores(settings, [], workload=workload, duration="1500ms", warm_up="100ms", final={}))
    kept = {
        one.value
        for actor in spied.actors("a").values()
        for held in actor.store.values()
        for one in held.clock.siblings
    }
    writes = [one for one in spied.recording.history if one.workload == "of-a" and one.function != "get"]
    replaced = {value for one in writes for value in one.value[1:]}
    assert (
        metrics["writes_lost[service=a]"]
        == len({one.value[0] for one in writes if one.function == "put"} - kept - replaced)
        > 0
    )
    assert metrics["siblings_false[service=a]"] == metrics["resurrected[service=a]"] == len(kept & replaced)


class SameValue(Siblings, frozen=True):
    """All puts write 7."""

    def call(self, rng, unique, seen):
        call = super().call(rng, unique, seen)
        return Call(call.function, call.key, call.value and 7)


def test_puts_of_equal_values_give_no_counts_and_say_why():
    spied = Spied()
    workload = {"use": f"{__file__}:SameValue", "rate": "100/s", "keys": 2}
    metrics = spied.run(
        {"cluster": {"nodes": 3}, "system": "dynamo", "workload": workload, "duration": "200ms", "final": {}}
    )
    for name in ("writes_lost", "siblings_false", "resurrected", "false_conflicts", "stale_reads_share"):
        assert metrics[name] is None
        assert "unique values" in spied.reasons[name]
