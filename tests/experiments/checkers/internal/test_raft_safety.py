"""Raft's safety checkers: valid, invalid and unknown recordings, and random ones against the definitions."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import Committed, Compacted, LogChanged, MembersChanged, QuorumForced, StateSummed
from splitbrain.actors.state.configuration import Configuration
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.internal.election_safety import election_safety
from splitbrain.experiments.measure.checkers.internal.raft_safety import raft_safety
from splitbrain.experiments.measure.recording import Observed

THREE = Topology(("us",) * 3, 3)


def leads(node: int, term: int) -> Observed:
    return Observed(0, node, RoleChanged("leader", term))


def follows(node: int, term: int) -> Observed:
    return Observed(0, node, RoleChanged("follower", term))


def log(node: int, *entries: tuple[int, int], after: int = 0) -> Observed:
    """From `after` on the node's log is these (term, serial)s."""
    return Observed(0, node, LogChanged(after, tuple((term, 1, serial) for term, serial in entries)))


def commits(node: int, index: int, term: int) -> Observed:
    return Observed(0, node, Committed(term, index))


def judged(*events: Observed):
    return raft_safety(events, THREE)


RIGHT = (
    leads(0, 1),
    log(0, (1, 1)),
    log(1, (1, 1)),
    commits(0, 1, 1),
    leads(1, 2),
    log(1, (2, 1), after=1),
    log(2, (1, 1), (2, 1)),
    commits(1, 2, 2),
    log(0, (2, 1), after=1),
    commits(0, 2, 2),
)


def test_a_right_run_is_valid():
    verdict = judged(*RIGHT)
    assert (verdict.valid, verdict.reason) == (True, "")
    assert verdict.evidence["elections"] == 2
    assert verdict.evidence["committed"] == 2


def test_replicas_that_applied_the_same_entries_have_the_same_state():
    """Unless an operator gave up on what others held."""
    same = [Observed(0, node, StateSummed(2, 77)) for node in (0, 1)]
    assert judged(*RIGHT, *same, Observed(0, 2, StateSummed(1, 5))).valid is True
    other = Observed(0, 2, StateSummed(2, 78))
    verdict = judged(*RIGHT, *same, other)
    assert verdict.valid is False
    assert verdict.reason == "state machine safety: after index 2 the state machines of n1 and n3 differ"
    assert judged(*RIGHT, *same, Observed(0, 2, QuorumForced((2,), 2, 2)), other).valid is not False


FORCED = (
    *RIGHT,
    *(one for node in (0, 1) for one in (follows(node, 3), Observed(0, node, QuorumForced((0, 1), 2, 2)))),
    log(0, after=1),  # as if it had never had what all committed at index 2
    leads(0, 4),
    log(0, (4, 1), after=1),
    log(1, (4, 1), after=1),
    commits(0, 2, 4),
    commits(1, 2, 4),
)


def test_what_a_forced_quorum_gives_up_is_no_broken_promise():
    assert judged(*FORCED).valid is True


def test_who_says_again_at_a_restart_that_it_obeyed_gives_up_nothing_more():
    """It could not know whether anybody had heard of it. What has been committed since is still promised."""

    def obeys(node: int) -> Observed:
        return Observed(0, node, QuorumForced((0, 1), 2, 2, 3))

    forced = tuple(obeys(one.node) if isinstance(one.event, QuorumForced) else one for one in FORCED)
    wrong = (log(0, after=1), leads(0, 5), log(0, (5, 1), after=1), commits(0, 2, 5))
    assert judged(*forced, obeys(0)).valid is True
    assert judged(*forced, obeys(0), *wrong).valid is False


def test_the_survivors_of_a_forced_quorum_keep_their_promises_among_themselves():
    """Two of them lead, and commit different commands at one index; nobody lost came back."""
    verdict = judged(*FORCED, log(1, after=1), leads(1, 5), log(1, (5, 1), after=1), commits(1, 2, 5))
    assert verdict.valid is False
    assert "state machine safety: at index 2 n1 committed command 1/1 of term 4 and n2 committed" in verdict.reason
    assert "leader completeness: n2 became leader of term 5 with nothing in place of" in verdict.reason


def test_a_commit_index_from_before_a_forced_quorum_promises_nothing():
    """One survivor alone had the entry, and passes it on as committed. A leader of the others overwrites it."""
    before = (log(0, (1, 1), (1, 2)), log(1, (1, 1)), log(2, (1, 1)), commits(0, 2, 1))
    forced = [Observed(0, node, QuorumForced((0, 1, 2), 1, 1, 10)) for node in range(3)]
    passed_on = (leads(1, 11), log(1, (11, 1), after=1), leads(0, 12), log(2, (1, 2), after=1), commits(2, 2, 12))
    overwritten = (leads(1, 13), log(1, (13, 1), after=2), commits(1, 3, 13))
    assert judged(*before, *forced, *passed_on, *overwritten).valid is True


def test_a_snapshot_from_before_a_forced_quorum_promises_nothing():
    before = (log(0, (1, 1), (1, 2)), log(1, (1, 1)), log(2, (1, 1)), commits(0, 2, 1))
    forced = [Observed(0, node, QuorumForced((0, 1, 2), 1, 1, 10)) for node in range(3)]
    installed = (leads(1, 11), log(1, (11, 1), after=1), leads(0, 12), Observed(0, 2, Compacted(1, 2)))
    overwritten = (leads(1, 13), log(1, (13, 1), after=2), commits(1, 3, 13))
    assert judged(*before, *forced, *installed, *overwritten).valid is True


def test_a_survivor_that_is_forced_late_excuses_no_others():
    """It begins a later range of terms, and dies."""
    forced = [Observed(0, node, QuorumForced((0, 1, 2), 0, 0, term)) for node, term in enumerate((10, 10, 20))]
    first = (leads(0, 11), log(0, (11, 1)), commits(0, 1, 11), follows(0, 12))
    assert judged(*forced, *first, leads(1, 12), log(1, (12, 2)), commits(1, 1, 12)).valid is False


def forces(nodes: tuple[int, ...], term: int, *obeying: int) -> list[Observed]:
    return [Observed(0, node, QuorumForced(nodes, 0, 0, term)) for node in obeying]


@pytest.mark.parametrize("first", [(0,), (0, 1, 2)])
def test_a_survivor_that_misses_the_next_forced_quorum_is_lost_to_it(first):
    """It is named again, but goes on with the members that it had."""
    before = (*forces(first, 10, *first), leads(0, 11), log(0, (11, 1)), commits(0, 1, 11))
    again = (*forces((0, 1, 2), 20, 1, 2), leads(1, 21), log(1, (21, 1)), log(2, (21, 1)), commits(1, 1, 21))
    unaware = (log(0, (11, 2), after=1), commits(0, 2, 11))
    assert judged(*before, *again, *unaware).valid is True
    wrong = (log(2), leads(2, 22), log(2, (22, 1)), commits(2, 1, 22))
    assert judged(*before, *again, *unaware, *wrong).valid is False


def test_a_survivor_that_missed_the_first_forced_quorum_is_judged_after_the_second():
    forced = (*forces((0, 1, 2), 10, 1, 2), *forces((0, 1, 2), 20, 0, 1, 2))
    first = (leads(0, 21), log(0, (21, 1)), commits(0, 1, 21), follows(0, 22))
    assert judged(*forced, *first, leads(1, 22), log(1, (22, 2)), commits(1, 1, 22)).valid is False


def test_who_follows_a_forced_quorum_is_judged_from_then_on():
    joined = (log(2, (1, 1), (4, 1)), commits(2, 2, 4))
    wrong = (log(2, after=1), leads(2, 5), log(2, (5, 1), after=1), commits(2, 2, 5))
    assert judged(*FORCED, *joined).valid is True
    assert judged(*FORCED, *joined, *wrong).valid is False


def test_once_a_lost_server_leads_again_nothing_is_promised():
    lost = (
        log(2, after=1),
        leads(2, 5),
        log(2, (5, 1), after=1),
        log(1, (5, 1), after=1),
        commits(2, 2, 5),
        commits(1, 2, 5),
    )
    assert judged(*FORCED, *lost).valid is True


def test_a_lost_server_may_lead_in_a_term_of_the_survivors_and_hand_them_its_snapshot() -> None:
    """The operator gave it up, and it came back all the same: its promises and theirs are no longer the same."""
    back = (log(2, after=1), leads(2, 4), log(2, (4, 2), after=1), commits(2, 2, 4))
    assert judged(*FORCED, *back).valid is True
    assert judged(*FORCED, *back, Observed(0, 1, Compacted(5, 2, installed=True))).valid is True


def test_once_a_lost_server_leads_an_entry_like_the_survivors_makes_nobody_one_of_them() -> None:
    """Both leaders begin the same term with an entry of nothing; what follows is not the same."""
    back = (log(2, after=1), leads(2, 4), log(2, (4, 1), after=1), commits(2, 2, 4))
    part = (log(1, (4, 3), after=2), commits(1, 3, 4), log(2, (4, 2), after=2), commits(2, 3, 4))
    assert judged(*FORCED, *back, *part).valid is True


def test_a_run_without_an_election_is_unknown():
    assert judged(follows(0, 1)).valid == "unknown"
    assert election_safety([follows(0, 1)], THREE).valid == "unknown"


def test_two_leaders_of_one_term():
    """Figure 3, election safety."""
    verdict = judged(leads(0, 5), leads(2, 5))
    assert verdict.valid is False
    assert "n1 and n3 were both elected in term 5" in verdict.reason
    assert election_safety([leads(0, 5), leads(2, 5)], THREE).evidence["split"] == {"5": ["n1", "n3"]}


def test_leaders_of_different_terms_may_overlap():
    assert election_safety([leads(0, 5), leads(2, 6)], THREE).valid is True


def test_two_entries_of_one_place_and_term():
    """Figure 3, log matching."""
    verdict = judged(leads(0, 1), log(0, (1, 1)), log(1, (1, 2)))
    assert verdict.valid is False
    assert "at index 1, term 1, the logs of n1 and n2 hold different entries" in verdict.reason


def test_logs_that_agree_at_a_place_but_not_before_it():
    verdict = judged(leads(0, 3), log(0, (1, 1), (3, 1)), log(1, (2, 1), (3, 1)))
    assert verdict.valid is False
    assert "the entries before it are of terms 1 and 2" in verdict.reason


def test_a_leader_that_lacks_what_was_committed_before_its_term():
    """Figure 3, leader completeness."""
    verdict = judged(leads(0, 1), log(0, (1, 1)), commits(0, 1, 1), leads(1, 2))
    assert verdict.valid is False
    assert "n2 became leader of term 2 with nothing in place of command 1/1 of term 1" in verdict.reason


def test_a_commit_that_becomes_known_after_the_next_election_counts_too():
    """The old leader may learn of its majority late; the new one must have had the entry all the same."""
    assert judged(leads(0, 1), log(0, (1, 1)), leads(1, 2), commits(0, 1, 1)).valid is False


def test_a_leader_need_not_have_what_is_committed_in_a_later_term():
    """An entry of term 1 that only the leader of term 3 commits (figure 8)."""
    verdict = judged(leads(0, 1), log(0, (1, 1)), leads(1, 2), leads(0, 3), log(0, (3, 1), after=1), commits(0, 2, 3))
    assert verdict.valid is True


def test_two_servers_that_apply_different_commands_at_one_index():
    """Figure 3, state machine safety."""
    verdict = judged(leads(0, 1), log(0, (1, 1)), commits(0, 1, 1), leads(1, 1), log(1, (2, 1)), commits(1, 1, 2))
    assert "state machine safety: at index 1 n1 committed command 1/1 of term 1 and n2 committed" in verdict.reason


def test_a_server_that_commits_cuts_and_commits_otherwise():
    verdict = judged(leads(0, 1), log(0, (1, 1)), commits(0, 1, 1), log(0, (2, 1)), commits(0, 1, 2))
    assert verdict.evidence["violations"]["state machine safety"][0]["nodes"] == ["n1", "n1"]


def test_a_snapshot_of_what_nobody_ever_tells_makes_no_accusation():
    """A leader that writes in parallel may send one before its own disk lets it tell."""
    led = [leads(0, 1), log(0, (1, 1), (1, 2)), log(1, (1, 1)), Observed(0, 1, Compacted(1, 2, installed=True))]
    verdict = judged(*led, leads(1, 2))
    assert (verdict.valid, "snapshot up to 2" in verdict.reason) == ("unknown", True)
    assert judged(*led, commits(0, 2, 1), leads(1, 2)).valid is True


def test_a_snapshot_that_is_told_before_its_commits_takes_the_place_of_the_log_that_it_replaces():
    """Who sent it may still write down what it tells. Its receiver's old log is accused of nothing, the new one is."""
    before = (leads(0, 1), log(0, (1, 1), (1, 2)), leads(1, 2), log(1, (2, 1), (2, 2)))
    early = (Observed(0, 0, Compacted(2, 2, installed=True)), log(0, (2, 3), after=2), commits(0, 3, 2))
    late = (commits(1, 2, 2), log(1, (2, 3), after=2))
    assert judged(*before, *early, *late).valid is True
    wrong = (*early[:1], log(0, (2, 4), after=2), commits(0, 3, 2))
    assert "log matching: at index 3" in judged(*before, *wrong, *late).reason


def test_a_hole_in_the_recording_makes_no_accusation():
    for hole in (log(0, (1, 2), after=1), commits(0, 3, 1)):
        verdict = judged(leads(0, 1), hole)
        assert verdict.valid == "unknown"
        assert "incomplete" in verdict.reason


ELECTIONS = st.lists(st.tuples(st.integers(0, 2), st.integers(1, 4)), max_size=8)


@given(ELECTIONS)
def test_election_safety_is_a_count(elections):
    valid = election_safety([leads(node, term) for node, term in elections], THREE).valid
    pairs = set(elections)
    twice = any(a != b and term == other for a, term in pairs for b, other in pairs)
    assert valid == ("unknown" if not elections else not twice)


ENTRIES = st.lists(st.tuples(st.integers(1, 2), st.integers(1, 2)), max_size=3)


@given(st.lists(ENTRIES, min_size=3, max_size=3), st.lists(st.integers(0, 3), min_size=3, max_size=3))
def test_state_machine_safety_and_log_matching_are_what_figure_3_says(logs, commit_indices):
    """All logs written whole, then some commits: against the sentences, pair by pair."""
    logs = [sorted(one) for one in logs]
    commit_indices = [min(index, len(one)) for index, one in zip(commit_indices, logs, strict=True)]
    events = [leads(0, 9), *(log(node, *one) for node, one in enumerate(logs))]
    events += [commits(node, index, 9) for node, index in enumerate(commit_indices) if index]
    found = judged(*events).evidence["violations"]

    pairs = [(a, b) for a in range(3) for b in range(a)]
    applied = [one[:index] for one, index in zip(logs, commit_indices, strict=True)]
    assert ("state machine safety" in found) == any(
        one != other for a, b in pairs for one, other in zip(applied[a], applied[b], strict=False)
    )
    assert ("log matching" in found) == any(
        logs[a][:index] != logs[b][:index]
        for a, b in pairs
        for index in range(1, min(len(logs[a]), len(logs[b])) + 1)
        if logs[a][index - 1][0] == logs[b][index - 1][0]
    )


def test_a_snapshot_that_waited_may_let_another_one_go_on() -> None:
    """What its node told meanwhile is what the other one waits for."""
    entries = [(1, 1), (1, 2), (1, 3), (1, 4)]
    early = [Observed(0, 0, Compacted(1, 2, installed=True)), log(0, *entries[2:], after=2), commits(0, 4, 1)]
    later = [Observed(0, 1, Compacted(1, 4, installed=True)), commits(1, 4, 1)]
    assert judged(leads(2, 1), log(2, *entries), *early, *later, commits(2, 2, 1)).valid is True


def test_survivors_that_obeyed_different_commands_for_the_same_servers_are_not_compared():
    """Each missed one command. The first has changed its members since, and decides alone."""
    first = (*forces((0, 1, 2), 10, 0, 1), leads(0, 11), log(0, (11, 1)), commits(0, 1, 11))
    alone = Observed(0, 0, MembersChanged(11, 1, Configuration((0, 1)), Configuration((0,))))
    second = (alone, *forces((0, 1, 2), 20, 2), leads(2, 21), log(2, (21, 1)), commits(2, 1, 21))
    assert judged(*first, *second, log(0, (11, 2), after=1), commits(0, 2, 11)).valid is True
