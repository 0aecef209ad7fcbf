"""The cache: lifetimes, and who may refill a value."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.services.cache import Cache, CacheSettings
from splitbrain.actors.settings import MS, SECOND

READERS = 3


def cache_with(**settings):
    cache = Cache(FakeNode(), CacheSettings(**settings))
    cache.start()
    return cache


def test_a_value_is_fresh_for_its_lifetime_and_can_be_seen_afterwards():
    cache = cache_with(lifetime_ns=SECOND)
    cache.on_write("k", 7)
    cache.node.clock_ns += SECOND - 1
    assert cache.on_read("k") == 7
    cache.node.clock_ns += 1
    assert cache.on_read("k") is None
    assert cache.on_look("k").value == 7


def test_after_a_restart_nothing_is_there_for_another_reason_than_before():
    """So that what readers ask the database then counts apart."""
    cache = cache_with()
    before = cache.on_look("k")
    cache.node.incarnation = 1
    cache.start()
    assert not cache.on_look("k").fresh
    assert cache.on_look("k").version < before.version


def test_jitter_makes_lifetimes_shorter_by_up_to_its_share():
    cache = cache_with(lifetime_ns=SECOND, jitter=0.2)
    left_ns = []
    for key in map(str, range(200)):
        cache.on_write(key, 1)
        left_ns.append(cache.on_look(key).left_ns)
    assert 800 * MS <= min(left_ns) < 810 * MS
    assert 990 * MS < max(left_ns) <= SECOND


def test_one_reader_at_a_time_has_the_lease_until_it_runs_out():
    cache = cache_with(lease_ns=SECOND)
    first, second = cache.on_lease("k")[1], cache.on_lease("k")[1]
    assert first
    assert not second
    cache.node.clock_ns += SECOND
    assert cache.on_lease("k")[1] not in (0, first)


def test_who_gives_a_lock_back_too_late_takes_it_from_nobody():
    """The old mistake is to drop the lock, whoever has it."""
    cache = cache_with(lease_ns=SECOND)
    late = cache.on_lock("k")
    cache.node.clock_ns += SECOND
    assert cache.on_lock("k")
    cache.on_unlock("k", late)
    assert cache.on_lock("k") == 0


steps = st.lists(
    st.one_of(st.just(("change", 0)), st.tuples(st.sampled_from(("ask", "fill")), st.integers(0, READERS - 1))),
    max_size=30,
)


def oldest_kept(story, fill):
    """Whether the cache ever keeps a value that was replaced, and dropped, before; `fill` is how readers write."""
    cache = cache_with()
    row, holding = 0, {}
    for what, reader in story:
        if what == "change":
            row += 1
            cache.on_drop("k")
        elif what == "ask" and (token := cache.on_lease("k")[1]):
            holding[reader] = token, row  # the row as this reader finds it in the database
        elif what == "fill" and reader in holding:
            fill(cache, *holding.pop(reader))
        if cache.on_read("k") not in (None, row):
            return True
    return False


@given(steps)
def test_a_value_that_was_read_before_a_change_never_gets_in_by_a_lease(story):
    assert not oldest_kept(story, lambda cache, token, row: cache.on_fill("k", (token, row)))


def test_without_the_lease_it_does():
    """The stale set of the memcache paper, which leases are there for."""
    story = [("ask", 0), ("change", 0), ("fill", 0)]
    assert oldest_kept(story, lambda cache, token, row: cache.on_write("k", row))


@pytest.mark.parametrize("field", ["lifetime_ns", "lease_ns"])
def test_times_are_above_nothing(field):
    assert [name for name, _ in CacheSettings(**{field: 0}).problems()] == [field]
