"""Operators' commands: every one is done in the end or refused aloud, also if the leader that took it is gone."""

import msgspec
import pytest
from support.raft.cluster import PLAIN, RaftCluster

from splitbrain.actors.operator import ChangeMembers, CommandDone, CommandRefused
from splitbrain.actors.protocols.raft.commands import LEADER_GONE, NOT_FORCED, REMOVED
from splitbrain.actors.protocols.raft.messages import ForceQuorum, LeaveJoint, Reconfigure, TransferLeadership


def led(servers=4, **more):
    """The first three of the servers vote, and the first one leads."""
    cluster = RaftCluster(servers, settings=msgspec.structs.replace(PLAIN, voters=3, **more))
    cluster.clock_ns = 10**9
    cluster.elect(0)
    cluster.heartbeat(0)
    return cluster


def tell_all(cluster, message):
    """As a schedule does: every member that runs gets a copy."""
    for node in (0, 1, 2):
        if node in cluster.actors:
            cluster.ask(node, message)


def ends(cluster, number=7):
    """What servers said of a command, each thing once: "done", or why not."""
    told = [event for _, event in cluster.events if isinstance(event, CommandDone | CommandRefused)]
    said = ["done" if isinstance(one, CommandDone) else one.reason for one in told if one.command == number]
    return list(dict.fromkeys(said))


COMMANDS = (
    Reconfigure((0, 1, 3), command=7),
    Reconfigure((0, 1, 2, 3), joint=True, command=7),
    Reconfigure((0, 3), leave=False, command=7),
    Reconfigure((1, 2), command=7),
    Reconfigure((0, 1, 2), learners=(3,), command=7),
    ChangeMembers((3,), (0,), command=7),
    TransferLeadership(2, command=7),
)


@pytest.mark.parametrize("command", COMMANDS, ids=str)
def test_a_command_is_done_once_it_holds_and_not_before(command):
    cluster = led()
    tell_all(cluster, command)
    assert ends(cluster) == []
    cluster.settle()
    for node in cluster.leaders:
        cluster.heartbeat(node)
    assert ends(cluster) == ["done"]


HELD = (
    Reconfigure((0, 1, 2), command=7),
    ChangeMembers((), (3,), command=7),
    LeaveJoint(command=7),
    TransferLeadership(0, command=7),
)


@pytest.mark.parametrize("command", HELD, ids=str)
def test_what_holds_already_is_done_at_once(command):
    cluster = led()
    length = cluster.actors[0].log.last_index
    tell_all(cluster, command)
    assert ends(cluster) == ["done"]
    assert cluster.actors[0].log.last_index == length


WRONG = (
    (Reconfigure((), command=7), "a cluster needs a voter"),
    (Reconfigure((0, 1, 9), command=7), "there is no server 10"),
    (TransferLeadership(3, command=7), "n4 may not lead"),
    (ForceQuorum((1, 2), command=7), "it is none of them"),
)


@pytest.mark.parametrize(("command", "reason"), WRONG, ids=str)
def test_what_cannot_be_is_refused_with_the_reason(command, reason):
    cluster = led()
    cluster.ask(0, command)
    assert ends(cluster) == [reason]


def test_copies_of_a_command_do_not_repeat_what_was_undone_since():
    """An operator asks several times, and a copy may come late."""
    cluster = led()
    joining, leaving = ChangeMembers((3,), (), command=7), ChangeMembers((), (3,), command=8)
    for change in (joining, leaving):
        tell_all(cluster, change)
        cluster.settle()
    tell_all(cluster, joining)
    cluster.settle()
    assert cluster.actors[0].configuration.voters == (0, 1, 2)
    assert (ends(cluster, 7), ends(cluster, 8)) == (["done"], ["done"])


def test_a_command_that_another_takes_the_place_of_is_refused():
    cluster = led()
    cluster.isolate(3)
    cluster.ask(0, Reconfigure((0, 1, 2, 3), command=7))
    cluster.settle({0, 1, 2})
    cluster.ask(0, Reconfigure((0, 1), command=8))
    cluster.settle({0, 1, 2})
    assert (ends(cluster, 7), ends(cluster, 8)) == (["a later command took its place"], ["done"])


def test_changes_that_agree_are_both_done():
    """Two servers join at about the same time: the second command adds to what the first one wants."""
    cluster = led(5)
    for number, node in ((7, 3), (8, 4)):
        cluster.ask(0, ChangeMembers((node,), (), command=number))
    cluster.settle()
    assert cluster.actors[0].configuration.voters == (0, 1, 2, 3, 4)
    assert (ends(cluster, 7), ends(cluster, 8)) == (["done"], ["done"])


def test_a_transfer_that_takes_too_long_is_refused():
    cluster = led()
    cluster.ask(0, TransferLeadership(1, command=7))
    cluster.isolate(1)
    cluster.fire(0, "transfer")
    assert ends(cluster) == ["it took longer than an election time-out"]


@pytest.mark.parametrize("command", COMMANDS, ids=str)
def test_who_was_told_refuses_what_died_with_its_leader(command):
    """Of the command nothing had left the leader, which never comes back."""
    cluster = led()
    tell_all(cluster, command)
    cluster.mail.clear()
    cluster.crash(0)
    cluster.elect(1)
    cluster.heartbeat(1)
    assert ends(cluster) == ["its leader was replaced before it was done; ask again"]


def test_a_command_is_not_forgotten_though_all_that_were_told_restart():
    cluster = led()
    tell_all(cluster, Reconfigure((0, 1), command=7))
    cluster.mail.clear()
    for node in (0, 1, 2):
        cluster.crash(node)
        cluster.start(node)
    cluster.elect(1, among={1, 2})
    cluster.heartbeat(1, among={1, 2})
    assert ends(cluster) == ["its leader was replaced before it was done; ask again"]


def test_who_asks_the_next_leader_again_has_it_done():
    cluster = led()
    command = Reconfigure((1, 2), command=7)
    tell_all(cluster, command)
    cluster.mail.clear()
    cluster.crash(0)
    cluster.elect(1)
    tell_all(cluster, command)
    cluster.settle()
    assert ends(cluster)[-1] == "done"


def test_what_a_dead_leader_had_begun_is_done_once_the_next_one_commits_it():
    cluster = led()
    tell_all(cluster, Reconfigure((0, 1, 2), learners=(3,), command=7))
    for letter in cluster.letters(0, 1):
        cluster.deliver(letter)
    cluster.mail.clear()
    cluster.crash(0)
    cluster.elect(1)
    cluster.heartbeat(1)
    assert ends(cluster) == ["done"]


def test_without_a_leader_a_command_is_refused():
    cluster = RaftCluster(3)
    tell_all(cluster, Reconfigure((0, 1), command=7))
    assert ends(cluster) == ["it knows of no leader; ask again"]


def test_a_joint_configuration_that_stays_refuses_the_next_change_until_it_is_left():
    cluster = led(5)
    cluster.ask(0, Reconfigure((0, 3, 4), leave=False, command=7))
    cluster.settle()
    cluster.ask(0, Reconfigure((0, 1), command=8))
    assert ends(cluster, 8) == ["the configuration is joint: it must be left first"]
    cluster.ask(0, LeaveJoint(command=9))
    assert ends(cluster, 9) == []
    cluster.settle()
    assert (ends(cluster, 7), ends(cluster, 9)) == (["done"], ["done"])
    assert cluster.actors[0].configuration.voters == (0, 3, 4)


def test_a_joint_configuration_that_is_told_too_soon_is_left_once_it_is_committed():
    cluster = led(4, learners=1)
    cluster.ask(0, Reconfigure((0, 1, 3), joint=True, leave=False))
    assert cluster.actors[0].configuration.is_joint
    cluster.ask(0, LeaveJoint(command=7))
    assert ends(cluster) == []
    cluster.settle()
    assert ends(cluster) == ["done"]
    assert not cluster.actors[0].configuration.is_joint


def test_a_forced_quorum_is_done_once_a_leader_of_it_commits():
    cluster = led(3)
    cluster.crash(0)
    cluster.mail.clear()
    cluster.invariants.forced = True
    cluster.ask(1, ForceQuorum((1,), command=7))
    assert ends(cluster) == []
    cluster.elect(1)
    assert ends(cluster) == ["done"]


def test_a_command_that_only_a_removed_follower_got_is_refused():
    """It never gets the entry that removes it."""
    cluster = led(3, pre_vote=True)
    cluster.ask(0, Reconfigure((0, 1)))
    cluster.settle()
    cluster.crash(0)
    cluster.ask(2, Reconfigure((0,), command=7))
    cluster.settle()
    cluster.start(0)
    cluster.clock_ns += 10**9
    cluster.elect(0)
    cluster.elect(2)
    assert ends(cluster) == [LEADER_GONE]
    cluster.elect(2)
    assert sum(isinstance(event, CommandRefused) for _, event in cluster.events) == 1, "it asks no more"


def test_a_removed_followers_late_copy_of_a_refused_command_is_not_carried_out():
    cluster = led(3, pre_vote=True)
    cluster.ask(0, Reconfigure((0, 1)))
    cluster.settle()
    cluster.ask(2, Reconfigure((0,), command=7))
    (late,) = cluster.mail
    cluster.mail.clear()
    cluster.elect(2)
    cluster.hand(late)
    cluster.settle()
    assert (ends(cluster), cluster.actors[0].configuration.voters) == ([REMOVED], (0, 1))


def test_a_removal_that_only_the_removed_leader_knew_of_is_done():
    """It crashed before it heard that the others had the change."""
    cluster = led(3, pre_vote=True)
    cluster.ask(0, Reconfigure((1, 2), command=7))
    for letter in cluster.letters(0):
        cluster.deliver(letter)
    cluster.crash(0)
    cluster.mail.clear()
    cluster.clock_ns += 10**9
    cluster.elect(1)
    cluster.start(0)
    cluster.elect(0)
    assert ends(cluster) == ["done"]


def test_a_transfer_by_a_leader_that_removes_itself_is_done():
    """The others have just restarted, and refuse it since they know no leader."""
    cluster = led(3, pre_vote=True)
    cluster.ask(0, Reconfigure((1, 2)))
    for node in (1, 2):
        cluster.crash(node)
        cluster.start(node)
    tell_all(cluster, TransferLeadership(1, command=7))
    cluster.settle()
    cluster.elect(0)
    assert (cluster.leaders, ends(cluster)[-1]) == ([1], "done")


def test_two_commands_for_the_same_impossible_members_are_both_refused():
    cluster = led()
    cluster.ask(0, Reconfigure((0, 1, 2, 3), witnesses=(3,)))
    cluster.settle()
    cluster.heartbeat(0)
    cluster.ask(0, Reconfigure((0, 1, 2)))  # the two wait for this change, and are looked at together
    for number in (7, 8):
        cluster.ask(0, Reconfigure((0, 1, 2, 3), command=number))
    cluster.settle()
    cluster.heartbeat(0)
    assert "witness" in ends(cluster, 7)[0]
    assert ends(cluster, 7) == ends(cluster, 8)


def test_the_next_leader_refuses_a_change_that_a_joint_configuration_holds_up():
    cluster = led(4, learners=1)
    cluster.ask(0, Reconfigure((0, 1, 3), joint=True, leave=False))
    tell_all(cluster, Reconfigure((0, 1, 3), command=7))
    for letter in cluster.letters(0):
        cluster.deliver(letter)
    cluster.crash(0)
    cluster.mail.clear()
    cluster.elect(1)
    assert ends(cluster) == [LEADER_GONE]


def test_a_leader_of_the_old_members_does_not_refuse_a_forced_quorum():
    cluster = led(5)
    cluster.invariants.forced = True
    for node in (3, 4):
        cluster.ask(node, ForceQuorum((3, 4), command=7))
    cluster.elect(3)
    assert ends(cluster) == ["done"]


def test_a_refusal_that_a_crash_held_back_is_reported_after_the_restart():
    cluster = led(3)
    cluster.ask(1, Reconfigure((0, 1), command=7))
    cluster.mail.clear()
    cluster.crash(0)
    cluster.fire(1, "election")
    while cluster.actors[1].role != "leader" or not cluster.letters(2, 1):
        cluster.deliver(cluster.mail[0])
    cluster.nodes[1].slow = True
    cluster.settle()
    assert ends(cluster) == []
    cluster.crash(1, keep=len(cluster.nodes[1].unsynced))
    cluster.start(1)
    assert ends(cluster) == [LEADER_GONE]


def test_a_forced_quorum_that_one_leader_missed_is_done_by_the_next():
    cluster = led(3)
    cluster.crash(0)
    cluster.ask(1, ForceQuorum((1, 2), command=7))
    for _ in range(2):  # the first election tells it the term
        cluster.elect(2)
    cluster.heartbeat(2)
    assert ends(cluster) == [NOT_FORCED]
    cluster.elect(1)
    assert (ends(cluster), cluster.actors[2].configuration.voters) == ([NOT_FORCED, "done"], (1, 2))


def test_a_forced_quorum_that_a_later_one_replaced_is_refused_for_good():
    cluster = led(3)
    cluster.crash(0)
    first = ForceQuorum((1, 2), command=7)
    cluster.ask(1, first)
    cluster.ask(1, ForceQuorum((1,), command=8))
    cluster.elect(1)
    cluster.ask(1, first)
    assert (ends(cluster), ends(cluster, 8), cluster.leaders) == ([NOT_FORCED], ["done"], [1])
