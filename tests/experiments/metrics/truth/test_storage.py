"""Write amplification against the bytes that reach the nodes' disks."""

import pytest
from support.stores.watched import before, measured, now_ms

from splitbrain.actors.services.storage.pages import ROW_BYTES
from splitbrain.actors.services.storage.row_store import RowStore

COVERS = ("write_amplification",)

FILE = """
services:
  intake: {intake: {way: batches}}
  store: {nodes: 2, row-store: {engine: %s}}
workload: {messages: {clients: 40, phases: [{for: 1s, rate: 20/s}, {for: 1s, rate: 400/s}], settle: 100ms}}
duration: 2s
warm_up: 1s
chaos: [{at: 500ms, crash: {nodes: store1}, for: 100ms}]
"""


class CountingNode:
    """A node that adds up the text that is written to its disk after the warm-up."""

    def __init__(self, node, sizes):
        self.node, self.sizes, self.cut = node, sizes, node.cut

    def save(self, **facts):
        self.sizes.extend(map(len, facts.values()) if now_ms(self) >= 1000 else ())
        self.node.save(**facts)

    def append(self, log, items):
        self.sizes.extend(map(len, items) if now_ms(self) >= 1000 else ())
        self.node.append(log, items)


@pytest.mark.parametrize("engine", ["pages", "log-structured"])
def test_the_amplification_is_that_of_the_disk_after_the_warm_up(monkeypatch, engine):
    sizes, rows = [], []

    def written(store, _, given):
        store.engine.node = CountingNode(store.node, sizes)
        rows.extend(given if now_ms(store) >= 1000 else ())

    before(monkeypatch, RowStore, "on_write", written)
    metrics = measured(FILE % engine).metrics
    truth = sum(sizes) / (ROW_BYTES * len(rows))
    assert metrics["write_amplification"] == metrics["write_amplification[service=store]"] == pytest.approx(truth)
    assert truth > 1
