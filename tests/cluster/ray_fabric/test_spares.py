"""Processes that start before they are needed."""

from collections.abc import Iterator
from itertools import count

import pytest
from support.fabrics.stage import Stage, crash, step
from support.waiting import until

from splitbrain.actors.settings import SECOND
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults.crash import Crash
from splitbrain.chaos.faults.kill import Kill
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.faults.power_loss import PowerLoss
from splitbrain.chaos.faults.region_outage import RegionOutage
from splitbrain.chaos.faults.restart_loop import RestartLoop
from splitbrain.chaos.faults.rolling_restart import RollingRestart
from splitbrain.chaos.faults.wipe import Wipe
from splitbrain.cluster.ray_fabric.coordination.spares import MOST_READY, Demand, Spares, demand_of
from splitbrain.cluster.ray_fabric.memory import PROCESS_MB, spares_that_fit
from splitbrain.cluster.topology import Topology

FIVE = Topology(("us", "us", "eu", "eu", "eu"), 5)
EACH_ALONE = [(node,) for node in range(5)]


def counted() -> Spares:
    """Spares whose processes are numbers, counted over all Ray nodes."""
    numbers: Iterator[int] = count()
    return Spares(lambda ray_node: (ray_node, next(numbers)))


def test_the_first_one_that_started_there_is_taken() -> None:
    spares = counted()
    for ray_node in ("a", "b", "a"):
        spares.add(ray_node)
    assert [spares.take("a"), spares.take("a"), spares.take("b")] == [("a", 0), ("a", 2), ("b", 1)]


def test_where_none_is_left_one_starts() -> None:
    spares = counted()
    spares.add("a")
    assert spares.take("b") == ("b", 1)
    assert (spares.take_all(), spares.take_all()) == ([("a", 0)], [])


def demand(*steps, hosts=EACH_ALONE):
    return demand_of(Controller(steps, seed=1, duration_ns=60 * SECOND).crashes(FIVE), hosts)


@pytest.mark.parametrize(
    "steps",
    [
        [step(Partition(isolate=("n1",)), at=1, for_=1)],
        [step(crash("random"), every=10, for_=1)],
        [step(PowerLoss(nodes=("all",)), at=1, for_=1, max_affected=5)],
        [step(Wipe(nodes=("n1", "n2")), at=1, for_=1, repeat=3)],
        [step(RollingRestart(nodes=("all",), stop="crash"), at=1)],
        [step(RestartLoop(nodes=("n1",)), at=1, for_=3)],
        [Step(every_ns=20 * SECOND, sequence=(step(crash("n1"), for_=1), step(crash("minority"), for_=1)))],
        [step(crash("n1"), every=20, for_=1, label="first"), step(crash("n2"), for_=1, after="first")],
    ],
)
def test_the_forecast_is_what_the_controller_then_stops(steps):
    stopped = [node for _, lever, nodes in Stage(*steps).until(60).pulled() if lever == "stop" for node in nodes]
    assert demand(*steps).total == len(stopped)


@pytest.mark.parametrize(
    ("fault", "hosts", "total"),
    [
        (Kill(nodes=("all",)), EACH_ALONE, 0),
        (crash("leader"), [(2,), (3,)], 1),
        (crash("n1"), [(2,), (3,)], 0),
        (crash("random"), [(0, 1), (2, 3, 4)], 0),
        (crash("all"), [(0, 1), (2, 3, 4)], 2),
        (Crash(host_of=("n1",)), [(0, 1), (2, 3, 4)], 1),
        (RegionOutage(region=("leader",)), EACH_ALONE, 3),
        (RegionOutage(region=("n1",)), EACH_ALONE, 2),
    ],
)
def test_a_machine_has_spares_only_for_its_hosts_that_may_be_killed(fault, hosts, total):
    assert demand(step(fault, at=1, for_=1), hosts=hosts) == Demand(total, total)


def test_a_long_schedule_does_not_start_all_spares_at_first():
    cycle = [step(crash("n1"), for_=1, label="a", after="b"), step(crash("n2"), for_=1, label="b", after="a")]
    assert demand(*cycle).ready == demand(step(crash("n1"), every=1, for_=0.1)).ready == MOST_READY
    assert Demand(total=100, at_once=50).ready == 50


@pytest.mark.parametrize(("ready", "total"), [(3, 3), (2, 5), (0, 2)])
def test_a_run_starts_as_many_processes_as_it_kills(ready, total):
    started = []
    spares = Spares(started.append)
    spares.expect({"a": total})
    for _ in range(ready):
        spares.add("a")
    for killed in range(1, total + 1):
        spares.reserve("a")
        until(lambda killed=killed: len(started) == min(total, ready + killed))
        spares.take("a")
    assert (len(started), spares.take_all()) == (total, [])


def test_spares_leave_half_of_the_free_memory():
    assert spares_that_fit(500, free_mb=4000) == 4
    assert spares_that_fit(0, free_mb=4 * PROCESS_MB) == 2
