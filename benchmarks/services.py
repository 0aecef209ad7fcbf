"""`splitbrain bench services`: the overhead of a service over an actor of bare callbacks that does the same work.

A client keeps a window of requests in flight to a relay, which forwards each to a backend and returns the reply. The
relay is either a service's `async def`, or two callbacks without time-outs, retries or records. Everything else is the
same, including the bare backend. The second load is the overload of `overload.py`. Both are measured as in
`splitbrain bench sim`.
"""

import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any, ClassVar

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.request import Command, Reply, Request
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import Settings
from splitbrain.benchmarks import load, overload
from splitbrain.benchmarks.sim import Rate, side_by_side, sim_slice
from splitbrain.cluster.fabric import ActorSpec, Setup
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.cluster.topology import Topology

WINDOW = 32


class Relay(Service):
    """Forwards each write to the backend."""

    async def on_write(self, key: str, value: Any) -> Any:
        return await self.call("echo", "write", key, value)


class BareRelay(Actor):
    """`Relay`, written as plain callbacks."""

    def __init__(self, node: Node, settings: Settings) -> None:
        super().__init__(node, settings)
        self.serial = 0
        self.open: dict[int, tuple[NodeId, Command]] = {}

    def on_request(self, client: NodeId, request: Request) -> None:
        command = request.command
        self.serial += 1
        self.open[self.serial] = client, command
        self.node.send(1, Request(Command(0, self.serial, command.function, command.key, command.value)))

    def on_reply(self, _: NodeId, reply: Reply) -> None:
        client, command = self.open.pop(reply.serial)
        self.node.send(client, Reply(command.process, command.serial, reply.error, reply.value))

    handlers: ClassVar = {Request: on_request, Reply: on_reply}


class Echo(Actor):
    """The backend: replies with the value that it was sent."""

    def on_request(self, client: NodeId, request: Request) -> None:
        command = request.command
        self.node.send(client, Reply(command.process, command.serial, None, command.value))

    handlers: ClassVar = {Request: on_request}


def relayed(relay: ActorSpec) -> Setup:
    """A client, a relay, and the backend."""
    actors = (relay, ActorSpec(Echo, Settings()), ActorSpec(load.Window, load.WindowSettings(window=WINDOW)))
    topology = Topology.of({"relay": ("lan",), "echo": ("lan",)}, [("lan", "relay")])
    return load.setup("relay", actors, servers=2, topology=topology)


def figures(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """Messages per CPU second with services and clients, with bare callbacks, and their ratios."""
    relays = {"flows": ActorSpec(Relay, ServiceSettings()), "callbacks": ActorSpec(BareRelay, Settings())}
    relay_rates = _measured("relay", {name: relayed(relay) for name, relay in relays.items()}, progress, small=small)
    overload_rates = _measured(
        "overload", {"clients": overload.client_setup(), "callbacks": overload.bare_setup()}, progress, small=small
    )
    return {
        "flow_messages_s": relay_rates["flows"].best(),
        "flow_callbacks_messages_s": relay_rates["callbacks"].best(),
        "flow_ratio": relay_rates["flows"].ratio_to(relay_rates["callbacks"]),
        "overload_messages_s": overload_rates["clients"].best(),
        "overload_callbacks_messages_s": overload_rates["callbacks"].best(),
        "overload_ratio": overload_rates["clients"].ratio_to(overload_rates["callbacks"]),
    }


def _measured(name: str, setups: dict[str, Setup], progress: Callable[[str], None], *, small: bool) -> dict[str, Rate]:
    """Measure the simulator's message rate for each setup, in alternating slices."""
    with ExitStack() as files, tempfile.TemporaryDirectory(prefix="splitbrain-bench-") as folder:
        slices = {}
        for kind, setup in setups.items():
            journal = files.enter_context(Journal(Path(folder) / f"{kind}.msgpack", host="bench", origin_ns=0))
            slices[kind] = sim_slice(setup, FastLoop, journal)
        return side_by_side(name, slices, progress, small=small)
