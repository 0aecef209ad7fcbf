"""Dynamo obeys its laws on generated experiments with random settings, regions and clients, and one or two faults.

1. The guarantees of the settings hold (docs/systems/dynamo.md), and with anti-entropy the replicas converge. If the
   ring changes during another fault, only `values-written` is required, since a server may learn of the change late.
2. Clients get responses if each server that they may choose reaches a quorum of the key's owners. For a forwarded
   write, the owners must reach one too. This holds from 1 s after the fault, but clients need one timeout to leave each
   server that they don't reach. The store's timeouts must be at least four round trips and syncs, and four times a
   fixed `speculative_retry`. Clients that reach no write quorum get no write acknowledged.
3. Without faults, the median operation takes the way to its coordinator and back, plus the round trip to the farthest
   replica of the nearest quorum. A write adds up to three syncs. This holds however low the rate is. With
   `dynamic_snitch`, a read may go to a farther replica.
4. With `sync_every`, strict quorums and servers that stall and restart, no dot is used twice, and a replica loses only
   the writes that it had not flushed before a kill, or not synced before a crash.
5. With sloppy quorums and some of a key's owners stopped, only one read misses the key, for any N, R and W. Reads that
   race with its repair are excused.

The second law does not cover reads with `speculative_percentile`, or times in which replicas block or drop writes
(`sync_every`, `drop_expired`). With `detector: swim`, it does not cover a server that can send but misses replies. That
server spreads suspicions of healthy servers, and the others refuse requests until those are refuted.
"""

from functools import partial

import pytest
from support.laws.dynamo import under_faults, without_faults
from support.laws.dynamo_fallbacks import with_stopped_owners
from support.laws.dynamo_log import with_restarts
from support.laws.network import LARGE
from support.search import sized

SAMPLE = range(20)


@pytest.mark.smoke
def test_promises_hold_under_faults_and_only_a_quorum_answers():
    answered, refused = zip(*map(under_faults, SAMPLE), strict=True)
    assert any(answered)
    assert any(refused)


@pytest.mark.smoke
def test_the_median_latency_is_what_the_round_trips_give():
    assert sum(map(without_faults, SAMPLE)) >= len(SAMPLE)


@pytest.mark.smoke
def test_restarts_reuse_no_dot_and_lose_only_unsynced_writes():
    kept, lost = zip(*map(with_restarts, SAMPLE), strict=True)
    assert all(kept)
    assert any(lost)


@pytest.mark.costly
def test_fallback_nodes_miss_a_key_only_once():
    assert sum(map(with_stopped_owners, SAMPLE[:8]))


@pytest.mark.costly
def test_the_laws_find_a_store_that_repairs_no_fallback_node():
    with pytest.raises(AssertionError, match="is missed again"):
        list(map(partial(with_stopped_owners, read_repair="none"), SAMPLE))


@pytest.mark.slow
@pytest.mark.parametrize("law", [under_faults, without_faults, with_restarts, with_stopped_owners])
@pytest.mark.parametrize("first", range(20, sized(30, search=400), 10))
def test_more_experiments(law, first):
    for seed in range(first, first + 10):
        law(seed)


@pytest.mark.slow
@pytest.mark.parametrize("law", [under_faults, without_faults])
@pytest.mark.parametrize("first", range(0, sized(4, search=40), 4))
def test_clusters_that_have_seeds(law, first):
    for seed in range(first, first + 4):
        law(seed, sizes=LARGE)


@pytest.mark.slow
def test_the_laws_find_a_store_that_waits_for_a_silent_replica():
    with pytest.raises(AssertionError, match="has a quorum, but"):
        list(map(partial(under_faults, avoid_silent=False), range(200)))
