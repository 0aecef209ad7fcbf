"""Each mistake in two-phase commit is real: a scenario shows it, and the right code survives that scenario."""

import pytest
from support.by_hand import ByHand

from splitbrain.actors.settings import MS
from splitbrain.benchmarks.blind import two_phase_commit_mistakes as mistakes
from splitbrain.benchmarks.blind.two_phase_commit import Ack, Inquire, Outcome, Prepare, TwoPhaseCommit, Vote


def prepare(cluster, value):
    """Server 0 coordinates a write, and all vote for it. The votes of the others are still in the network."""
    cluster.request(0, "write", value)
    cluster.deliver(Prepare)


def commit(cluster, value):
    """Server 0 commits a write. The outcomes for the others are still in the network."""
    prepare(cluster, value)
    cluster.deliver(Vote)


def tick_after(cluster, server, time_ms):
    cluster.wait(time_ms * MS)
    cluster.fire(server, "tick")


def inquire(cluster, server):
    tick_after(cluster, server, 101)
    cluster.deliver(Inquire, sender=server)
    cluster.deliver(Outcome, to=server)


def outcome_is_a_second_late(cluster):
    commit(cluster, 1)
    tick_after(cluster, 2, 1001)


def inquiry_overtakes_a_vote(cluster):
    prepare(cluster, 1)
    inquire(cluster, 1)
    cluster.settle()


def ack_comes_twice(cluster):
    commit(cluster, 1)
    cluster.take(Outcome, to=2)
    cluster.deliver(Outcome)
    cluster.arrive(cluster.deliver(Ack))
    inquire(cluster, 2)


def commit_comes_again_during_the_next_write(cluster):
    commit(cluster, 1)
    outcomes = cluster.deliver(Outcome)
    cluster.request(0, "write", 2)
    cluster.deliver(Prepare, to=1)
    cluster.arrive(outcomes)


def coordinator_restarts_while_voting(cluster):
    cluster.request(0, "write", 1)
    cluster.take(Prepare)
    cluster.restart(0)
    commit(cluster, 2)
    cluster.settle()


def vote_comes_during_a_retry(cluster):
    command = cluster.request(0, "write", 1)
    cluster.deliver(Prepare, to=1)
    late = cluster.take(Vote)
    tick_after(cluster, 0, 201)
    cluster.deliver(Outcome, to=1)
    cluster.take()
    cluster.ask(0, command)
    cluster.arrive(late)
    cluster.settle(0, 2)


def commit_comes_twice_before_a_crash(cluster):
    commit(cluster, 1)
    cluster.stall(1)
    cluster.arrive(cluster.deliver(Outcome))
    cluster.deliver(Ack)
    cluster.restart(1)
    inquire(cluster, 1)


def inquiry_comes_before_the_commit_is_synced(cluster):
    prepare(cluster, 1)
    cluster.stall(0)
    cluster.deliver(Vote)
    inquire(cluster, 1)
    cluster.restart(0)
    inquire(cluster, 2)


SCENARIOS = {
    mistakes.GivesUpInDoubt: outcome_is_a_second_late,
    mistakes.PresumesAbortWhileVoting: inquiry_overtakes_a_vote,
    mistakes.CountsAcks: ack_comes_twice,
    mistakes.CommitsWhoeverHoldsTheLock: commit_comes_again_during_the_next_write,
    mistakes.IdsStartAgain: coordinator_restarts_while_voting,
    mistakes.RetryKeepsItsId: vote_comes_during_a_retry,
    mistakes.AcksRepeatedCommitAtOnce: commit_comes_twice_before_a_crash,
    mistakes.AnswersInquiryAtOnce: inquiry_comes_before_the_commit_is_synced,
}


@pytest.mark.parametrize("mistake", mistakes.MISTAKES)
def test_a_scenario_breaks_the_mistake_and_not_the_right_code(mistake):
    wrong, right = ByHand(mistake, servers=3), ByHand(TwoPhaseCommit, servers=3)
    SCENARIOS[mistake](wrong)
    SCENARIOS[mistake](right)
    assert wrong.violations()
    assert right.violations() == []


@pytest.mark.parametrize("kind", [TwoPhaseCommit, *mistakes.MISTAKES])
def test_a_read_of_a_locked_key_waits_for_the_outcome(kind):
    cluster = ByHand(kind)
    commit(cluster, 1)
    read = cluster.request(2, "read")
    assert cluster.reply_to(read) is None
    cluster.settle()
    assert cluster.reply_to(read).value == 1
