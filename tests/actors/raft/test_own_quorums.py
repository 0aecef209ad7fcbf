"""A subclass's own quorums: each rule of Raft follows the right one. The oracle enumerates sets of servers."""

from itertools import combinations

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.fabrics.fake_node import tell
from support.raft.alone import agree, disk, entries, raft
from support.raft.own_quorums import Flexible, FlexibleSettings, Grid, Pairs
from support.raft.roles import acknowledge, leading, request, win_election

from splitbrain.actors.client import Reply
from splitbrain.actors.protocols.raft.messages import PreVoted, Reconfigure, Vote
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.state.configuration import Configuration
from splitbrain.experiments.define.plan.quorum_tables import QuorumTable, TabulatedQuorums, tables_of

FIVE = (0, 1, 2, 3, 4)
VOTERS = st.sets(st.sampled_from(FIVE), min_size=1).map(lambda voters: tuple(sorted(voters)))


@st.composite
def weighted(draw):
    """The quorums of five servers, which are plain sizes if all weights are 1."""
    weights = draw(st.just((1,) * 5) | st.tuples(*[st.integers(1, 3)] * 5))
    needed = st.integers(1, sum(weights))
    return {"weights": weights, "commit": draw(needed), "elect": draw(needed)}


@st.composite
def intersecting(draw):
    """Such quorums that are safe, since `tell` checks the invariants."""
    weights = draw(weighted())["weights"]
    total = sum(weights)
    elect = draw(st.integers(total // 2 + 1, total))
    return {"weights": weights, "commit": draw(st.integers(total - elect + 1, total)), "elect": elect}


def quorums(sizes, purpose, voters=FIVE):
    sets = [set(chosen) for count in range(1, len(voters) + 1) for chosen in combinations(voters, count)]
    return [chosen for chosen in sets if sum(sizes["weights"][server] for server in chosen) >= sizes[purpose]]


def includes(servers, some_quorums):
    return any(quorum <= set(servers) for quorum in some_quorums)


def follower(**settings):
    return raft(disk(1, entries(1)), servers=5, kind=Flexible, settings=FlexibleSettings(**settings))


def leader(**settings):
    server, node = follower(**settings)
    win_election(server)
    return server, node


@given(intersecting(), st.permutations(FIVE[1:]))
def test_votes_and_pre_votes_win_as_soon_as_they_include_an_election_quorum(sizes, order):
    polling, standing = follower(**sizes)[0], follower(**sizes)[0]
    polling.begin_pre_vote()
    standing.become_candidate()
    for count in range(5):
        wins = includes([0, *order[:count]], quorums(sizes, "elect"))
        assert (polling.term == 2, standing.role == "leader") == (wins, wins)
        for voter in order[count : count + 1]:
            tell(polling, voter, PreVoted(2, True))
            tell(standing, voter, Vote(2, True))


@given(intersecting(), st.lists(st.integers(2, 5), min_size=4, max_size=4))
def test_a_leader_commits_the_last_entry_that_a_whole_commit_quorum_holds(sizes, matches):
    server, node = leader(**sizes)
    for serial in (1, 2, 3):
        request(server, serial=serial)
    node.fire(server, "replicate")
    for peer, match in enumerate(matches, start=1):
        agree(server, peer, match)
    held = [5, *matches]
    assert server.commit == max(min(held[member] for member in quorum) for quorum in quorums(sizes, "commit"))


@given(intersecting(), st.sets(st.sampled_from(FIVE[1:])), st.sampled_from(["read-index", "lease"]))
def test_reads_leases_and_check_quorum_need_a_commit_quorum(sizes, answering, reads):
    server, node = leader(**sizes, reads=reads, check_quorum=True)
    acknowledge(server, *server.others())
    node.fire(server, "quorum")
    server.sent_rounds.clear()  # its lease is over
    node.forget()
    request(server, "read")
    node.fire(server, "confirm")
    acknowledge(server, *answering)
    is_enough = includes({0, *answering}, quorums(sizes, "commit"))
    assert bool(node.sent(Reply)) == is_enough
    assert server.holds_lease() == (is_enough and reads == "lease")
    node.fire(server, "quorum")
    assert (server.role == "leader") == is_enough


@given(weighted())
def test_the_invariants_fail_exactly_if_an_election_quorum_misses_another_quorum(sizes):
    elections = quorums(sizes, "elect")
    missed = [
        name
        for name, others in {"commit": quorums(sizes, "commit"), "election": elections}.items()
        if any(not election & other for election in elections for other in others)
    ]
    if missed:
        with pytest.raises(AssertionError, match=f"each ({'|'.join(missed)}) quorum"):
            leader(**sizes)[0].check()
    else:
        leader(**sizes)[0].check()


def test_a_failed_invariant_names_two_disjoint_quorums():
    with pytest.raises(AssertionError, match=r"commit quorum, but \{n1, n2, n3\} and \{n4, n5\}"):
        leader(commit=2, elect=3)[0].check()


@given(weighted(), VOTERS, VOTERS, st.sets(st.sampled_from(FIVE)))
def test_a_joint_configuration_needs_both_sets_in_a_later_service_and_in_stored_tables(sizes, new, old, servers):
    settings, first = FlexibleSettings(**sizes), 3
    tables = tables_of(Flexible._quorum_system_of(settings, 0), FIVE, FIVE)
    joint = Configuration(tuple(first + voter for voter in new), tuple(first + voter for voter in old))
    present = {first + server for server in servers}
    for system in (Flexible._quorum_system_of(settings, first), TabulatedQuorums(tables, first)):
        for purpose, decides in {"commit": system.commits, "elect": system.elects}.items():
            expected = all(includes(servers, quorums(sizes, purpose, voters)) for voters in (new, old))
            assert decides(joint, present) == expected


def test_voters_that_a_class_does_not_expect_get_no_table():
    system = Flexible._quorum_system_of(FlexibleSettings(weights=(1, 1)), 0)
    assert [table.voters for table in tables_of(system, (0, 1), (0, 1, 2))] == [(0, 1), (1,), (0,)]


def test_a_table_of_the_wrong_length_is_rejected():
    with pytest.raises(ValueError, match="each subset"):
        QuorumTable((0, 1), "0001", "01")


def test_a_grid_commits_on_a_row_and_on_no_other_pair():
    server, _ = leading(servers=6, kind=Grid)
    server.check()
    request(server)
    acknowledge(server, 2, 4)
    assert server.commit < server.log.last_index
    acknowledge(server, 1)
    assert server.commit == server.log.last_index


@pytest.mark.parametrize(("kind", "is_joint"), [(Raft, False), (Pairs, True)])
def test_own_quorums_change_even_one_voter_by_joint_consensus(kind, is_joint):
    server, _ = leading(servers=6, kind=kind, voters=5, join_as="voter")
    tell(server, 9, Reconfigure((*FIVE, 5)))
    assert (len(server.configuration.voters), server.configuration.is_joint) == (6, is_joint)


def test_an_override_must_be_a_class_method():
    with pytest.raises(TypeError, match="is_commit_quorum needs @classmethod"):
        type("Forgetful", (Raft,), {"is_commit_quorum": lambda self, settings, servers, voters: True})
