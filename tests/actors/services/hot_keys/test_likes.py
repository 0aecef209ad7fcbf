"""Likes are counted right whatever is done about a hot key, while it is done."""

import pytest
from support.fabrics.scenario import simulate
from support.fabrics.shop import services_setup

from splitbrain.actors.events.hot_keys import FoundHot
from splitbrain.actors.services.hot_keys.likes import CURES, Likes, LikesSettings
from splitbrain.actors.services.hot_keys.shard import Shard
from splitbrain.actors.services.overload.service import ProtectedSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.measure.workloads.calls import Calls

LOAD = Calls(clients=100, rate=500, keys=3, mix={"like": 0.6, "read": 0.4}, timeout_ns=SECOND)


def liked(cure, seed=1, shards=4):
    """A run in which all keys become hot, and are salted or moved while others ask for them."""
    parts = (
        ("likes", 3, Likes, LikesSettings(cure=cure, lifetime_ns=50 * MS)),
        ("shard", shards, Shard, ProtectedSettings()),
    )
    return simulate(services_setup(parts, LOAD, seed=seed))


def too_low(run):
    """By how much reads are lower than the number of likes that were acknowledged before them."""
    done = [one for one in run.recording.history if one.outcome == "ok"]
    likes = [one for one in done if one.function == "like"]
    reads = [one for one in done if one.function == "read"]
    before = [sum(like.key == read.key and like.return_ns < read.invoke_ns for like in likes) for read in reads]
    return [count - read.result for count, read in zip(before, reads, strict=True) if count > read.result]


@pytest.mark.costly
@pytest.mark.parametrize("cure", CURES)
def test_no_like_is_lost_or_counted_twice(cure):
    run = liked(cure)
    history = run.recording.history
    assert len(history) > 800
    assert {one.outcome for one in history} == {"ok"}
    assert len({seen.event.key for seen in run.recording.events if isinstance(seen.event, FoundHot)}) == 3
    for key in ("k1", "k2", "k3"):
        counted = sum(
            run.actor(shard).rows.get(key, 0) for shard in range(3, 7) if f"moved/{key}" not in run.actor(shard).rows
        )
        assert counted == sum(one.function == "like" and one.key == key for one in history)


@pytest.mark.parametrize("cure", [cure for cure in CURES if cure not in ("cache", "coalesce")])
def test_a_read_counts_all_likes_that_were_acknowledged_before(cure):
    assert too_low(liked(cure, seed=2)) == []


def test_a_cached_number_is_a_little_old():
    assert 0 < max(too_low(liked("cache"))) < 30


@pytest.mark.parametrize("cure", CURES)
def test_one_shard_has_all_keys_and_no_spare(cure):
    assert {one.outcome for one in liked(cure, shards=1).recording.history} == {"ok"}
