"""The fault primitives of the Ray fabric, implemented as calls to the fleet."""

from collections.abc import Callable, Iterable
from contextlib import suppress

import ray

from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.programs.process import ProcessActor
from splitbrain.actors.real.container import RunShell
from splitbrain.actors.real.events import Answering, ProcessExited
from splitbrain.actors.real.server import RealSettings
from splitbrain.cluster import real_primitives
from splitbrain.cluster.control import Control, Heal, LinkRule
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.journal import DiskFailed, NodeStopped
from splitbrain.cluster.models.disk import Damage
from splitbrain.cluster.models.node_impairments import NodeImpairments
from splitbrain.cluster.models.power_cut import PowerCut
from splitbrain.cluster.ray_fabric.coordination.fleet import Fleet
from splitbrain.cluster.ray_fabric.coordination.host_slot import HostSlot
from splitbrain.cluster.ray_fabric.coordination.restarts import Publish, Restarts
from splitbrain.cluster.shell import Shell

ANSWER_TIMEOUT_S = 1.0
START_EVENTS = (Answering, ProcessExited, DiskFailed)  # each ends the start of a real server


class LiveControl(Control):
    """Applies faults to real host processes."""

    def __init__(self, setup: Setup, fleet: Fleet, *, publish: Publish, clock: Callable[[], int]) -> None:
        super().__init__(setup.topology, setup.density)
        self.shell = Shell(self, publish)
        self.restarts = Restarts(setup.topology, publish, clock)
        self._setup = setup
        self._fleet = fleet
        self._models_tcp = setup.models_tcp
        self._publish = publish
        self._clock = clock
        self.has_containers = setup.has_containers
        self._starting: set[NodeId] = set()  # starting, and not up yet
        self._restart_within_ns = {
            node: spec.settings.restart_within_ns
            for node, spec in enumerate(setup.actors)
            if isinstance(spec.settings, RealSettings)
        }
        self._answer_due_ns: dict[NodeId, int] = {}  # restarted real servers that have not answered a probe yet

    @property
    def now_ns(self) -> int:
        return self._clock()

    def impair(self, nodes: Iterable[NodeId], impairments: NodeImpairments) -> Heal:
        impaired = tuple(nodes)
        if self.has_containers:
            for node in impaired:
                real_primitives.check_impairments(self._setup, node, impairments)
        return super().impair(impaired, impairments)

    def damage(self, nodes: Iterable[NodeId], damage: Damage) -> None:
        if self.has_containers:
            real_primitives.check_damage(damage)
        super().damage(nodes, damage)

    def is_unavailable(self, node: NodeId) -> bool:
        return super().is_unavailable(node) or self.shell.has_exited(node)

    def apply_rules(self, rules: tuple[LinkRule, ...]) -> None:
        self._fleet.send_to_all("apply_rules", rules)

    def stop_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._answer_due_ns.pop(node, None)
        self._fleet.in_lanes(nodes, self._stop, wait=True)
        self.restarts.stopped(nodes)

    def lose_power(self, nodes: tuple[NodeId, ...], cut: PowerCut) -> Heal:
        restart = super().lose_power(nodes, cut)
        if self.has_containers:
            for node in nodes:
                real_primitives.check_message(self._setup, node, cut)
            # The nodes are down, so the fault has begun: don't wait while their writes are undone, which may take
            # seconds. The host makes a node's restart and its other faults wait for that.
            for node in nodes:
                self._fleet.slot_of[node].call("deliver", (node,), cut)
        return restart

    def _runs_program(self, node: NodeId) -> bool:
        return issubclass(self._setup.actors[node].kind, ProcessActor)

    def is_syncing(self, node: NodeId) -> bool:
        host = self._fleet.slot_of[node].actor
        with suppress(ray.exceptions.RayError):  # the host has died, or is out of reach
            return host is not None and bool(ray.get(host.is_syncing.remote(node), timeout=ANSWER_TIMEOUT_S))
        return False

    def await_restarts(self, calm_since_ns: int) -> None:
        """Have the hosts end their recording, and wait for the real servers that are still restarting."""
        members = tuple(server for server in self.topology.servers if not self.is_left_out(server))
        self._fleet.send_to_all("await_restarts", members, calm_since_ns)

    def is_awaiting_restarts(self) -> bool:
        """Whether any host in reach still waits. One that is slow to answer may."""
        for slot in self._fleet.slots.values():
            if slot.actor is None or self._fleet.is_out_of_reach(slot):
                continue
            try:
                if ray.get(slot.actor.is_awaiting_restarts.remote(), timeout=ANSWER_TIMEOUT_S):
                    return True
            except ray.exceptions.GetTimeoutError:
                return True
            except ray.exceptions.RayError:
                continue  # the host has died
        return False

    def is_starting(self, node: NodeId) -> bool:
        due_ns = self._answer_due_ns.get(node)
        is_awaited = node in self._starting or (due_ns is not None and self.now_ns < due_ns)
        is_awaited = is_awaited or self.shell.awaits_restart(node)
        return is_awaited and not self._fleet.is_out_of_reach(self._fleet.slot_of[node])

    def is_healing(self, injection: int) -> bool:
        slots = {self._fleet.slot_of[node] for node in self.restarts.awaited(injection)}
        return not all(map(self._fleet.is_out_of_reach, slots))

    def observe(self, node: NodeId, event: Event) -> None:
        """Note that a real server has started, if the event is one of `START_EVENTS`."""
        if isinstance(event, START_EVENTS):
            self._answer_due_ns.pop(node, None)
        if self.has_containers:
            self.shell.observe(node, event)

    def await_start(self) -> None:
        """Mark all nodes as starting until their hosts report them up: on a busy machine some hosts are late."""
        nodes = tuple(range(len(self.topology.regions)))
        self._starting.update(nodes)
        self._fleet.in_lanes(nodes, self._await_start, wait=False)

    def start_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        self.restarts.requested(nodes, self._injection)
        self._starting.update(nodes)
        for node in self._restart_within_ns.keys() & nodes:
            self._answer_due_ns[node] = self.now_ns + self._restart_within_ns[node]
        self._fleet.in_lanes(nodes, self._start, wait=False)

    def pause_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        self._fleet.send_to_hosts_of(nodes, "pause", nodes)

    def resume_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        self._fleet.send_to_hosts_of(nodes, "resume", nodes)

    def apply_impairments(self, impairments: dict[NodeId, NodeImpairments]) -> None:
        self._fleet.send_to_hosts_of(impairments, "change_impairments", impairments)

    def deliver(self, nodes: tuple[NodeId, ...], message: Message) -> None:
        if self.has_containers:
            for node in nodes:
                real_primitives.check_message(self._setup, node, message)
        if isinstance(message, RunShell) and (down := tuple(filter(self.is_down, nodes))):
            self._fleet.send_to_hosts_of(down, "damage", self._damages_of(down))  # the command comes after it
        self._fleet.send_to_hosts_of(nodes, "deliver", nodes, message)

    def _stop(self, slot: HostSlot, nodes: tuple[NodeId, ...]) -> None:
        """Crash nodes inside their host's loop; if no others run there, kill the host's process instead."""
        if slot.actor is None:
            return  # the host is permanently lost
        # A container's processes are not those of its host, and unsynced writes may be only in the host's memory.
        needs_host = self.has_containers or any(self.impairments(node).keeps_writes for node in nodes)
        if slot.up - set(nodes) or needs_host:
            slot.up.difference_update(nodes)
            self._fleet.send_to(slot, "crash_nodes", nodes)
            return
        if self._models_tcp:  # so that it counts and records the messages that its connections hold
            self._fleet.send_to(slot, "close_connections", nodes)
        self._fleet.kill(slot)
        for node in nodes:
            self._publish(node, NodeStopped(killed_process=True))
        self._fleet.in_lanes(nodes, self._replace, wait=False)

    def _replace(self, slot: HostSlot, _: tuple[NodeId, ...]) -> None:
        """Start a killed host's next process while its nodes are down, so that their restart takes only one call."""
        self._fleet.prepare_next(slot)
        self._fleet.revive(slot, (), self.prepare)

    def _await_start(self, slot: HostSlot, nodes: tuple[NodeId, ...]) -> None:
        try:
            self._fleet.send_to(slot, "be_up")
        finally:
            self._starting.difference_update(nodes)

    def _start(self, slot: HostSlot, nodes: tuple[NodeId, ...]) -> None:
        try:
            self._start_up(slot, nodes)
        finally:
            self._starting.difference_update(nodes)

    def _start_up(self, slot: HostSlot, nodes: tuple[NodeId, ...]) -> None:
        if self._models_tcp:
            self._fleet.send_to_all("close_connections", nodes)
        if slot.actor is None:
            return  # the host is permanently lost
        slot.call("damage", self._damages_of(nodes))
        self._fleet.start_in(slot, nodes)
        paused = tuple(node for node in nodes if self.is_paused(node))
        if paused:
            slot.call("pause", paused)

    def prepare(self, slot: HostSlot) -> None:
        """Send a host's new process the active faults, before it starts nodes."""
        nodes = slot.place.nodes
        slot.call("apply_rules", self.rules())
        slot.call("change_impairments", {node: self.impairments(node) for node in nodes})
        slot.call("damage", self._damages_of(tuple(slot.up)))

    def _damages_of(self, nodes: tuple[NodeId, ...]) -> dict[NodeId, Damage]:
        damages = {node: self.take_damage(node) for node in nodes}
        return {node: damage for node, damage in damages.items() if damage is not None}
