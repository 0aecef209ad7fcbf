"""Web servers in front of a cache: how many ask the database when a popular value runs out, by cure."""

from collections import Counter

import pytest
from support.fabrics.scenario import simulate
from support.fabrics.shop import services_setup

from splitbrain.actors.events.caches import Refill, StaleAnswer
from splitbrain.actors.history import Return
from splitbrain.actors.services.cache import Cache, CacheSettings
from splitbrain.actors.services.database import Database, DatabaseSettings
from splitbrain.actors.services.web import CURES, Web, WebSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.measure.workloads.register import Register

SERVERS = 5
READS = Register(clients=200, rate=1000, keys=1, mix={"read": 1.0}, timeout_ns=SECOND)


def stampede(cure):
    parts = (
        ("web", SERVERS, Web, WebSettings(cure=cure, look_again_ns=5 * MS)),
        ("cache", 1, Cache, CacheSettings(lifetime_ns=400 * MS)),
        ("db", 1, Database, DatabaseSettings(query_ns=20 * MS, cores=100)),
    )
    return simulate(services_setup(parts, READS)).entries


@pytest.mark.costly
@pytest.mark.parametrize(
    ("cure", "least", "most"),
    [("none", 10, 40), ("local-lock", 2, SERVERS), ("shared-lock", 1, 1), ("lease", 1, 1), ("stale", 1, 1)],
)
def test_so_many_ask_the_database_for_each_value_that_runs_out(cure, least, most):
    entries = stampede(cure)
    asked = Counter(entry.item.replaces for entry in entries if isinstance(entry.item, Refill))
    assert len(asked) >= 3
    assert all(least <= count <= most for count in asked.values())
    assert all(entry.item.outcome == "ok" for entry in entries if isinstance(entry.item, Return))


def test_early_refills_come_before_the_lifetime_is_over():
    entries = stampede("early")
    asked = Counter(entry.item.replaces for entry in entries if isinstance(entry.item, Refill))
    del asked[0]  # at the start there is nothing that could be refilled early
    assert len(asked) >= 3
    assert sum(asked.values()) / len(asked) < 8


def test_only_one_cure_gives_old_values():
    assert any(isinstance(entry.item, StaleAnswer) for entry in stampede("stale"))


def test_every_cure_that_a_file_may_name_is_there():
    assert set(CURES) == set(WebSettings.__annotations__["cure"].__args__)
