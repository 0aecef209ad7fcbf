"""A host: the Ray actor that runs some of a run's nodes. Ray calls only control it; messages travel over ZeroMQ."""

import os
import threading
import time
from collections.abc import Iterable
from contextlib import nullcontext
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

import ray
import zmq

from splitbrain.actors.message import Message, NodeId
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.failures import ActorMistake, FabricError, Livelock
from splitbrain.cluster.guard.exits import error_of
from splitbrain.cluster.guard.user_line import user_line
from splitbrain.cluster.guard.watchdog import END_AFTER_S, NAME_AFTER_S, Watchdog
from splitbrain.cluster.journal import Traffic
from splitbrain.cluster.models.codec import Codec
from splitbrain.cluster.models.disk import Damage
from splitbrain.cluster.models.latency import profile_of
from splitbrain.cluster.models.node_impairments import NodeImpairments
from splitbrain.cluster.processes.node_files import FolderCopy, read_servers
from splitbrain.cluster.ray_fabric.host_monitor import AWAY_AFTER_NS, HostMonitor
from splitbrain.cluster.ray_fabric.hosts.event_forwarder import COPY_HEADER, LINGER_MS, WARNING, Watched
from splitbrain.cluster.ray_fabric.hosts.handler_output import HandlerOutput
from splitbrain.cluster.ray_fabric.hosts.host_loop import BootReport, HostLoop
from splitbrain.cluster.ray_fabric.hosts.host_plan import HostPlan
from splitbrain.cluster.ray_fabric.hosts.in_order import InOrder
from splitbrain.cluster.ray_fabric.hosts.low_latency import freeze_heap
from splitbrain.cluster.ray_fabric.hosts.recorded_loop import RecordedLoop
from splitbrain.cluster.ray_fabric.hosts.remote_folder import leave
from splitbrain.cluster.ray_fabric.hosts.steered_loop import SteeredLoop
from splitbrain.cluster.ray_fabric.memory import spares_that_fit
from splitbrain.cluster.ray_fabric.offset import ClockServer
from splitbrain.cluster.ray_fabric.payload import unpack
from splitbrain.cluster.ray_fabric.socket import Outbox, allow_connections
from splitbrain.cluster.user_payload import Payload
from splitbrain.cluster.user_state import roots_of

CATCH_UP_S, LOOK_EVERY_S = 5.0, 0.1
LAST_HANDLER_S = 15.0  # how long a run waits for it at its end; half of the time that the driver waits for `finish`


class HostInfo(NamedTuple):
    """The location and addresses of a host's process."""

    address: str  # of its inbox
    clock: str | None  # address of its clock server, if it is on another machine than the coordinator
    ray_node: str
    ip: str  # of its machine
    pid: int  # on that machine


class HostReport(NamedTuple):
    """A host's final report."""

    traffic: Traffic  # of its last second
    memory_bytes: int  # proportional set size of its process
    copied: dict[int, int]  # bytes that it has recorded, by kind of file; see `event_forwarder.COPIED`
    stuck: str = ""  # the handler that has kept its loop from ending
    machine_lag_ns: int = 0  # in its whole life; see `LagMeter`


class Host:
    """Runs a host's loop in a separate thread, and passes commands to it."""

    def __init__(self, what: Payload) -> None:
        self._output = HandlerOutput()
        self._setup: Setup
        self._watched: Watched
        self._setup, self._watched = unpack(what)
        self._calls = InOrder()
        self._begun = self._is_warm = False
        self._watchdog = Watchdog(say=self._warn)

    def warm_up(self) -> None:
        """In a spare, do the slow parts of a start that are the same for all hosts."""
        if self._is_warm:
            return
        self._is_warm = True
        _loop_type(self._setup)
        Codec((spec.kind for spec in self._setup.actors), len(self._setup.actors))  # msgspec caches the messages' types
        self._compute_delays(self._setup.topology.servers)
        freeze_heap()

    def room_for_spares(self) -> int:
        """How many spare processes fit on this machine, if each is as large as this one."""
        return spares_that_fit(_memory_bytes() / 1e6)

    def settle(self, plan: HostPlan, starts: dict[NodeId, int]) -> HostInfo:
        """Set up this process as a host. `starts`: the nodes to start, and how often each has been started before."""
        setup = self._setup
        allow_connections(plan.hosts)
        context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self._context = context
        ip = plan.ip or ray.util.get_node_ip_address()
        self._ray_node = ray.get_runtime_context().get_node_id()
        home = plan.home
        self._far = (plan.ip is None and ip != home.ip) or (home.apart and self._ray_node != home.ray_node)
        self._loop = _loop_type(setup)(setup, plan, context, self._watched, ip=ip, far=self._far)
        exit_process = partial(os._exit, 1)  # if pings stop: this host or the driver was killed during a partition
        self._clock = (
            ClockServer(context, plan.keys, ip, time.monotonic_ns, exit_process, self._missed) if self._far else None
        )
        self._monitor = HostMonitor(plan.keys)  # monitors other machines; only one host per machine uses it
        self._ip = ray.util.get_node_ip_address()
        self._loop.starts = starts
        clock = None if self._clock is None else self._clock.address
        return HostInfo(self._loop.inbox.address, clock, self._ray_node, self._ip, os.getpid())

    def act(self, number: int, method: str, arguments: tuple[Any, ...]) -> None:
        """Call one of the methods below, in the order of `number`. Returns once the loop has executed the call.

        So a fault is active on each host when the coordinator records its injection, and over when it records the heal.
        """
        self._calls.take(number, partial(getattr(self, method), *arguments))
        if self._begun and method != "begin":
            self._catch_up()

    def _catch_up(self) -> None:
        """Wait until the loop has run all commands so far.

        A handler that doesn't return must not hold up other hosts: so the wait times out after CATCH_UP_S.
        """
        done = threading.Event()
        if self._await(self._loop.up):
            self._loop.command(done.set)
            self._await(done)

    def _await(self, event: threading.Event) -> bool:
        deadline_s = time.monotonic() + CATCH_UP_S
        while not event.wait(LOOK_EVERY_S) and not self._loop.over.is_set() and time.monotonic() < deadline_s:
            if self._watchdog.describe(NAME_AFTER_S):
                break
        return event.is_set()

    def connect(
        self, addresses: dict[str, str], host_of: dict[NodeId, str], observer: str, clocks: dict[str, str]
    ) -> None:
        """Give the loop the other hosts' addresses. `clocks`: one clock server for each remote machine."""
        self._observer = observer
        self._loop.command(partial(self._loop.connect, addresses, host_of, observer))
        if clocks.pop(self._loop.host, None) is not None:
            self._monitor.attend_only(clocks)

    def _missed(self) -> Iterable[str]:
        return self._monitor.silent(AWAY_AFTER_NS)

    def disconnect(self, host: str) -> None:
        """Disconnect from a host that is gone."""
        self._loop.command(partial(self._loop.disconnect, host))
        self._monitor.leave(host)

    def get_ready(self) -> None:
        """Do the slow parts of the start before the run's clock starts."""
        self._compute_delays(self._loop.starts)
        freeze_heap()
        self._loop.await_connections(CATCH_UP_S)

    def boot(self, stage: tuple[NodeId, ...], services_with_role: frozenset[str]) -> BootReport:
        """Start the programs of real servers, or wait a moment for them. Raises FabricError."""
        return self._loop.boot(stage, services_with_role)

    def bootstrap(self) -> None:
        self._loop.bootstrap()

    def abandon_boot(self) -> None:
        self._loop.abandon_boot()

    def _compute_delays(self, nodes: Iterable[NodeId]) -> None:
        """Precompute the delays to all regions, or the first messages would wait milliseconds for them."""
        topology, profile = self._setup.topology, profile_of(self._setup.latency)
        everywhere = dict.fromkeys(topology.regions)
        for source in dict.fromkeys(topology.regions[node] for node in nodes):
            for target in everywhere:
                profile.trip(source, target, self._setup.inside_region_rtt_ns).packed_table()

    def begin(self, origin_ns: int) -> None:
        """Start the nodes at this moment of the monotonic clock, or at once if it has passed."""
        self._compute_delays(self._loop.starts)  # a replacement process may have had no `warm_up`
        self._begun = True
        threading.Thread(target=self._run_loop, args=(origin_ns,), name="loop", daemon=True).start()

    def _run_loop(self, origin_ns: int) -> None:
        plan = self._loop.plan
        with (
            self._output.kept(plan.folder, plan.name, self._loop.append_log),
            self._watchdog if roots_of(self._setup) else nullcontext(),
        ):
            self._loop.run(origin_ns)

    def _warn(self, line: str) -> None:
        """Send a line to the driver's standard error. The loop's sockets belong to its thread."""
        outbox = Outbox(self._context, self._loop.plan.keys, self._observer)
        outbox.send(COPY_HEADER.pack(0, 0, WARNING) + line.encode(errors="replace"))
        outbox.close(LINGER_MS)

    def be_up(self) -> None:
        """Do nothing: it is called only because `act` then waits until the nodes have started."""

    def apply_rules(self, rules: tuple[LinkRule, ...]) -> None:
        self._loop.command(partial(self._loop.apply_rules, rules))

    def crash_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        """Crash some nodes; the others keep running."""
        for node in nodes:
            self._loop.command_node(node, partial(self._loop.crash, node))

    def start_nodes(self, starts: dict[NodeId, int]) -> None:
        """Restart crashed nodes. `starts`: how often each has been started before."""
        for node, before in starts.items():
            self._loop.command_node(node, partial(self._loop.restart, node, before))

    def close_connections(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._loop.command(partial(self._loop.close_connections, node))

    def pause(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._loop.command_node(node, partial(self._loop.pause, node))

    def resume(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._loop.command_node(node, partial(self._loop.resume, node))

    def change_impairments(self, impairments: dict[NodeId, NodeImpairments]) -> None:
        self._loop.command(partial(self._loop.change_impairments, impairments))

    def damage(self, damages: dict[NodeId, Damage]) -> None:
        """Damage disks before their nodes start the next time."""
        for node, damage in damages.items():
            self._loop.command_node(node, partial(self._loop.damages.update, {node: damage}))

    def deliver(self, nodes: tuple[NodeId, ...], message: Message) -> None:
        """Deliver a message without a sender to those of the nodes that are on this host."""
        for node in nodes:
            self._loop.command_node(node, partial(self._loop.hand_if_here, node, message))

    def is_syncing(self, node: NodeId) -> bool:
        return self._begun and self._loop.is_syncing(node)

    def await_restarts(self, servers: tuple[NodeId, ...], calm_since_ns: int) -> None:
        self._loop.command(partial(self._loop.await_restarts, servers, calm_since_ns))

    def is_awaiting_restarts(self) -> bool:
        return self._begun and self._loop.is_awaiting_restarts()

    def watch(self) -> None:
        """Return when the loop has ended. Raises its error if it failed."""
        self._loop.over.wait()
        if (error := self._loop.failure) is None:
            return
        if isinstance(error, SystemExit):
            error = error_of(error)
        if isinstance(error, Livelock) and error.line is not None:
            raise ActorMistake(*error.line, f"Livelock: {error}") from error
        if isinstance(error, Exception) and not isinstance(error, FabricError) and (line := user_line(error)):
            raise ActorMistake(*line, f"{type(error).__name__}: {error} (on {self._loop.plan.name})") from error
        raise error

    def finish(self, is_early: bool = False) -> HostReport:
        """End the loop; its journal is complete when this returns, unless a handler is stuck."""
        memory_bytes = _memory_bytes()
        self._loop.command(self._loop.stop)
        while not self._loop.over.wait(LOOK_EVERY_S):
            if stuck := self._watchdog.describe(END_AFTER_S if is_early else LAST_HANDLER_S):
                return HostReport(self._loop.last_traffic, memory_bytes, dict(self._loop.forwarder.copied), stuck)
        if self._far:
            leave(self._loop.folder)  # the coordinator has copies of all files
        lag_ns = self._loop.lag_meter.total_ns
        return HostReport(self._loop.last_traffic, memory_bytes, self._loop.forwarder.copied, machine_lag_ns=lag_ns)

    def read_folders(self, nodes: list[NodeId]) -> list[tuple[str, FolderCopy]]:
        """After `finish`, the folders of these real servers; none on the driver's machine, which reads them itself."""
        return list(read_servers(self._setup, self._loop.folder, nodes)) if self._far else []


def _loop_type(setup: Setup) -> type[HostLoop]:
    if setup.has_containers:
        from splitbrain.cluster.ray_fabric.hosts.container_loop import ContainerLoop  # imported late: it needs Linux

        return ContainerLoop
    if setup.has_programs:
        from splitbrain.cluster.ray_fabric.hosts.program_loop import ProgramLoop  # imported late: few runs need it

        return ProgramLoop
    return RecordedLoop if setup.record == "inputs" else HostLoop if setup.script is None else SteeredLoop


def _memory_bytes() -> int:
    """This process's proportional set size (PSS); 0 if the system does not report it."""
    rollup = Path("/proc/self/smaps_rollup")
    lines = rollup.read_text().splitlines() if rollup.exists() else []
    return sum(int(line.split()[1]) * 1024 for line in lines if line.startswith("Pss:"))


HostActor = ray.remote(Host)
