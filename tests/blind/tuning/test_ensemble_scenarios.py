"""Each mistake in ZooKeeper's replication is real: a scenario shows it, and the right code survives that scenario."""

from functools import partial
from pathlib import Path

import pytest
from support.scripted_links import failed_checks

FILE = Path(__file__).with_name("ensemble.yaml")


def write_within(script, group):
    """n3 is elected, and then only `group` hears of a write."""
    script.links("123", 50)
    script.links(group)
    script.write(3)


def regroup(script, group, run_ms=0):
    script.links("", 210)
    script.links(group, run_ms)


def follower_stops_in_sync(script):
    write_within(script, "23")
    regroup(script, "13")
    script.until(1, lambda server: server.current_epoch == 2)
    next(step for step in iter(script.sim.step, None) if step.node == "n1" and step.kind == "sync")
    script.links("")
    script.restart(1)
    regroup(script, "12", 80)


def follower_misses_uptodate(script):
    write_within(script, "")
    regroup(script, "13")
    script.delay(1, 3, 3)
    script.until(1, lambda server: server.staged)
    script.links("1>3", 20)
    regroup(script, "12", 80)
    script.write(1)


def old_leader_returns(script, writes):
    write_within(script, "")
    regroup(script, "12", 80)
    for _ in range(writes):
        script.write(2)
    script.links("123", 60)
    script.restart(3)


def follower_only_accepts_an_epoch(script):
    write_within(script, "23")
    regroup(script, "13")
    script.until(1, lambda server: server.accepted_epoch == 2)
    regroup(script, "12", 80)


def old_proposal_is_committed_late(script):
    write_within(script, "")
    regroup(script, "12", 80)
    script.links("")
    script.write(2)
    regroup(script, "13", 80)
    regroup(script, "12", 80)


def elected_server_misses_an_epoch(script):
    script.until(3, lambda server: server.role == "leading")
    script.links("12")
    script.restart(1)
    script.restart(2)
    script.links("12", 60)
    script.write(2)
    script.links("13")
    script.restart(1)


def follower_joins_during_a_proposal(script):
    write_within(script, "")
    script.links("13")
    script.restart(1)
    script.links("13", 40)
    script.write(3)


SCENARIOS = {
    "SavesEpochBeforeHistory": follower_stops_in_sync,
    "AcksBeforeLogging": follower_misses_uptodate,
    "TruncatesOnlyIfAhead": partial(old_leader_returns, writes=1),
    "KeepsLogAfterSnap": partial(old_leader_returns, writes=5),
    "RanksByAcceptedEpoch": follower_only_accepts_an_epoch,
    "RanksByZxid": old_proposal_is_committed_late,
    "TrustsElection": elected_server_misses_an_epoch,
    "SkipsOutstandingProposals": follower_joins_during_a_proposal,
}


@pytest.mark.costly
@pytest.mark.sampled(every=7)
@pytest.mark.parametrize("mistake", SCENARIOS)
def test_a_scenario_breaks_the_mistake_and_not_the_right_code(mistake, tmp_path):
    play = partial(failed_checks, FILE, scenario=SCENARIOS[mistake], duration="1200ms", store=tmp_path)
    assert "invariants" in play(f"ensemble_mistakes.py:{mistake}")
    assert play("ensemble.py:Ensemble") == []
