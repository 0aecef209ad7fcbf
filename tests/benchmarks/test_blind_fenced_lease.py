"""Each mistake in the fenced lease breaks linearizability in a scenario that the right code survives."""

import pytest

from splitbrain.benchmarks.blind import fenced_lease_mistakes as mistakes
from splitbrain.benchmarks.blind.fenced_lease import (
    LEASE_NS,
    Acquire,
    Contents,
    Fence,
    FencedLease,
    Granted,
    Release,
    Write,
    Written,
)
from tests.support.by_hand import ByHand

LOCK, STORE, A, B = range(4)


def ask_for_lease(cluster, worker):
    """The lock service gets a request that the worker sends now or later."""
    now_ns = cluster.now_ns
    while not cluster.pending(Acquire, worker, where=lambda acquire: acquire.sent_ns >= now_ns):
        cluster.fire(worker, "renew")
    cluster.deliver(Acquire, worker, where=lambda acquire: acquire.sent_ns >= now_ns)


def load_cache(cluster, worker):
    cluster.deliver(Fence, worker)
    return cluster.deliver(Contents, to=worker)


def acquire(cluster, worker):
    ask_for_lease(cluster, worker)
    cluster.deliver(Granted, to=worker)
    return load_cache(cluster, worker)


def finish_writes(cluster, worker):
    cluster.deliver(Write, worker)
    cluster.deliver(Written, to=worker)


def write(cluster, worker, value):
    cluster.request(worker, "write", value)
    finish_writes(cluster, worker)


def renew_until_release(cluster, worker):
    """Returns the last grant, which is still on its way when the worker releases the lease."""
    while not cluster.actors[worker].released:
        cluster.deliver(Granted, to=worker)
        deadlines_ns = cluster.actors[worker].node.deadlines_ns
        cluster.fire(worker, "renew")
        cluster.deliver(Acquire, worker)
        if deadlines_ns["release"] <= deadlines_ns["renew"]:
            cluster.fire(worker, "release")
    return cluster.take(Granted, to=worker)


def the_other_worker_writes(cluster):
    acquire(cluster, B)
    write(cluster, B, 1)


def a_renewal_arrives_after_the_lease_has_moved(cluster):
    acquire(cluster, A)
    ask_for_lease(cluster, A)
    cluster.wait(LEASE_NS)
    the_other_worker_writes(cluster)
    cluster.deliver(Granted, to=A)
    cluster.request(A, "read")


def the_lock_service_restarts(cluster):
    acquire(cluster, A)
    cluster.restart(LOCK)
    the_other_worker_writes(cluster)
    cluster.request(A, "read")


def a_late_write_reaches_the_restarted_store(cluster):
    acquire(cluster, A)
    cluster.request(A, "write", 1)
    cluster.wait(LEASE_NS)
    acquire(cluster, B)
    cluster.restart(STORE)
    finish_writes(cluster, A)
    cluster.request(B, "read")


def a_copy_of_a_release_arrives_in_the_next_turn(cluster):
    acquire(cluster, A)
    renew_until_release(cluster, A)
    release = cluster.deliver(Release)
    acquire(cluster, A)
    cluster.arrive(release)
    the_other_worker_writes(cluster)
    cluster.request(A, "read")


def a_renewal_arrives_after_the_release(cluster):
    acquire(cluster, A)
    late = renew_until_release(cluster, A)
    cluster.deliver(Release)
    the_other_worker_writes(cluster)
    cluster.arrive(late)
    cluster.request(A, "read")


def the_lock_service_loses_a_token(cluster):
    cluster.stall(LOCK)
    acquire(cluster, A)
    cluster.restart(LOCK)
    the_other_worker_writes(cluster)
    cluster.request(A, "read")


def the_contents_arrive_twice(cluster):
    contents = acquire(cluster, A)
    write(cluster, A, 1)
    cluster.arrive(contents)
    cluster.request(A, "read")


def the_contents_of_the_last_turn_arrive_in_the_next(cluster):
    contents = acquire(cluster, A)
    write(cluster, A, 1)
    renew_until_release(cluster, A)
    cluster.deliver(Release)
    ask_for_lease(cluster, A)
    cluster.deliver(Granted, to=A)
    cluster.arrive(contents)
    cluster.request(A, "read")


SCENARIOS = {
    mistakes.CountsFromArrival: a_renewal_arrives_after_the_lease_has_moved,
    mistakes.ForgetsLeaseAtRestart: the_lock_service_restarts,
    mistakes.SavesFenceOnlyWithWrites: a_late_write_reaches_the_restarted_store,
    mistakes.ReleasesByName: a_copy_of_a_release_arrives_in_the_next_turn,
    mistakes.RenewsAfterRelease: a_renewal_arrives_after_the_release,
    mistakes.GrantsBeforeSync: the_lock_service_loses_a_token,
    mistakes.ReloadsCache: the_contents_arrive_twice,
    mistakes.LoadsEarlierContents: the_contents_of_the_last_turn_arrive_in_the_next,
}


def violations(kind, scenario):
    cluster = ByHand(kind, servers=4)
    scenario(cluster)
    return cluster.violations()


@pytest.mark.parametrize("mistake", mistakes.MISTAKES)
def test_only_the_mistake_fails_its_scenario(mistake):
    assert violations(mistake, SCENARIOS[mistake])
    assert not violations(FencedLease, SCENARIOS[mistake])
