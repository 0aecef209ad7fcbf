"""Each mistake in the replica set is real: a scenario shows it, and the right code survives that scenario."""

from pathlib import Path

import pytest
from support.scripted_links import failed_checks

FILE = Path(__file__).with_name("replica_set.yaml")


def elect(script, server, links):
    """Stop as soon as the server leads, before its first entry has left it."""
    script.links(links)
    term = script[server].term
    script.until(server, lambda state: state.role == "leader" and state.term > term)


def diverge(script):
    """Only n1 has a write of term 1, and only n5 has the first entry of term 2, for which n3 and n4 have voted."""
    script.links("12345", 220)
    script.links("")
    script.write(1)
    elect(script, 5, "53 54")
    script.links("")


def old_primary_returns(script):
    diverge(script)
    script.links("345", 100)
    script.links("12345", 100)


def voter_fetches_from_old_primary(script):
    diverge(script)
    script.links("123")
    script.write(1)
    script.links("345", 150)


def old_entry_reaches_a_majority(script):
    diverge(script)
    elect(script, 1, "12 13")
    script.links("23>1", 60)
    script.links("2345", 500)


def voter_restarts_between_two_candidates(script):
    script.links("12 13 43 45")
    script.until(1, lambda state: state.role == "candidate")
    script.delay(1, 3, 130)
    elect(script, 4, "12 13 43 45")
    script.links("12 13")
    script.restart(3)


def former_source_answers_late(script):
    diverge(script)
    script.links("345", 60)
    script.delay(3, 1, 200)
    script.links("345 13", 270)
    script.links("345 13 15", 60)
    script.write(5)


def shrink_and_write(script):
    """The voters are n1, n2 and n3, and a write is committed without n3."""
    script.links("12345", 220)
    script.links("123", 700)
    script.links("12")
    script.write(1)


def voters_return_without_fetching(script):
    shrink_and_write(script)
    for _ in range(2):
        script.links("12 345>1", 100)
        script.links("12 1>345", 50)
    script.links("345", 400)


def two_primaries_remove_different_voters(script):
    script.links("1234", 820)
    script.links("123")
    script.until(1, lambda state: len(state.config.voters) == 3)
    elect(script, 2, "23 24")
    script.links("234")
    script.until(2, lambda state: len(state.config.voters) == 3)
    script.links("24 13")
    script.write(2, 500)


def removed_member_stands(script):
    shrink_and_write(script)
    script.links("12 45")
    script.until(4, lambda state: len(state.dry_votes) == 2)
    script.links("12 45 4>3")
    # n3 may answer only now, or its heartbeat would tell n4 of the removal.
    script.until(4, lambda state: len(state.dry_votes) == 1)
    script.links("12 345", 100)


SCENARIOS = {
    "CommitPointFromAnyBranch": (old_primary_returns, "800ms"),
    "PositionWithoutTerm": (voter_fetches_from_old_primary, "800ms"),
    "CommitsEarlierTerm": (old_entry_reaches_a_majority, "1500ms"),
    "VoteNotDurable": (voter_restarts_between_two_candidates, "400ms"),
    "RollsBackToStaleSource": (former_source_answers_late, "1200ms"),
    "ReconfiguresAheadOfLog": (voters_return_without_fetching, "1700ms"),
    "ConfigWithoutTerm": (two_primaries_remove_different_voters, "2800ms"),
    "VotesForOlderConfig": (removed_member_stands, "1600ms"),
}


@pytest.mark.costly
@pytest.mark.sampled(every=7)
@pytest.mark.parametrize("mistake", SCENARIOS)
def test_a_scenario_breaks_the_mistake_and_not_the_right_code(mistake, tmp_path):
    scenario, duration = SCENARIOS[mistake]
    assert failed_checks(FILE, f"replica_set_mistakes.py:{mistake}", scenario, duration=duration, store=tmp_path)
    assert not failed_checks(FILE, "replica_set.py:ReplicaSet", scenario, duration=duration, store=tmp_path)
