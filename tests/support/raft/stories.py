"""Stories that the right Raft comes through and one wrong variant doesn't: every step is said, nothing is drawn.

A story takes the kind of Raft, tells its steps to a cluster of cores, and asserts what Raft promises. What the
cluster's invariants see on the way raises `invariants.Violation`.
"""

import support.raft.disk_stories as disks
import support.raft.member_stories as members
import support.raft.read_stories as reads
from support.raft.cluster import Letter
from support.raft.story import Kind, cluster_of, elect_silently, led

from splitbrain.actors.client import Redirect, Request
from splitbrain.actors.protocols.raft.messages import (
    Appended,
    Forwarded,
    PreVote,
    Rejected,
    RequestVote,
    TransferLeadership,
    Vote,
)
from splitbrain.actors.settings import MS

# elections


def a_voter_crashes_between_two_candidates(kind: Kind) -> None:
    """Figure 2: votedFor is persistent state."""
    cluster = cluster_of(kind)
    elect_silently(cluster, 0, {0, 2})
    cluster.crash(2)
    cluster.start(2)
    elect_silently(cluster, 1, {1, 2})


def a_server_that_missed_a_write_stands(kind: Kind) -> None:
    """§5.4.1."""
    cluster = led(kind)
    cluster.propose(0, "kept")
    cluster.settle({0, 1})
    cluster.isolate(2)
    cluster.elect(2, among={1, 2})
    cluster.elect(2, among={1, 2})


def a_vote_of_an_earlier_term_arrives_late(kind: Kind) -> None:
    """§5.2: votes count for their own term only."""
    cluster = cluster_of(kind)
    cluster.fire(0, "election")
    cluster.deliver(cluster.letters(0, 1, RequestVote)[0])
    late = cluster.letters(1, 0, Vote)[0]
    cluster.mail.clear()
    cluster.fire(0, "election")
    cluster.mail.clear()
    cluster.fire(1, "election")
    cluster.settle({1, 2})
    cluster.hand(late)


def a_leader_is_asked_for_a_pre_vote_after_a_silent_time_out(kind: Kind) -> None:
    """Thesis §4.2.3. The heartbeat is as long as the time-out: followers are impatient, but nothing may happen."""
    cluster = led(kind, pre_vote=True)
    cluster.clock_ns += 200 * MS
    last = cluster.actors[1].log.last_id
    cluster.hand(Letter(1, 0, PreVote(2, last)))
    answer = cluster.letters(0, 1)[-1].message
    assert not answer.granted, "a leader helps to unseat itself"


def half_of_the_servers_vote_for_each_of_two(kind: Kind) -> None:
    cluster = cluster_of(kind, 4)
    cluster.elect(0, among={0, 1})
    cluster.elect(2, among={2, 3})


def nobodys_answers_reach_the_leader(kind: Kind) -> None:
    """A one-way cut: the leader must step down, since its followers, who hear it, won't vote for another."""
    cluster = led(kind, pre_vote=True, check_quorum=True)
    for _ in range(3):
        cluster.fire(0, "heartbeat")
        for letter in cluster.letters(source=0):
            cluster.deliver(letter)
        cluster.drop(target=0)
        if "quorum" in cluster.nodes[0].timers:
            cluster.fire(0, "quorum")
        if not cluster.leaders:
            break
    assert cluster.leaders == [], "a leader that can commit nothing keeps all others away"


def three_servers_start_at_one_moment(kind: Kind) -> None:
    """§5.2: randomised election time-outs, so that split votes are resolved quickly."""
    cluster = cluster_of(kind)
    for _ in range(20):
        due = {node: cluster.nodes[node].timers["election"] for node in range(3)}
        first = min(due.values())
        cluster.clock_ns = first
        for node in range(3):
            if due[node] < first + 5 * MS and cluster.actors[node].role != "leader":
                cluster.fire(node, "election")
        cluster.settle()
        if cluster.leaders:
            return
    raise AssertionError("20 elections without a leader")


def a_voter_learns_of_a_term_and_is_then_asked_for_its_vote_in_it(kind: Kind) -> None:
    """Thesis §4.2.3, §6.4.1: it has just renewed its leader's lease. All clocks are exactly right."""
    cluster = led(kind, reads="lease")
    cluster.propose(0, "old")
    cluster.settle()
    cluster.clock_ns += 151 * MS
    cluster.heartbeat(0, among={0, 1})
    cluster.isolate(2)
    cluster.hand(Letter(2, 1, Vote(2, False)))  # a late answer to a request of its own
    cluster.elect(2, among={1, 2})
    write = cluster.propose(2, "new")
    cluster.settle({1, 2})
    read = cluster.propose(0, function="read")
    assert (cluster.answer_to(write), cluster.answer_to(read)) != ("new", "old"), "a stale read"


# replication and commitment


def figure_8(kind: Kind) -> None:
    """An old leader's entry stands on a majority and is overwritten all the same: copies of it must not count."""
    cluster = cluster_of(kind, 5, batch=1)
    cluster.elect(0)
    cluster.heartbeat(0)
    cluster.propose(0, "two")  # (a) on servers 0 and 1 only
    cluster.settle({0, 1})
    cluster.mail.clear()
    cluster.crash(0)
    elect_silently(cluster, 4, {2, 3, 4})  # (b) server 4 leads, with another entry at that place
    cluster.crash(4)
    cluster.start(0)
    elect_silently(cluster, 0, {0, 1, 2})
    elect_silently(cluster, 0, {0, 1, 2})  # (c) server 0 leads again, and goes on replicating the entry
    assert cluster.leaders == [0]
    cluster.fire(0, "heartbeat")
    cluster.settle({0, 1})
    while cluster.actors[0].progress[2].match < 2:
        cluster.deliver((cluster.letters(0, 2) + cluster.letters(2, 0))[0])
    cluster.mail.clear()
    cluster.crash(0)
    cluster.start(4)
    while 4 not in cluster.leaders:
        cluster.elect(4, among={2, 3, 4})  # (d) server 4 leads with the votes of 2 and 3
    cluster.heartbeat(4, among={2, 3, 4})
    assert cluster.actors[2].log[2].term == cluster.actors[4].log[2].term


def a_late_message_with_an_old_commit(kind: Kind) -> None:
    cluster = led(kind)
    cluster.propose(0, "one")
    old = cluster.letters(0, 1)[-1]
    cluster.settle()
    cluster.propose(0, "two")
    cluster.settle()
    cluster.heartbeat(0)
    cluster.hand(old)


def acknowledgements_overtake_each_other(kind: Kind) -> None:
    """Matches only grow within a term (figure 2: matchIndex increases monotonically)."""
    cluster = led(kind)
    cluster.propose(0, "one")
    cluster.deliver(cluster.letters(0, 1)[0])
    late = cluster.letters(1, 0, Appended)[0]
    cluster.settle()
    cluster.propose(0, "two")
    cluster.settle()
    before = cluster.actors[0].progress[1].match
    cluster.hand(late)
    assert cluster.actors[0].progress[1].match == before, "what a follower was known to hold is forgotten"


def a_late_message_ends_before_the_log_does(kind: Kind) -> None:
    """§5.3: only a conflict cuts. The entries behind it were acknowledged."""
    cluster = led(kind)
    cluster.propose(0, "one")
    first = cluster.letters(0, 1)[-1]
    cluster.propose(0, "two")
    cluster.settle({0, 1})
    cluster.hand(first)
    cluster.isolate(0)
    cluster.isolate(2)
    cluster.elect(1, among={1, 2})
    cluster.elect(2, among={1, 2})


def a_new_leader_has_an_uncommitted_entry_of_the_last_one(kind: Kind) -> None:
    """§5.4.2: committed along with the first entry of the new term."""
    cluster = led(kind)
    write = cluster.propose(0, "left behind")
    for letter in cluster.letters(0, 1):
        cluster.deliver(letter)
    cluster.mail.clear()
    cluster.crash(0)
    cluster.elect(1, among={1, 2})
    cluster.propose(1, "new")
    cluster.settle({1, 2})
    assert cluster.values(1) == {"x": "new"}, "nothing is committed any more"
    assert write.process in cluster.actors[1].machine.sessions


def a_refusal_arrives_after_the_follower_agreed(kind: Kind) -> None:
    """Waste: what a follower is known to hold is not sent again."""
    cluster = led(kind)
    for _ in range(5):
        cluster.propose(0)
    cluster.settle()
    leader = cluster.actors[0]
    cluster.hand(Letter(1, 0, Rejected(leader.term, leader.log.last_index, 0)))
    assert not cluster.letters(0, 1), "a follower is sent again what it is known to hold"


def a_client_asks_twice(kind: Kind) -> None:
    """§8: without a session an append that was retried is there twice."""
    cluster = led(kind)
    command = cluster.propose(0, "item", function="append", key="list")
    cluster.hand(Letter(cluster.client, 0, Request(command)))
    cluster.settle()
    assert cluster.values(0)["list"] == ("item",), "applied twice"


def a_follower_passes_a_command_on_to_a_leader_that_hands_over(kind: Kind) -> None:
    """Clients ignore a refusal by a server that they did not ask, and would wait until their time-out."""
    cluster = led(kind, forward=True)
    cluster.ask(0, TransferLeadership(2))
    cluster.propose(1)
    cluster.deliver(cluster.letters(1, 0, Forwarded)[0])
    for letter in cluster.letters(0, 1):
        cluster.deliver(letter)
    assert cluster.letters(1, cluster.client, Redirect), "its client waits for an answer of the server that it asked"


def the_leader_alone_holds_a_write(kind: Kind) -> None:
    cluster = led(kind)
    write = cluster.propose(0, "alone")
    cluster.isolate(0)
    told = cluster.answer_to(write)
    cluster.mail.clear()
    cluster.elect(1, among={1, 2})
    assert told is None, "acknowledged, though nobody else has it"


CAUGHT_BY = {
    "vote-not-persisted": (a_voter_crashes_between_two_candidates, "election safety"),
    "no-log-freshness": (a_server_that_missed_a_write_stands, "leader completeness"),
    "commits-old-term": (figure_8, "leader completeness"),
    "counts-stale-votes": (a_vote_of_an_earlier_term_arrives_late, "election safety"),
    "commit-goes-back": (a_late_message_with_an_old_commit, "commit safety"),
    "match-goes-back": (acknowledgements_overtake_each_other, "is forgotten"),
    "truncates-on-length": (a_late_message_ends_before_the_log_does, "leader completeness"),
    "commit-stops-at-old-term": (a_new_leader_has_an_uncommitted_entry_of_the_last_one, "nothing is committed"),
    "blind-append-after-snapshot": (disks.a_message_that_began_before_the_snapshot_comes_late, "log matching"),
    "empty-append-for-snapshot": (disks.a_follower_that_needs_a_snapshot_has_entries_of_its_own, "safety"),
    "snapshot-lowers-term": (disks.a_snapshot_of_an_earlier_term_is_taken, "vote a second time"),
    "leader-grants-pre-votes": (a_leader_is_asked_for_a_pre_vote_after_a_silent_time_out, "unseat itself"),
    "next-not-above-match": (a_refusal_arrives_after_the_follower_agreed, "known to hold"),
    "local-read": (reads.a_leader_is_read_that_was_replaced, "stale read"),
    "acknowledges-unsaved": (disks.the_power_fails_before_a_followers_disk_is_done, "leader completeness"),
    "counts-own-unsaved": (disks.the_power_fails_before_the_leaders_disk_is_done, "leader completeness"),
    "change-before-own-commit": (members.the_bug_of_2015, "leader completeness"),
    "half-is-majority": (half_of_the_servers_vote_for_each_of_two, "election safety"),
    "lease-without-margin": (reads.a_lease_is_read_while_clocks_drift_within_their_bound, "stale read"),
    "no-check-quorum": (nobodys_answers_reach_the_leader, "keeps all others away"),
    "no-sessions": (a_client_asks_twice, "applied twice"),
    "voter-checks-membership": (members.a_voters_configuration_lags_behind, "can't win"),
    "restarts-on-committed-configuration": (members.a_restart_before_a_configuration_is_committed, "decides alone"),
    "learners-count": (members.only_learners_hold_a_write, "leader completeness"),
    "leaves-uncommitted-joint": (members.a_leader_finds_an_uncommitted_joint_configuration, "before it was committed"),
    "voter-at-once": (members.a_server_without_a_log_is_added_and_does_not_answer, "stranded"),
    "same-term-unseats-leader": (a_voter_learns_of_a_term_and_is_then_asked_for_its_vote_in_it, "stale read"),
    "leaves-joint-to-others": (members.a_new_leader_knows_that_a_joint_configuration_is_committed, "for ever"),
    "witness-stands": (members.a_former_voter_is_a_witness_and_restarts, "a witness does not stand"),
    "forced-keeps-witnesses": (members.a_witness_hears_of_its_role_only_after_a_forced_quorum, "who is a witness"),
    "witness-too-soon": (members.a_server_joins_as_a_witness, "knows by name alone"),
    "forced-quorum-returns": (members.a_survivor_of_a_forced_quorum_restarts_when_that_is_long_over, "never go back"),
    "forced-term-comes-again": (members.a_lost_server_had_led_in_a_term_that_no_survivor_knows, "election safety"),
    "forced-quorums-share-terms": (members.a_quorum_is_forced_that_never_heard_of_another_one, "election safety"),
    "keeps-what-was-given-up": (members.a_survivor_had_committed_more_than_the_next_leader_holds, "lost write"),
    "reads-numbered-anew": (reads.a_leaders_answer_arrives_after_a_restart, "stale read"),
    "fresh-by-hearsay": (reads.a_replaced_leader_and_its_follower_are_read, "older than the bound"),
    "answers-before-restored": (reads.a_server_is_read_before_its_state_is_back, "went back"),
    "takes-over-with-rotten-log": (disks.a_successors_log_rots_before_it_is_asked_to_stand, "does not stand"),
    "forgets-what-rotted": (reads.a_server_is_read_whose_log_has_rotten, "went back"),
    "waits-for-who-left": (reads.all_others_leave_while_a_read_is_confirmed, "never answered"),
    "old-members-return": (
        members.a_quorum_is_forced_again_and_its_first_entry_is_compacted,
        "is in force|who is gone",
    ),
    "starts-over-for-late-message": (members.a_doubled_message_ends_before_a_survivors_log_begins, "and lost"),
    "takes-state-for-snapshot": (members.a_survivor_that_had_committed_more_gets_a_snapshot, "and lost"),
    "forgets-who-reads": (reads.a_leader_dies_that_was_asked_about_reads, "never answered"),
    "waits-for-no-leader": (reads.a_server_is_read_that_was_removed, "its client waits"),
    "refuses-unasked": (a_follower_passes_a_command_on_to_a_leader_that_hands_over, "its client waits"),
    "passes-on-for-ever": (members.a_command_is_on_its_way_to_a_leader_that_is_replaced, "refused, and carried out"),
    "leaves-with-commands": (members.a_leader_removes_itself_and_alone_has_the_next_command, "never ends"),
    "judges-removal-alone": (members.a_follower_that_was_removed_alone_has_a_command, "never ends"),
    "refuses-only-the-last": (members.impossible_members_are_asked_for_twice, "never ends"),
    "ignores-second-force": (members.a_quorum_is_forced_twice_in_a_row, "never ends"),
    "refuses-for-good": (members.a_command_of_a_removed_leader_is_sent_again, "not carried out"),
    "waits-in-joint": (members.the_new_members_of_a_joint_configuration_are_asked_for, "never ends"),
    "changes-below-forced": (members.a_survivor_that_missed_the_forced_quorum_changes_the_members, "two leaders"),
    "remembers-refusal": (members.a_removed_leader_returns_and_gets_its_refused_command_again, "not carried out"),
    "reports-once": (members.a_server_crashes_just_after_it_has_saved_the_end_of_a_command, "never ends"),
    "done-if-forced-here": (members.the_next_leader_has_missed_the_forced_quorum, "does not hold"),
    "fixed-timeout": (three_servers_start_at_one_moment, "without a leader"),
    "commit-without-majority": (the_leader_alone_holds_a_write, "completeness|acknowledged"),
    "votes-with-rotten-log": (disks.a_checksum_in_the_middle_of_a_log_is_wrong, "leader completeness"),
}
"""The story that each mutant of Raft does not come through, and what it must be accused of. A new one gets its line."""
