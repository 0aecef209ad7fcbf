"""A real server or one of its clients in real time: its state, and its containers one after the other.

A container's network lives as long as its device is open. So after a kill the node keeps the device, and the kernel
itself ends the connections and refuses new ones.
"""

import os
import signal
import sys
import time
from collections import deque
from collections.abc import Callable, Iterable
from concurrent import futures
from enum import Enum, auto
from pathlib import Path

from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.real.addresses import NETMASK, address_of
from splitbrain.actors.real.container import Commands, Executed, Exited, Packet, RunShell
from splitbrain.actors.real.events import ShellEnded
from splitbrain.actors.real.server import ServerSettings
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.models.node_impairments import HEALTHY
from splitbrain.cluster.models.power_cut import PowerCut
from splitbrain.cluster.processes import logs
from splitbrain.cluster.processes.agent import AgentSpec
from splitbrain.cluster.processes.bundle.image import NODE_VARIABLES, has_image, node_image
from splitbrain.cluster.processes.container import LinuxContainer, load_connection, read_packets, write_packet
from splitbrain.cluster.processes.disk.model import Disk
from splitbrain.cluster.processes.disk.power import cut_power, evict_failed_blocks
from splitbrain.cluster.processes.environment import inherited, named_variables, shared_paths, variables_of
from splitbrain.cluster.processes.host_names import hosts_file
from splitbrain.cluster.processes.init import ContainerSpec, boot_request
from splitbrain.cluster.processes.private_folders import CLIENT_DIR
from splitbrain.cluster.processes.start_order import system_of
from splitbrain.cluster.ray_fabric.hosts.fault_hooks import FaultHooks
from splitbrain.cluster.ray_fabric.hosts.host_loop import HostLoop
from splitbrain.cluster.ray_fabric.payload import pack


class State(Enum):
    """What runs on a node."""

    UP = auto()
    PAUSED = auto()
    KILLED = auto()  # it has no process, but its kernel answers
    IDLE = auto()  # it is down, but a container without the server runs the commands of faults
    OFF = auto()


class HostedNode:
    """Outlives the node's crashes. In virtual time, `VirtualCluster` has this job."""

    container: LinuxContainer  # the latest, from the first start; closed if the node is killed or off

    def __init__(self, loop: HostLoop, node: NodeId, data: Path, write_log: logs.Append) -> None:
        """`data` has the folders of the host's nodes."""
        self.id, self.name = node, loop.setup.topology.name(node)
        self.is_server = node in loop.setup.topology.servers
        self.kind, self.settings = system_of(loop.setup, node)
        self.state = State.OFF
        self.hooks = FaultHooks(loop.setup, node)
        self.folder = data / self.name
        self.is_restart = False
        self.delayed_start: int | None = None  # the incarnation that follows the idle container
        self.is_pause_active = False  # also while it is down, since the pause then applies to the delayed start
        self._loop, self._write_log = loop, write_log
        self._log = loop.plan.folder / logs.FOLDER / f"{self.name}.log"
        self._has_run = False  # whether it has a `container`
        self._killed_device: int | None = None  # until its next incarnation has a device
        self._delayed_cut: PowerCut | None = None  # until the idle container has ended
        self._with_network: set[int] = set()  # the numbers of the commands that may use the network while it is idle
        self._undo: futures.Future[list[Event]] | None = None  # while a thread undoes its unsynced writes
        self._waiting_changes: deque[Callable[[], None]] = deque()

    def is_up(self) -> bool:
        """Whether it has its processes, paused or not."""
        return self.state in (State.UP, State.PAUSED)

    def is_serving(self) -> bool:
        """Whether its server has become ready, and still runs."""
        return self.container.is_ready and not self.container.has_exited

    def is_starting(self) -> bool:
        """Whether its server runs, and has not become ready yet."""
        return not (self.container.is_ready or self.container.has_exited)

    def is_late(self, limit_ns: int) -> bool:
        """Whether it is still starting after this time."""
        return self.is_starting() and time.monotonic_ns() > self.container.started_ns + limit_ns

    # changes of state

    def start(self, *, is_restart: bool) -> None:
        """Start the server and its probe, or the client. Raises FabricError."""
        self.is_restart = is_restart
        if self._has_run and (disk := Disk(self.folder)).has_failed_syncs():
            self.container.wait()
            self._publish(evict_failed_blocks(disk, name=self.name))
        if is_restart:
            self._write_log(self._log, logs.restart_line(self._loop.now_ns))
        self._open(State.UP)
        self.container.earlier_device = self._killed_device

    def kill(self, *, is_silent: bool) -> None:
        """Kill the processes of a node that is up. If it `is_silent`, its peers don't hear its connections close."""
        self._interrupt_commands()
        if is_silent:
            boot_request(self.folder).touch()
            self.close_killed_device()
        elif self.container.device is not None:
            self.close_killed_device()
            self._killed_device = os.dup(self.container.device)
        self._close_container()

    def restart_exited(self) -> bool:
        """Replace the container of a server that has exited. Returns False if it still executes a command."""
        if self.container.executing:
            return False
        self.kill(is_silent=False)
        self.start(is_restart=True)
        return True

    def set_paused(self, *, is_paused: bool) -> None:
        self.is_pause_active = is_paused
        if self.is_up():
            self.state = State.PAUSED if is_paused else State.UP
            self.container.signal(signal.SIGSTOP if is_paused else signal.SIGCONT)

    def lose_power(self, cut: PowerCut) -> None:
        """Undo the unsynced writes now, not at the restart, so that other faults find the files as it left them."""
        self.close_killed_device()
        if self.state is State.IDLE:
            self._delayed_cut = cut
        elif self.state is State.OFF and self._has_run:
            thread = futures.ThreadPoolExecutor(1, "undo")  # it may take seconds, and the host has other nodes
            self._undo = thread.submit(self._undo_writes, cut)
            self._undo.add_done_callback(lambda _: self._loop.command(self._end_undo))
            thread.shutdown(wait=False)

    def after_undo(self, change: Callable[[], None]) -> None:
        """Make a change to it now; or if its writes are being undone, after that and after the earlier changes."""
        if self._undo is None:
            change()
        else:
            self._waiting_changes.append(change)

    def await_undo(self) -> None:
        """Wait until no thread changes its files."""
        if self._undo is not None:
            futures.wait([self._undo])

    def _undo_writes(self, cut: PowerCut) -> list[Event]:
        self.container.wait()
        boot_request(self.folder).touch()
        return cut_power(Disk(self.folder), cut, node=self.id, name=self.name)

    def _end_undo(self) -> None:
        """Record what was lost, and make the changes that have waited. Raises FabricError."""
        undo, self._undo = self._undo, None
        if undo is not None:
            self._publish(undo.result())
        while self._waiting_changes and self._undo is None:  # a change may be another loss of power
            self._waiting_changes.popleft()()

    def close(self) -> None:
        """Kill all that it has, without waiting for its processes. An undo is completed. Raises FabricError."""
        self._waiting_changes.clear()
        self._end_undo()
        self.close_killed_device()
        if self.state is not State.OFF:
            self._close_container()

    def wait(self) -> None:
        """Wait until a closed node has no process left."""
        if self._has_run:
            self.container.wait()

    def close_killed_device(self) -> None:
        if self._killed_device is not None:
            os.close(self._killed_device)
            self._killed_device = self.container.earlier_device = None
        if self.state is State.KILLED:
            self.state = State.OFF

    def _close_container(self) -> None:
        self.container.close()
        self.state = State.OFF if self._killed_device is None else State.KILLED

    # while it is down

    def run_shell(self, request: RunShell) -> None:
        if self.state in (State.KILLED, State.OFF):
            self._open(State.IDLE)
            self._loop.damages.pop(self.id, None)  # done now, or it would undo the command
        if request.has_network:
            self._with_network.add(request.number)
        self.container.execute(request.number, request.command, request.timeout_ns / SECOND)

    def deliver_while_down(self, packet: Packet) -> None:
        if (device := self._device_while_down()) is not None:
            write_packet(device, packet.data)

    def run_while_down(self) -> None:
        """Send the packets of a killed or idle container, and close it once it is no longer needed."""
        if (device := self._device_while_down()) is not None:
            for target, data in read_packets(device, len(self._loop.setup.actors)):
                self._loop.transmit(self.id, target, Packet(data))
            if self.is_up() and self.container.device is not None:
                self.close_killed_device()
        if self.state is State.IDLE:
            self._poll_idle()

    def descriptors_while_down(self) -> list[int]:
        """Those that `run_while_down` reads."""
        descriptors = [] if (device := self._device_while_down()) is None else [device]
        if self.state is State.IDLE:
            descriptors += (end.fileno() for end in (*self.container.channels, *self.container.outputs))
        return descriptors

    def _device_while_down(self) -> int | None:
        needs_network = self.state is State.IDLE and self.container.executing & self._with_network
        if needs_network and self.container.device is not None:
            return self.container.device
        return None if self._killed_device is None or self._loop.is_silent(self.id) else self._killed_device

    def _poll_idle(self) -> None:
        for report in self.container.take_reports():
            if isinstance(report, Executed):
                self._loop.publish(self.id, ShellEnded(*report))
            elif isinstance(report, Exited):  # its `setup` has failed, which the restart will report
                self._interrupt_commands()
        if not self.container.executing:
            self._close_container()
            if (cut := self._delayed_cut) is not None:
                self._delayed_cut = None
                self.lose_power(cut)

    def _interrupt_commands(self) -> None:
        self._publish(ShellEnded(number, None, "", is_interrupted=True) for number in self.container.executing)
        self.container.executing.clear()

    def _publish(self, events: Iterable[Event]) -> None:
        for event in events:
            self._loop.publish(self.id, event)

    # new containers

    def _open(self, state: State) -> None:
        setup, kind, settings = self._loop.setup, self.kind, self.settings
        runs_server = self.is_server and state is State.UP
        spec = self._spec(runs_server=runs_server)
        self.hooks.impair(self._loop.impairments.get(self.id, HEALTHY))
        connection = kind.local_connection(settings) if self.is_server else kind.client_connection(settings)
        agent = pack(AgentSpec(load_connection(connection), settings, self.id if runs_server else None))
        self.container = LinuxContainer(
            spec, agent, log=self._log, nodes=len(setup.actors), write=self._write_log, log_patterns=setup.log_patterns
        )
        self.state, self._has_run = state, True

    def _spec(self, *, runs_server: bool) -> ContainerSpec:
        topology, kind, settings = self._loop.setup.topology, self.kind, self.settings
        peers = {topology.name(peer): address_of(peer) for peer in topology.peers(self.id)}
        commands = kind.commands(settings, peers) if self.is_server else Commands("", ())
        environment = inherited(kind) | variables_of(self.id, topology, kind, settings)
        spec = ContainerSpec(
            name=self.name,
            address=address_of(self.id),
            netmask=NETMASK,
            mtu=settings.mtu,
            hosts=hosts_file(self._loop.setup.topology, self.id),
            folder=self.folder,
            is_wiped=self._loop.damages.get(self.id) == "wiped",
            setup=commands.setup,
            run=commands.run if runs_server else (),
            environment=environment,
            version=kind.version_command(settings) if runs_server and not self.is_restart else "",
            needed=tuple(sys.path),
            has_strict_files=self.is_server and settings.strict_files,
            shared_paths=shared_paths(settings, environment),
        )
        if self.is_server and has_image(settings):
            spec = self._with_image(spec, settings, runs_server=runs_server)
        return self.hooks.install(spec) if self.is_server else spec

    def _with_image(self, spec: ContainerSpec, settings: ServerSettings, *, runs_server: bool) -> ContainerSpec:
        variables = named_variables(settings) | variables_of(self.id, self._loop.setup.topology, self.kind, settings)
        image = node_image(settings, variables, python=sys.executable)
        environment = spec.environment | NODE_VARIABLES
        if CLIENT_DIR in image.mounts:  # so that a path in it means the same inside and outside the image
            environment["CLIENT_DIR"] = CLIENT_DIR
        return spec._replace(
            image=image,
            run=image.run if runs_server else (),
            environment=environment,
            needed=(*spec.needed, *image.mounts.values()),
        )
