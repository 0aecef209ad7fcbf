"""Each mistake in Zab breaks a check in a scenario that the right code survives."""

import pytest

from splitbrain.benchmarks.blind import zab_mistakes as mistakes
from splitbrain.benchmarks.blind.zab import (
    Ack,
    AckEpoch,
    Commit,
    CurrentEpoch,
    Looking,
    NewEpoch,
    NewLeader,
    Propose,
    Zab,
)
from tests.support.by_hand import ByHand

A, B, C = range(3)


def exchange(cluster, leader, follower, *kinds):
    """Deliver the messages of these kinds between two servers, in turn."""
    for kind in kinds:
        if kind in (CurrentEpoch, AckEpoch, Ack):
            cluster.deliver(kind, follower, leader)
        else:
            cluster.deliver(kind, leader, follower)


def propose_epoch(cluster, leader, follower):
    cluster.take(sender=leader)
    cluster.fire(leader, "election")
    exchange(cluster, leader, follower, Looking, CurrentEpoch)


def discover(cluster, leader, follower):
    propose_epoch(cluster, leader, follower)
    exchange(cluster, leader, follower, NewEpoch, AckEpoch)


def elect(cluster, leader, follower):
    discover(cluster, leader, follower)
    exchange(cluster, leader, follower, NewLeader, Ack)


def commit(cluster, leader, follower, function, value=None):
    cluster.request(leader, function, value)
    exchange(cluster, leader, follower, Propose, Ack)


def a_later_zxid_was_never_committed(cluster):
    """Like figure 8 of the Raft paper."""
    elect(cluster, A, B)
    cluster.request(A, "write", 1)
    elect(cluster, C, B)
    cluster.request(C, "write", 2)
    elect(cluster, A, B)
    elect(cluster, C, B)
    commit(cluster, C, B, "read")


def a_follower_restarts_after_its_promise(cluster):
    elect(cluster, A, B)
    cluster.request(A, "write", 1)
    discover(cluster, C, B)
    cluster.restart(B)
    exchange(cluster, A, B, Propose, Ack)
    exchange(cluster, C, B, NewLeader, Ack)
    commit(cluster, C, B, "read")


def two_servers_propose_the_same_epoch(cluster):
    propose_epoch(cluster, A, B)
    propose_epoch(cluster, C, B)
    for leader in (A, C):
        exchange(cluster, leader, B, NewEpoch, AckEpoch, NewLeader, Ack)
    commit(cluster, A, B, "write", 1)
    commit(cluster, C, B, "write", 2)


def a_follower_loses_the_new_history(cluster):
    elect(cluster, A, B)
    cluster.request(A, "write", 1)
    discover(cluster, A, B)
    cluster.stall(B)
    exchange(cluster, A, B, NewLeader, Ack)
    cluster.restart(B)
    elect(cluster, C, B)
    commit(cluster, C, B, "write", 2)


def the_new_history_arrives_twice(cluster):
    discover(cluster, A, B)
    proposal = cluster.deliver(NewLeader, A, B)
    cluster.deliver(Ack)
    commit(cluster, A, B, "write", 1)
    cluster.arrive(proposal)
    elect(cluster, C, B)
    commit(cluster, C, B, "read")


def a_promise_arrives_in_a_later_discovery(cluster):
    propose_epoch(cluster, A, B)
    cluster.deliver(NewEpoch, A, B)
    late = cluster.take(AckEpoch)
    elect(cluster, C, B)
    commit(cluster, C, B, "write", 1)
    propose_epoch(cluster, A, B)
    cluster.arrive(late)
    exchange(cluster, A, B, NewLeader, Ack)
    commit(cluster, A, B, "read")


def a_commit_overtakes_the_new_history(cluster):
    elect(cluster, A, B)
    cluster.request(A, "write", 1)
    elect(cluster, C, B)
    commit(cluster, C, B, "write", 2)
    cluster.deliver(NewEpoch, C, A)
    cluster.deliver(Commit, C, A)


def the_old_leader_follows_and_restarts(cluster):
    elect(cluster, A, B)
    cluster.request(A, "write", 1)
    elect(cluster, C, B)
    commit(cluster, C, B, "write", 2)
    cluster.deliver(NewLeader, C, A)
    cluster.restart(A)
    cluster.deliver(Commit, C, A)


SCENARIOS = {
    mistakes.ChoosesByLastZxid: a_later_zxid_was_never_committed,
    mistakes.ForgetsAcceptedEpoch: a_follower_restarts_after_its_promise,
    mistakes.PromisesEpochTwice: two_servers_propose_the_same_epoch,
    mistakes.AcksNewLeaderBeforeSync: a_follower_loses_the_new_history,
    mistakes.SynchronisesAgain: the_new_history_arrives_twice,
    mistakes.CountsEarlierPromise: a_promise_arrives_in_a_later_discovery,
    mistakes.CommitsBeforeSynchronised: a_commit_overtakes_the_new_history,
    mistakes.TruncatesOnlyInMemory: the_old_leader_follows_and_restarts,
}


def violations(kind, scenario):
    cluster = ByHand(kind)
    scenario(cluster)
    return cluster.violations()


@pytest.mark.parametrize("mistake", mistakes.MISTAKES)
def test_only_the_mistake_fails_its_scenario(mistake):
    assert violations(mistake, SCENARIOS[mistake])
    assert not violations(Zab, SCENARIOS[mistake])
