"""The loops of the simulator, the plain one and the fast one, do the same steps."""

from math import inf

import pytest
from msgspec.structs import replace
from support.plans.random_plans import plan_of

from splitbrain.benchmarks import load
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.journal import Entry, Journal
from splitbrain.cluster.models.capacity import Cost, MachineModel
from splitbrain.cluster.models.cpu import CpuModel
from splitbrain.cluster.models.nic import NicModel
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.cluster.sim.simulation import Simulator
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.run.runner import controller_of, setup_of

MACHINE = MachineModel(
    cores=2,
    turn_ns=50_000,
    frame_ns=15_000,
    sync_ns=70_000,
    send=Cost(1000, 20),
    receive=Cost(1000, 20),
    handle=Cost(2000),
)


def with_capacity(setup: Setup) -> Setup:
    """The setup; of every four one with a CPU model too, one with CPU, NIC and disk, and one on a machine."""
    cpu = CpuModel(message_ns=100_000, byte_ns=500, request_ns=50_000, cores=1 + setup.seed % 3 // 2)
    nic = NicModel(bandwidth_bits_s=10_000_000)
    if setup.seed % 4 == 1:
        return replace(setup, cpu=cpu)
    if setup.seed % 4 == 2:
        return replace(setup, cpu=cpu, nic=nic, disk=replace(setup.disk, throughput_bytes_s=1_000_000))
    if setup.seed % 4 == 3:
        return replace(setup, machine=MACHINE)
    return setup


def run(kind: type[SimLoop], plan: Plan) -> tuple[SimLoop, list[Entry]]:
    director, journal = controller_of(plan), Journal(None, host="sim", origin_ns=0)
    loop = kind(with_capacity(setup_of(plan, name="test")), journal, director)
    Simulator(loop, director).run()
    journal.flush()
    return loop, journal.entries


@pytest.mark.costly
@pytest.mark.parametrize("first", range(0, 60, 10))
@pytest.mark.sampled(every=4)
def test_all_loops_give_one_digest_one_journal_and_one_count(first: int) -> None:
    for number in range(first, first + 10):
        plan = plan_of(number)
        (plain, told), (fast, fast_told) = run(SimLoop, plan), run(FastLoop, plan)
        assert fast_told == told, number
        assert fast.hexdigest() == plain.hexdigest(), number
        assert fast.traffic() == plain.traffic(), number


def test_a_digest_does_not_depend_on_how_often_a_loop_is_stopped_on_its_way() -> None:
    def in_steps(kind: type[SimLoop], step_ns: int) -> str:
        loop = kind(load.ring(5), Journal(None, host="sim", origin_ns=0), load.NoFaults())
        for node in range(5):
            loop.start(node)
        while loop.now_ns < 300_000_000:
            loop.run_until(loop.now_ns + step_ns, lambda _: None)
        return loop.hexdigest()

    digests = {
        in_steps(kind, step_ns) for kind in (SimLoop, FastLoop) for step_ns in (300_000_000, 100_000_000, 750_000)
    }
    assert len(digests) == 1


def test_a_run_does_not_depend_on_when_the_real_clock_flushes_its_journal(monkeypatch: pytest.MonkeyPatch) -> None:
    def told(plan: Plan, every_s: float) -> tuple[str, list[Entry]]:
        monkeypatch.setattr("splitbrain.cluster.sim.loop.WATCH_EVERY_S", every_s)
        loop, entries = run(FastLoop, plan)
        return loop.hexdigest(), entries

    for plan in map(plan_of, range(6)):
        assert told(plan, -1) == told(plan, inf)


def test_a_slow_run_flushes_its_journal_before_a_batch_is_full(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("splitbrain.cluster.sim.loop.WATCH_EVERY_S", -1)
    journal = Journal(None, host="sim", origin_ns=0)
    loop = FastLoop(load.ring(5), journal, load.NoFaults())
    loop.start(0)
    assert (len(journal.pending), len(journal.entries)) == (1, 0)
    loop.attend(lambda _: None)
    assert (len(journal.pending), len(journal.entries)) == (0, 1)
