"""A store in three regions, on every fabric: one is cut off, one crashes, and each change counts once."""

import msgspec
from support.fabrics.runs import RunOn
from support.fabrics.shop import services_setup

from splitbrain.actors.services.regions.typed_replica import TypedReplica, TypedReplicaSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.settling import SettlingClient
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults.clock_jump import ClockJump
from splitbrain.chaos.faults.crash import Crash
from splitbrain.chaos.faults.partition import Partition
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.final_state.counts_kept import counts_kept
from splitbrain.experiments.measure.checkers.internal.caught_up import caught_up
from splitbrain.experiments.measure.checkers.internal.replicas import final_state
from splitbrain.experiments.measure.recording import record
from splitbrain.experiments.measure.workloads.changes import Changes

REGIONS = ("us-east-1", "eu-west-1", "us-west-2")


def test_regions_come_to_the_same_sum(run_on: RunOn) -> None:
    settings = TypedReplicaSettings(type="counter", ask_every_ns=300 * MS)
    load = Changes(type="counter", clients=6, rate=60, settle_ns=2 * SECOND, keys=2)
    setup = services_setup([("store", 3, TypedReplica, settings)], load, duration_ns=6 * SECOND)
    clients = msgspec.structs.replace(setup.actors[-1], kind=SettlingClient)
    topology = Topology.of({"store": REGIONS}, [("us-east-1", "store")])
    setup = msgspec.structs.replace(setup, topology=topology, actors=(*setup.actors[:-1], clients))
    steps = (
        Step("clock_jump", ClockJump(nodes=("store2",), by_ns=SECOND), 0, None, 3 * SECOND),
        Step("partition", Partition(isolate=("store3",)), 1 * SECOND, None, SECOND),
        Step("crash", Crash(nodes=("store1",)), 1500 * MS, None, 500 * MS),
    )
    ended = run_on(setup, Controller(steps, seed=1, duration_ns=setup.duration_ns))
    run = record(topology, 6 * SECOND, 0, ended.entries)
    sums = counts_kept(run.history)
    assert sums.valid is True, sums.reason
    assert caught_up(run.events, topology).valid is True
    final = final_state(run.events).holds
    assert len(final) == 2
    assert all(len({held.fingerprint for held in held_by.values()}) == 1 for held_by in final.values())
    assert all(len(held_by) == len(REGIONS) for held_by in final.values())
