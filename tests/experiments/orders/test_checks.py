"""A checker's declarations decide whether it judges orders. Those that do must pass a right system in every order."""

import pytest
from support.command import splitbrain

from splitbrain.checks import Checker
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.tools.search.orders.checks import holds_in_any_order, why_not_in_orders

SYSTEMS = """
from splitbrain.nodes import Service

class Jobs(Service):
    def start(self):
        self.waiting = []

    def on_enqueue(self, key, value):
        self.waiting.append(value)

    def on_dequeue(self, key):
        return self.waiting.pop(0) if self.waiting else None

class Log(Service):
    def start(self):
        self.records, self.consumed = [], 0

    def on_txn(self, key, steps):
        (step,) = steps
        if step[0] == "send":
            self.records.append((len(self.records), step[2]))
            return (("send", "0", self.records[-1]),)
        records, self.consumed = tuple(self.records[self.consumed :]), len(self.records)
        return (("poll", "0", records),)
"""
QUEUE = "services: {jobs: {use: systems.py:Jobs}}\nworkload: {queue: {clients: 2, keys: 1}}\ncheck: [queue]"
KAFKA = """
services: {log: {use: systems.py:Log}}
workload: {kafka: {clients: 3, partitions: 1, longest: 1, sends: 80%}}
check: [kafka]
"""
MESSAGES = """
services:
  producer: {sender: {}}
  log: {nodes: 1, broker: {partitions: 1, min_in_sync: 1}}
  keeper: {keeper: {}}
  consumer: {worker: {}}
  inbox: {inbox: {}}
workload: {messages: {clients: 2}}
check: [messages of log]
"""


@pytest.fixture
def explore(tmp_path):
    def call(text, *options):
        (tmp_path / "systems.py").write_text(SYSTEMS)
        (path := tmp_path / "small.yaml").write_text(f"name: small\nduration: 2s\n{text}\n")
        return splitbrain("explore", path, "--timers", 0, *options, "--json", store=tmp_path / "runs").document

    return call


@pytest.mark.parametrize("name", CHECKERS)
def test_each_checker_says_whether_a_delay_can_fail_it(name):
    row = CHECKERS[name]
    assert holds_in_any_order(name, has_final=True) is not bool(row.why_delay_fails)
    assert row.why_delay_fails or row.within_ns is None
    assert row.any_order or not row.detects_at_once


def test_a_checker_of_the_user_is_treated_by_what_it_declares(monkeypatch):
    for row in (
        Checker("sure", len, any_order=True),
        Checker("slow", len, why_delay_fails="it waits"),
        Checker("x", len),
    ):
        monkeypatch.setitem(CHECKERS, row.name, row)
    assert [name for name in ("sure", "slow", "x") if holds_in_any_order(name, has_final=True)] == ["sure"]
    assert why_not_in_orders("slow").endswith("since it waits")
    assert why_not_in_orders("x") == "it does not declare any_order"


@pytest.mark.costly
@pytest.mark.parametrize("text", [QUEUE, KAFKA], ids=["queue", "kafka"])
def test_a_right_system_holds_in_every_order(explore, text):
    assert explore(text, "--requests", 2)["holds"] is True


@pytest.mark.slow
@pytest.mark.timeout(120)
def test_queue_finds_the_element_that_a_crash_loses(explore):
    assert explore(QUEUE, "--crashes", 1)["found"]["violation"] == "queue"


@pytest.mark.slow
@pytest.mark.timeout(120)
def test_messages_passes_the_broker_in_all_short_orders(explore):
    """Its consumers compute with times, so the search is no proof."""
    result = explore(MESSAGES, "--requests", 1, "--depth", 16)
    assert (result["found"], result["unconfirmed"], result["never_judged"]) == (None, 0, [])
