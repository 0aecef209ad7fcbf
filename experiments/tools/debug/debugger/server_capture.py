"""The steps of real servers in virtual time, without those of the emulation.

An actor runs its container from timers, most of which have no effect. Such a timer is a step only if it sends, emits or
logs something, and if its node has just had a step, it continues that one. TCP's acknowledgements are left out.
"""

from pathlib import Path

from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.real.container import ContainerActor
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.sim.observer import MessageObserver
from splitbrain.experiments.tools.debug.debugger.capture import WindowCapture
from splitbrain.experiments.tools.debug.debugger.packet_text import is_acknowledgement


class ServerCapture(WindowCapture):
    """A step in which a node's processes act on their own is a timer without a name."""

    _without_step: tuple[NodeId, int] | None = None  # the node and time of a running timer that has had no effect yet

    def handles(self, node: NodeId, sender: NodeId, message: Message, *, now_ns: int) -> None:
        if is_acknowledgement(message):
            MessageObserver.handles(self, node, sender, message, now_ns=now_ns)
        else:
            super().handles(node, sender, message, now_ns=now_ns)

    def fires(self, node: NodeId, timer: str, *, now_ns: int) -> None:
        if timer in ContainerActor.timers:
            self._without_step = node, now_ns
        else:
            super().fires(node, timer, now_ns=now_ns)

    def ended(self, node: NodeId, now_ns: int) -> None:
        self._without_step = None
        super().ended(node, now_ns)

    def asks(self, node: DrivenNode, target: NodeId, message: Message) -> None:
        if not is_acknowledgement(message):
            self._begin_step()
            super().asks(node, target, message)

    def emits(self, node: DrivenNode, event: Event) -> None:
        self._begin_step()
        super().emits(node, event)

    def add_stderr(self, log: Path, data: bytes) -> None:
        if log.stem in self._ids:
            self._begin_step()
        super().add_stderr(log, data)

    def _begin_step(self) -> None:
        """Give the running timer a step, at its first effect."""
        if self._without_step is None:
            return
        (node, now_ns), self._without_step = self._without_step, None
        step = self._latest[node]
        if step.time_ns != now_ns:
            step = self._add(node, "timer", now_ns)
        self._open = self.step_at(step.index)
        if self._open is not None:
            self.code.begin()
