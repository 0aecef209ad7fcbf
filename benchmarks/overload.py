"""A load for `splitbrain bench services`: far more arrivals than the clients can serve, and no server replies.

`client_setup` uses the `Client` of every experiment. `bare_setup` uses a node that sends the same requests from plain
callbacks: it records no history, tracks no leader and does not avoid silent servers.
"""

from collections import deque
from collections.abc import Callable
from typing import Any, ClassVar

from splitbrain.actors.client import Client, ClientSettings
from splitbrain.actors.draws import exponential
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.request import Command, Request
from splitbrain.actors.settings import MS, SECOND, Settings
from splitbrain.actors.workload import Retry
from splitbrain.benchmarks import load
from splitbrain.cluster.fabric import ActorSpec, Setup
from splitbrain.experiments.measure.workloads.register import Register

SERVERS = 3
RETRY = Retry(attempts=6, after_ns=100 * MS, backoff=1.0)
WORKLOAD = Register(clients=200, rate=2400.0, keys=64, timeout_ns=SECOND, retry=RETRY)


class Silent(Actor):
    """A server that never replies."""

    def on_request(self, client: NodeId, request: Request) -> None:
        """Drop the request."""

    handlers: ClassVar = {Request: on_request}


class BareClient(Actor):
    """Clients written as callbacks. All waits are equally long, so plain queues keep the due times in order."""

    def __init__(self, node: Node, settings: Settings) -> None:
        super().__init__(node, settings)
        self.arrivals, self.calls = node.random("arrivals"), node.random("calls")
        self.idle = deque(range(WORKLOAD.clients))
        self.backlog: deque[int] = deque()
        self.retries: deque[tuple[int, Command, int]] = deque()  # (due time, command, attempts so far)
        self.deadlines: deque[tuple[int, int]] = deque()  # (due time, process)
        self.serial = 0

    def start(self) -> None:
        self.on_arrival()

    def on_arrival(self) -> None:
        assert WORKLOAD.rate is not None
        now_ns = self.node.monotonic_ns()
        self.node.set_timer("arrival", int(exponential(self.arrivals) * SECOND / WORKLOAD.rate))
        if self.idle:
            self.begin(now_ns)
        else:
            self.backlog.append(now_ns)

    def begin(self, now_ns: int) -> None:
        self.serial += 1
        process = self.idle.popleft()
        function, key, value = WORKLOAD.call(self.calls, self.serial, {})
        self.deadlines.append((now_ns + WORKLOAD.timeout_ns, process))
        if len(self.deadlines) == 1:
            self.node.set_timer("deadline", WORKLOAD.timeout_ns)
        self.ask(Command(process, self.serial, function, key, value), 1, now_ns)

    def ask(self, command: Command, times: int, now_ns: int) -> None:
        self.node.send((command.serial + times) % SERVERS, Request(command))
        if times < RETRY.attempts:
            self.retries.append((now_ns + RETRY.after_ns, command, times))
            if len(self.retries) == 1:
                self.node.set_timer("retry", RETRY.after_ns)

    def on_retry(self) -> None:
        now_ns, retries = self.node.monotonic_ns(), self.retries
        while retries and retries[0][0] <= now_ns:
            _, command, times = retries.popleft()
            self.ask(command, times + 1, now_ns)
        if retries:
            self.node.set_timer("retry", retries[0][0] - now_ns)

    def on_deadline(self) -> None:
        now_ns, deadlines = self.node.monotonic_ns(), self.deadlines
        while self.backlog and self.backlog[0] < now_ns - WORKLOAD.timeout_ns:
            self.backlog.popleft()
        while deadlines and deadlines[0][0] <= now_ns:
            self.idle.append(deadlines.popleft()[1])
            if self.backlog:
                self.backlog.popleft()
                self.begin(now_ns)
        if deadlines:
            self.node.set_timer("deadline", deadlines[0][0] - now_ns)

    timers: ClassVar[dict[str, Callable[[Any], None]]] = {
        "arrival": on_arrival,
        "retry": on_retry,
        "deadline": on_deadline,
    }


def client_setup() -> Setup:
    """Silent servers under the `Client` that experiments use."""
    settings = ClientSettings(
        name="overload",
        workload=WORKLOAD,
        processes=tuple(range(WORKLOAD.clients)),
        first_fresh=WORKLOAD.clients,
        pool=0,
        pools=1,
        stop_after_ns=3600 * SECOND,
    )
    return _with(ActorSpec(Client, settings))


def bare_setup() -> Setup:
    """The same load from plain callbacks."""
    return _with(ActorSpec(BareClient, Settings()))


def _with(clients: ActorSpec) -> Setup:
    return load.setup("overload", (*(ActorSpec(Silent, Settings()),) * SERVERS, clients), servers=SERVERS)
