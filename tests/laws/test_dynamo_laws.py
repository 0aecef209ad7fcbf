"""Dynamo's laws, as its page of the manual states them, on generated experiments."""

from functools import partial

import pytest
from support.laws.dynamo import under_faults, without_faults
from support.laws.dynamo_log import with_restarts
from support.laws.network import LARGE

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


@pytest.mark.long
@pytest.mark.parametrize("law", [under_faults, without_faults, with_restarts])
@pytest.mark.parametrize("first", range(20, 400, 20))
def test_more_experiments(law, first):
    for seed in range(first, first + 20):
        law(seed)


@pytest.mark.long
@pytest.mark.parametrize("law", [under_faults, without_faults])
@pytest.mark.parametrize("first", range(0, 40, 5))
def test_clusters_that_have_seeds(law, first):
    for seed in range(first, first + 5):
        law(seed, sizes=LARGE)


@pytest.mark.long
def test_the_laws_find_a_store_that_waits_for_a_silent_replica():
    with pytest.raises(AssertionError, match="has a quorum, but"):
        list(map(partial(under_faults, avoid_silent=False), range(200)))
