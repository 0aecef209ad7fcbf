"""The fault primitives for real servers on the simulator."""

from collections import Counter
from collections.abc import Iterable

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.real.container import RunShell
from splitbrain.cluster import real_primitives
from splitbrain.cluster.control import CallWait, Heal, LinkRule
from splitbrain.cluster.journal import OUTSIDE_DIGEST
from splitbrain.cluster.models.disk import Damage
from splitbrain.cluster.models.node_impairments import NodeImpairments
from splitbrain.cluster.models.power_cut import PowerCut
from splitbrain.cluster.processes.disk.power import cut_power
from splitbrain.cluster.processes.shared_rules import reset_peers
from splitbrain.cluster.processes.virtual.cluster import VirtualCluster
from splitbrain.cluster.shell import Shell
from splitbrain.cluster.sim.control import SimControl
from splitbrain.cluster.sim.loop import SimLoop


class VirtualControl(SimControl):
    """Applies faults to the loop, and to the containers of its nodes."""

    can_stop_starting = has_containers = True

    def __init__(self, loop: SimLoop, cluster: VirtualCluster) -> None:
        super().__init__(loop)
        self.shell = Shell(self, loop.publish)
        cluster.on_event = self.shell.observe
        self._cluster, self._containers = cluster, cluster.containers
        self._paused_ns: dict[NodeId, int] = {}  # when each pause began
        self._resets: list[LinkRule] = []
        self._reset_counts: Counter[int] = Counter()  # connections that are not recorded yet, by fault

    # processes

    def is_unavailable(self, node: NodeId) -> bool:
        return super().is_unavailable(node) or self.shell.has_exited(node)

    def is_starting(self, node: NodeId) -> bool:
        if node not in self._loop.nodes:
            return False
        container = self._containers[node]
        has_started = container.agent.has_answered or container.agent.is_ready or container.has_exited
        is_awaited = not has_started and container.age_ns() < container.settings.restart_within_ns
        return is_awaited or self.shell.awaits_restart(node)

    def pause_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        super().pause_nodes(nodes)
        self._paused_ns |= dict.fromkeys(nodes, self.now_ns)

    def resume_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            container, paused_ns = self._containers[node], self.now_ns - self._paused_ns.pop(node)
            container.commands.postpone(paused_ns)
            container.disk.postpone_exit(container.monotonic_ns(), paused_ns)
        super().resume_nodes(nodes)

    def deliver(self, nodes: tuple[NodeId, ...], message: Message) -> None:
        for node in nodes:
            real_primitives.check_message(self._loop.setup, node, message)
            if isinstance(message, RunShell):
                self._cluster.run_shell(node, message)
            else:
                self._loop.hand(node, message)

    # system calls

    def halt_at_call(self, nodes: tuple[NodeId, ...], wait: CallWait) -> Heal:
        servers = [self._cluster.failpoints[node] for node in nodes if node in self._cluster.failpoints]
        for server in servers:
            server.add_wait(wait)

        def release() -> None:
            for server in servers:
                server.remove_wait(wait)

        return release

    def fail_call(self, nodes: tuple[NodeId, ...], error: int) -> tuple[NodeId, ...]:
        halted = tuple(node for node, server in self._cluster.failpoints.items() if node in nodes and server.is_halted)
        for node in halted:
            self._cluster.failpoints[node].error = error
            self._containers[node].disk.excuse_exit(self._containers[node].monotonic_ns())
        return halted

    # disks and clocks

    def damage(self, nodes: Iterable[NodeId], damage: Damage) -> None:
        real_primitives.check_damage(damage)
        if damage == "wiped":
            for node in nodes:
                self._containers[node].commands.wipe()
                self._containers[node].clear_run()  # it may have been killed before

    def lose_power(self, nodes: tuple[NodeId, ...], cut: PowerCut) -> Heal:
        restart = self.crash(nodes)
        for node in nodes:
            real_primitives.check_message(self._loop.setup, node, cut)
            self._cluster.kill(node, is_silent=True)  # it may have been down before
            container = self._containers[node]
            for event in cut_power(container.disk.model, cut, node=node, name=container.name):
                publish = self._loop.publish_aside if type(event) in OUTSIDE_DIGEST else self._loop.publish
                publish(node, event)
        return restart

    def is_syncing(self, node: NodeId) -> bool:
        return node in self._loop.nodes and self._containers[node].disk.is_syncing()

    def apply_impairments(self, impairments: dict[NodeId, NodeImpairments]) -> None:
        super().apply_impairments(impairments)
        for node, impaired in impairments.items():
            real_primitives.check_impairments(self._loop.setup, node, impaired)
            container = self._containers[node]
            for event in container.disk.end_sync_faults(impaired):
                self._loop.publish(node, event)  # `DiskCallAffected` says more, but digests cover this one
            container.impair(impaired)

    # connections

    def apply_rules(self, rules: tuple[LinkRule, ...]) -> None:
        super().apply_rules(rules)
        if (resets := [rule for rule in rules if rule.reset]) == self._resets:
            return
        self._resets = resets
        for node, container in self._containers.items():
            container.network.set_resets(reset_peers(resets, node), self._reset_counts)
            container.on_change()
        self._loop.record_touched(sorted(self._reset_counts.items()))
        self._reset_counts.clear()
