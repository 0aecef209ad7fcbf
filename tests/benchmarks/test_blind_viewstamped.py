"""Each mistake in Viewstamped Replication is real: a scenario shows it, and the right code survives that scenario."""

import pytest
from support.by_hand import ByHand

from splitbrain.benchmarks.blind import viewstamped_mistakes as mistakes
from splitbrain.benchmarks.blind.viewstamped import (
    Commit,
    DoViewChange,
    GetState,
    NewState,
    Prepare,
    StartView,
    StartViewChange,
    Viewstamped,
)


def change_view(cluster, view, backup):
    """The view's primary and one backup change to it. Only the `StartView` to that backup is left in the network."""
    primary = view % 3
    suspicious = backup if cluster.actors[primary].is_leading else primary
    while cluster.actors[suspicious].view < view:
        cluster.take()
        cluster.fire(suspicious, "tick")
    cluster.settle(primary, backup, kind=(StartViewChange, DoViewChange))
    cluster.take(to=3 - primary - backup)


def run(cluster, primary, backup, function, value=None):
    command = cluster.request(primary, function, value)
    cluster.settle(primary, backup)
    return command


def answer_for_gap(cluster, backup):
    """Server 0 takes a write whose `Prepare` is lost, and a backup asks for it. Returns the answer, undelivered."""
    cluster.request(0, "write", 1)
    cluster.take(Prepare)
    cluster.fire(0, "tick")
    cluster.deliver(Commit, to=backup)
    cluster.deliver(GetState)
    return cluster.take(NewState)


def old_primary_has_a_longer_log(cluster):
    cluster.request(0, "write", 1)
    cluster.request(0, "write", 2)
    change_view(cluster, 1, backup=2)
    run(cluster, 1, 2, "write", 3)
    change_view(cluster, 2, backup=0)
    run(cluster, 2, 0, "read")


def request_comes_again_after_a_view_change(cluster):
    first = run(cluster, 0, 1, "write", 1)
    change_view(cluster, 1, backup=2)
    run(cluster, 1, 2, "write", 2)
    cluster.ask(1, first)
    run(cluster, 1, 2, "read")


def start_view_comes_again(cluster):
    change_view(cluster, 1, backup=2)
    start = cluster.deliver(StartView)
    run(cluster, 1, 2, "write", 1)
    cluster.arrive(start)
    change_view(cluster, 2, backup=0)
    run(cluster, 2, 0, "read")


def view_changes_during_state_transfer(cluster):
    run(cluster, 0, 2, "write", 1)
    change_view(cluster, 1, backup=2)
    cluster.take(StartView)
    cluster.fire(1, "tick")
    cluster.deliver(Commit, sender=1, to=2)
    change_view(cluster, 2, backup=0)
    run(cluster, 2, 0, "read")


def new_state_comes_after_a_view_change(cluster):
    state = answer_for_gap(cluster, backup=2)
    change_view(cluster, 1, backup=2)
    cluster.deliver(StartView)
    cluster.arrive(state)
    run(cluster, 1, 2, "write", 2)
    run(cluster, 1, 2, "read")


def primary_restarts_before_its_sync(cluster):
    cluster.stall(0)
    cluster.request(0, "write", 1)
    cluster.deliver(Prepare, to=1)
    cluster.restart(0)
    run(cluster, 0, 1, "write", 2)
    run(cluster, 0, 1, "read")


def backup_restarts_after_its_vote(cluster):
    change_view(cluster, 1, backup=2)
    cluster.take(StartView)
    cluster.restart(2)
    run(cluster, 0, 2, "write", 1)
    run(cluster, 1, 2, "read")


def new_state_comes_again(cluster):
    state = cluster.arrive(answer_for_gap(cluster, backup=1))
    run(cluster, 0, 1, "write", 2)
    cluster.arrive(state)
    change_view(cluster, 1, backup=2)
    run(cluster, 1, 2, "read")


SCENARIOS = {
    mistakes.LongestLogWins: old_primary_has_a_longer_log,
    mistakes.ClientTableOfExecuted: request_comes_again_after_a_view_change,
    mistakes.StartsViewAgain: start_view_comes_again,
    mistakes.TruncatesBeforeTransfer: view_changes_during_state_transfer,
    mistakes.TakesStateOfOldView: new_state_comes_after_a_view_change,
    mistakes.PreparesBeforeSync: primary_restarts_before_its_sync,
    mistakes.SavesViewWhenNormal: backup_restarts_after_its_vote,
    mistakes.NewStateReplacesSuffix: new_state_comes_again,
}


@pytest.mark.parametrize("mistake", mistakes.MISTAKES)
def test_a_scenario_breaks_the_mistake_and_not_the_right_code(mistake):
    wrong, right = ByHand(mistake, servers=3), ByHand(Viewstamped, servers=3)
    SCENARIOS[mistake](wrong)
    SCENARIOS[mistake](right)
    assert wrong.violations()
    assert right.violations() == []


@pytest.mark.parametrize("kind", [Viewstamped, *mistakes.MISTAKES])
def test_a_write_is_read_after_a_plain_view_change(kind):
    cluster = ByHand(kind)
    run(cluster, 0, 1, "write", 1)
    change_view(cluster, 1, backup=2)
    assert cluster.reply_to(run(cluster, 1, 2, "read")).value == 1
