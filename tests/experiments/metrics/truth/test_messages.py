"""Metrics of messages and consumers against the brokers' logs, the keeper's groups and the inbox's rows."""

from collections import Counter, defaultdict

import pytest
from msgspec.structs import replace
from support.stores.watched import after, before, measured, now_ms, servers

from splitbrain.actors.events.streams import HighWatermark, Lagged
from splitbrain.actors.services.distributed.inbox import TAKEN, Inbox
from splitbrain.actors.services.log.broker import Broker
from splitbrain.actors.services.log.keeper import Keeper
from splitbrain.actors.services.log.worker import Worker
from splitbrain.experiments.measure.metrics import measure_with_reasons

COVERS = (
    *("lost_messages", "undelivered_messages", "doubled_messages", "delivery_max_ms"),
    *("rebalances", "evictions", "lag_max", "lag", "missed_records"),
)

FILE = """
services:
  shop: {sender: {}}
  log: {nodes: 2, broker: {partitions: 2, replicas: 2, min_in_sync: 1 %(log)s}}
  keeper: {nodes: %(keepers)d, keeper: {}}
  consumer: {nodes: %(consumers)d, worker: {group: {faster: 40}, %(worker)s}}
  inbox: {inbox: {knows_copies: false}}
workload: {messages: {clients: 6, rate: 60/s, settle: %(settle)s}}
duration: 3s
warm_up: 1s
"""


def file_of(worker, *, log="", keepers=1, consumers=1, settle="200ms"):
    return FILE % {"worker": worker, "log": log, "keepers": keepers, "consumers": consumers, "settle": settle}


class Backlog:
    """The committed records of each partition that no worker has finished, and the most after the warm-up."""

    def __init__(self, patch):
        self.high, self.done, self.most = Counter(), defaultdict(set), 0
        after(patch, Broker, "commit", self.committed)
        after(patch, Worker, "work", lambda _, __, record: self.done[record.partition].add(record.offset))

    def committed(self, _, broker, number):
        self.high[number] = max(self.high[number], broker.partitions[number].high)
        if now_ms(broker) >= 1000:
            self.most = max(self.most, self.of(number))

    def of(self, number):
        return self.high[number] - len(self.done[number])


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("worker", "chaos"),
    [
        ("work: 40ms", "[{at: 1500ms, crash: {nodes: log1}, for: 300ms}]"),
        ("work: 40ms, commit: before", "[]"),
        ("work: 40ms, commit_every: 10s", "[]"),
        ("work: 1ms", "[{at: 2s, crash: {nodes: consumer}}]"),
    ],
)
def test_the_lag_is_what_waits_in_the_log(monkeypatch, worker, chaos):
    backlog = Backlog(monkeypatch)
    metrics = measured(file_of(worker), chaos=chaos).metrics
    assert backlog.most >= 15
    assert metrics["lag_max"] == metrics["lag_max[service=consumer]"] == pytest.approx(backlog.most, abs=1)
    for number in (0, 1):
        assert metrics[f"lag[group=readers of log,partition={number}]"] == backlog.of(number)
    assert metrics["lag"] == backlog.of(0) + backlog.of(1)


@pytest.mark.costly
def test_a_backlog_of_the_warm_up_is_no_lag(monkeypatch):
    backlog = Backlog(monkeypatch)
    metrics = measured(file_of("work: 0s"), chaos="[{at: 300ms, pause: {nodes: inbox}, for: 500ms}]").metrics
    assert metrics["lag_max"] == pytest.approx(backlog.most, abs=1)
    assert metrics["lag_max"] <= 4


def test_a_run_without_offsets_has_no_lag():
    run = measured(file_of("work: 40ms"), duration="1200ms").run
    events = [
        replace(seen, event=Lagged(seen.event.group, seen.event.partition, 0)) if type(seen.event) is Lagged else seen
        for seen in run.events
        if not isinstance(seen.event, HighWatermark)
    ]
    metrics, reasons = measure_with_reasons(replace(run, events=events))
    assert [value for name, value in metrics.items() if name.startswith("lag") and value is not None] == []
    assert "does not record its consumers' offsets" in reasons["lag"] == reasons["lag_max"]


@pytest.mark.costly
@pytest.mark.parametrize("commit", ["before", "after"])
def test_lost_and_doubled_messages_are_those_of_the_inbox_also_from_the_warm_up(monkeypatch, commit):
    inboxes = servers(monkeypatch, Inbox)
    chaos = "[{at: 400ms, pause: {nodes: consumer}, for: 150ms}, {at: 600ms, crash: {nodes: consumer}, for: 100ms}]"
    found = measured(file_of(f"work: 10ms, commit: {commit}", settle="1500ms"), chaos=chaos, final={})
    (inbox,) = inboxes.values()
    effects = Counter(value for _, value in inbox.under(TAKEN))
    lost = sum(one.function == "send" and one.outcome == "ok" and not effects[one.value] for one in found.run.history)
    doubled = sum(times > 1 for times in effects.values())
    assert lost if commit == "before" else doubled
    names = ("lost_messages", "undelivered_messages", "doubled_messages")
    for label in ("", "[service=shop]"):
        assert [found.metrics[name + label] for name in names] == [lost, lost, doubled]


@pytest.mark.parametrize("paused_at", ["300ms", "1500ms"])
def test_the_slowest_delivery_is_the_longest_way_to_the_inbox_after_the_warm_up(monkeypatch, paused_at):
    taken_ms = {}
    before(monkeypatch, Inbox, "on_take", lambda inbox, _, value: taken_ms.setdefault(value, now_ms(inbox)))
    found = measured(file_of("work: 0s"), chaos=f"[{{at: {paused_at}, pause: {{nodes: consumer}}, for: 150ms}}]")
    sent_ms = {one.value: one.intended_ns / 1e6 for one in found.run.history if one.function == "send"}
    slowest_ms = max(taken_ms[value] - at_ms for value, at_ms in sent_ms.items() if at_ms >= 1000)
    assert (slowest_ms > 100) == (paused_at == "1500ms")
    assert found.metrics["delivery_max_ms"] == pytest.approx(slowest_ms, abs=1)


def test_a_backlog_is_no_loss_and_the_metric_says_so():
    found = measured(file_of("work: 400ms"), duration="1500ms", final={})
    assert (found.metrics["lost_messages"], found.metrics["undelivered_messages"] > 0) == (None, True)
    assert "still at work" in found.reasons["lost_messages"]


@pytest.mark.costly
def test_a_record_that_is_skipped_again_after_a_crash_is_missed_once(monkeypatch):
    backlog = Backlog(monkeypatch)
    chaos = "[{at: 500ms, crash: {nodes: consumer}, for: 800ms}, {at: 1800ms, crash: {nodes: consumer}, for: 500ms}]"
    metrics = measured(file_of("commit_every: 10s", log=", retention: 200ms"), chaos=chaos).metrics
    assert (
        metrics["missed_records"] == metrics["missed_records[service=consumer]"] == backlog.of(0) + backlog.of(1) > 20
    )


@pytest.mark.costly
@pytest.mark.parametrize(
    ("keepers", "chaos"),
    [
        (1, "[{at: 1500ms, pause: {nodes: consumer1}, for: 600ms}]"),
        (3, "[{at: 1500ms, partition: {isolate: leader of keeper}, for: 600ms}]"),
        (3, "[{at: 1500ms, pause: {nodes: leader of keeper}, for: 600ms}, {at: 2200ms, crash: {nodes: consumer1}}]"),
    ],
)
def test_rebalances_and_evictions_are_those_that_the_last_keeper_knows(monkeypatch, keepers, chaos):
    """No member leaves by itself, so each generation is a join or an eviction."""
    found = servers(monkeypatch, Keeper)
    metrics = measured(file_of("work: 0s", keepers=keepers, consumers=2), chaos=chaos, warm_up="0s").metrics
    (group,) = list(found.values())[-1].groups.values()
    assert metrics["rebalances"] == metrics["rebalances[service=keeper]"] == group.generation
    evicted = (group.generation - len(group.members)) / 2
    assert (
        metrics["evictions"]
        == metrics["evictions[service=keeper]"]
        == metrics["evictions[service=consumer]"]
        == evicted
    )


def test_a_member_that_is_silent_and_slow_is_evicted_once(monkeypatch):
    members = set()
    before(monkeypatch, Keeper, "drop", lambda _, __, member: members.add(member))
    text = file_of("work: 20ms").replace("faster: 40", "faster: 40, poll_interval: 20s")
    metrics = measured(text, chaos="[{at: 1500ms, pause: {nodes: consumer}, for: 600ms}]", warm_up="0s").metrics
    assert metrics["evictions"] == len(members) > 0
