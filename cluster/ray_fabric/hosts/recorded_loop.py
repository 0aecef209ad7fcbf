"""A host's loop with the flight recorder on: it writes each node's inputs and outputs to a file."""

from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Node
from splitbrain.cluster.engine.drive import DrivenNode, Effect
from splitbrain.cluster.engine.due import SYNCED
from splitbrain.cluster.engine.flight import (
    CARRIED,
    FOLDER,
    IMPAIRED,
    LEFT,
    PAUSED,
    RESUMED,
    STARTED,
    STOPPED,
    SUFFIX,
    WROTE,
    FlightWriter,
    Start,
    written,
)
from splitbrain.cluster.models.node_impairments import HEALTHY, NodeImpairments
from splitbrain.cluster.ray_fabric.hosts.event_forwarder import FLIGHT
from splitbrain.cluster.ray_fabric.hosts.host_loop import HostLoop


class RecordedLoop(HostLoop):
    """A `HostLoop` that also records inputs and outputs."""

    straight = False
    _flight: FlightWriter

    def _begin(self, origin_ns: int) -> None:
        self._flight = FlightWriter(self.folder / FOLDER / f"{self.host}-{self.plan.life}{SUFFIX}")
        self._lines = self._flight.lines
        super()._begin(origin_ns)

    def _turn(self) -> None:
        try:
            super()._turn()
        except BaseException:
            self._flight.flush()  # the last inputs show the cause of the error
            raise

    def _flush(self) -> None:
        self.forwarder.copy(FLIGHT, self._flight.flush())
        super()._flush()

    def _end(self) -> None:
        super()._end()
        self._flight.close()

    # inputs of nodes

    def node_api(self, node: DrivenNode) -> Node:
        """Record the node's initial state: this is called just before it starts."""
        start = Start(node.incarnation, node.disk.load(), self.impairments.get(node.id, HEALTHY))
        self._lines.append((STARTED, node.id, self.now_ns, start))
        return super().node_api(node)

    def _dispatch(self, node: DrivenNode, kind: int, sender: int, what: Any) -> bool:
        self._lines.append((kind, node.id, self.now_ns, (sender, what)))
        return super()._dispatch(node, kind, sender, what)

    def _sync_done(self, node: DrivenNode, what: tuple[int, int]) -> bool:
        if what[0] == node.incarnation:
            self._lines.append((SYNCED, node.id, self.now_ns, what[1]))
        return super()._sync_done(node, what)

    def change_impairments(self, impairments: dict[NodeId, NodeImpairments]) -> None:
        for node, impaired in impairments.items():
            if node in self.nodes:
                self._lines.append((IMPAIRED, node, self.now_ns, impaired))
        super().change_impairments(impairments)

    def crash(self, node_id: NodeId) -> None:
        self._record_fault(STOPPED, node_id)
        super().crash(node_id)

    def pause(self, node_id: NodeId) -> None:
        self._record_fault(PAUSED, node_id)
        super().pause(node_id)

    def resume(self, node_id: NodeId) -> None:
        self._record_fault(RESUMED, node_id)
        super().resume(node_id)

    def _record_fault(self, kind: int, node_id: NodeId) -> None:
        if node_id in self.nodes:
            self._lines.append((kind, node_id, self.now_ns, None))

    # outputs of nodes

    def _carry_out(self, node: DrivenNode) -> None:
        self._lines.append((CARRIED, node.id, self.now_ns, None))
        super()._carry_out(node)

    def release(self, node: DrivenNode, effects: list[Effect]) -> None:
        if left := written(effects):
            self._lines.append((LEFT, node.id, self.now_ns, left))
        super().release(node, effects)

    def start_sync(self, node: DrivenNode) -> None:
        self._lines.append((WROTE, node.id, self.now_ns, node.disk.unsynced()))
        super().start_sync(node)
