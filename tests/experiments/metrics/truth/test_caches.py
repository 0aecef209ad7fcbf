"""Metrics of caches against the caches' entries and the queries that the database ran."""

from collections import Counter

import pytest
from msgspec.structs import replace
from support.stores.watched import after, before, measured, now_ms

from splitbrain.actors.events.caches import Refill
from splitbrain.actors.services import web
from splitbrain.actors.services.cache import Cache
from splitbrain.actors.services.database import Database
from splitbrain.experiments.measure.metrics import measure_with_reasons

COVERS = ("queries_per_expiry", "queries_per_expiry_max", "queries_per_expiry_server_max", "stale_answers_share")

FILE = """
services:
  web: {nodes: 3, web: {cure: %s}}
  cache: {nodes: %d, cache: {lifetime: 300ms}}
  db: {database: {query: 20ms}}
  other: {cache: {}}
workload:
  - {service: web, register: {clients: 30, rate: 150/s, timeout: 300ms, keys: 1, mix: {read: %s, write: %s}}}
  - {name: others, service: other, register: {clients: 4, rate: 50/s, mix: {read: 100%%}}}
duration: 2s
warm_up: 500ms
chaos: [{at: 1s, crash: {nodes: other}, for: 200ms}]
"""


def test_a_herd_is_all_queries_from_one_miss_until_the_next_fill(monkeypatch):
    herds: list[Counter] = [Counter()]
    last_ms = {}

    def filled(cache, key, _):
        if not cache.on_look(key).fresh:
            herds.append(Counter())

    def looked(found, cache, _):
        if "cache" in (name for name, nodes in cache.node.services.items() if cache.node.id in nodes):
            herd_of[found.version] = len(herds) - 1 if not found.fresh else None

    def queried(server, _, page):
        herds[herd_of[page.version]][server.node.id] += 1
        last_ms[herd_of[page.version]] = now_ms(server)

    herd_of = {}
    before(monkeypatch, Cache, "on_write", filled)
    after(monkeypatch, Cache, "on_look", looked)
    before(monkeypatch, web.Web, "refill", queried)
    metrics = measured(FILE % ("none", 1, "96%", "4%")).metrics
    counted = [herds[number] for number, at_ms in last_ms.items() if at_ms >= 500]
    assert len(counted) >= 8
    for label in ("", "[service=web]"):
        assert metrics["queries_per_expiry" + label] == sum(herd.total() for herd in counted) / len(counted) > 2
        assert metrics["queries_per_expiry_max" + label] == max(herd.total() for herd in counted)
        assert metrics["queries_per_expiry_server_max" + label] == max(max(herd.values()) for herd in counted)


@pytest.mark.costly
@pytest.mark.parametrize("caches", [1, 2])
def test_a_lease_allows_one_query_however_often_writes_drop_the_value(monkeypatch, caches):
    queries = []
    before(monkeypatch, Database, "on_read", lambda *_: queries.append(1))
    metrics = measured(FILE % ("lease", caches, "90%", "10%")).metrics
    assert len(queries) >= 15
    assert metrics["queries_per_expiry_max"] == 1


def test_a_stampede_that_began_in_the_warm_up_and_never_ends_is_one_expiry(monkeypatch):
    queries = []
    before(monkeypatch, Database, "on_read", lambda *_: queries.append(1))
    metrics = measured(
        (FILE % ("none", 1, "90%", "10%")).replace("query: 20ms", "query: 9s"), duration="1s", chaos=[]
    ).metrics
    assert metrics["queries_per_expiry"] == len(queries) > 20


def test_a_run_whose_cache_did_not_number_its_drops_has_no_herds():
    run = measured(FILE % ("lease", 1, "90%", "10%"), duration="1s", chaos=[]).run
    events = [
        replace(seen, event=Refill(seen.event.key, max(0, seen.event.replaces)))
        if isinstance(seen.event, Refill)
        else seen
        for seen in run.events
    ]
    metrics, reasons = measure_with_reasons(replace(run, events=events))
    assert metrics["queries_per_expiry"] is None
    assert "same version after each drop" in reasons["queries_per_expiry"]


@pytest.mark.costly
def test_stale_answers_are_a_share_of_the_requests_to_web_servers_whatever_is_duplicated(monkeypatch):
    stale, requests = set(), set()

    def note(those, server):
        if now_ms(server) >= 500:
            those.add(server.request.name)

    def leased(result, server, _):
        if not result[0].fresh and result[0].version > 0:
            note(stale, server)

    after(monkeypatch, web.Web, "lease", leased)
    for function in ("on_read", "on_write"):
        before(monkeypatch, web.Web, function, lambda server, *_: note(requests, server))
    chaos = "[{at: 0s, duplicate: {nodes: web, share: 50%}}]"
    metrics = measured((FILE % ("stale", 1, "99%", "1%")).replace("20ms", "100ms"), chaos=chaos).metrics
    assert len(stale) >= 10
    for label in ("", "[service=web]"):
        assert metrics["stale_answers_share" + label] == pytest.approx(len(stale) / len(requests), rel=0.02)
