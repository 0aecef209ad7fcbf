"""The fault primitives on the simulator."""

from typing import TYPE_CHECKING

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.programs.process import ProcessActor
from splitbrain.cluster.control import Control, LinkRule
from splitbrain.cluster.journal import Traffic
from splitbrain.cluster.models.node_impairments import NodeImpairments

if TYPE_CHECKING:
    from splitbrain.cluster.engine.in_flight import InFlight
    from splitbrain.cluster.sim.loop import SimLoop


class SimControl(Control):
    """Applies faults to a simulator's loop."""

    def __init__(self, loop: SimLoop) -> None:
        super().__init__(loop.setup.topology, loop.setup.density)
        self._loop = loop

    @property
    def now_ns(self) -> int:
        return self._loop.now_ns

    @property
    def in_flight(self) -> InFlight:
        from splitbrain.cluster.engine.in_flight import InFlight  # lazy: few runs have a fault on a single message

        if self._loop.in_flight is None:
            self._loop.in_flight = InFlight(self._loop)
        return self._loop.in_flight

    @property
    def injection(self) -> int:
        """The number of the fault that is being injected."""
        return self._injection

    def is_syncing(self, node: NodeId) -> bool:
        return self._loop.is_syncing(node)

    def traffic(self) -> Traffic:
        return self._loop.traffic()

    def apply_rules(self, rules: tuple[LinkRule, ...]) -> None:
        self._loop.apply_rules(rules)

    def stop_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._loop.crash(node)

    def _runs_program(self, node: NodeId) -> bool:
        return issubclass(self._loop.setup.actors[node].kind, ProcessActor)

    def start_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            if self._loop.setup.handover is not None and node in self._loop.nodes:
                continue  # the order has started it
            damage = self.take_damage(node)
            if damage is not None:
                self._loop.damages[node] = damage
            self._loop.start(node)
            if self.is_paused(node):
                self._loop.pause(node)

    def pause_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._loop.pause(node)

    def resume_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        for node in nodes:
            self._loop.resume(node)

    def apply_impairments(self, impairments: dict[NodeId, NodeImpairments]) -> None:
        self._loop.change_impairments(impairments)

    def deliver(self, nodes: tuple[NodeId, ...], message: Message) -> None:
        for node in nodes:
            self._loop.hand(node, message)


def control_of(loop: SimLoop) -> SimControl:
    """The control for the faults of a loop's run."""
    if loop.virtual_cluster is None:
        return SimControl(loop)
    from splitbrain.cluster.processes.virtual.control import VirtualControl  # lazy: few runs have real servers

    return VirtualControl(loop, loop.virtual_cluster)
