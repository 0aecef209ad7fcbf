"""Compiled handlers of clients do what the readable ones do, and know which methods they do without."""

from collections import Counter
from typing import Any

import pytest
from support.fabrics.compiled_parts import needs_compiled

from splitbrain.actors.caller import Caller
from splitbrain.actors.client import Client, ClientSettings, Redirect, Request
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import MS
from splitbrain.actors.workload import Phase, Retry, Workload
from splitbrain.benchmarks import load
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.fast_loop import FastLoop, QuickSteps
from splitbrain.experiments.measure.workloads.register import Register

pytestmark = needs_compiled

END_NS = 130 * MS
PROCESSES = 4
WORKLOADS: tuple[Workload, ...] = (
    Register(clients=PROCESSES, rate=200.0, timeout_ns=20 * MS),
    Register(clients=PROCESSES, keys=2, timeout_ns=300 * MS, mix={"read": 0.5, "cas": 0.5}),
    Register(clients=PROCESSES, phases=(Phase(50 * MS, 500.0), Phase(20 * MS, 3000.0)), read_at="near"),
    Register(clients=PROCESSES, rate=300.0, retry=Retry(attempts=3, after_ns=MS, jitter=0.5)),
)
METHODS = sorted(
    name
    for base in (Client, Caller)
    for name, what in vars(base).items()
    if callable(what) and not name.startswith("__") and not isinstance(what, type)
)


def ran(kind: type[Client], steps: Any, system: type[Raft] = Raft) -> str:
    """The digest of a short run in which clients of this kind ask a Raft that has no leader at first."""
    servers = [ActorSpec(system, RaftSettings(election_timeout_ns=(20 * MS, 40 * MS), heartbeat_ns=5 * MS))] * 3
    pools = [
        ActorSpec(
            kind,
            ClientSettings(
                name=str(place),
                workload=workload,
                processes=tuple(range(place * PROCESSES, (place + 1) * PROCESSES)),
                first_fresh=len(WORKLOADS) * PROCESSES,
                pool=place,
                pools=len(WORKLOADS),
                stop_after_ns=100 * MS,
                prefix=f"{place}." if place % 2 else "",
                any_server=place == 1,
            ),
        )
        for place, workload in enumerate(WORKLOADS)
    ]
    loop_kind = type("Loop", (FastLoop,), {"quick_steps": steps})
    setup = load.setup("clients", (*servers, *pools), servers=3)
    loop = loop_kind(setup, Journal(None, host="sim", origin_ns=0), load.NoFaults())
    for node in range(len(setup.actors)):
        loop.start(node)
    loop.run_until(END_NS, lambda _: None)
    return str(loop.hexdigest())


def calls(method: str, steps: Any) -> tuple[int, str]:
    """How often a method of the clients was called, and the run's digest."""
    counts: Counter[str] = Counter()
    right = getattr(Client, method)

    def counted(*args: Any, **more: Any) -> Any:
        counts[method] += 1
        return right(*args, **more)

    digest = ran(type("Counting", (Client,), {method: counted}), steps)
    return counts[method], digest


def test_a_run_with_compiled_clients_has_the_same_digest() -> None:
    assert set(Client.quick) > {"arrival", "deadline", "retry"}
    assert ran(Client, QuickSteps) == ran(Client, None)


class NamesTheNext(Raft):
    """Each server redirects to the next one."""

    def on_request(self, client: int, request: Request) -> None:
        self.node.send(client, Redirect(request.command.process, request.command.serial, (self.node.id + 1) % 3))


def test_compiled_clients_pause_alike_when_servers_name_each_other() -> None:
    assert ran(Client, QuickSteps, NamesTheNext) == ran(Client, None, NamesTheNext)


class Pinned(Client):
    """Its processes ask the first server whenever they ask again, which they do before any answer can come."""

    def start(self) -> None:
        self.waits_ns = (1_000,)
        for slot in self.slots:
            slot.to = 0
        super().start()


def test_a_command_for_one_server_goes_to_that_one_again() -> None:
    assert Pinned.quick == Client.quick
    assert ran(Pinned, QuickSteps) == ran(Pinned, None)


@pytest.mark.parametrize("method", METHODS)
@pytest.mark.sampled(every=4)
def test_a_method_that_a_subclass_overrides_is_called_as_often_as_without_anything_compiled(method: str) -> None:
    assert calls(method, QuickSteps) == calls(method, None)
