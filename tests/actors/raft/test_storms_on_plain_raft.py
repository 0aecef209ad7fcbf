"""Raft's promises through random storms of crashes, cuts, pauses, duplicates, loss and slow disks.

The simulator asserts each server's own invariants after each handler, and the barrier (nothing leaves before all
earlier saves are durable) is what these storms would break first: duplicates of votes, and crashes while fsync is slow.
"""

import pytest
from support.raft.storms import Climate, answered, climate, complaints, missing_at_the_end, weather
from support.search import sized

from splitbrain.actors.settings import MS

SEEDS = range(60)


@pytest.mark.costly
@pytest.mark.parametrize("block", range(6))
@pytest.mark.sampled(every=4)
def test_nothing_is_held_against_raft_and_once_all_is_healed_every_server_has_all(block):
    """Election safety, log matching, leader completeness, state machine safety; no acknowledged append is lost.

    Each run drains for two seconds after the last heal; then every server has every acknowledged append.
    """
    worked = hindered = 0
    for seed in SEEDS[block::6]:
        run = weather(seed)
        assert complaints(run) == [], f"seed {seed}: {climate(seed)}"
        assert missing_at_the_end(run, run.recording.topology.servers) == [], f"seed {seed}"
        worked += answered(run.recording.history) > 10
        hindered += any(operation.outcome == "info" for operation in run.recording.history)
    assert worked >= 7, "storms that let no work be done prove nothing"
    assert hindered, "nor do storms that hinder nothing"


@pytest.mark.slow
@pytest.mark.parametrize("block", range(sized(2, search=10)))
def test_hundreds_of_crash_storms_with_slow_disks_and_duplicates(block):
    """What a barrier behind a handler's own saves only got wrong once in eighty seeds."""
    crashes = Climate(("crash", "slow_fsync"), faults=80, longest_ns=60 * MS, rtt_ns=80 * MS)
    for seed in range(block, 1000, 10):
        assert complaints(weather(seed, made_of=crashes)) == [], f"seed {seed}"
        assert complaints(weather(1000 + seed)) == [], f"seed {1000 + seed}: {climate(1000 + seed)}"
