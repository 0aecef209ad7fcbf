"""A database with standbys: its log, and what its servers come to after storms in an untidy network."""

from bisect import bisect_left

import pytest
from hypothesis import given
from hypothesis import strategies as some
from support.fabrics.shop import services_setup
from support.stores.distributed import SETTLE_NS, storm, weather

from splitbrain.actors.services.heartbeats import HeartbeatSettings
from splitbrain.actors.services.replicas.log_shipping import LogShipping, LogShippingSettings
from splitbrain.actors.services.replicas.monitor import Monitor
from splitbrain.actors.services.replicas.write_ahead_log import Entry, WriteAheadLog
from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.measure.checkers.linearizable import linearizable
from splitbrain.experiments.measure.workloads.register import Register

terms = some.lists(some.integers(1, 4), max_size=8).map(sorted)


def log_of(its_terms):
    return WriteAheadLog(Entry(term, 7, place + 1, "k", place) for place, term in enumerate(its_terms))


@given(terms, terms)
def test_two_logs_agree_on_what_they_share(mine, theirs):
    """As Raft's log matching has it: an entry of the same term at the same place has the same ones before it."""
    log, other = log_of(mine), log_of(theirs)
    for after in range(len(theirs) + 1):
        there = after <= len(mine) and (after == 0 or mine[after - 1] == theirs[after - 1])
        assert log.has(after, other.term_at(after)) == there
        entries = other.entries[after:]
        same = [one == two for one, two in zip(mine[after:], theirs[after:], strict=False)]
        assert log.known(after, entries) == (same.index(False) if False in same else len(same))
    assert [log.until(term) for term in range(6)] == [bisect_left(mine, term + 1) for term in range(6)]


@given(terms, some.integers(0, 8))
def test_a_cut_log_is_as_if_the_rest_had_never_been_written(mine, position):
    log = log_of(mine)
    log.cut(position)
    shorter = log_of(mine[:position])
    assert (log.entries, log.requests) == (shorter.entries, shorter.requests)


@pytest.mark.costly
@pytest.mark.parametrize("confirm", ["none", "majority", "all"])
@pytest.mark.sampled(every=2)
def test_in_the_end_all_servers_have_the_same(confirm):
    load = Register(clients=6, rate=100.0, keys=4, timeout_ns=400 * MS, retry_pause_ns=20 * MS)
    for seed, count in enumerate((3, 1, 2, 4, 5)):
        parts = (
            ("db", count, LogShipping, LogShippingSettings(confirm=confirm, resend_ns=100 * MS)),
            ("monitor", 1, Monitor, HeartbeatSettings(session_ns=300 * MS, beat_every_ns=30 * MS)),
        )
        setup = services_setup(parts, load, seed=seed, duration_ns=2 * SECOND + SETTLE_NS)
        run = storm(setup, weather(seed, 1, count), untidy=True)
        servers = [run.actor(node) for node in range(count)]
        assert len({tuple(server.log.entries) for server in servers}) == 1, seed
        assert {server.confirmed for server in servers} == {servers[0].log.end}, seed
        assert len({tuple(sorted(server.values.items())) for server in servers}) == 1, seed
        assert sum(one.outcome == "ok" for one in run.recording.history) > 200
        if confirm != "none":
            assert linearizable(run.recording.history).valid is True, seed
