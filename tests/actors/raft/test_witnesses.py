"""Witnesses: voters that store no payloads, and never lead."""

import msgspec
from support.raft.cluster import PLAIN, RaftCluster
from support.raft.members import cluster_of, configuration

from splitbrain.actors.client import Command
from splitbrain.actors.protocols.raft.messages import ChangeRefused, ForceQuorum, Reconfigure
from splitbrain.actors.state.configuration import Configuration


def test_a_witness_votes_and_acknowledges_but_stores_no_payload_and_never_leads():
    cluster = RaftCluster(3, settings=msgspec.structs.replace(PLAIN, witnesses=1))
    cluster.elect(0, among={0, 2})
    write = cluster.propose(0, "a long text")
    cluster.settle({0, 2})
    assert cluster.answer_to(write) == "a long text", "the leader and the witness are a majority"
    assert [entry.command and entry.command.value for entry in cluster.actors[2].log.entries] == [None, None]
    assert cluster.values(2) == {}
    cluster.fire(2, "election")
    assert cluster.actors[2].role == "follower"
    cluster.elect(1)
    assert cluster.leaders == [0], "the witness knows of an entry that the other lacks, and refuses its vote"


def test_a_witness_takes_a_snapshot_without_its_items():
    settings = msgspec.structs.replace(PLAIN, witnesses=1, snapshot_every=5, trailing=0)
    cluster = RaftCluster(3, settings=settings)
    cluster.elect(0, among={0, 1})
    for _ in range(12):
        cluster.propose(0)
        cluster.settle({0, 1})
    cluster.isolate(2)
    cluster.heartbeat(0)
    witness = cluster.actors[2]
    assert witness.log.last_index == cluster.actors[0].log.last_index
    assert witness.snapshot.items == ()


def payloads(cluster, node):
    return [entry.command.value for entry in cluster.actors[node].log.entries if isinstance(entry.command, Command)]


def test_a_server_that_joins_as_a_witness_gets_payloads_up_to_the_change_that_makes_it_one():
    """If that change is cut off it is a server like any other, whose log must be whole."""
    cluster = cluster_of(3, 4, batch=2)
    for number in (1, 2, 3):
        cluster.propose(0, number)
    cluster.settle()
    cluster.ask(0, Reconfigure((0, 1, 2, 3), witnesses=(3,)))
    cluster.settle()
    cluster.propose(0, 4)
    cluster.settle()
    assert payloads(cluster, 3) == [1, 2, 3, None]
    assert configuration(cluster).witnesses == (3,)


def test_who_was_to_be_a_witness_and_becomes_a_full_member_has_all_of_the_state():
    """The leader that named it a witness dies with that change; the next one adds it as a voter."""
    cluster = cluster_of(3, 4)
    cluster.propose(0, "kept")
    cluster.settle()
    cluster.ask(0, Reconfigure((0, 1, 2, 3), witnesses=(3,)))
    cluster.settle({0, 3})
    assert cluster.actors[3].is_witness
    cluster.crash(0)
    cluster.mail.clear()
    cluster.elect(1)
    cluster.ask(1, Reconfigure((0, 1, 2, 3)))
    for _ in range(3):
        cluster.heartbeat(1)
    assert configuration(cluster, 3) == Configuration((0, 1, 2, 3), serial=2)
    assert cluster.values(3) == {"x": "kept"}


def test_a_witness_that_joins_takes_a_whole_snapshot_first():
    cluster = cluster_of(3, 4, snapshot_every=5, trailing=0)
    for _ in range(12):
        cluster.propose(0)
        cluster.settle()
    cluster.ask(0, Reconfigure((0, 1, 2, 3), witnesses=(3,)))
    cluster.settle()
    cluster.heartbeat(0)
    assert configuration(cluster).voters == (0, 1, 2, 3)
    assert cluster.actors[3].log.last_index == cluster.actors[0].log.last_index


def test_a_witness_stays_one_in_a_forced_quorum_and_makes_none_with_its_like():
    """It knows the names of commands alone, and could apply none."""
    cluster = RaftCluster(5, settings=msgspec.structs.replace(PLAIN, witnesses=2))
    cluster.elect(0)
    cluster.propose(0, "kept")
    cluster.settle()
    for node in (0, 1):
        cluster.crash(node)
    cluster.invariants.forced = True
    cluster.ask(3, ForceQuorum((3, 4)))
    assert [event.reason for _, event in cluster.events if isinstance(event, ChangeRefused)]
    for node in (2, 3):
        cluster.ask(node, ForceQuorum((2, 3)))
    cluster.elect(2)
    cluster.propose(2, "again")
    cluster.settle()
    assert (cluster.leaders, cluster.values(2)) == ([2], {"x": "again"})
    assert not cluster.values(3)


def force(cluster, *nodes):
    cluster.mail.clear()
    cluster.invariants.forced = True
    for node in nodes:
        cluster.ask(node, ForceQuorum(nodes))


def test_who_was_to_be_a_witness_and_is_a_full_member_of_a_forced_quorum_has_all_of_the_state():
    """The change that named it a witness is cut off its log only after the command."""
    cluster = cluster_of(3, 4)
    cluster.ask(0, Reconfigure((0, 1, 2, 3), witnesses=(3,)))
    cluster.settle({0, 3})
    cluster.crash(0)
    cluster.mail.clear()
    cluster.elect(1)
    cluster.propose(1, "kept")
    cluster.settle()
    cluster.crash(2)
    force(cluster, 1, 3)
    cluster.elect(1)
    cluster.heartbeat(1)
    assert not cluster.actors[3].is_witness
    assert cluster.values(3) == {"x": "kept"}


def test_a_witness_that_hears_of_its_role_only_after_a_forced_quorum_does_not_stand():
    cluster = cluster_of(3, 4, batch=1)
    cluster.ask(0, Reconfigure((0, 1, 2, 3), witnesses=(3,)))
    cluster.propose(0, "kept")
    cluster.settle({0, 1, 2})
    cluster.crash(0)
    force(cluster, 1, 2, 3)
    cluster.fire(1, "election")
    while not payloads(cluster, 3):
        cluster.deliver(cluster.mail[0])
    assert payloads(cluster, 3) == [None]
    cluster.fire(3, "election")
    assert cluster.actors[3].role == "follower"


def test_a_leader_that_hears_of_a_witness_only_after_a_forced_quorum_keeps_it_one():
    cluster = cluster_of(5, 6, batch=1)
    cluster.ask(0, Reconfigure((0, 1, 2, 3, 4, 5), witnesses=(5,)))
    cluster.propose(0, "kept")
    cluster.settle({0, 1, 5})
    cluster.crash(0)
    force(cluster, 1, 2, 5)
    cluster.fire(1, "election")
    while not payloads(cluster, 2):
        cluster.deliver([*cluster.letters(1, 2), *cluster.letters(2, 1)][0])
    cluster.crash(1)
    cluster.mail.clear()
    cluster.elect(2)
    cluster.heartbeat(2)
    assert cluster.leaders == [2]
    assert cluster.actors[5].is_witness
