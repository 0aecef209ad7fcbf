"""A machine whose cores hosts share, held against the formulas of queueing theory and what must add up."""

from math import exp, factorial
from typing import ClassVar

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.fabrics.queueing import BODY, Arrivals, ArrivalSettings, Done, Job, Server, within
from support.fabrics.scenario import simulate_plainly, small_setup

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import MS, Settings
from splitbrain.benchmarks.volleys import Ball, Player, PlayerSettings
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.models.capacity import Cost, MachineModel
from splitbrain.cluster.models.codec import size_bytes
from splitbrain.cluster.models.latency import load_profile

pytestmark = pytest.mark.costly

SERVICE_NS = BODY * 1000


class Workshop(Arrivals):
    """Gives itself jobs: no host has to send them."""

    def on_job(self, _: NodeId, job: Job) -> None:
        self.node.emit(Done(job.sent_ns, job.customer))

    handlers: ClassVar = {Job: on_job}
    events: ClassVar = (Done,)


def sojourns_ns(machine: MachineModel, actors: list[ActorSpec], duration_ns: int) -> list[float]:
    """How long jobs take on this machine."""
    entries = simulate_plainly(replace(small_setup(actors, rtt_ns=0, duration_ns=duration_ns), machine=machine)).entries
    return [entry.time_ns - entry.item.sent_ns for entry in entries if isinstance(entry.item, Done)]


def erlang_c(cores: int, offered: float) -> float:
    """The chance that a job has to wait in an M/M/c queue that is offered so much work."""
    waiting = offered**cores / factorial(cores) * cores / (cores - offered)
    return waiting / (sum(offered**busy / factorial(busy) for busy in range(cores)) + waiting)


@pytest.mark.parametrize(("cores", "load"), [(1, 0.6), (2, 0.7), (4, 0.8)])
@pytest.mark.sampled(every=2)
def test_hosts_that_share_cores_wait_as_in_an_mmc_queue(cores: int, load: float) -> None:
    """W = S + C(c, a) S / (c - a), with Erlang's formula C, where no host has two jobs at a time."""
    offered = cores * load
    machine = MachineModel(cores=cores, handle=Cost(0, 1000))
    every_ns, hosts = round(SERVICE_NS / offered), 400
    arrivals = ActorSpec(Arrivals, ArrivalSettings(every_ns=every_ns, size=BODY, random_size=True, servers=hosts))
    found = sojourns_ns(machine, [ActorSpec(Server, Settings())] * hosts + [arrivals], 8_000 * every_ns)
    expected_ns = SERVICE_NS * (1 + erlang_c(cores, offered) / (cores - offered))
    assert within(found, expected_ns, narrow=0.3)


@pytest.mark.parametrize("load", [0.5, 1, 3])
def test_a_host_whose_turns_cost_alike_whatever_they_bring_is_never_overloaded(load: float) -> None:
    """A job that finds it idle takes a turn, another one half a turn more: it waits for the end of the one under way.

    Behind each turn follows another with probability 1 - e^-load, so that a busy spell lasts e^load turns on average.
    """
    turn_ns = 10 * MS
    every_ns = round(turn_ns / load)
    workshop = ActorSpec(Workshop, ArrivalSettings(every_ns=every_ns, size=0, random_size=False))
    found = sojourns_ns(MachineModel(cores=1, turn_ns=turn_ns), [workshop], 10_000 * every_ns)
    spell_ns = turn_ns * exp(load)
    assert within(found, turn_ns * (1 + 0.5 * spell_ns / (spell_ns + every_ns)), narrow=0.1)


COST = st.integers(min_value=1, max_value=50_000)


@settings(max_examples=30)
@given(
    cores=st.integers(min_value=1, max_value=4),
    pairs=st.integers(min_value=1, max_value=4),
    balls=st.integers(min_value=1, max_value=5),
    costs=st.tuples(*[COST] * 7),
)
def test_a_machine_does_as_much_as_its_cores_can_and_no_more(
    cores: int, pairs: int, balls: int, costs: tuple[int, ...]
) -> None:
    """Of each pair of hosts one is at work at any time. Each volley costs a turn, two frames and what its balls do."""
    turn, frame, send, send_byte, receive, receive_byte, handle = costs
    machine = MachineModel(
        cores=cores,
        turn_ns=turn,
        frame_ns=frame,
        send=Cost(send, send_byte),
        receive=Cost(receive, receive_byte),
        handle=Cost(handle),
    )
    players = [ActorSpec(Player, PlayerSettings(balls=balls, serves=serves)) for serves in (True, False)]
    size = size_bytes(Ball(True, ()))
    volley_ns = turn + 2 * frame + balls * (send + receive + handle + size * (send_byte + receive_byte))
    setup = small_setup(players * pairs, rtt_ns=0, fsync_ns=0, duration_ns=1000 * MS + 100 * volley_ns)
    smooth = replace(load_profile("aws-2025"), spike_share=0.0)
    run = simulate_plainly(replace(setup, latency=smooth, machine=machine))
    volleys = run.loop.delivered / balls
    assert volleys == pytest.approx(100 * min(cores, pairs), abs=2 * pairs + 2)
