"""Checkers of last reads do not accuse right code whose work is held up, and still accuse wrong code."""

from pathlib import Path
from typing import Any

import pytest
import yaml
from support.plans.without_final import Found, found_without_final_reads

import splitbrain
from splitbrain.actors.history import Operation
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure.checkers.final_state.counts_kept import counts_kept
from splitbrain.experiments.measure.checkers.final_state.delays import held_up_in
from splitbrain.experiments.results.store import load_recording

REGIONS = "regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}"
SAGA = """
services: {bank: {saga: {SETTINGS}}, east: {accounts: {}}, west: {accounts: {}}}
workload: {transfers: {clients: 20, rate: 60/s, customers: 10, timeout: 400ms, settle: 8s}}
check: [transfers-kept]
"""
OUTBOX = """
services: {outbox: {outbox: {SETTINGS}}, inbox: {inbox: {}}}
workload: {orders: {clients: 20, rate: 40/s, timeout: 400ms, settle: 8s}}
check: [events-told]
"""
COUNTS = """
cluster: {latency: aws-2025}
services: {store: {REGIONS, typed-replica: {type: counter}}}
workload: {changes: {type: counter, clients: 6, rate: 30/s, settle: 8s}}
check: [counts-kept]
"""
CARTS = """
cluster: {latency: aws-2025}
services: {store: {REGIONS, carts: {conflicts: add-wins-set, SETTINGS}}}
workload: {carts: {clients: 6, rate: 30/s, settle: 8s}}
check: [carts-kept]
"""
STORE = """
cluster: {nodes: 3}
system: {dynamo: {r: 1, w: 1, SETTINGS}}
workload: {siblings: {clients: 6, rate: 30/s, keys: 10, settle: 8s}}
check: [writes-kept]
"""
# Only its detector notices a silent or a healed server.
UNAWARE_STORE = STORE.replace("3}", "5}").replace(
    "w: 1", "w: 1, avoid_silent: false, speculative_retry: 0s, read_repair: none"
)
BUSY_STORE = """
cluster: {nodes: 5}
system: {dynamo: {r: 1, w: 1}}
workload: {siblings: {clients: 10, rate: 100/s, keys: 60, timeout: 300ms, settle: 8s}}
check: [writes-kept]
"""
UNREPAIRED_STORE = BUSY_STORE.replace("w: 1", "w: 1, read_repair: none")  # so that fallbacks stay behind
TWO_STORES = """
services: {asked: {nodes: 3, dynamo: {conflicts: lww, SETTINGS}}, other: {nodes: 3, dynamo: {}}}
workload: {siblings: {clients: 6, rate: 30/s, keys: 10, settle: 8s}}
check: [writes-kept]
"""
OWN_LEVELS = """
cluster: {nodes: 3}
system: {dynamo: {quorum: strict, SETTINGS}}
workload: {siblings: {r: 1, w: 1, clients: 6, rate: 30/s, keys: 10, settle: 8s}}
check: [writes-kept]
"""
LOCAL_QUORUMS = """
cluster: {regions: {us-east-1: 2, eu-west-1: 1}}
system: {dynamo: {quorum: strict, r: local-quorum, w: local-quorum}}
workload: {siblings: {clients: 6, rate: 30/s, keys: 10, settle: 8s}}
check: [writes-kept]
"""
IN_MEMORY = OWN_LEVELS.replace("r: 1, w: 1", "r: 2, w: 2").replace("strict", "strict, storage: memory")
EMPTIED = """{at: 500ms, partition: {isolate: n3}, for: 1700ms},
    {at: 2100ms, crash: {nodes: n2}, for: 50ms, max_affected: all},
    {at: 2140ms, partition: {isolate: n1}, max_affected: all}"""
QUICK_MEMORY = "storage: memory, anti_entropy_every: 200ms"
NO_REPAIR = "read_repair: none, anti_entropy_every: 60s"
APART = "{at: 500ms, partition: {isolate: n2}, for: %s}"
CUT = "{at: 1s, partition: {between: [bank, east]}, for: %s}"
ALONE = "{at: 1s, partition: {isolate: store2}, for: %s}"


def run_of(text: str, settings: str, chaos: str) -> Found:
    """A run of 10 s, whose writes end at 2 s."""
    text = text.replace("REGIONS", REGIONS).replace("SETTINGS", settings)
    document = yaml.safe_load(f"name: held-up\nseed: 1\nduration: 10s\nchaos: [{chaos}]{text}")
    return found_without_final_reads(document)


def verdict_on(text: str, settings: str, chaos: str) -> Any:
    (verdict,) = run_of(text, settings, chaos).verdicts.values()
    return verdict


HELD_UP = {
    "a saga, by a fault without an end": (SAGA, "", "{at: 1s, loss: {nodes: east, share: 70%}}"),
    "a saga, by a fault that ends with the run": (SAGA, "", "{at: 1s, loss: {nodes: east, share: 70%}, for: 8900ms}"),
    "a saga, by its pause after a timeout": (SAGA, "", CUT % "7500ms"),
    "a saga, by a long timeout": (SAGA, "timeout: 10s", CUT % "1s"),
    "an outbox, by a fault without an end": (OUTBOX, "", "{at: 1s, loss: {nodes: inbox, share: 70%}}"),
    "an outbox, by a long timeout": (OUTBOX, "timeout: 10s", "{at: 1s, partition: {isolate: inbox}, for: 1s}"),
    "counters, by a fault without an end": (COUNTS, "", "{at: 1s, partition: {isolate: store2}}"),
    "counters, by a fault that has just ended": (COUNTS, "", ALONE % "8900ms"),
    "carts, by a fault without an end": (CARTS, "", "{at: 1s, partition: {isolate: store2}}"),
    "carts, by a fault that has just ended": (CARTS, "", ALONE % "8900ms"),
    "a store, by a fault without an end": (STORE, "", "{at: 500ms, partition: {isolate: n2}}"),
    "a store, by a fault that has just ended": (STORE, "quorum: strict", APART % "9400ms"),
    "a store, whose servers have not noticed that yet": (UNAWARE_STORE, "", APART % "7500ms"),
    "a store, whose suspicions are not recorded": (f"{UNAWARE_STORE}record: history", "", APART % "7500ms"),
    "an outbox, by rare polls": (OUTBOX, "poll: 20s", ""),
    "a saga, by a long pause": (SAGA, "timeout: 100ms, retry_pause: 9s", CUT % "1s"),
    "carts, by rare pushes": (CARTS, "push_every: 20s, ask_every: 20s", ""),
    "carts, by rare rounds": (CARTS, "ask_every: 20s", ALONE % "2s"),
    "carts, without a settle time": (CARTS.replace("30/s, settle: 8s", "200/s, keys: 1, reads: 50%"), "", ""),
    "counters, by rare rounds": (COUNTS.replace("counter}", "counter, ask_every: 20s}"), "", ALONE % "2s"),
    "a store, by rare handoffs": (
        BUSY_STORE.replace("w: 1", f"w: 1, {NO_REPAIR}, handoff_every: 20s"),
        "",
        APART % "2s",
    ),
    "a store, by a long time-out": (
        BUSY_STORE.replace("w: 1", f"w: 1, {NO_REPAIR}, timeout: 20s"),
        "",
        "{at: 1500ms, partition: {isolate: n2}, for: 600ms}",
    ),
    "a store, by rare anti-entropy": (
        BUSY_STORE.replace("w: 1", f"w: 1, {NO_REPAIR}, hinted_handoff: false"),
        "",
        APART % "2s",
    ),
    "a store, whose hints have expired": (
        BUSY_STORE.replace("w: 1", f"w: 1, {NO_REPAIR}, hint_lifetime: 500ms"),
        "",
        APART % "2s",
    ),
    "a store in memory, whose emptied replica is not filled yet": (
        BUSY_STORE.replace("w: 1", f"w: all, {NO_REPAIR}, storage: memory"),
        "",
        "{at: 3s, crash: {nodes: n2}, for: 200ms}",
    ),
    "a strict store, by its workload's own levels": (OWN_LEVELS, "", "{at: 500ms, partition: {isolate: n2}}"),
    "a store in memory, whose last holder is cut off": (IN_MEMORY, "r: 1, w: 1", EMPTIED),
    "a store in memory, without events": (f"{IN_MEMORY}record: history", "", EMPTIED),
    "a strict store, by local quorums": (LOCAL_QUORUMS, "", "{at: 500ms, partition: {isolate: n3}}"),
    **{
        f"a store, by {fault}": (UNREPAIRED_STORE, "", f"{{at: 500ms, {fault}: {{nodes: n2, {settings}}}}}")
        for fault, settings in {
            "bandwidth": "rate: 300B/s",
            "corrupt": "share: 80%",
            "delay": "time: 3s",
            "read_only": "",
            "restart_loop": "down: 4s",
            "slow_cpu": "time: 100ms",
            "slow_fsync": "time: 9s",
        }.items()
    },
}


@pytest.mark.costly
@pytest.mark.sampled(every=10)
@pytest.mark.parametrize(("text", "settings", "chaos"), HELD_UP.values(), ids=HELD_UP)
def test_work_that_is_held_up_is_unknown(text: str, settings: str, chaos: str) -> None:
    run = run_of(text, settings, chaos)
    (verdict,) = run.verdicts.values()
    assert (verdict.valid, "end all faults earlier" in verdict.reason) == ("unknown", True)


def test_work_whose_calls_are_not_recorded_is_unknown() -> None:
    verdict = verdict_on(f"{SAGA}record: history", "", CUT % "7500ms")
    assert (verdict.valid, "use record: events" in verdict.reason) == ("unknown", True)


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("text", "chaos"), [(SAGA, CUT % "1s"), (COUNTS, ALONE % "1s"), (CARTS, ALONE % "1s"), (STORE, APART % "1s")]
)
def test_the_remedy_helps(text: str, chaos: str) -> None:
    assert verdict_on(text, "", chaos).valid is True


@pytest.mark.costly
@pytest.mark.parametrize(
    "lasting",
    [
        "{at: 0s, clock_jump: {nodes: bank, by: 1s}}",
        "{at: 0s, duplicate: {nodes: all, share: 10%}}",
        "{at: 3s, configure: {nodes: bank, setting: tries, to: 2}}",
    ],
)
def test_a_lasting_fault_that_delays_nothing_excuses_nothing(lasting: str) -> None:
    chaos = f"{lasting}, {{at: 500ms, half_open: {{nodes: east1}}, for: 900ms}}"
    assert verdict_on(SAGA, "timeout: 100ms, tries: 1, mutant: unanswered-kept", chaos).valid is False


def test_a_write_whose_only_copy_is_down_for_good_is_lost() -> None:
    chaos = "{at: 500ms, partition: {isolate: n2}, for: 1500ms}, {at: 2s, crash: {nodes: n2}}"
    assert verdict_on(STORE, "probe_every: 100ms, probe_timeout: 40ms", chaos).valid is False


def test_a_partition_excuses_no_store_whose_quorums_overlap() -> None:
    text = STORE.replace("r: 1, w: 1", "quorum: strict, conflicts: lww")
    assert verdict_on(text, "", "{at: 500ms, partition: {isolate: n2}}").valid is False


@pytest.mark.costly
@pytest.mark.parametrize("fault", ["crash", "failed_fsync", "remove_node", "wipe"])
def test_a_server_that_is_gone_excuses_no_loss(fault: str) -> None:
    chaos = f"{APART % '500ms'}, {{at: 1s, {fault}: {{nodes: n3}}}}"
    text = STORE.replace("3}", "5}").replace("r: 1, w: 1", "conflicts: lww")
    assert verdict_on(text, "", chaos).valid is False


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("checker", ["writes-kept", "writes-kept of asked"])
@pytest.mark.parametrize(
    ("settings", "alone", "valid"),
    [("", "other2", False), ("quorum: strict", "asked2", False), ("", "asked2", "unknown")],
)
def test_only_the_store_that_is_asked_counts(checker: str, settings: str, alone: str, valid: Any) -> None:
    text = TWO_STORES.replace("writes-kept", checker)
    assert verdict_on(text, settings, f"{{at: 500ms, partition: {{isolate: {alone}}}}}").valid == valid


@pytest.mark.costly
def test_the_calls_of_a_leader_end_when_it_steps_down(tmp_path: Path) -> None:
    group = SAGA.replace("{saga:", "{nodes: 3, saga:")
    chaos = "{at: 1s, partition: {isolate: east}, for: 1s}, {at: 1500ms, pause: {nodes: leader of bank}, for: 1s}"
    document = yaml.safe_load(f"name: held-up\nseed: 1\nduration: 10s\nchaos: [{chaos}]{group}")
    document["services"]["bank"]["saga"] = {"timeout": "3s"}
    splitbrain.run(document, store=tmp_path)
    plan = next(tmp_path.rglob("plan.json"))
    assert 2 * SECOND < max(span.end_ns for span in held_up_in(load_recording(plan.parent))) < 7 * SECOND


def test_a_workloads_own_quorums_that_overlap_excuse_nothing() -> None:
    text = OWN_LEVELS.replace("r: 1, w: 1", "r: 2, w: 2")
    assert verdict_on(text, "r: 1, w: 1, conflicts: lww", "{at: 500ms, partition: {isolate: n2}}").valid is False


def test_a_store_in_memory_may_lose_a_write_with_the_one_replica_that_its_workload_asked_for() -> None:
    chaos = "{at: 500ms, partition: {isolate: n2}, for: 1600ms}, {at: 2s, crash: {nodes: n2}, for: 200ms}"
    run = run_of(OWN_LEVELS, QUICK_MEMORY, chaos)
    is_missing = run.metrics["stale_reads_share"] > 0
    assert (is_missing, run.metrics.get("writes_lost"), run.verdicts["writes-kept"].valid) == (True, None, True)


@pytest.mark.costly
def test_a_recent_change_of_a_cart_does_not_excuse_the_loss_of_an_old_item() -> None:
    text = CARTS.replace("add-wins-set", "last-writer").replace("30/s, settle: 8s", "60/s, keys: 3, reads: 20%")
    run = run_of(text, "", "")
    assert run.verdicts["carts-kept"].valid is False


def test_a_change_after_the_last_read_does_not_excuse_a_wrong_sum() -> None:
    def at(second: int, function: str, value: Any, result: Any = None) -> Operation:
        at_ns = second * SECOND
        times = {"intended_ns": at_ns, "invoke_ns": at_ns, "return_ns": at_ns + 1, "ended_ns": at_ns + 1}
        asked = {"process": 0, "node": 1, "workload": "", "function": function, "key": "k", "value": value}
        return Operation(**asked, **times, outcome="ok", result=result)

    history = [at(1, "change", ("add", 5)), at(9, "read", None, 0), at(20, "change", ("add", 1))]
    assert counts_kept(history).valid is False


@pytest.mark.costly
@pytest.mark.parametrize(
    ("asked", "other", "chaos"),
    [
        ("", "hinted_handoff: false", "{at: 500ms, partition: {isolate: asked1}, for: 200ms}"),
        ("quorum: strict", "storage: memory, w: 1", "{at: 3s, crash: {nodes: other1}, for: 200ms}"),
        (f"quorum: strict, {QUICK_MEMORY}", "storage: memory, w: 1", "{at: 3s, crash: {nodes: asked1}, for: 200ms}"),
    ],
)
def test_the_settings_of_another_store_excuse_nothing(asked: str, other: str, chaos: str) -> None:
    text = TWO_STORES.replace("dynamo: {}", f"dynamo: {{{other}}}").replace("30/s", "100/s")
    run = run_of(text, asked, chaos)
    assert run.verdicts["writes-kept"].valid is False


@pytest.mark.costly
@pytest.mark.parametrize("record", ["events", "history"])
def test_a_store_in_memory_may_lose_its_writes_with_all_replicas(record: str) -> None:
    chaos = "{at: 2100ms, crash: {nodes: all}, for: 200ms, max_affected: all}"
    assert verdict_on(f"{IN_MEMORY}record: {record}", "", chaos).valid is True


@pytest.mark.costly
def test_another_workloads_lower_level_excuses_no_loss() -> None:
    text = """
cluster: {nodes: 3}
system: {dynamo: {quorum: strict, conflicts: lww, SETTINGS}}
workload:
  - {name: careful, siblings: {clients: 6, rate: 100/s, keys: 10, settle: 8s}}
  - {name: hasty, siblings: {w: 1, clients: 1, rate: 5/s, keys: 2, settle: 8s}}
check: [writes-kept]
"""
    assert verdict_on(text, QUICK_MEMORY, "{at: 3s, crash: {nodes: n1}, for: 200ms}").valid is False


@pytest.mark.parametrize(
    ("text", "settings", "chaos"),
    [
        (SAGA, "timeout: 100ms, tries: 1, mutant: unanswered-kept", "{at: 500ms, half_open: east1, for: 900ms}"),
        (CARTS.replace("add-wins-set", "last-writer").replace("30/s", "60/s, keys: 3"), "", ""),
    ],
    ids=["saga", "carts"],
)
def test_the_final_phase_that_a_file_gets_finds_a_loss_too(text, settings, chaos, tmp_path):
    text = text.replace("REGIONS", REGIONS).replace("SETTINGS", settings)
    (run,) = splitbrain.run(yaml.safe_load(f"name: lossy\nduration: 10s\nchaos: [{chaos}]{text}"), store=tmp_path).runs
    assert run.stored.plan.final is not None
    assert [verdict.valid for verdict in run.verdicts.values()] == [False]
