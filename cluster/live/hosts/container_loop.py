"""The loop of a host whose nodes are containers: real servers and their clients.

Containers start before the run's clock does. Until then a thread relays their packets without delay, so that the
servers can form a cluster.
"""

import os
import select
import signal
import threading
import time
from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Stored
from splitbrain.actors.real.addresses import NETMASK, address_of
from splitbrain.actors.real.container import Commands, ContainerActor, Exited, Packet, Probed, ProbeFailed, Ready
from splitbrain.actors.real.server import RealServer, RealSettings
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.live.hosts.host_loop import HostLoop
from splitbrain.cluster.live.payload import pack
from splitbrain.cluster.processes.agent import AgentSpec
from splitbrain.cluster.processes.container import LinuxContainer, load_connection
from splitbrain.cluster.processes.environment import variables_of
from splitbrain.cluster.processes.init import ContainerSpec

BOOT_POLL_S = 0.002  # how soon the relay of the boot notices that the run begins


class ContainerLoop(HostLoop):
    """Gives each node a container, and fires the node's timers when the container has packets or reports."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._containers: dict[NodeId, LinuxContainer] = {}
        self._unready: set[NodeId] = set()
        self._boot_roles: dict[NodeId, Probed] = {}  # the latest of each server before the run
        self._probe_errors: dict[NodeId, str] = {}  # likewise
        self._boot_over = threading.Event()  # all containers are ready, or one has failed
        self._boot_failure: str | None = None
        self._relay: threading.Thread | None = None
        self._is_booting = True

    # before the run

    def boot(self, stage: tuple[NodeId, ...]) -> str | None:
        """Start this host's containers among these, and wait until they are ready. Returns the reason if one is not."""
        nodes = [node for node in stage if node in self.starts]
        self._boot_over.clear()
        if not nodes or self._boot_failure is not None:
            return self._boot_failure
        self._unready = set(nodes)
        self._containers = self._containers | {node: self._new_container(node) for node in nodes}  # the relay reads it
        if self._relay is None:
            self._relay = threading.Thread(target=self._relay_without_delay, name="boot", daemon=True)
            self._relay.start()
        timeout_s = max(self._system_of(node)[1].ready_within_ns for node in nodes) / 1e9
        if self._boot_over.wait(timeout_s):
            return self._boot_failure
        late, error = self._containers[min(self._unready)], self._probe_errors.get(min(self._unready))
        probe = f"its probe raised {error}; " if error else ""
        return f"{late.name} was not ready within {timeout_s:g} s: {probe}{late.last_output()}"

    def _relay_without_delay(self) -> None:
        try:
            while self._is_booting:
                select.select([self.inbox.descriptor, *self._descriptors()], (), (), BOOT_POLL_S)
                packets = []
                for node, container in self._containers.items():
                    self._take_boot_reports(node, container)
                    packets += [(0, node, target, Packet(data)) for target, data in container.take_packets()]
                while (frame := self.inbox.receive()) is not None:
                    packets += self._open(frame)  # type: ignore[arg-type]
                for envelope in packets:
                    if (receiver := self._containers.get(envelope[2])) is not None:
                        receiver.put_packet(envelope[3].data)
                    elif envelope[2] not in self.starts:
                        self._send(self._host_of[envelope[2]], [envelope])
        except FabricError as error:
            self._boot_failure = str(error)
            self._boot_over.set()

    def _take_boot_reports(self, node: NodeId, container: LinuxContainer) -> None:
        for report in container.take_reports():
            if isinstance(report, Exited):
                exited = f"a command of {container.name} exited with status {report.status} before the run"
                raise FabricError(f"{exited}: {container.last_output()}")
            if isinstance(report, Probed):
                self._boot_roles[node] = report
            elif isinstance(report, ProbeFailed):
                self._probe_errors[node] = report.error
            elif isinstance(report, Ready):
                self._unready.discard(node)
                if not self._unready:
                    self._boot_over.set()

    def _await_origin(self) -> None:
        super()._await_origin()
        self._is_booting = False
        if self._relay is not None:
            self._relay.join()
        if self._boot_failure is not None:
            raise FabricError(self._boot_failure)

    # containers

    def _system_of(self, node: NodeId) -> tuple[type[RealServer], RealSettings]:
        """The class and the settings of a server, or of the servers that a client calls."""
        spec = self.setup.actors[self.setup.topology.peers(node)[0]]
        assert issubclass(spec.kind, RealServer)
        assert isinstance(spec.settings, RealSettings)
        return spec.kind, spec.settings

    def _new_container(self, node: NodeId) -> LinuxContainer:
        topology, (kind, settings) = self.setup.topology, self._system_of(node)
        name, is_server = topology.name(node), node in topology.servers
        peers = {topology.name(peer): address_of(peer) for peer in topology.peers(node)}
        commands = kind.commands(settings, peers) if is_server else Commands("", ())
        variables = variables_of(node, topology, kind, settings)
        spec = ContainerSpec(
            name=name,
            address=address_of(node),
            netmask=NETMASK,
            mtu=settings.mtu,
            addresses={topology.name(server): address_of(server) for server in topology.servers},
            folder=self.folder.absolute() / "data" / name,
            is_wiped=self.damages.get(node) == "wiped",
            setup=commands.setup,
            run=commands.run,
            environment={key: value for key, value in os.environ.items() if not key.startswith("RAY_")} | variables,
        )
        connection = kind.local_connection(settings) if is_server else kind.connection(settings)
        agent = AgentSpec(load_connection(connection), settings, node if is_server else None)
        return LinuxContainer(spec, pack(agent), log=self.folder / "logs" / f"{name}.log", nodes=len(topology.regions))

    def start(self, node_id: NodeId, image: Stored | None = None, incarnation: int | None = None) -> None:
        if node_id not in self._containers:
            self._containers[node_id] = self._new_container(node_id)
        super().start(node_id, image, incarnation)
        node = self.nodes[node_id]
        assert isinstance(node.actor, ContainerActor)
        node.actor.container = self._containers[node_id]
        if (probed := self._boot_roles.pop(node_id, None)) is not None:
            node.actor.reports[Probed](node.actor, probed)
            node.carry_out()

    def crash(self, node_id: NodeId) -> None:
        if (container := self._containers.pop(node_id, None)) is not None:
            container.close()
        super().crash(node_id)

    def pause(self, node_id: NodeId) -> None:
        super().pause(node_id)
        if node_id in self._containers:
            self._containers[node_id].signal(signal.SIGSTOP)

    def resume(self, node_id: NodeId) -> None:
        if node_id in self._containers:
            self._containers[node_id].signal(signal.SIGCONT)
        super().resume(node_id)

    def _end(self) -> None:
        for container in self._containers.values():
            container.close()
        super()._end()
        for container in self._containers.values():
            container.wait()

    # polling

    def _descriptors(self) -> dict[int, tuple[NodeId, str]]:
        """The descriptors of all containers that are not paused, each with its node and the timer that reads it."""
        timers = {}
        for node_id, container in self._containers.items():
            if node_id not in self.nodes or not self.nodes[node_id].paused:
                timers |= {channel.fileno(): (node_id, "reports") for channel in container.channels}
                if container.device is not None:
                    timers[container.device] = node_id, "packets"
        return timers

    def _receive(self) -> None:
        super()._receive()
        timers = self._descriptors()
        self.now_ns = time.monotonic_ns() - self.origin_ns
        for descriptor in select.select(timers, (), (), 0)[0]:
            node_id, timer = timers[descriptor]
            self.nodes[node_id].set_timer(timer, 0)

    def _wait(self, timeout_s: float | None) -> bool:
        return self._waker.wait(self.inbox, timeout_s, self._descriptors())
