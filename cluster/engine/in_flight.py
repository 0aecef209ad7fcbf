"""Holds, drops and delivers single messages in the heap of a loop that runs all nodes.

A message that waits stays in the heap, with `HELD_NS` added to its time. Its sequence number identifies it.
"""

from heapq import heapify
from typing import TYPE_CHECKING

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.programs.lines import Line
from splitbrain.cluster.engine.due import DELIVER, HELD_NS, Due

if TYPE_CHECKING:
    from splitbrain.cluster.engine.loop import Loop


def type_of(message: Message) -> str:
    """The name of a message's class, or the type in the body of a program's line."""
    return message.body_type if type(message) is Line else type(message).__name__


class InFlight:
    """The messages on the links of a loop, as entries of its heap."""

    def __init__(self, loop: Loop) -> None:
        self._loop = loop
        self._held: set[int] = set()

    def on_link(self, source: NodeId, target: NodeId, name: str = "") -> list[Due]:
        """The messages of one link, or those of one type, in the order of sending."""
        entries = (due for due in self._loop.heap if due[2:5] == (DELIVER, target, source) and source != target)
        return sorted((due for due in entries if name in ("", type_of(due[5]))), key=lambda due: due[1])

    def is_blocked(self, source: NodeId, target: NodeId) -> bool:
        """Whether a message on this link is held."""
        return bool(self._held) and any(due[1] in self._held for due in self.on_link(source, target))

    def why_not(self, action: str, due: Due) -> str | None:
        """Why `hold`, `drop` or `deliver` is not possible, with a remedy; None if it is."""
        _, number, _, target, source, _ = due
        if action == "hold":
            return "it is held already" if number in self._held else None
        if self._loop.tcp is None:
            return None
        if action == "drop":
            return "TCP would send it again; hold it, or crash a node"
        if (first := self.on_link(source, target)[0]) is not due:
            return f"TCP keeps it behind an earlier {type_of(first[5])}; deliver that first"
        return None

    def hold(self, due: Due) -> None:
        """Keep a message from arriving. Over TCP, the later ones of its link wait too."""
        self._held.add(due[1])
        self._reschedule(due[4], due[3])

    def release(self, due: Due) -> None:
        """End a hold. The message arrives at its time, or now if that has passed."""
        self._held.discard(due[1])
        self._reschedule(due[4], due[3])

    def deliver(self, due: Due) -> None:
        """Let a message arrive now."""
        self._move(due, self._loop.now_ns)
        self.release(due)

    def drop(self, due: Due) -> None:
        self._move(due, None)
        self._loop.dropped += 1

    def record_hit(self, injection: int) -> None:
        """Record that a fault has affected one message."""
        self._loop.record_touched([(injection, 1)])

    def _reschedule(self, source: NodeId, target: NodeId) -> None:
        loop, waits = self._loop, False
        for due in self.on_link(source, target):
            waits = due[1] in self._held or (waits and loop.tcp is not None)
            if waits and due[0] < HELD_NS:
                self._move(due, due[0] + HELD_NS)
            elif not waits and due[0] >= HELD_NS:
                self._move(due, max(due[0] - HELD_NS, loop.now_ns))

    def _move(self, due: Due, time_ns: int | None) -> None:
        """Give a message another time of arrival, or none."""
        loop = self._loop
        loop.heap.remove(due)
        if time_ns is not None:
            loop.heap.append((time_ns, *due[1:]))
        heapify(loop.heap)
        if loop.recorder is not None:
            loop.recorder.moved(due, HELD_NS if time_ns is None else time_ns)
