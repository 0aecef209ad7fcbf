"""Metrics of event stores against the stores' streams, the read models' positions and the settings."""

import math
from collections import defaultdict

import pytest
from support.stores.watched import after, before, interrupted, measured, now_ms

from splitbrain.actors.services.events.event_store import EventStore
from splitbrain.actors.services.events.ledger import Ledger
from splitbrain.actors.services.events.projection import Projection
from splitbrain.actors.services.events.states import States

pytestmark = pytest.mark.costly

COVERS = ("replayed_max", "model_lag_p50_ms", "model_lag_max_ms", "rebuild_max_ms", "break_even_reads", "overdrawn")

TWO_STORES = """
services:
  ledger: {nodes: 2, ledger: {expects_version: false, snapshot_every: null}}
  events: {event-store: {page: 10}}
  balances: {nodes: 2, balances: {row: 4ms}}
  till: {ledger: {store: sales}}
  sales: {event-store: {}}
  totals: {balances: {store: sales, row: 2ms}}
workload:
  - {name: tellers, service: ledger, ledger: {clients: 8, rate: 60/s, accounts: 2, deposits: 30%}}
  - {name: sellers, service: till, ledger: {clients: 4, rate: 20/s, accounts: 20, deposits: 100%}}
duration: 2s
warm_up: 600ms
"""


def test_the_lag_of_each_copy_counts_from_the_appends_to_its_own_store(monkeypatch):
    kept_ms, shown_ms = defaultdict(dict), defaultdict(dict)

    def kept(_, store, __):
        name = next(name for name, nodes in store.node.services.items() if store.node.id in nodes)
        kept_ms[name].setdefault(store.streams.all.end, now_ms(store))

    def shown(_, model, __):
        for position in range(1, model.position + 1):
            shown_ms[model.streams.store, model.node.id].setdefault(position, now_ms(model))

    after(monkeypatch, EventStore, "keep", kept)
    after(monkeypatch, Projection, "write", shown)
    chaos = "[{at: 200ms, pause: {nodes: totals}, for: 500ms}, {at: 1s, wipe: {nodes: balances1}, for: 200ms}]"
    metrics = measured(TWO_STORES, chaos=chaos).metrics
    lags = sorted(
        at_ms - kept_ms[store][position]
        for (store, _), times in shown_ms.items()
        for position, at_ms in times.items()
        if kept_ms[store][position] >= 600
    )
    assert metrics["model_lag_p50_ms"] == pytest.approx(lags[math.ceil(len(lags) / 2) - 1], abs=1)
    assert metrics["model_lag_max_ms"] == pytest.approx(lags[-1], abs=2)


def test_a_copy_that_never_returns_has_no_longest_lag():
    found = measured(TWO_STORES, chaos="[{at: 800ms, crash: {nodes: balances1}}]", duration="1500ms")
    assert found.metrics["model_lag_max_ms"] > 600
    found = interrupted(found.run, 1400)
    assert found.metrics["model_lag_max_ms"] is None
    assert "had not shown some appends" in found.reasons["model_lag_max_ms"]


def test_replays_and_overdrafts_are_those_of_the_ledgers(monkeypatch):
    replayed, cents = [], []

    def loaded(state, states, *_):
        replayed.extend([state.version] if now_ms(states.streams.service) >= 600 else ())

    after(monkeypatch, States, "load", loaded)
    after(monkeypatch, Ledger, "on_move", lambda state, one, *_: now_ms(one) >= 610 and cents.append(state[1]))
    text = TWO_STORES.replace("rate: 60/s, accounts: 2", "rate: 150/s, accounts: 1")
    chaos = "[{at: 700ms, delay: {nodes: events, time: 10ms}}, {at: 1s, crash: {nodes: totals}, for: 200ms}]"
    metrics = measured(text, chaos=chaos, duration="1500ms").metrics
    assert metrics["replayed_max"] == metrics["replayed_max[service=ledger]"] == max(replayed)
    assert metrics["overdrawn"] == sum(one < 0 for one in cents) > 0


REBUILD = TWO_STORES.replace("nodes: 2, balances: {row: 4ms}", "balances: {row: 30ms}")
UPGRADE = "{at: %s, upgrade: {nodes: balances, to: 2}}"


def test_a_rebuild_counts_from_the_upgrade_through_a_crash(monkeypatch):
    starts_ms, drops_ms = [], []
    after(
        monkeypatch,
        Projection,
        "__init__",
        lambda _, one, *__: one.log == "turnovers" and starts_ms.append(now_ms(one)),
    )
    before(monkeypatch, Projection, "drop", lambda one: drops_ms.append(now_ms(one)))
    chaos = f"[{UPGRADE % '1500ms'}, {{at: 1800ms, crash: {{nodes: balances}}, for: 100ms, max_affected: all}}]"
    metrics = measured(REBUILD, chaos=chaos, duration="2500ms").metrics
    assert len(starts_ms) == 2
    assert metrics["rebuild_max_ms"] == pytest.approx(drops_ms[0] - starts_ms[0], abs=2)


def test_a_rebuild_that_has_not_ended_is_no_lag_and_has_no_duration():
    found = interrupted(measured(REBUILD, chaos=f"[{UPGRADE % '1500ms'}]").run, 1850)
    assert "had not caught up" in found.reasons["rebuild_max_ms"]
    assert found.metrics["model_lag_max_ms"] < 400


CQRS = """
services:
  ledger: {ledger: {}}
  events: {event-store: {workers: 100}}
  balances: {nodes: %d, balances: {row: 2ms, look: 1ms, workers: 100}}
  db: {database: {query: 5ms, workers: 100}}
workload:
  - {name: tellers, service: ledger, ledger: {clients: 4, rate: 20/s, accounts: 500, deposits: 100%%}}
  - {name: screens, service: balances, ledger: {clients: 4, rate: 20/s, mix: {look: 100%%}}}
  - {name: joins, service: db, register: {clients: 4, rate: 20/s}}
duration: 1500ms
warm_up: 500ms
"""


@pytest.mark.parametrize("copies", [1, 3])
def test_the_break_even_is_the_work_of_all_copies_over_the_saving_of_a_read(copies):
    metrics = measured(CQRS % copies, chaos="[{at: 1s, pause: {nodes: ledger}, for: 10ms}]").metrics
    assert metrics["break_even_reads"] == pytest.approx(copies * 2 / (5 - 1), rel=0.02)


def test_working_times_that_a_fault_has_stretched_give_no_break_even():
    found = measured(CQRS % 1, chaos="[{at: 1s, pause: {nodes: db}, for: 300ms}]")
    assert "the fault pause" in found.reasons["break_even_reads"]
