"""Metrics of clocks against the stamps that servers made, and the simulator's time at that moment."""

import pytest
from support.stores.spied import MS, Spied

from splitbrain.actors.clocks.wall import WallClock
from splitbrain.actors.services.registers import Registers
from splitbrain.cluster.engine.drive import WALL_CLOCK_AT_START_NS

COVERS = ("stamp_error_max_ms", "writes_lost_to_older")
SLOW_DISK = {"at": "300ms", "slow_fsync": {"nodes": "a", "time": "40ms"}, "for": "200ms"}


def stores(chaos, **more):
    services = {"a": {"nodes": 3, "registers": {"stamps": "wall"}}, "b": {"nodes": 3, "registers": {"stamps": "wall"}}}
    register = {"rate": "150/s", "keys": 2, "mix": {"read": "60%", "write": "40%"}, "timeout": "300ms"}
    workloads = [{"name": name, "service": name, "register": register} for name in services]
    return {"services": services, "workload": workloads, "duration": "800ms", "chaos": chaos} | more


@pytest.mark.costly
@pytest.mark.parametrize(
    "clock",
    [
        [],
        [{"at": "0s", "clock_jump": {"nodes": "a1", "by": "90ms"}, "for": "150ms"}],  # in the warm-up
        [{"at": "250ms", "clock_jump": {"nodes": "a1", "by": "7ms", "direction": "back"}, "for": "300ms"}],
        [{"at": "100ms", "clock_drift": {"nodes": "a1", "ppm": -10000}, "for": "500ms"}],
    ],
    ids=["right", "early", "behind", "drifting"],
)
def test_the_error_of_a_stamp_does_not_include_the_wait_for_the_disk(clock):
    spied, errors_ns = Spied(), [0]

    def on_tick(_):
        if spied.now_ns >= spied.warm_up_ns:
            return lambda stamp: errors_ns.append(abs(stamp.time_ns - WALL_CLOCK_AT_START_NS - spied.now_ns))
        return None

    spied.before(WallClock, "tick", on_tick)
    metrics = spied.run(stores([*clock, SLOW_DISK], warm_up="200ms"))
    assert metrics["stamp_error_max_ms"] == pytest.approx(max(errors_ns) / MS, abs=0.001)
    assert metrics["stamp_error_max_ms[service=b]"] == 0


@pytest.mark.costly
@pytest.mark.parametrize("over", ["1200ms", "10s"], ids=["ends", "goes on"])
def test_the_error_of_a_stamp_under_a_smeared_leap_second(over):
    spied, errors_ns = Spied(), []

    def on_tick(_):
        return lambda stamp: errors_ns.append(abs(stamp.time_ns - WALL_CLOCK_AT_START_NS - spied.now_ns))

    spied.before(WallClock, "tick", on_tick)
    smear = {"at": "100ms", "leap_second": {"nodes": "a1", "by": "smear", "over": over}}
    metrics = spied.run(stores([smear, SLOW_DISK], duration="2s"))
    assert metrics["stamp_error_max_ms"] == pytest.approx(max(errors_ns) / MS, abs=0.1)


def test_only_writes_that_their_store_did_not_keep_are_lost():
    spied, dropped = Spied(), set()

    def on_offer(server, key, row):
        held = [one.rows.get(key, row) for one in spied.actors(spied.service_of(server)).values()]
        if row.value is not None and any(row.order() < one.order() for one in held):
            dropped.add(row.value)

    spied.before(Registers, "offer", on_offer)
    document = stores([{"at": "0s", "clock_jump": {"nodes": "a1", "by": "50ms"}}, SLOW_DISK], final={})
    for workload in document["workload"]:
        workload["register"] = {"clients": 3, "rate": "300/s", "keys": 1, "mix": {"read": "90%", "write": "10%"}}
    metrics = spied.run(document)
    assert len(dropped) / 2 <= metrics["writes_lost_to_older"] <= len(dropped), "some are concurrent, or never read"
    assert metrics["writes_lost_to_older"] == metrics["writes_lost_to_older[service=a]"] > 0
    assert metrics["writes_lost_to_older[service=b]"] == 0
