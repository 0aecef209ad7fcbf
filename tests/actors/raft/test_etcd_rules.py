"""One etcd-like server's rules for its streams, membership checks, requests and main loop."""

import pytest
from support.fabrics.fake_node import FakeNode, command, tell
from support.raft.alone import CLIENT, append, entry, heartbeat, raft
from support.raft.roles import acknowledge, elected, following, leading, request, restarted

from splitbrain.actors.client import Redirect, Reply
from splitbrain.actors.errors import DROPPED, LOST
from splitbrain.actors.operator import ChangeMembers, CommandRefused
from splitbrain.actors.protocols.raft.like_etcd.connections import Connections, StreamPing, StreamPong
from splitbrain.actors.protocols.raft.like_etcd.loop import BatchSynced
from splitbrain.actors.protocols.raft.like_etcd.reconfig_check import (
    NO_QUORUM_CONNECTED,
    NOT_ALL_CONNECTED,
    OVERTAKEN,
    ReconfigCheckingRaft,
)
from splitbrain.actors.protocols.raft.like_etcd.requests import EtcdLikeRaft
from splitbrain.actors.protocols.raft.messages import (
    AppendEntries,
    CommandEnded,
    Forwarded,
    LinkProbe,
    NotTaken,
    PreVote,
    PreVoted,
    ReadAt,
    ReadIndex,
    Reconfigure,
    Rejected,
    RemovalNotice,
    TransferLeadership,
    Vote,
)
from splitbrain.actors.protocols.raft.reads import ASK_THE_LEADER
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.refusals import ConnectionReset
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.log import Entry, LogId

ETCD = {"kind": EtcdLikeRaft, "forward": True, "parallel_write": True, "check_quorum": "shortest", "reads": "follower"}
CHECKING = ETCD | {"kind": ReconfigCheckingRaft, "strict_reconfig_check": True, "join_as": "voter"}


def flushed(server, node, kind):
    """The messages of a kind that have left once the loop has taken its batch."""
    server.on_batch()
    return node.sent(kind)


# streams


@pytest.mark.parametrize(
    ("silent_ns", "pings", "connected"),
    [(5 * SECOND // 3 - 1, 0, {1}), (5 * SECOND // 3, 1, {1}), (5 * SECOND - 1, 1, {1}), (5 * SECOND, 1, set())],
)
def test_a_members_silent_stream_is_pinged_and_after_five_seconds_closed(silent_ns, pings, connected):
    connections, node = Connections(), FakeNode()
    for peer, now_ns in [(1, 0), (1, SECOND), (2, SECOND)]:
        connections.hear(peer, 0, now_ns)
    node.clock_ns = SECOND + silent_ns
    connections.ping(node, members=[1])
    assert (node.asked, connections.open_since(SECOND)) == ([("send unsaved", 1, StreamPing())] * pings, connected)


@pytest.mark.parametrize(("incarnation", "connected"), [(0, {1}), (1, set())])
def test_a_restart_breaks_a_stream(incarnation, connected):
    server, node = leading(**CHECKING)
    tell(server, 1, StreamPong(0))
    node.clock_ns = 1
    tell(server, 1, StreamPong(incarnation))
    assert server.connections.open_since(0) == connected


def test_a_pong_names_the_incarnation_and_waits_for_no_sync():
    server, node = following(**CHECKING)
    server.node.incarnation = 4
    tell(server, 2, StreamPing())
    assert node.asked == [("send unsaved", 2, StreamPong(4))]


def test_a_removed_server_dials_nobody():
    server, node = following(**CHECKING)
    tell(server, 1, RemovalNotice(LogId(2, 3)))
    node.fire(server, "dial")
    assert node.sent() == []


def test_a_member_is_dialled_again_after_a_reset():
    server, node = following(**CHECKING)
    for peer in (1, 2):
        tell(server, peer, StreamPong(0))
    tell(server, 2, ConnectionReset())
    node.fire(server, "dial")
    assert node.sent() == [(2, StreamPing())]


# --strict-reconfig-check


def connected_to(peers, *, for_ns=5 * SECOND, voters=3, learners=1):
    server, node = leading(servers=5, voters=voters, learners=learners, **CHECKING)
    for peer in peers:
        tell(server, peer, StreamPong(0))
    node.clock_ns = for_ns
    return server, node


def refusals(node):
    return [event.reason for event in node.emitted(CommandRefused)]


@pytest.mark.parametrize(
    ("peers", "for_ns", "reasons"),
    [
        ((1, 2), 5 * SECOND, []),
        ((1, 2), 5 * SECOND - 1, [NOT_ALL_CONNECTED]),
        ((1, 3), 5 * SECOND, [NOT_ALL_CONNECTED]),  # 3 is a learner
    ],
)
def test_a_voter_is_added_only_if_all_voters_have_been_connected_for_five_seconds(peers, for_ns, reasons):
    server, node = connected_to(peers, for_ns=for_ns)
    tell(server, -1, ChangeMembers(coming=(4,), leaving=(), command=0))
    assert refusals(node) == reasons


@pytest.mark.parametrize(
    ("voters", "peers", "leaving", "reasons"),
    [
        (3, (1, 2), 1, []),
        (3, (1,), 1, [NO_QUORUM_CONNECTED]),
        (3, (1,), 0, [NO_QUORUM_CONNECTED]),
        (3, (1,), 2, []),
        (4, (1, 2), 1, []),
    ],
)
def test_a_running_voter_is_removed_only_if_a_connected_quorum_remains(voters, peers, leaving, reasons):
    server, node = connected_to(peers, voters=voters)
    tell(server, -1, ChangeMembers(coming=(), leaving=(leaving,), command=0))
    assert refusals(node) == reasons


@pytest.mark.parametrize(
    ("goal", "voters", "learners"),
    [
        (Reconfigure((2, 3, 4)), (0, 2), (3, 4)),
        (Reconfigure((0, 1, 2, 3, 4)), (0, 1, 2, 3), (4,)),
        (Reconfigure((0, 1, 2), learners=(4,)), (0, 1, 2), (4,)),
        (Reconfigure((2, 3, 4), joint=True), (2, 3, 4), ()),
    ],
)
def test_one_voter_changes_at_a_time_and_followers_leave_first_unless_the_change_is_joint(goal, voters, learners):
    server, _ = connected_to((1, 2), learners=2)
    tell(server, -1, goal)
    assert (server.configuration.voters, server.configuration.learners) == (voters, learners)


def test_followers_learn_that_a_refusal_is_temporary():
    server, node = connected_to(())
    tell(server, -1, ChangeMembers(coming=(4,), leaving=(), command=0))
    assert {ended for _, ended in node.sent(CommandEnded)} == {CommandEnded(0, term=2)}


@pytest.mark.parametrize(("numbers", "reasons"), [((1, 0), [OVERTAKEN]), ((0, 1, 0), [])])
def test_a_later_command_for_any_of_its_servers_refuses_one_that_was_not_yet_taken(numbers, reasons):
    changes = [ChangeMembers(coming=(3, 4), leaving=(), command=0), ChangeMembers(coming=(), leaving=(4,), command=1)]
    server, node = following(servers=5, voters=3, **CHECKING)
    for number in numbers:
        tell(server, -1, changes[number])
    assert refusals(node) == reasons


# requests


@pytest.mark.parametrize(("holds", "commit", "sent"), [(True, 1, 0), (True, 2, 1), (False, 1, 1)])
def test_a_starting_member_holds_reads_until_a_commit_of_the_current_term(holds, commit, sent):
    server, node = following(commit=0, hold_until_ready=holds, **ETCD)
    request(server, "read")
    tell(server, 1, heartbeat(server, commit=commit))
    assert len(node.sent(ReadIndex)) == sent


def test_a_read_index_serves_only_the_reads_that_came_before_its_request():
    server, node = following(**ETCD)
    for process in (7, 8):
        request(server, "read", process=process)
    for _ in range(2):
        tell(server, 1, ReadAt(1, 2))
    assert flushed(server, node, Reply | ReadIndex) == [
        (1, ReadIndex(1)),
        (1, ReadIndex(2)),
        (CLIENT, Reply(7, 1, None, 2)),
    ]


def test_a_read_index_is_requested_every_half_second_until_it_comes():
    server, node = following(**ETCD)
    request(server, "read")
    node.fire(server, "read-retry")
    tell(server, 1, ReadAt(1, 3))
    node.fire(server, "read-retry")
    assert (flushed(server, node, Reply | ReadIndex), node.clock_ns) == ([(1, ReadIndex(1))] * 2, SECOND)


def test_a_read_without_an_index_goes_through_the_log():
    server, node = following(**ETCD)
    read = request(server, "read")
    tell(server, 1, ReadAt(1, ASK_THE_LEADER))
    assert node.sent(Forwarded) == [(1, Forwarded(CLIENT, read))]


def test_a_new_leader_fails_the_open_reads_and_gets_the_next():
    server, node = following(**ETCD)
    for process in (7, 8):
        request(server, "read", process=process)
    node.forget()
    tell(server, 2, heartbeat(server, term=3))
    assert flushed(server, node, Reply | ReadIndex) == [(2, ReadIndex(2)), (CLIENT, Reply(7, 1, LOST, None))]


@pytest.mark.parametrize("function", ["read", "write"])
@pytest.mark.parametrize(("age_ns", "errors", "left"), [(5300 * MS, [], 1), (5300 * MS + 1, ["timed-out"], 0)])
def test_a_request_ends_after_five_seconds_and_two_time_outs(function, age_ns, errors, left):
    server, node = restarted(**ETCD)
    request(server, function)
    node.clock_ns = age_ns
    node.fire(server, "tick")
    assert ([reply.error for _, reply in flushed(server, node, Reply)], len(server.open_requests())) == (errors, left)


def test_a_retry_is_forwarded_but_a_late_copy_of_an_older_command_is_not():
    server, node = following(**ETCD)
    for serial in (2, 1, 2):
        request(server, serial=serial)
    assert [message.command.serial for _, message in node.sent(Forwarded)] == [2, 2]


def test_a_member_answers_only_the_command_that_its_client_waits_for_and_only_once():
    server, node = following(**ETCD)
    request(server, serial=2)
    tell(server, 1, append(2, (2, 2), [Entry(2, command(7, serial)) for serial in (1, 2, 2)], commit=5))
    assert [reply.serial for _, reply in flushed(server, node, Reply)] == [2]


def test_a_deposed_leader_answers_a_write_that_the_next_one_commits():
    server, node = leading(**ETCD)
    request(server)
    tell(server, 1, append(3, (2, 3), [entry(3)], commit=4))
    assert [reply.error for _, reply in flushed(server, node, Reply)] == [None]


def test_a_follower_forwards_a_forwarded_command_again():
    server, node = following(**ETCD)
    tell(server, 2, Forwarded(CLIENT, command(7)))
    assert node.sent() == [(1, Forwarded(CLIENT, command(7)))]


def test_during_a_transfer_a_leader_drops_writes_and_tells_only_its_own_clients():
    server, node = leading(**ETCD)
    tell(server, CLIENT, TransferLeadership(2))
    last_index = server.log.last_index
    request(server)
    tell(server, 1, Forwarded(CLIENT, command(8)))
    assert flushed(server, node, Reply | Redirect | NotTaken) == [(CLIENT, Reply(7, 1, DROPPED, None))]
    assert (server.log.last_index, server.accepted) == (last_index, {})


def test_a_transfer_lasts_the_shortest_election_timeout():
    timers = {"election_timeout_ns": (SECOND, 2 * SECOND), "heartbeat_ns": 100 * MS}
    server, _ = leading(**ETCD, **timers)
    tell(server, CLIENT, TransferLeadership(2))
    assert server.ticks_left["transfer"] == 10


def test_a_commit_frees_its_bytes():
    server, _ = leading(uncommitted_kb=1, **ETCD)
    request(server)
    acknowledge(server, 1)
    assert server.uncommitted_bytes == 0


def test_a_removed_member_redirects_each_request_once():
    server, node = following(**ETCD)
    for process, function in enumerate(["write", "read", "read"]):
        request(server, function, process=process)
    for _ in range(2):
        tell(server, 1, RemovalNotice(LogId(2, 3)))
    request(server, process=3)
    assert node.sent(Redirect) == [(CLIENT, Redirect(process, 1, None)) for process in range(4)]


@pytest.mark.parametrize(("reads", "function"), [("log", "read"), ("follower", "write")])
def test_a_command_waits_for_a_leader_and_is_forwarded_once(reads, function):
    server, node = restarted(**ETCD | {"reads": reads})
    sent = request(server, function)
    for leader in (1, 2):
        tell(server, leader, heartbeat(server, term=server.term + 1))
    assert node.sent(Forwarded) == [(1, Forwarded(CLIENT, sent))]


def test_a_witness_redirects_to_the_leader():
    server, node = following(**ETCD)
    tell(server, 1, append(2, (2, 2), [Entry(2, Configuration((0, 1, 2), witnesses=(0,)))]))
    request(server)
    assert node.sent(Redirect) == [(CLIENT, Redirect(7, 1, 1))]


@pytest.mark.parametrize(
    ("message", "kind"),
    [(ReadAt(1, 2), Reply), (append(3, (2, 2), []), ReadIndex), (RemovalNotice(LogId(2, 3)), Redirect)],
)
def test_a_stale_read_beyond_its_bound_is_served_as_in_plain_raft(message, kind):
    server, node = following(**ETCD | {"reads": "stale", "staleness_ns": SECOND})
    request(server, "read")
    node.forget()
    tell(server, 1, message)
    assert len(flushed(server, node, kind)) == 1


def test_a_deposed_leader_redirects_the_reads_that_only_a_leader_serves():
    server, node = leading(**ETCD | {"reads": "read-index"})
    request(server, "read")
    tell(server, 1, Vote(3, False))
    assert node.sent(Redirect) == [(CLIENT, Redirect(7, 1, None))]


def test_without_rounds_all_reads_go_through_the_log():
    server, node = leading(**ETCD | {"reads": "read-index", "upgrade": True})
    request(server, "read")
    tell(server, 2, ReadIndex(5))
    acknowledge(server, 1)
    assert flushed(server, node, ReadAt | Reply) == [(2, ReadAt(5, ASK_THE_LEADER)), (CLIENT, Reply(7, 1, None, 1))]


# the main loop


@pytest.mark.parametrize(
    ("state", "ticks", "granted"), [(following, 2, False), (following, 3, True), (restarted, 0, True)]
)
def test_stickiness_counts_ticks_and_does_not_survive_a_restart(state, ticks, granted):
    server, node = state(election_timeout_ns=(150 * MS, 60 * SECOND), **ETCD)
    for _ in range(ticks):
        server.tick()
    tell(server, 2, PreVote(3, LogId(2, 2)))
    assert [vote.granted for _, vote in node.sent(PreVoted)] == [granted]


def test_each_tick_of_a_leader_is_a_heartbeat():
    server, _ = leading(**ETCD)
    server.tick()
    assert server.round == 2


@pytest.mark.parametrize(("syncs", "replies"), [(1, 0), (2, 1)])
def test_replies_wait_for_two_syncs_of_the_database_each_as_long_as_the_logs(syncs, replies):
    server, node = following(**ETCD | {"reads": "stale"})
    node.clock_ns = 10 * MS
    tell(server, 0, BatchSynced(began_ns=3 * MS))
    node.fire(server, "database")
    request(server, "read")
    node.fire(server, "batch")
    for _ in range(syncs):
        node.fire(server, "database")
    assert (len(node.sent(Reply)), node.clock_ns) == (replies, (100 + 7 * syncs) * MS)


def test_the_database_holds_back_only_replies_and_sends_each_once():
    server, node = following(**ETCD | {"reads": "stale"})
    node.fire(server, "database")
    request(server, "read")
    server.node.send_unsaved(1, LinkProbe(0))
    node.fire(server, "batch")
    for _ in range(3):
        node.fire(server, "database")
    assert [type(message) for _, message in node.sent()] == [LinkProbe, Reply]


def test_the_next_batch_and_the_database_wait_for_the_sync_of_the_log():
    server, node = leading(**ETCD)
    for timer in ("batch", "tick", "database"):
        node.fire(server, timer)
    waiting = set(node.timers)
    tell(server, *node.sent(BatchSynced)[0])
    assert (waiting, set(node.timers)) == ({"tick"}, {"tick", "batch", "database"})


def test_a_new_commit_index_goes_at_once_to_followers_that_are_not_probed():
    server, node = elected(**ETCD)
    tell(server, 2, Rejected(2, 1, 0))
    acknowledge(server, 1)
    assert [to for to, message in flushed(server, node, AppendEntries) if message.commit == 2] == [1]


def test_a_leader_refuses_pre_votes_and_counts_no_election_ticks():
    server, _ = leading(**ETCD)
    assert (server.hears_leader(), set(server.ticks_left)) == (True, {"heartbeat", "quorum"})


@pytest.mark.parametrize(("incarnation", "skipped"), [(0, 0), (1, 8)])
def test_a_restart_skips_all_but_two_ticks_of_the_shortest_time_out(incarnation, skipped):
    server, _ = raft(kind=EtcdLikeRaft, settings=RaftSettings(heartbeat_ns=15 * MS))
    server.node.incarnation = incarnation
    server.start()
    assert server.timeout_ns // (15 * MS) - server.ticks_left["election"] == skipped


def test_truncations_and_snapshots_reach_the_disk():
    server, node = restarted(snapshot_every=2, **ETCD)
    tell(server, 1, append(3, (1, 1), [entry(3)], commit=2))
    assert [write[0] for write in node.stored()] == ["save", "cut", "append", "save", "snapshot"]


def test_an_unchanged_database_holds_back_no_reply():
    server, node = following(**ETCD | {"reads": "stale"})
    for _ in range(4):  # a commit, its two syncs, and the next interval
        node.fire(server, "database")
    request(server, "read")
    assert len(flushed(server, node, Reply)) == 1
