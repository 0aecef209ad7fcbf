"""Metrics of standbys against the entries that each server has applied."""

import math
from collections import defaultdict

import pytest
from support.stores.watched import before, interrupted, measured, now_ms

from splitbrain.actors.services.replicas.log_shipping import LogShipping

COVERS = ("standby_lag_p50_ms", "standby_lag_max_ms", "confirmed_lost", "recovery_point_ms", "writes_missing")

FILE = """
cluster: {latency: {us: {eu: 40ms}}}
services:
  db: {regions: {us: 1, eu: %d}, log-shipping: {confirm: %s, resend: 100ms}}
  monitor: {regions: {eu: 3}, monitor: {session: 300ms, beat_every: 30ms}}
workload: {register: {clients: 12, rate: 100/s, keys: 4, timeout: 300ms, retry_pause: 20ms}}
duration: 4s
warm_up: 1s
"""
CUT = "{at: 1500ms, partition: {isolate: primary of db}, for: 1s, max_affected: all}"
RETURNS = """
- {at: 1200ms, partition: {between: [db1, db2]}, for: 2s, max_affected: all}
- {at: 1800ms, crash: {nodes: primary of db}, for: 700ms, max_affected: all}
- {at: 2500ms, crash: {nodes: primary of db}, for: 700ms, max_affected: all}
"""


class Writes:
    """When each server first applied each write, and the applied writes that each new primary lacked."""

    def __init__(self, patch):
        self.applied_ms, self.lost, self.spans_ms = defaultdict(dict), set(), []
        before(patch, LogShipping, "apply", self.apply)
        before(patch, LogShipping, "lead", self.lead)

    def apply(self, server, position):
        for entry in server.log.entries[server.confirmed : position]:
            if entry.key:
                self.applied_ms[entry].setdefault(server.node.id, now_ms(server))

    def lead(self, server):
        confirmed_ms = {entry: min(times.values()) for entry, times in self.applied_ms.items()}
        lacks = confirmed_ms.keys() - set(server.log.entries) - self.lost
        self.lost |= lacks
        if lacks:
            first_ms, last_ms = (extreme(confirmed_ms[entry] for entry in lacks) for extreme in (min, max))
            kept_ms = [at_ms for entry, at_ms in confirmed_ms.items() if entry not in self.lost and at_ms < first_ms]
            self.spans_ms.append(last_ms - max(kept_ms))

    def lags_ms(self):
        times = [sorted(one.values()) for one in self.applied_ms.values()]
        return sorted(at_ms - first_ms for first_ms, *others in times if first_ms >= 1000 for at_ms in others)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("standbys", "confirm", "chaos"),
    [
        (2, "majority", f"[{CUT}]"),
        (1, "none", f"[{CUT}, {{at: 3s, crash: {{nodes: monitor1}}, for: 100ms}}]"),
    ],
)
def test_lags_and_losses_are_those_of_the_servers_logs(monkeypatch, standbys, confirm, chaos):
    writes = Writes(monkeypatch)
    metrics = measured(FILE % (standbys, confirm), chaos=chaos, final={}).metrics
    lags = writes.lags_ms()
    assert bool(writes.lost) == (confirm == "none")
    for label in ("", "[service=db]"):
        assert metrics["standby_lag_p50_ms" + label] == pytest.approx(lags[math.ceil(len(lags) / 2) - 1], abs=2)
        assert metrics["standby_lag_max_ms" + label] == pytest.approx(lags[-1], abs=3)
        assert metrics["confirmed_lost" + label] == len(writes.lost)
        assert metrics["recovery_point_ms" + label] == pytest.approx(max(writes.spans_ms, default=0), abs=3)


def test_a_former_primary_that_returns_with_a_longer_log_loses_its_successors_writes(monkeypatch):
    writes = Writes(monkeypatch)
    metrics = measured(FILE % (1, "none"), chaos=RETURNS, final={}).metrics
    assert len(writes.spans_ms) == 2
    assert metrics["confirmed_lost"] == len(writes.lost)


def test_a_standby_that_never_returns_has_no_longest_lag():
    found = measured(FILE % (1, "none"), chaos="[{at: 1500ms, crash: {nodes: follower of db}}]", duration="2s")
    assert found.metrics["standby_lag_max_ms"] > 450
    found = interrupted(found.run, 1900)
    assert found.metrics["standby_lag_max_ms"] is None
    assert "had not applied some writes" in found.reasons["standby_lag_max_ms"]


@pytest.mark.parametrize("confirm", ["none", "all"])
def test_missing_writes_are_those_that_the_new_primary_lacked(monkeypatch, confirm):
    """The run ends before the new primary can overwrite any. No write overlaps another, since there is one client."""
    writes = Writes(monkeypatch)
    workload = {"register": {"clients": 1, "rate": "20/s", "keys": 4, "timeout": "300ms", "mix": {"write": "100%"}}}
    chaos = "[{at: 3700ms, partition: {isolate: primary of db}, max_affected: all}, {at: 3990ms, crash: {nodes: db1}}]"
    metrics = measured(FILE % (1, confirm), chaos=chaos, workload=workload, final={"wait": "2s"}).metrics
    assert metrics["writes_missing"] == metrics["writes_missing[service=db]"] == len(writes.lost)
    assert bool(writes.lost) == (confirm == "none")
