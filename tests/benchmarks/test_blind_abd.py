"""Each mistake in ABD is real: a scenario shows it, and the right code survives that scenario."""

import pytest
from support.by_hand import ByHand

from splitbrain.benchmarks.blind import abd_mistakes as mistakes
from splitbrain.benchmarks.blind.abd import Abd, Answer, Query, Store


def begin_write(cluster, server, value):
    """Request a write from a new process whose home is this server."""
    return cluster.request(server, "write", value, process=5 * value + server)


def query(cluster, *servers):
    for server in servers:
        cluster.deliver(Query, to=server)
        cluster.deliver(Answer, sender=server)


def write(cluster, value, quorum):
    """Lose all pending messages, and write on these servers. The first coordinates."""
    cluster.take()
    begin_write(cluster, quorum[0], value)
    cluster.settle(*quorum)


def read(cluster, quorum):
    """Lose all pending messages, and read from these servers. The first coordinates."""
    cluster.take()
    command = cluster.request(quorum[0], "read")
    cluster.settle(*quorum)
    return cluster.reply_to(command).value


def answer_comes_twice(cluster):
    begin_write(cluster, 0, 1)
    query(cluster, 1, 2)
    cluster.deliver(Store, to=1)
    cluster.arrive(cluster.deliver(Answer))
    read(cluster, (2, 3, 4))


def one_server_writes_twice_at_once(cluster):
    begin_write(cluster, 0, 1)
    begin_write(cluster, 0, 2)
    query(cluster, 1, 2)
    for server, value in {1: 1, 2: 1, 3: 2, 4: 2}.items():
        cluster.deliver(Store, to=server, where=lambda store, value=value: store.copy.value == value)
    cluster.deliver(Answer)
    read(cluster, (0, 1, 2))
    read(cluster, (3, 4, 0))


def answers_outlive_a_restart(cluster):
    cluster.request(0, "read")
    cluster.deliver(Query)
    late = cluster.take(Answer)
    cluster.restart(0)
    write(cluster, 1, (2, 3, 4))
    cluster.request(0, "read")
    cluster.arrive(late)


def writer_restarts_before_its_own_copy_is_synced(cluster):
    begin_write(cluster, 0, 1)
    cluster.stall(0)
    query(cluster, 1, 2)
    cluster.sync(0, stays_stalled=True)
    cluster.deliver(Store, to=1)
    cluster.restart(0)
    write(cluster, 2, (0, 3, 4))
    read(cluster, (1, 3, 4))
    read(cluster, (0, 3, 4))


def store_with_a_slow_disk(cluster):
    """A write reaches servers 0, 1 and 2, and the last has not synced it. Returns the `Store` to that one."""
    begin_write(cluster, 0, 1)
    query(cluster, 1, 2)
    cluster.deliver(Store, to=1)
    cluster.stall(2)
    return cluster.deliver(Store, to=2)


def store_comes_twice_before_a_crash(cluster):
    cluster.arrive(store_with_a_slow_disk(cluster))
    cluster.deliver(Answer)
    cluster.restart(2)
    read(cluster, (2, 3, 4))


def read_sees_an_unsynced_copy(cluster):
    store_with_a_slow_disk(cluster)
    cluster.request(0, "read")
    query(cluster, 1, 2)
    cluster.restart(2)
    read(cluster, (2, 3, 4))


def request_comes_again_after_the_next(cluster):
    first = cluster.request(0, "write", 1, process=0)
    cluster.settle()
    cluster.request(0, "write", 2, process=0)
    cluster.settle()
    cluster.ask(0, first)
    cluster.settle()
    read(cluster, (0, 1, 2))


def store_is_overtaken_before_a_restart(cluster):
    begin_write(cluster, 0, 1)
    cluster.settle(0, 1, 3)
    late = cluster.take(Store, to=2)
    write(cluster, 2, (0, 1, 2))
    cluster.arrive(late)
    cluster.restart(2)
    read(cluster, (2, 3, 4))


SCENARIOS = {
    mistakes.CountsAnswers: answer_comes_twice,
    mistakes.TagFromQueryAlone: one_server_writes_twice_at_once,
    mistakes.PhaseIdsStartAgain: answers_outlive_a_restart,
    mistakes.CounterFromCopies: writer_restarts_before_its_own_copy_is_synced,
    mistakes.AcksKnownTagAtOnce: store_comes_twice_before_a_crash,
    mistakes.AnswersQueryAtOnce: read_sees_an_unsynced_copy,
    mistakes.KnowsOnlyLastWrite: request_comes_again_after_the_next,
    mistakes.LogsOlderCopies: store_is_overtaken_before_a_restart,
}


@pytest.mark.parametrize("mistake", mistakes.MISTAKES)
def test_a_scenario_breaks_the_mistake_and_not_the_right_code(mistake):
    wrong, right = ByHand(mistake, servers=5), ByHand(Abd, servers=5)
    SCENARIOS[mistake](wrong)
    SCENARIOS[mistake](right)
    assert wrong.violations()
    assert right.violations() == []


@pytest.mark.parametrize("kind", [Abd, *mistakes.MISTAKES])
def test_a_write_is_read_from_another_majority(kind):
    cluster = ByHand(kind, servers=5)
    write(cluster, 1, (0, 1, 2))
    cluster.restart(2)
    assert read(cluster, (4, 3, 2)) == 1
