"""Lost writes and undelivered messages. The oracles look at each write and each read, one by one."""

from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
import yaml
from hypothesis import example, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import splitbrain
from support.stores.listing import runs

from splitbrain.actors.final_reads import FinalReadSent
from splitbrain.actors.history import CallBegan
from splitbrain.experiments.measure.metrics import columns
from splitbrain.experiments.measure.metrics.deliveries import NEVER_DELIVERED, deliveries_in
from splitbrain.experiments.measure.metrics.losses.promotions import lost_in_promotions
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.measure.users.requests import merged
from splitbrain.experiments.results.harms.evidence import file as evidence_file
from splitbrain.experiments.results.harms.evidence import stored as stored_evidence
from splitbrain.experiments.results.harms.losses.lost_writes import losses_of
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store.recorded import recording_of

NO_REPAIR = "hinted_handoff: false, conflicts: lww, quorum: strict, ask: needed, anti_entropy: none"
AWAY = f"""
cluster: {{nodes: 3}}
system: {{dynamo: {{r: one, w: quorum, {NO_REPAIR}}}}}
workload: {{register: {{rate: 40/s, keys: 30, timeout: 200ms}}}}
duration: 6s
chaos: [{{at: 500ms, for: 2s, kill: {{nodes: n1}}}}]
"""
PROMOTION = """
services: {db: {nodes: 3, log-shipping: {}}, monitor: {monitor: {session: 1s}}}
workload: {set: {rate: 20/s}}
duration: 5s
chaos: [{at: 2s, for: 2500ms, partition: {isolate: db1, direction: out}}]
"""
CLOCK_JUMP = f"""
cluster: {{nodes: 3}}
system: {{dynamo: {{r: one, w: one, {NO_REPAIR}}}}}
workload: {{register: {{rate: 30/s, keys: 2}}}}
duration: 4s
chaos: [{{at: 500ms, for: 1s, clock_jump: {{nodes: n1, by: 10s}}}}]
"""
QUEUE = """
services: {shop: {forwarder: {}}, queue: {queue: {}}, handler: {handler: {work: 1ms}}, inbox: {inbox: {}}}
workload: {messages: {rate: 20/s, settle: 1500ms, late_margin: 500ms}}
duration: 5s
"""
TWO_LOSSES = """
services:
  shop: {sender: {acks: leader, idempotent: false}}
  log: {nodes: 3, broker: {partitions: 1, sync_every: 30s}}
  keeper: {keeper: {}}
  consumer: {worker: {}}
  inbox: {inbox: {}}
workload: {messages: {rate: 20/s, settle: 3s}}
duration: 14s
chaos:
  - {at: 1s, for: 2s, partition: {between: [log1, [log2, log3, keeper]]}}
  - {at: 7s, for: 1s, power_loss: {nodes: log}}
"""
UNCLEAN = """
services:
  shop: {sender: {}}
  log: {nodes: 2, broker: {partitions: 1, replicas: 2, min_in_sync: 1, lag: 200ms}}
  keeper: {keeper: {unclean: true, session: 200ms, beat_every: 50ms}}
  consumer: {worker: {group: {faster: 50}}}
  inbox: {inbox: {}}
workload: {messages: {rate: 20/s, settle: 2s}}
duration: 5s
chaos: [{at: 1s, for: 1600ms, crash: {nodes: log2}}, {at: 2500ms, for: 2s, crash: {nodes: log1}, max_affected: all}]
"""
FINAL = "final: {}\n"


def stored(folder, text, check=""):
    (folder / "e.yaml").write_text(f"name: e\ncheck: [{check}]\n" + text)
    splitbrain("run", str(folder / "e.yaml"), "--store", str(folder / "store"), "--quiet", "--jobs", "1")
    (run,) = runs(folder / "store")
    return run


def losses(run, recording=None):
    return losses_of(recording or recording_of(run))


def on_disk(run):
    recording = recording_of(run)
    return replace(recording, history=LongHistory(run.path / "history.parquet", len(recording.history)))


def delivery_harms(run):
    impact = run.summary.impact
    return [harm for harm in (*impact.harms, *impact.usual_harms) if any(u.function == DELIVERY for u in harm.users)]


def lacks(read, write, writes):
    if write.function == "add":
        return write.value not in (read.result or ())
    shown = next((one for one in writes if one.value == read.result), None)
    return shown is None or shown.return_ns < write.invoke_ns


@pytest.mark.costly
@settings(max_examples=3, deadline=None)
@given(
    workload=st.sampled_from(["register", "set"]),
    fault=st.sampled_from([{"kill": {"nodes": "db1"}}, {"partition": {"isolate": "db1", "direction": "out"}}]),
    at_ms=st.integers(1_200, 2_000),
    seed=st.integers(1, 1_000),
)
def test_the_lost_writes_are_those_that_no_final_read_returns(workload, fault, at_ms, seed):
    file = yaml.safe_load(AWAY if workload == "register" else PROMOTION) | {"seed": seed, "duration": "4s", "final": {}}
    fault = {"kill": {"nodes": "n1"}} if workload == "register" else fault
    file["chaos"] = [{"at": f"{at_ms}ms", "for": "2s", **fault}]
    with TemporaryDirectory() as folder:
        run = stored(Path(folder), yaml.safe_dump(file))
        recording, harms = recording_of(run), losses(run) or ()
        assert (losses(run, on_disk(run)) or ()) == harms
    servers = {one.event.process: one.event.server for one in recording.events if isinstance(one.event, FinalReadSent)}
    writes = [one for one in recording.history if one.function != "read" and one.outcome != "fail"]
    writes = [one if one.return_ns else replace(one, return_ns=recording.end_ns) for one in writes]
    expected = []
    for write in (one for one in writes if one.outcome == "ok"):
        reads = [one for one in recording.history if one.process in servers and one.key == write.key]
        reads = [one for one in reads if one.outcome == "ok"]
        if reads and all(lacks(read, write, writes) for read in reads):
            expected.append(write)
    assert sum(harm.count for harm in harms) == len(expected)
    for harm in harms:
        assert all(any(begin <= write.return_ns / 1e6 < end for begin, end in harm.spans_ms) for write in expected)
        during = [w for w in writes if w.outcome == "ok" and any(a <= w.return_ns / 1e6 < b for a, b in harm.spans_ms)]
        assert harm.share == pytest.approx(harm.count / len(during))


@pytest.mark.costly
@pytest.mark.parametrize("final", ["", FINAL])
def test_a_missing_copy_is_no_loss(tmp_path, final):
    run = stored(tmp_path, AWAY + final)
    assert not losses(run)
    assert "stale" in {harm.kind for harm in run.summary.impact.harms}
    assert run.summary.impact.checks_losses == bool(final)


@pytest.mark.costly
@settings(max_examples=4, deadline=None)
@given(
    fault=st.sampled_from(["slow_fsync: {nodes: db1, time: 2s}", "partition: {isolate: db1, direction: out}"]),
    timeout_ms=st.sampled_from([500, 1_500, 3_000]),
    seed=st.integers(1, 1_000),
)
@example(fault="slow_fsync: {nodes: db1, time: 2s}", timeout_ms=500, seed=1)
def test_the_record_of_a_promotion_counts_the_acknowledged_elements_that_the_set_lacks(fault, timeout_ms, seed):
    text = PROMOTION.replace("partition: {isolate: db1, direction: out}", fault)
    with TemporaryDirectory() as folder:
        run = stored(Path(folder), text.replace("20/s", f"20/s, timeout: {timeout_ms}ms") + f"{FINAL}seed: {seed}")
        recording = recording_of(run)
        answered = [one for one in recording.history if one.outcome == "ok"]
        gone = {one.value for one in answered if one.function == "add"} - set(answered[-1].result)
        assert len(list(lost_in_promotions(recording))) == len(gone)


def test_a_store_that_keeps_the_last_write_overwrites_and_is_not_stale(tmp_path):
    text = "cluster: {nodes: 3}\nsystem: {dynamo: {like: cassandra, r: all, w: all}}\nduration: 6s\n"
    run = stored(tmp_path, text + "workload: {siblings: {rate: 30/s, keys: 9, settle: 2s}}\n" + FINAL)
    (harm,) = run.summary.impact.usual_harms
    assert (harm.kind, harm.is_overwritten, harm.count) == ("lost", True, run.summary.metrics["writes_lost"])
    assert run.summary.metrics["writes_overwritten"] == harm.count


@pytest.mark.costly
def test_a_promotion_loses_each_write_once(tmp_path):
    run = stored(tmp_path, PROMOTION + FINAL)
    (harm,) = losses(run)
    assert (harm.count, harm.lacking, harm.is_unknown) == (run.summary.metrics["confirmed_lost"], (), False)
    assert (run.summary.metrics["writes_lost"], run.summary.metrics["writes_lost_is_bound"]) == (harm.count, 0)


def test_final_reads_of_registers_give_a_lower_bound(tmp_path):
    run = stored(tmp_path, CLOCK_JUMP + FINAL)
    (harm,) = losses(run)
    assert (harm.count, harm.is_unknown, harm.is_lower_bound) == (run.summary.metrics["writes_lost"], False, True)


def test_without_final_reads_writes_that_stay_missing_are_stale_reads_to_the_end(tmp_path):
    impact = stored(tmp_path, CLOCK_JUMP).summary.impact
    assert {harm.kind for harm in impact.harms} == {"stale"}
    assert max(impact.harms, key=lambda harm: harm.spans_ms).lasts_to_end
    assert not impact.checks_losses


def test_only_final_reads_of_a_set_show_that_all_writes_are_kept(tmp_path):
    run = stored(tmp_path, "cluster: {nodes: 3}\nsystem: raft\nworkload: {set: {rate: 20/s}}\nduration: 2s\n" + FINAL)
    recording = recording_of(run)
    assert losses(run) == ()
    assert losses(run, replace(recording_of(run), final=None)) is None

    since_ns = recording.final.wait_from_ns
    silent = [replace(one, outcome="fail") if one.invoke_ns >= since_ns else one for one in recording.history]
    (harm,) = losses(run, replace(recording, history=silent))
    assert (harm.count, harm.is_unknown) == (0, True)


@pytest.mark.parametrize("model", ["register", "siblings", "carts", "messages", "orders", "other"])
@pytest.mark.parametrize("result", [7, ({"a": 1},), (), None])
def test_results_of_any_shape_prove_no_loss(queue, model, result):
    recording = recording_of(queue)
    history = [replace(one, result=result) for one in recording.history]
    odd = replace(recording, history=history, models=dict.fromkeys(recording.models, model))
    deliveries_in(odd)
    assert not [harm for harm in losses(queue, odd) or () if harm.item == "write"]


@pytest.mark.costly
def test_an_unclean_election_loses_records_that_consumers_already_had(tmp_path):
    run = stored(tmp_path, UNCLEAN + FINAL)
    assert not run.summary.metrics["undelivered_messages"]
    assert [(harm.item, harm.is_unknown) for harm in losses(run)] == [("record", False)]
    assert losses(run)[0].count == run.summary.metrics["records_lost"]


@pytest.mark.costly
def test_lost_messages_hide_no_lost_records_even_in_a_run_that_an_earlier_release_stored(tmp_path, monkeypatch):
    def items_lost(summary):
        return {harm.item for harm in summary.impact.harms if harm.kind == "lost"}

    with monkeypatch.context() as earlier:
        earlier.setattr("splitbrain.experiments.measure.metrics.losses.records.lost_records", lambda _: 0)
        earlier.setattr("splitbrain.experiments.results.impact.run_impact.VERSION", 3)
        earlier.setattr(evidence_file, "VERSION", 4)
        earlier.setattr(stored_evidence, "_held", stored_evidence._HeldEvidence())  # that release had its own process
        run = stored(tmp_path, TWO_LOSSES + FINAL)
    assert items_lost(run.stored_summary) == {"message"}
    assert items_lost(open_run(run.path).summary) == {"message", "record"}


@pytest.fixture(scope="module")
def queue(tmp_path_factory):
    return stored(tmp_path_factory.mktemp("queue"), QUEUE + "chaos: [{at: 1s, for: 1500ms, pause: {nodes: handler}}]")


def test_a_message_waits_from_its_send_until_a_consumer_first_has_it(queue):
    recording = recording_of(queue)
    takes = [one for one in recording.events if isinstance(one.event, CallBegan) and one.event.function == "take"]
    sends = [one for one in recording.history if one.function == "send" and one.outcome == "ok"]
    expected = [(one.invoke_ns, min(t.time_ns for t in takes if t.event.value == one.value)) for one in sends]
    rows = merged(list(deliveries_in(recording).values()))
    assert list(zip(rows.due_ns, rows.ended_ns, strict=True)) == [one for one in expected if one[0] >= takes[0].time_ns]
    assert {harm.kind for harm in delivery_harms(queue)} == {"slow"}
    assert losses(queue) is None  # it has no final reads


def test_a_very_long_run_has_the_same_messages_in_steps_of_time(queue, monkeypatch):
    exact = merged(list(deliveries_in(recording_of(queue)).values()))
    monkeypatch.setattr(columns, "MOST_EXACT", 0)
    rows = merged(list(deliveries_in(on_disk(queue)).values()))
    assert rows.sizes.sum() == pytest.approx(exact.sizes.sum(), abs=1)
    assert rows.waits_ms.max() == pytest.approx(exact.waits_ms.max(), rel=0.05)


@pytest.mark.costly
def test_messages_that_had_the_time_are_never_delivered_and_the_latest_count_as_neither(tmp_path):
    text = QUEUE.replace("1500ms", "0s") + "chaos: [{at: 2s, for: 3s, kill: {nodes: handler}}]"
    recording = recording_of(stored(tmp_path, text))
    cut = replace(recording, end_ns=4 * 10**9, events=[one for one in recording.events if one.time_ns < 4 * 10**9])
    rows = merged(list(deliveries_in(cut).values()))
    waiting = rows.where(~rows.answered)
    assert set(waiting.errors) == {NEVER_DELIVERED}
    assert waiting.due_ns[~waiting.served].max() < 3.5e9
    assert waiting.due_ns[waiting.served].min() > 3.4e9


@pytest.mark.costly
@pytest.mark.parametrize("settle", ["0s", "1500ms"])
def test_a_calm_run_has_no_harm_of_deliveries(tmp_path, settle):
    run = stored(tmp_path, QUEUE.replace("1500ms", settle))
    assert deliveries_in(recording_of(run))
    assert not delivery_harms(run)
    assert not losses(run)


@pytest.mark.costly
def test_a_backlog_is_late_but_neither_failed_nor_lost(tmp_path):
    run = stored(tmp_path, QUEUE.replace("work: 1ms", "work: 150ms"))
    assert "undelivered_messages" not in run.summary.metrics
    assert {harm.kind for harm in delivery_harms(run)} == {"slow"}
    assert losses(run) is None
