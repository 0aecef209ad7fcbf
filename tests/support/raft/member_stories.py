"""Stories of changing members that the right Raft comes through and one wrong variant doesn't: see `stories`."""

from support.raft.cluster import RaftCluster
from support.raft.story import Kind, elect_silently, led

from splitbrain.actors.operator import ChangeMembers, CommandDone, CommandRefused
from splitbrain.actors.protocols.raft.messages import AppendEntries, ForceQuorum, Reconfigure


def the_bug_of_2015(kind: Kind) -> None:
    """Two leaders change one voter each, and the second has committed nothing in its term.

    Of the voters 0 to 3, server 0 adds 4, and server 1 then removes 0; majorities of {0..4} and {1, 2, 3} need not
    meet. Source: Ongaro, "bug in single-server membership changes", raft-dev, 2015.
    """
    cluster = led(kind, 5, voters=4, promote_lag=100)
    cluster.ask(0, Reconfigure((0, 1, 2, 3), learners=(4,)))
    cluster.settle()
    cluster.heartbeat(0)
    cluster.ask(0, Reconfigure((0, 1, 2, 3, 4)))
    cluster.settle({0, 4})  # servers 0 and 4 alone know of it
    cluster.mail.clear()
    elect_silently(cluster, 1, {1, 2, 3})
    cluster.ask(1, Reconfigure((1, 2, 3), learners=(4,)))
    cluster.settle({1, 2})
    cluster.mail.clear()
    cluster.crash(0)
    cluster.start(0)
    elect_silently(cluster, 0, {0, 3, 4})
    elect_silently(cluster, 0, {0, 3, 4})


def a_voters_configuration_lags_behind(kind: Kind) -> None:
    """Thesis §4.2.2: a voter may not have heard yet that the candidate was added."""
    cluster = led(kind, 4, voters=3)
    cluster.hand_vote_request(candidate=3, voter=1, term=9)
    assert cluster.actors[1].voted_for == 3, "a new voter can't win while others have not heard of it"


def a_restart_before_a_configuration_is_committed(kind: Kind) -> None:
    """§6: the latest configuration in the log, committed or not. Server 0 alone would decide in the old one."""
    cluster = led(kind, 2, voters=1, promote_lag=100)
    cluster.ask(0, Reconfigure((0, 1)))
    cluster.settle()
    cluster.heartbeat(0)
    assert cluster.actors[1].configuration.voters == (0, 1)
    cluster.crash(0)
    cluster.start(0)
    cluster.mail.clear()
    cluster.fire(0, "election")
    assert cluster.leaders == [], "a server decides alone, though its log says that it is one of two"


def only_learners_hold_a_write(kind: Kind) -> None:
    cluster = led(kind, 5, voters=3, learners=2)
    write = cluster.propose(0, "new")
    cluster.settle({0, 3, 4})
    told = cluster.answer_to(write)
    cluster.mail.clear()
    cluster.crash(0)
    cluster.elect(1, among={1, 2})
    assert told is None, "acknowledged, though no other voter has it"


def a_leader_finds_an_uncommitted_joint_configuration(kind: Kind) -> None:
    """§6: C-new may follow only once C-old,new is committed."""
    cluster = led(kind, 5, voters=3, promote_lag=100)
    cluster.ask(0, Reconfigure((0, 1, 2), learners=(3, 4)))
    cluster.settle()
    cluster.heartbeat(0)
    cluster.ask(0, Reconfigure((2, 3, 4)))
    for node in (2, 3, 4):
        for letter in cluster.letters(0, node):
            cluster.deliver(letter)
    cluster.mail.clear()
    elect_silently(cluster, 2, {0, 1, 2, 3, 4})
    assert cluster.leaders == [2]
    assert cluster.actors[2].configuration.is_joint, "the joint configuration was left before it was committed"


def a_server_without_a_log_is_added_and_does_not_answer(kind: Kind) -> None:
    """Thesis §4.2.1: the cluster must not need what can't answer yet. One of two goes on with its learner."""
    cluster = led(kind, 2, voters=1)
    cluster.ask(0, Reconfigure((0, 1)))
    cluster.settle({0})
    write = cluster.propose(0, "new")
    cluster.settle({0})
    assert cluster.answer_to(write) == "new", "the leader is stranded with an empty server that it needs"


def a_new_leader_knows_that_a_joint_configuration_is_committed(kind: Kind) -> None:
    """Thesis §4.3: somebody must leave it, though no commit of it is news to the leader that there is now."""
    cluster = led(kind, 4, voters=3, learners=1, batch=1, in_flight=1)
    cluster.ask(0, Reconfigure((0, 1, 3), joint=True))
    joint = cluster.actors[0].log.last_index
    cluster.propose(0, "behind it")  # this tells of the commit, ahead of the next configuration
    while cluster.actors[1].commit < joint:
        cluster.deliver(next(letter for letter in cluster.mail if letter.source in (0, 1)))
    cluster.crash(0)
    cluster.mail.clear()
    cluster.elect(1)
    cluster.heartbeat(1)
    assert cluster.leaders == [1]
    assert not cluster.actors[1].configuration.is_joint, "it needs a majority of the old members for ever"


def a_server_joins_as_a_witness(kind: Kind) -> None:
    """It gets the log before it gets the configuration that makes it a witness."""
    cluster = led(kind, 4, voters=3, batch=2)
    for _ in range(5):
        cluster.propose(0)
    cluster.settle()
    cluster.ask(0, Reconfigure((0, 1, 2, 3), witnesses=(3,)))
    try:
        cluster.settle()
    except KeyError as unknown:
        raise AssertionError("it is to apply commands that it knows by name alone") from unknown
    assert cluster.actors[0].configuration.voters == (0, 1, 2, 3)


def a_former_voter_is_a_witness_and_restarts(kind: Kind) -> None:
    """After a restart it does not know that its removal is committed."""
    cluster = led(kind, 3)
    for members in (Reconfigure((0, 1)), Reconfigure((0, 1, 2), witnesses=(2,))):
        cluster.ask(0, members)
        cluster.settle()
    cluster.propose(0)
    cluster.settle()
    assert cluster.actors[2].is_witness
    cluster.crash(2)
    cluster.start(2)
    cluster.elect(2)
    assert cluster.leaders == [0]


def a_witness_hears_of_its_role_only_after_a_forced_quorum(kind: Kind) -> None:
    """The change that names it is in the others' logs; the forced leader sends it on."""
    cluster = led(kind, 4, voters=3, batch=1)
    cluster.ask(0, Reconfigure((0, 1, 2, 3), witnesses=(3,)))
    cluster.settle({0, 1, 2})
    cluster.crash(0)
    cluster.mail.clear()
    cluster.invariants.forced = True
    for node in (1, 2, 3):
        cluster.ask(node, ForceQuorum((1, 2, 3)))
    cluster.elect(1)
    assert cluster.actors[3].is_witness


def forced(cluster: RaftCluster, *nodes: int) -> None:
    """Servers 0 and 1 are gone for good; these go on."""
    cluster.mail.clear()
    cluster.crash(0)
    cluster.crash(1)
    cluster.invariants.forced = True
    for node in nodes:
        cluster.ask(node, ForceQuorum(nodes))


def a_survivor_of_a_forced_quorum_restarts_when_that_is_long_over(kind: Kind) -> None:
    """It had seen more changes of members than the others, and the cluster has grown again since."""
    cluster = led(kind, 7, voters=5)
    for learners in ((5,), (), (5,), ()):
        cluster.ask(0, Reconfigure((0, 1, 2, 3, 4), learners=learners))
        cluster.settle({0, 1, 2})
    forced(cluster, 2, 3, 4)
    cluster.crash(2)
    cluster.elect(3, among={3, 4})
    cluster.start(2)
    cluster.heartbeat(3)
    cluster.ask(3, Reconfigure((2, 3, 4, 5, 6)))
    for _ in range(5):
        cluster.heartbeat(3)
    assert cluster.actors[3].configuration.voters == (2, 3, 4, 5, 6)
    cluster.crash(2)
    cluster.start(2)
    cluster.elect(2, among={2, 4})
    one, other = cluster.propose(2, "here"), cluster.propose(3, "there")
    cluster.settle({2, 4})
    cluster.settle({3, 5, 6})
    told = cluster.answer_to(one), cluster.answer_to(other)
    assert told != ("here", "there"), "two leaders commit, and no lost server came back"


def a_lost_server_had_led_in_a_term_that_no_survivor_knows(kind: Kind) -> None:
    """None but one of them, whose log has an entry of that term; the other two elect without it."""
    cluster = led(kind, 5)
    elect_silently(cluster, 1, set())
    elect_silently(cluster, 1, {0, 2})
    forced(cluster, 2, 3, 4)
    cluster.elect(3, among={3, 4})
    assert cluster.leaders == [3]


def a_quorum_is_forced_that_never_heard_of_another_one(kind: Kind) -> None:
    """Server 2 was away when the first one was forced. When those are lost too, an operator lets it go on alone."""
    cluster = led(kind, 5)
    cluster.mail.clear()
    cluster.invariants.forced = True
    for node in (0, 1, 2):
        cluster.crash(node)
    for node in (3, 4):
        cluster.ask(node, ForceQuorum((2, 3, 4), command=1))
    cluster.elect(3, among={3, 4})
    cluster.start(2)
    cluster.ask(2, ForceQuorum((2,), command=2))
    cluster.fire(2, "election")
    assert cluster.leaders == [2, 3]


def a_survivor_had_committed_more_than_the_next_leader_holds(kind: Kind) -> None:
    """What two others agree on goes; the third must not keep a state that nobody else has."""
    cluster = led(kind, 5)
    cluster.propose(0, "given up")
    cluster.settle({0, 1, 2})
    cluster.heartbeat(0, among={0, 1, 2})
    forced(cluster, 2, 3, 4)
    cluster.elect(3, among={3, 4})
    for _ in range(3):
        cluster.heartbeat(3)
    cluster.propose(3, "new", key="y")
    cluster.settle()
    cluster.heartbeat(3)
    assert cluster.values(2) == cluster.values(3) == {"y": "new"}, "it keeps a lost write"


def a_doubled_message_ends_before_a_survivors_log_begins(kind: Kind) -> None:
    """It follows the new leader and has compacted what that sent first; another change of members is under way."""
    cluster = led(kind, 5, snapshot_every=1, trailing=0, batch=3)
    for _ in range(5):
        cluster.propose(0, "old")
    cluster.settle({0, 1, 3})
    forced(cluster, 2, 3, 4)
    cluster.elect(3, set())
    sent = []
    while cluster.actors[3].commit < 7:  # the first entry of the new leader
        letter = next(letter for letter in cluster.mail if {letter.source, letter.target} == {3, 4})
        sent += [letter] if isinstance(letter.message, AppendEntries) else []
        cluster.deliver(letter)
    first = next(letter for letter in sent if letter.target == 4 and letter.message.previous.index == 1)
    cluster.ask(3, Reconfigure((2, 3, 4), learners=(0,)))
    write = cluster.propose(3, "new", key="y")
    cluster.drop(3, 4)
    cluster.heartbeat(3, among={3, 4})
    assert cluster.answer_to(write) == "new"
    cluster.hand(first)
    cluster.mail.clear()
    cluster.crash(3)
    for node in (4, 2, 4):
        cluster.elect(node, among={2, 4})
    assert cluster.values(4).get("y") == "new", "acknowledged by a quorum of survivors, and lost"


def a_survivor_that_had_committed_more_gets_a_snapshot(kind: Kind) -> None:
    """It ends before what the survivor had committed; the entries behind it are others than those it holds."""
    cluster = led(kind, 5, snapshot_every=4, trailing=0, in_flight=1)
    for _ in range(12):
        cluster.propose(0, "given up")
        cluster.settle({0, 1, 2})
    cluster.heartbeat(0, among={0, 1, 2})
    forced(cluster, 2, 3, 4)
    cluster.crash(2)
    cluster.elect(3, among={3, 4})
    for _ in range(4):
        cluster.propose(3, "new")
        cluster.settle({3, 4})
    cluster.crash(4)
    cluster.start(2)
    writes = [cluster.propose(3, "new", key="y") for _ in range(7)]
    cluster.mail.clear()
    cluster.fire(3, "heartbeat")
    while not any(map(cluster.answer_to, writes)):
        cluster.deliver(next(letter for letter in cluster.mail if {letter.source, letter.target} == {2, 3}))
    cluster.crash(3)
    cluster.mail.clear()
    cluster.start(4)
    for node in (2, 4, 2):
        cluster.elect(node, among={2, 4})
    assert cluster.values(2).get("y") == "new", "acknowledged by a quorum of survivors, and lost"


def a_quorum_is_forced_again_and_its_first_entry_is_compacted(kind: Kind) -> None:
    """One server hears that it is committed before it gets the next entry."""
    cluster = led(kind, 7, snapshot_every=1, batch=1, in_flight=1)
    cluster.invariants.forced = True
    for survivors in ((0, 1, 2, 3, 4), (2, 3, 4)):
        for node in set(cluster.actors) - set(survivors):
            cluster.crash(node)
        for node in survivors:
            cluster.ask(node, ForceQuorum(survivors))
        cluster.elect(survivors[0], among=set(survivors) - {3})
        for letter in cluster.letters(target=3):
            cluster.deliver(letter)
        cluster.drop(source=3)
        cluster.fire(survivors[0], "heartbeat")
        for letter in cluster.letters(target=3):
            cluster.deliver(letter)
        assert cluster.actors[3].configuration.voters == survivors, "it needs the votes of who is gone"
        cluster.settle()


def a_command_is_on_its_way_to_a_leader_that_is_replaced(kind: Kind) -> None:
    """The operator was told that it is refused, and may have asked for something else since."""
    cluster = led(kind, 4, voters=3)
    cluster.ask(1, Reconfigure((1, 2), command=7))
    late = cluster.letters(1, 0)[0]
    cluster.isolate(0)
    cluster.elect(1)
    cluster.heartbeat(1)
    assert CommandRefused in [type(event) for _, event in cluster.events]
    cluster.hand(late)
    cluster.settle()
    assert cluster.actors[1].configuration.voters == (0, 1, 2), "refused, and carried out"


def a_leader_removes_itself_and_alone_has_the_next_command(kind: Kind) -> None:
    """The others were down when the operator gave it, and the next leader sends nothing to a removed server."""
    cluster = led(kind, 3)
    cluster.ask(0, Reconfigure((1, 2), command=7))
    cluster.ask(0, Reconfigure((0, 1), command=8))
    cluster.settle()
    cluster.elect(1)
    cluster.fire(0, "election")
    cluster.settle()
    refused = [event.command for _, event in cluster.events if isinstance(event, CommandRefused)]
    assert refused == [8], "a command never ends"


def ended(cluster: RaftCluster, how: type[CommandDone | CommandRefused]) -> set[int]:
    """The numbers of the commands that some server has ended in this way."""
    return {event.command for _, event in cluster.events if isinstance(event, how)}


def a_follower_that_was_removed_alone_has_a_command(kind: Kind) -> None:
    """It never gets the entry that removes it, and its copy for the leader is lost."""
    cluster = led(kind, 3, pre_vote=True)
    cluster.ask(0, Reconfigure((0, 1)))
    cluster.settle()
    cluster.ask(2, Reconfigure((0,), command=7))
    cluster.mail.clear()
    cluster.elect(2)
    assert ended(cluster, CommandRefused) == {7}, "a command never ends"


def impossible_members_are_asked_for_twice(kind: Kind) -> None:
    """Both commands wait for another change, and are looked at together."""
    cluster = led(kind, 3)
    cluster.ask(0, Reconfigure((0, 1)))
    for number in (7, 8):
        cluster.ask(0, Reconfigure((0, 1), witnesses=(1,), command=number))
    cluster.settle()
    cluster.heartbeat(0)
    assert ended(cluster, CommandRefused) == {7, 8}, "a command never ends"


def a_quorum_is_forced_twice_in_a_row(kind: Kind) -> None:
    """The operator gives the second command before the survivor is elected."""
    cluster = led(kind, 3)
    for node in (0, 2):
        cluster.crash(node)
    for number in (7, 8):
        cluster.ask(1, ForceQuorum((1,), command=number))
    cluster.elect(1)
    assert ended(cluster, CommandDone) == {7, 8}, "a command never ends"


def removed_with_a_command(kind: Kind):
    """A cluster whose leader was removed while it held command 8, and has asked about it since; and that command."""
    cluster = led(kind, 4, voters=3)
    joining = ChangeMembers((3,), (), command=8)
    cluster.ask(0, ChangeMembers((), (0,), command=7))
    cluster.ask(0, joining)
    cluster.settle()
    cluster.elect(1)
    cluster.elect(0)
    return cluster, joining


def a_command_of_a_removed_leader_is_sent_again(kind: Kind) -> None:
    """As by `remove_node` and then `add_node`, which repeats its command."""
    cluster, joining = removed_with_a_command(kind)
    assert ended(cluster, CommandRefused) == {8}
    cluster.ask(1, joining)
    cluster.settle()
    cluster.heartbeat(1)
    assert ended(cluster, CommandDone) == {7, 8}, "asked again, and not carried out"


def the_new_members_of_a_joint_configuration_are_asked_for(kind: Kind) -> None:
    """It stays joint until the operator says otherwise, so neither command can be carried out."""
    cluster = led(kind, 4, voters=3, learners=1)
    cluster.ask(0, Reconfigure((0, 1, 3), joint=True, leave=False))
    cluster.ask(0, Reconfigure((0, 1, 3), command=7))
    cluster.ask(0, ChangeMembers((3,), (2,), command=8))
    cluster.settle()
    cluster.heartbeat(0)
    assert ended(cluster, CommandRefused) == {7, 8}, "a command never ends"


def a_survivor_that_missed_the_forced_quorum_changes_the_members(kind: Kind) -> None:
    """It was down for the command, and is elected by a majority of the old members. No lost server comes back."""
    cluster = led(kind, 7, voters=5)
    cluster.invariants = None  # they know nothing of forced quorums
    for node in (2, 3, 4):
        cluster.crash(node)
    for node in (0, 1):
        cluster.ask(node, ForceQuorum((0, 1, 2), command=7))
    cluster.start(2)
    for _ in range(2):  # the first election tells it the term
        cluster.elect(2)
    cluster.ask(2, Reconfigure((0, 1, 2, 5, 6), command=8))
    cluster.settle()
    cluster.heartbeat(2)
    assert 8 in ended(cluster, CommandDone)
    cluster.elect(0, {0, 1})
    assert cluster.leaders == [2], "two leaders have a quorum"


def a_server_crashes_just_after_it_has_saved_the_end_of_a_command(kind: Kind) -> None:
    """The record is on its disk, but the event has not left."""
    cluster = led(kind, 1)
    cluster.nodes[0].slow = True
    cluster.ask(0, Reconfigure((0,), command=7))
    cluster.crash(0, keep=len(cluster.nodes[0].unsynced))
    cluster.start(0)
    cluster.elect(0)
    assert ended(cluster, CommandDone) == {7}, "a command never ends"


def the_next_leader_has_missed_the_forced_quorum(kind: Kind) -> None:
    """It was down for the command, and is elected by the old members, which it keeps."""
    cluster = led(kind, 3)
    cluster.crash(2)
    cluster.ask(1, ForceQuorum((1, 2), command=7))
    cluster.start(2)
    for _ in range(2):  # the first election tells it the term
        cluster.elect(2, {1, 2})
    cluster.heartbeat(2, {1, 2})
    assert (cluster.actors[2].role, cluster.actors[2].configuration.voters) == ("leader", (0, 1, 2))
    assert (ended(cluster, CommandDone), ended(cluster, CommandRefused)) == (set(), {7}), "done, and does not hold"


def a_removed_leader_returns_and_gets_its_refused_command_again(kind: Kind) -> None:
    """It was told to ask again, is made a member, and leads before the next copy comes."""
    cluster, joining = removed_with_a_command(kind)
    cluster.ask(1, ChangeMembers((0,), (), command=9))
    cluster.settle()
    cluster.heartbeat(1)
    cluster.elect(0)
    cluster.ask(0, joining)
    cluster.settle()
    cluster.heartbeat(0)
    assert ended(cluster, CommandDone) == {7, 8, 9}, "asked again, and not carried out"
