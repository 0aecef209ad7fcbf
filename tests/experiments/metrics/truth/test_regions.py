"""Metrics of regions against the replicas' changes and carts, the directory's marks and the browsers' addresses."""

import math
from collections import defaultdict

import pytest
from msgspec.structs import replace
from support.stores.watched import MS, after, before, interrupted, measured, now_ms, servers

from splitbrain.actors.events.regions import RegionMarked
from splitbrain.actors.services.regions.browser import Browser
from splitbrain.actors.services.regions.carts import Carts
from splitbrain.actors.services.regions.directory import Directory
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.experiments.measure.metrics import measure_with_reasons

pytestmark = pytest.mark.costly

COVERS = (
    *("items_lost", "items_returned", "cart_versions_max", "stale_carts_share"),
    *("region_lag_p50_ms", "region_lag_p99_ms", "rpo_ms", "detection_ms", "rto_ms"),
)

STORE = """
cluster: {latency: {us: {eu: 80ms}}}
services:
  store: {regions: {us: 2, eu: %d}, carts: {conflicts: %s, ask_every: 200ms, timeout: 300ms}}
  other: {regions: {eu: 1}, cache: {}}
workload: [{service: store, carts: {clients: 8, rate: 50/s, keys: 3, removes: 25%%, timeout: 300ms, settle: 600ms}}]
duration: 2s
warm_up: 700ms
"""


@pytest.mark.parametrize(("count", "lost"), [(1, "store3"), (2, "[store3, store4]"), (2, "store3")])
def test_the_rpo_is_the_age_of_the_oldest_change_that_no_survivor_has(monkeypatch, count, lost):
    made_ms, stopped = {}, []
    stores = servers(monkeypatch, Carts)
    before(monkeypatch, Carts, "take", lambda store, one: made_ms.setdefault((one.origin, one.number), now_ms(store)))

    def crashed(node):
        if not stopped:
            vectors.update({number: dict(one.changes.vector) for number, one in stores.items()})
        stopped.append(node.id)

    vectors = {}
    before(monkeypatch, DrivenNode, "end", crashed)
    chaos = f"""
    - {{at: 400ms, partition: {{isolate: eu}}, for: 1200ms}}
    - {{at: 1200ms, crash: {{nodes: {lost}}}, for: 300ms, max_affected: all}}
    """
    metrics = measured(STORE % (count, "add-wins-set"), chaos=chaos).metrics
    survivors = [vector for node, vector in vectors.items() if node not in stopped[: lost.count("store")]]
    exposed = [
        1200 - at_ms
        for (origin, number), at_ms in made_ms.items()
        if at_ms < 1195 and all(vector.get(origin, 0) < number for vector in survivors) and origin > 1
    ]
    assert bool(exposed) == (lost.count("store") == count)
    assert metrics["rpo_ms"] == metrics["rpo_ms[service=store]"] == pytest.approx(max(exposed, default=0), abs=2)


def test_a_stop_in_another_service_is_no_recovery_point():
    assert measured(STORE % (1, "merge"), chaos="[{at: 1s, crash: {nodes: other}}]").metrics["rpo_ms"] is None


def test_the_lag_ends_at_the_first_server_of_another_region(monkeypatch):
    taken_ms = defaultdict(dict)

    def taken(is_new, store, change):
        if is_new:
            taken_ms[change.origin, change.number].setdefault(store.node.regions[store.node.id], now_ms(store))

    after(monkeypatch, Carts, "take", taken)
    metrics = measured(STORE % (2, "merge"), chaos="[{at: 1s, pause: {nodes: store4}, for: 300ms}]").metrics
    lags = sorted(max(one.values()) - min(one.values()) for one in taken_ms.values() if min(one.values()) >= 700)
    assert lags[0] >= 35
    for name, share in (("region_lag_p50_ms", 0.5), ("region_lag_p99_ms", 0.99)):
        assert metrics[name] == pytest.approx(lags[math.ceil(share * len(lags)) - 1], abs=2)


def test_changes_that_never_arrive_leave_no_lag():
    found = interrupted(measured(STORE % (1, "merge"), chaos="[{at: 900ms, partition: {isolate: eu}}]").run, 1900)
    assert found.metrics["region_lag_p99_ms"] is None
    assert "had not reached another region" in found.reasons["region_lag_p99_ms"]


@pytest.mark.parametrize("conflicts", ["last-writer", "merge", "siblings"])
def test_the_fates_of_items_are_those_in_the_stores_carts_also_from_the_warm_up(monkeypatch, conflicts):
    stores, reads, added, removed, tried = servers(monkeypatch, Carts), [], {}, set(), set()
    after(monkeypatch, Carts, "on_add", lambda _, store, key, item: added.update({(key, item): now_ms(store)}))
    after(monkeypatch, Carts, "on_remove", lambda was, _, *item: (tried.add(item), was and removed.add(item)))
    after(monkeypatch, Carts, "on_read", lambda carts, store, key: reads.append((now_ms(store), key, carts)))
    text = (STORE % (2, conflicts)).replace("settle: 600ms", "settle: 1500ms")
    metrics = measured(text, duration="3s", warm_up="1s", final={}).metrics
    final = {key: stores[0].carts(key) for key in ("k1", "k2", "k3")}
    there = {(key, item) for key, carts in final.items() for _, cart in carts for item in cart}
    truth = len(added.keys() - tried - there), len(removed & there), max(map(len, final.values()))
    assert truth != (0, 0, 1)
    assert (metrics["items_lost"], metrics["items_returned"], metrics["cart_versions_max"]) == truth
    stale = [
        any(
            added[key, item] < at_ms - 2 and all(item not in cart for cart in carts)
            for one, item in there
            if one == key
        )
        for at_ms, key, carts in reads
        if 1000 <= at_ms < 4000  # the final reads come later
    ]
    assert metrics["stale_carts_share"] == pytest.approx(sum(stale) / len(stale), abs=0.011)


FAILOVER = """
cluster: {latency: {us: {eu: 80ms}}}
services:
  browser: {regions: {us: 1, eu: 2}, browser: {timeout: 200ms}}
  resolver: {regions: {us: 1, eu: 1}, resolver: {}}
  directory: {regions: {us: 1}, directory: {lifetime: 300ms, check_every: 100ms, check_timeout: 150ms}}
  store: {regions: {us: 1, eu: 2}, carts: {}}
  other: {regions: {eu: 1}, cache: {}}
workload:
  - {name: users, service: browser, carts: {clients: 30, rate: 60/s, timeout: 400ms, settle: 100ms}}
  - {name: others, service: other, register: {clients: 2, rate: 10/s, timeout: 200ms, mix: {read: 100%}}}
duration: 3s
warm_up: 1200ms
"""
CRASH = "{at: 1s, crash: {nodes: [store2, store3]}, for: 1900ms, max_affected: all}"


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "faults",
    [
        f"{CRASH}, {{at: 1300ms, clock_jump: {{nodes: resolver2, by: 1ms}}}}",
        f"{CRASH}, {{at: 2400ms, crash: {{nodes: [browser2, other]}}, for: 300ms, max_affected: all}}",
        f"{CRASH}, {{at: 200ms, slow_fsync: {{nodes: store2, time: 1ms}}}}",
        f"{CRASH}, {{at: 200ms, partition: {{between: [store2, other]}}}}",
        f"{CRASH}, {{at: 1400ms, partition: {{isolate: store3}}, for: 1s, max_affected: all}}",
        "{at: 1s, partition: {isolate: [store2, store3]}, for: 1900ms, max_affected: all}",
    ],
)
def test_failover_times_count_from_the_outage_whatever_else_happens(monkeypatch, faults):
    marks_ms, sent_ms = [], []
    before(monkeypatch, Directory, "mark", lambda one, _, state: state == "down" and marks_ms.append(now_ms(one)))

    def asked(browser, *_):
        if browser.region == "eu" and browser.node.monotonic_ns() < browser.until_ns:
            sent_ms.append(now_ms(browser))

    def looking(browser):
        began_ms[browser.request.name] = now_ms(browser)

    def looked(_, browser):
        sent_ms.extend([began_ms[browser.request.name]] if browser.region == "eu" else ())

    began_ms = {}
    before(monkeypatch, Browser, "ask", asked)
    before(monkeypatch, Browser, "look_up", looking)
    after(monkeypatch, Browser, "look_up", looked)
    metrics = measured(FAILOVER, chaos=f"[{faults}]").metrics
    assert metrics["detection_ms"] == pytest.approx(marks_ms[0] - 1000, abs=3)
    assert metrics["rto_ms"] == pytest.approx(
        max(one for one in sent_ms if one < 2900) - 1000, abs=45
    )  # the request's way


def test_users_whose_browsers_are_lost_with_the_region_wait_until_it_is_back():
    chaos = "[{at: 1s, region_outage: {region: eu}, for: 1500ms, max_affected: all}]"
    found = measured(FAILOVER, chaos=chaos)
    failed = (one for one in found.run.history if one.workload == "users" and one.outcome != "ok")
    last_ms = max(one.invoke_ns / MS for one in failed if one.invoke_ns < 2500 * MS)
    assert found.metrics["rto_ms"] == pytest.approx(last_ms - 1000)


def test_of_two_faults_that_may_each_be_the_cause_none_is_guessed():
    chaos = "[{at: 1s, loss: {nodes: store2, share: 100%}}, {at: 1300ms, slow_cpu: {nodes: store3, time: 1ms}}]"
    found = measured(FAILOVER, chaos=chaos, duration="2s")
    assert found.metrics["detection_ms"] > 450  # three checks time out
    events = [
        replace(seen, event=RegionMarked(seen.event.region, seen.event.state))
        if type(seen.event) is RegionMarked
        else seen
        for seen in found.run.events
    ]
    metrics, reasons = measure_with_reasons(replace(found.run, events=events))
    assert (metrics["detection_ms"], metrics["rto_ms"]) == (None, None)
    assert "several faults" in reasons["detection_ms"]
