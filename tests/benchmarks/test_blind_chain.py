"""Each mistake in chain replication breaks a check in a scenario that the right code survives."""

import pytest

from splitbrain.benchmarks.blind import chain_mistakes as mistakes
from splitbrain.benchmarks.blind.chain import SILENCE_NS, Chain, Config, Forward, Heartbeat, Query
from tests.support.by_hand import ByHand

MASTER, A, B, C = range(4)


def reconfigure(cluster, alive, told=None):
    """The master hears only `alive` until it announces an epoch, which reaches `told` (by default the same)."""
    master = cluster.actors[MASTER]
    epoch = master.config.epoch
    for _ in range(10):
        for replica in alive:
            cluster.fire(replica, "tick")
            cluster.deliver(Heartbeat, replica)
        if master.config.epoch == epoch:
            cluster.fire(MASTER, "watch")
        if master.config.epoch > epoch:
            break
    for replica in alive if told is None else told:
        cluster.deliver(Config, to=replica)
    cluster.take(Config)
    cluster.take(Heartbeat)


def write(cluster, value, *chain):
    cluster.request(chain[0], "write", value)
    cluster.settle(*chain, kind=Forward)


def read(cluster, *chain):
    cluster.request(chain[0], "read")
    cluster.settle(*chain, kind=Query)


def remove_the_tail_and_write(cluster):
    reconfigure(cluster, (A, B), told=(A, B, C))
    write(cluster, 1, A, B)
    cluster.take()


def a_forward_of_the_first_epoch_reaches_the_new_tail(cluster):
    cluster.fire(B, "tick")
    late = cluster.take(Forward, B, C)
    remove_the_tail_and_write(cluster)
    reconfigure(cluster, (A, B, C))
    cluster.arrive(late)
    read(cluster, A, B, C)


def the_new_tail_restarts_before_it_has_caught_up(cluster):
    remove_the_tail_and_write(cluster)
    reconfigure(cluster, (A, B, C))
    cluster.restart(C)
    read(cluster, A, B, C)


def the_tail_misses_the_epoch_without_it(cluster):
    reconfigure(cluster, (A, B))
    write(cluster, 1, A, B)
    cluster.fire(C, "tick")
    cluster.deliver(Heartbeat, C)
    cluster.take(Config)
    cluster.fire(MASTER, "watch")
    cluster.deliver(Config)
    read(cluster, A, B, C)


def only_the_new_tail_is_heard(cluster):
    remove_the_tail_and_write(cluster)
    reconfigure(cluster, (A, B, C))
    reconfigure(cluster, (C,))
    write(cluster, 2, C)


def only_old_heartbeats_of_the_new_tail_are_heard(cluster):
    cluster.fire(C, "tick")
    late = cluster.take(Heartbeat, C)
    remove_the_tail_and_write(cluster)
    reconfigure(cluster, (A, B, C))
    cluster.wait(SILENCE_NS)
    cluster.arrive(late)
    cluster.fire(MASTER, "watch")
    cluster.deliver(Config, to=C)
    write(cluster, 2, C)


def the_master_loses_an_epoch(cluster):
    cluster.stall(MASTER)
    reconfigure(cluster, (A,))
    cluster.restart(MASTER)
    reconfigure(cluster, (B, C))
    write(cluster, 1, A)
    write(cluster, 2, B, C)


def the_head_loses_an_update(cluster):
    cluster.stall(A)
    write(cluster, 1, A, B, C)
    cluster.restart(A)
    reconfigure(cluster, (A,))
    read(cluster, A)


def the_old_head_returns_and_restarts(cluster):
    write(cluster, 1, A)
    cluster.take()
    reconfigure(cluster, (B, C))
    write(cluster, 2, B, C)
    reconfigure(cluster, (A, B, C))
    cluster.restart(A)


SCENARIOS = {
    mistakes.ChecksNeighbourNotEpoch: a_forward_of_the_first_epoch_reaches_the_new_tail,
    mistakes.TrustsOldHeartbeat: only_old_heartbeats_of_the_new_tail_are_heard,
    mistakes.MissesItsRemoval: the_tail_misses_the_epoch_without_it,
    mistakes.AnnouncesBeforeSync: the_master_loses_an_epoch,
    mistakes.ForwardsBeforeSync: the_head_loses_an_update,
    mistakes.ForgetsCatchingUp: the_new_tail_restarts_before_it_has_caught_up,
    mistakes.DropsOnlyInMemory: the_old_head_returns_and_restarts,
    mistakes.RemovesLastCompleteReplica: only_the_new_tail_is_heard,
}


def violations(kind, scenario):
    cluster = ByHand(kind, servers=4)
    scenario(cluster)
    return cluster.violations()


@pytest.mark.parametrize("mistake", mistakes.MISTAKES)
def test_only_the_mistake_fails_its_scenario(mistake):
    assert violations(mistake, SCENARIOS[mistake])
    assert not violations(Chain, SCENARIOS[mistake])
