"""One server's rules for read indexes, leases and renewals of `staleness` (thesis §6.4)."""

import pytest
from support.fabrics.fake_node import tell
from support.raft.alone import CLIENT, agree, append, entry, heartbeat
from support.raft.roles import acknowledge, elected, following, leading, request, restarted, win_election

from splitbrain.actors.client import Redirect, Reply
from splitbrain.actors.protocols.raft.messages import (
    Appended,
    AppendEntries,
    InstallSnapshot,
    ReadAt,
    ReadIndex,
    RemovalNotice,
    Renew,
    Renewed,
    TransferLeadership,
    Vote,
)
from splitbrain.actors.protocols.raft.reads import ASK_THE_LEADER
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.log import Entry, LogId

BOUNDED = {"reads": "stale", "staleness_ns": SECOND}
RENEW = Renew(incarnation=0, asked_ns=5)

# renewals


@pytest.mark.parametrize(("answered", "sent"), [(2, []), (3, [(2, Renewed(RENEW, 2))])])
def test_a_renewal_waits_for_a_round_that_leaves_after_its_request_came(answered, sent):
    """Round 2 left before the request, so its answers don't rule out a leader that was elected in between."""
    server, node = leading(**BOUNDED)
    node.fire(server, "heartbeat")
    tell(server, 2, RENEW)
    node.fire(server, "heartbeat")
    tell(server, 1, Appended(2, 2, answered))
    assert node.sent(Renewed) == sent


def test_one_round_renews_all_that_wait_with_the_commit_index_of_their_request():
    server, node = leading(**BOUNDED)
    request(server)
    for follower in (1, 2):
        tell(server, follower, RENEW)
    node.fire(server, "heartbeat")
    acknowledge(server, 1)
    assert node.sent(Renewed) == [(1, Renewed(RENEW, 2)), (2, Renewed(RENEW, 2))]


def test_a_leader_renews_nobody_before_its_first_commit():
    server, node = elected(**BOUNDED)
    tell(server, 2, RENEW)
    node.fire(server, "heartbeat")
    tell(server, 1, Appended(2, 1, server.round))
    assert (node.sent(Renewed), server.is_fresh(SECOND)) == ([], False)


def test_a_deposed_leader_drops_its_renewals_and_takes_no_more():
    server, _ = leading(**BOUNDED)
    tell(server, 1, RENEW)
    server.become_follower(2)
    tell(server, 2, RENEW)
    assert server.freshness.renewals == []


def test_a_follower_requests_one_renewal_a_round_also_when_a_new_leader_counts_from_one():
    server, node = following(**BOUNDED)
    node.incarnation = 4
    for now_ns, (leader, term, number) in enumerate([(1, 2, 5), (1, 2, 5), (1, 2, 6), (2, 3, 1)]):
        node.clock_ns = now_ns
        tell(server, leader, AppendEntries(term, LogId(2, 2), (), 2, number))
    assert node.sent(Renew) == [(1, Renew(4, 0)), (1, Renew(4, 2)), (2, Renew(4, 3))]


def test_a_witness_requests_neither_renewals_nor_read_indexes():
    server, node = following(**BOUNDED)
    change = Entry(2, Configuration((0, 1, 2), witnesses=(0,), serial=1))
    tell(server, 1, AppendEntries(2, LogId(2, 2), (change,), 2, round=1))
    request(server, "read")
    assert node.sent(Renew | ReadIndex) == []


@pytest.mark.parametrize(("index", "confirmed_ns"), [(0, 5), (1, 5), (2, None)])
def test_a_renewal_counts_from_its_request_if_its_index_is_applied(index, confirmed_ns):
    server, node = following(commit=1, **BOUNDED)
    node.clock_ns = 9
    tell(server, 1, Renewed(RENEW, index))
    assert server.confirmed_ns == confirmed_ns


def test_late_answers_do_not_shorten_the_bound():
    server, _ = following(**BOUNDED)
    request(server, "read")
    for answer in (Renewed(Renew(0, 9), 2), Renewed(RENEW, 2), ReadAt(1, 2)):
        tell(server, 1, answer)
    assert server.confirmed_ns == 9


@pytest.mark.parametrize(("age_ns", "is_fresh"), [(SECOND, True), (SECOND + 1, False)])
def test_a_leader_is_as_fresh_as_the_sending_of_its_last_answered_round(age_ns, is_fresh):
    server, node = leading(**BOUNDED)
    for _ in range(2):
        node.fire(server, "heartbeat")
    tell(server, 1, Appended(2, 2, round=2))
    node.clock_ns = 50 * MS + age_ns
    assert server.is_fresh(SECOND) == is_fresh


def test_a_leader_is_not_fresh_before_its_first_commit():
    server, _ = elected(**BOUNDED)
    tell(server, 1, Appended(2, 1, round=1))
    assert not server.is_fresh(SECOND)


def test_a_follower_stays_fresh_when_it_is_elected():
    server, _ = following(**BOUNDED)
    tell(server, 1, Renewed(RENEW, 2))
    win_election(server)
    assert server.is_fresh(SECOND)


def test_a_read_index_makes_a_follower_fresh_as_of_its_request():
    server, node = following(**BOUNDED)
    node.clock_ns = 5
    request(server, "read")
    node.clock_ns = 9
    tell(server, 1, ReadAt(1, 2))
    assert (server.is_fresh(4), server.is_fresh(3)) == (True, False)


def test_the_answer_of_a_minority_leaves_a_leaders_bound_as_it_was():
    server, _ = elected(servers=5, **BOUNDED)
    agree(server, 1, 2)
    agree(server, 2, 2)
    acknowledge(server, 3)
    assert server.confirmed_ns is None


# the leader's reads


@pytest.mark.parametrize(("age_ns", "replies"), [(90 * MS - 1, 1), (90 * MS, 0)])
def test_a_lease_allows_for_the_drift_of_both_clocks(age_ns, replies):
    """150 ms on a clock that is 25% fast are 90 ms on one that is 25% slow."""
    server, node = leading(reads="lease", clock_drift=0.25)
    node.clock_ns = age_ns
    request(server, "read")
    assert len(node.sent(Reply)) == replies


def test_an_aborted_transfer_does_not_bring_the_lease_back():
    server, node = leading(reads="lease")
    tell(server, -1, TransferLeadership(1))
    node.fire(server, "transfer")
    node.fire(server, "heartbeat")
    acknowledge(server, 2)
    assert not server.holds_lease()


def test_a_single_server_confirms_its_own_read():
    server, node = elected(servers=1, reads="read-index")
    node.fire(server, "replicate")
    request(server, "read")
    node.fire(server, "confirm")
    assert node.sent() == [(CLIENT, Reply(7, 1, None, 1))]


def test_the_read_index_is_the_commit_index_and_not_the_end_of_the_log():
    server, node = leading(reads="follower")
    request(server)
    tell(server, 2, ReadIndex(5))
    node.fire(server, "confirm")
    acknowledge(server, 1)
    assert node.sent(ReadAt) == [(2, ReadAt(5, 2))]


def test_a_leader_whose_followers_answer_no_rounds_gives_no_read_index():
    server, node = elected(reads="follower")
    agree(server, 1, 2)
    tell(server, 2, ReadIndex(5))
    assert node.sent() == [(2, ReadAt(5, ASK_THE_LEADER))]


@pytest.mark.parametrize("state", [elected, leading])
def test_a_deposed_leader_redirects_its_open_reads(state):
    server, node = state(reads="read-index")
    request(server, "read")
    tell(server, 1, Vote(3, False))
    assert node.sent() == [(CLIENT, Redirect(7, 1, None))]


def test_a_leader_forgets_the_rounds_before_the_last_answered_one():
    server, node = leading(reads="lease")
    node.fire(server, "heartbeat")
    acknowledge(server, 1)
    assert server.sent_rounds == {2: 50 * MS}


@pytest.mark.parametrize("settings", [{}, {"reads": "read-index", "upgrade": True}])
def test_a_plain_leader_and_one_of_version_1_log_reads_and_count_no_rounds(settings):
    server, _ = elected(servers=1, **settings)
    server.on_replicate()
    request(server, "read")
    assert (server.log.last_index, server.round) == (3, 0)


def test_a_deposed_leader_drops_the_reads_of_followers():
    server, node = leading(reads="follower")
    tell(server, 2, ReadIndex(5))
    tell(server, 1, Vote(3, False))
    assert node.sent() == []


# a follower's reads


def reading(*, index=None):
    """A follower with an open read, for which the leader has sent this index."""
    server, node = following(reads="follower")
    request(server, "read")
    node.forget()
    if index is not None:
        tell(server, 1, ReadAt(1, index))
    return server, node


def test_a_follower_gives_no_read_index():
    server, node = following(reads="follower")
    tell(server, 2, ReadIndex(5))
    assert node.sent() == []


def test_a_follower_that_gets_no_index_redirects_to_its_leader():
    _, node = reading(index=ASK_THE_LEADER)
    assert node.sent() == [(CLIENT, Redirect(7, 1, 1))]


@pytest.mark.parametrize(("commit", "values"), [(3, []), (4, [4])])
def test_a_read_waits_until_its_index_is_applied(commit, values):
    server, node = reading(index=4)
    tell(server, 1, append(2, (2, 2), [entry(2, 3), entry(2, 4)], commit))
    assert [reply.value for _, reply in node.sent(Reply)] == values


def test_a_snapshot_answers_the_reads_that_waited_for_its_entries():
    server, node = reading(index=4)
    tell(server, 1, InstallSnapshot(2, LogId(2, 4), server.configuration, 0, (), 0))
    assert len(node.sent(Reply)) == 1


def test_an_open_read_goes_to_the_next_leader():
    server, node = reading()
    tell(server, 2, heartbeat(server, term=3))
    assert node.sent(ReadIndex) == [(2, ReadIndex(2))]


def test_a_follower_that_is_elected_takes_over_its_open_reads():
    server, _ = reading()
    win_election(server)
    assert (len(server.early_reads), server.asked) == (1, {})


@pytest.mark.parametrize("index", [None, 4])
@pytest.mark.parametrize(("age_ns", "redirected", "left"), [(300 * MS - 1, 0, 1), (300 * MS, 1, 0)])
def test_a_read_is_given_up_after_the_longest_time_out(index, age_ns, redirected, left):
    server, node = reading(index=index)
    node.timers["election"] = age_ns
    node.fire(server, "election")
    assert (len(node.sent(Redirect)), len(server.asked) + len(server.later_reads)) == (redirected, left)


@pytest.mark.parametrize("index", [None, 4])
def test_a_removed_server_redirects_its_open_reads_once(index):
    server, node = reading(index=index)
    for _ in range(2):
        tell(server, 1, RemovalNotice(LogId(2, 3)))
    assert node.sent() == [(CLIENT, Redirect(7, 1, None))]


def test_a_removed_server_answers_no_stale_read():
    server, node = following(reads="stale")
    tell(server, 1, RemovalNotice(LogId(2, 3)))
    request(server, "read")
    assert node.sent() == [(CLIENT, Redirect(7, 1, None))]


def test_stale_reads_do_not_wait_for_entries_that_were_truncated():
    server, _ = restarted(reads="stale")
    tell(server, 1, append(3, (1, 1), [entry(3)], commit=1))
    assert server.may_answer()


def test_stale_reads_wait_for_entries_that_bit_rot_destroyed_even_after_a_snapshot():
    server, _ = following(reads="stale", rotten_end=4)
    tell(server, 1, InstallSnapshot(2, LogId(2, 3), server.configuration, 0, (), 0))
    assert not server.may_answer()


@pytest.mark.parametrize(("state", "reads", "leader"), [(following, "read-index", 1), (restarted, "follower", None)])
def test_a_follower_that_cannot_request_an_index_redirects(state, reads, leader):
    server, node = state(reads=reads)
    request(server, "read")
    assert node.sent() == [(CLIENT, Redirect(7, 1, leader))]


@pytest.mark.parametrize(
    ("members", "notices", "answer"),
    [
        (Configuration((1, 2)), True, Redirect),
        (Configuration((1, 2)), False, Reply),
        (Configuration((0, 1, 2), witnesses=(0,)), False, Redirect),
    ],
)
def test_stale_reads_need_a_state_and_with_notices_a_member(members, notices, answer):
    server, node = following(reads="stale", removal_notices=notices)
    tell(server, 1, append(2, (2, 2), [Entry(2, members)]))
    request(server, "read")
    assert len(node.sent(answer)) == 1


@pytest.mark.parametrize(("new", "may_answer"), [([entry(3)], True), ([entry(2, 3), entry(2, 4)], False)])
def test_only_a_later_term_shows_that_rotten_entries_were_never_committed(new, may_answer):
    server, _ = restarted(reads="stale", rotten_end=4)
    tell(server, 1, append(new[0].term, (2, 2), new, commit=3))
    assert server.may_answer() == may_answer
