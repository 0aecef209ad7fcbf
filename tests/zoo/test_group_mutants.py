"""Wrong systems of many groups: each fails in a small scenario that the right code comes through."""

from collections.abc import Callable
from typing import Any

import msgspec
import pytest
from support.fabrics.fake_node import FakeNode, command
from support.raft.groups import down, elected, happened, longest_wait_s, run_groups

from splitbrain.actors.client import Request
from splitbrain.actors.events.groups import RangeChanged
from splitbrain.actors.events.logs import MembersChanged
from splitbrain.actors.node import Actor, Stored
from splitbrain.actors.protocols.multi_raft.machine import Part
from splitbrain.actors.protocols.multi_raft.messages import Absorb, Removed
from splitbrain.actors.protocols.multi_raft.multi_raft import MultiRaft
from splitbrain.actors.protocols.multi_raft.ranges import HASH_SPACE, Range
from splitbrain.actors.protocols.multi_raft.replica import Replica
from splitbrain.actors.protocols.multi_raft.settings import MultiRaftSettings
from splitbrain.actors.protocols.raft.messages import AppendEntries, Vote
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.log import Entry, LogId
from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.measure.checkers.internal.raft_safety import raft_safety
from splitbrain.experiments.measure.recording.in_groups import by_group
from splitbrain.experiments.measure.workloads.append import Append

ZOO = MUTANTS["multi-raft"]
FEW = Append(clients=4, keys=20, rate=40, timeout_ns=2 * SECOND)


def right_and(mutant: str) -> Callable[..., None]:
    """Run a test with the right code, which must not fail, and with a mutant, which must."""
    return pytest.mark.parametrize(("kind", "fails"), [(MultiRaft, False), (ZOO[mutant], True)], ids=["right", mutant])


@pytest.mark.costly
@right_and("leaves-others-in-error")
def test_all_ranges_are_found_after_mergers_and_a_restart_of_all_servers(kind: type[Actor], fails: bool) -> None:
    """Their directories begin anew, with groups that were merged into others long ago."""
    run = run_groups(kind, *down(range(9), 4, 4.2), servers=9, groups=9, merge_keys=20, seconds=9, workload=FEW, seed=0)
    assert (longest_wait_s(run, since_s=5) > 1) is fails


@right_and("sleeps-on-offer")
def test_a_closed_group_offers_its_range_until_its_neighbour_has_a_leader_again(kind: type[Actor], fails: bool) -> None:
    calm = run_groups(kind, servers=4, groups=2, merge_keys=4)
    closed, led = happened(calm, RangeChanged)[0], dict(elected(calm))
    assert closed.group == 2
    run = run_groups(
        kind,
        (closed.at_s + 1e-6, lambda control: control.crash((led[1],))),
        servers=4,
        groups=2,
        merge_keys=4,
        seconds=10,
    )
    held = {change.event.end - change.event.first for change in happened(run, RangeChanged) if change.group == 2}
    assert (0 not in held) is fails


@pytest.mark.costly
@pytest.mark.parametrize(
    ("kind", "pre_vote", "fails"),
    [(MultiRaft, True, False), (MultiRaft, False, False), (ZOO["leader-alone-dismisses"], True, True)],
)
def test_who_was_removed_while_it_was_away_learns_of_it_from_any_member(
    kind: type[Actor], pre_vote: bool, fails: bool
) -> None:
    """The leaders of its groups are servers that it has never known as members."""
    away = down((1, 2), 1, 4.2)
    run = run_groups(kind, *away, servers=9, groups=9, replace_after_ns=600 * MS, pre_vote=pre_vote, seconds=8, seed=0)
    unaware = [
        (node, group)
        for node in (1, 2)
        for group, replica in run.actor(node).replicas.items()
        if replica.is_member and replica.leader is None
    ]
    assert bool(unaware) is fails


@right_and("waits-for-lost-newcomer")
def test_a_server_that_is_lost_while_it_replaces_another_is_replaced_too(kind: type[Actor], fails: bool) -> None:
    lost = 2, lambda control: control.crash((1,))
    first = happened(run_groups(kind, lost, groups=1, replace_after_ns=600 * MS), MembersChanged)[0]
    newcomer = first.event.configuration.learners
    lost_too = first.at_s + 1e-4, lambda control: control.crash(newcomer)
    run = run_groups(kind, lost, lost_too, groups=1, replace_after_ns=600 * MS, seconds=8)
    voters = happened(run, MembersChanged)[-1].event.configuration.voters
    assert (1 in voters) is fails


@right_and("misses-itself")
def test_servers_that_have_nothing_to_do_keep_their_groups(kind: type[Actor], fails: bool) -> None:
    """With `parallel_write` they send themselves messages, until all groups sleep."""
    run = run_groups(kind, groups=5, parallel_write=True, replace_after_ns=SECOND, seconds=4)
    assert bool(happened(run, MembersChanged)) is fails


@right_and("sleeper-forgets-leader")
def test_a_server_that_comes_back_takes_the_lead_of_no_group_that_sleeps(kind: type[Actor], fails: bool) -> None:
    led = dict(elected(run_groups(kind, servers=3, groups=6, seconds=3)))
    run = run_groups(kind, *down((2,), 3, 3.02), servers=3, groups=6, seconds=4)
    others = [group for group, _ in elected(run, since_s=3) if led[group] != 2]
    assert bool(others) is fails


@right_and("sleepers-do-not-count")
def test_a_leader_stays_while_one_follower_sleeps_and_the_other_is_lost(kind: type[Actor], fails: bool) -> None:
    """A read through no log wakes the group, and leaves nothing to send to the lost one."""
    reads = Append(clients=1, keys=3, rate=1, timeout_ns=SECOND, mix={"read": 1.0})
    gone = 3, lambda control: control.crash((2,))
    run = run_groups(kind, gone, servers=3, groups=1, reads="read-index", seconds=12, workload=reads)
    assert bool(elected(run, since_s=3)) is fails


@right_and("new-group-waits")
def test_a_new_group_has_its_leader_at_once(kind: type[Actor], fails: bool) -> None:
    run = run_groups(kind, groups=1, split_keys=8, seconds=4, workload=FEW)
    assert len(elected(run)) > 2
    assert (longest_wait_s(run, since_s=0.6) > 0.05) is fails


@right_and("begins-with-less")
def test_the_replicas_of_a_new_group_are_seen_to_begin_alike(kind: type[Actor], fails: bool) -> None:
    run = run_groups(kind, groups=1, split_keys=8, seconds=3, workload=FEW)
    verdicts = [raft_safety(view.events, view.topology) for view in by_group(run.recording).values()]
    assert len(verdicts) > 1
    assert any("log matching" in verdict.reason for verdict in verdicts) is fails


@right_and("number-comes-again")
def test_no_two_groups_get_the_same_number(kind: type[Actor], fails: bool) -> None:
    """Each life begins with the disk of the first: with `parallel_write` a crash takes back what others have heard."""
    numbers = []
    for server in range(3):
        for life in range(4):
            node = FakeNode(server)
            node.incarnation = life
            actor = kind(node, MultiRaftSettings(groups=2))
            actor.start()
            numbers += [actor.new_group() for _ in range(5)]
    assert min(numbers) > 2
    assert (len(set(numbers)) < len(numbers)) is fails


@right_and("split-hides-rot")
def test_a_group_whose_log_has_rotten_does_not_begin_anew(kind: type[Actor], fails: bool) -> None:
    """The old group's log tells of the split again after each restart."""
    disk = Stored({"term/9": 2, "voted_for/9": 1}, {"log/9": []}, rotten={"log/9": 3})
    server: Any = kind(FakeNode(0, disk=disk), MultiRaftSettings(groups=2))
    server.start()
    part = Part(Range(9, HASH_SPACE // 2, HASH_SPACE, (), 1), ())
    server.begin_group(part, Configuration((0, 1, 2)), leads=False)
    assert server.replicas[9].lacks_promises() != fails


# one replica, told what others say


def replica_of(kind: type[Actor], **settings: Any) -> Replica:
    """That of group 1 on the first of three servers, which all hold it."""
    server: Any = kind(FakeNode(0), MultiRaftSettings(groups=2, **settings))
    server.start()
    replica: Replica = server.replicas[1]
    return replica


def lead(replica: Replica) -> None:
    replica.become_candidate()
    replica.on_vote(1, Vote(replica.term, True))
    assert replica.role == "leader"


@right_and("keeps-all-copies")
def test_copies_of_a_command_that_nobody_can_take_are_one(kind: type[Actor], fails: bool) -> None:
    server: Any = replica_of(kind).server
    for _ in range(3):
        server.route_later(5, command(7))
    assert (len(server.lost) > 1) is fails


@right_and("remembers-lost-offer")
def test_an_offer_is_taken_anew_after_a_later_leader_has_overwritten_it(kind: type[Actor], fails: bool) -> None:
    replica = replica_of(kind)
    part = Part(Range(2, HASH_SPACE // 2, HASH_SPACE, (), 1), ())
    offer = Absorb(1, HASH_SPACE // 2, msgspec.json.encode(part).decode())
    lead(replica)
    replica.on_absorb(1, offer)
    assert replica.log[2].command.function == "absorb"
    replica.on_append_entries(1, AppendEntries(2, LogId(0, 0), (Entry(2, None),), 1))
    lead(replica)
    replica.on_absorb(1, offer)
    assert (replica.log.last_id == LogId(3, 2)) is fails


@right_and("late-dismissal-counts")
def test_who_is_a_member_again_is_not_sent_away_by_old_news(kind: type[Actor], fails: bool) -> None:
    replica = replica_of(kind)
    back = Entry(1, Configuration((0, 1, 2), serial=4))
    replica.on_append_entries(1, AppendEntries(1, LogId(0, 0), (Entry(1, None), Entry(1, None), back), 2))
    replica.on_removed(2, Removed(LogId(1, 2)))
    assert replica.is_member != fails
    replica.on_removed(2, Removed(LogId(1, 4)))
    assert not replica.is_member


@right_and("learner-waits")
def test_a_learner_without_a_leader_asks_others(kind: type[Actor], fails: bool) -> None:
    """Its leader may have given it up, and tells it nothing any more."""
    replica = replica_of(kind)
    learner = Entry(1, Configuration((1, 2), learners=(0,), serial=1))
    replica.on_append_entries(1, AppendEntries(1, LogId(0, 0), (learner,), 1))
    assert replica.is_member
    replica.timers["election"](replica)
    assert replica.is_member is fails


@right_and("keeps-reads")
def test_reads_that_wait_at_a_removed_server_go_to_others(kind: type[Actor], fails: bool) -> None:
    replica = replica_of(kind, reads="follower")
    replica.on_append_entries(1, AppendEntries(1, LogId(0, 0), (Entry(1, None),), 1))
    read = command(7, function="read")
    replica.on_request(5, Request(read))
    assert replica.asked
    replica.on_removed(2, Removed(LogId(1, 4)))
    server: Any = replica.server
    assert (list(server.lost.values()) != [(5, read)]) is fails


@right_and("absorbs-while-closed")
def test_a_closed_group_appends_nothing_for_its_closed_neighbour(kind: type[Actor], fails: bool) -> None:
    """It offers its own data only while all of its log is committed."""
    replica = replica_of(kind)
    lead(replica)
    replica.machine.first, replica.machine.end, replica.machine.is_closed = 1, HASH_SPACE // 2, True
    part = msgspec.json.encode(Part(Range(9, HASH_SPACE // 2, HASH_SPACE, (0, 1, 2)), ())).decode()
    before = replica.log.last_index
    replica.on_absorb(1, Absorb(1, HASH_SPACE // 2, part))
    assert (replica.log.last_index > before) is fails
