"""The TCP connections of a loop's nodes, for `transport: tcp`: one for each directed pair, opened at first use."""

import heapq
from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING

from splitbrain.actors.message import Message, NodeId
from splitbrain.cluster.engine.due import DELIVER, HELD_NS, TCP
from splitbrain.cluster.journal import NOBODY
from splitbrain.cluster.models.tcp import TcpConnection
from splitbrain.cluster.models.tcp_sender import Segment

if TYPE_CHECKING:
    from splitbrain.cluster.engine.loop import Loop


class TcpTransport:
    """Connects `TcpConnection`s to a loop's heap, message counts and recorder."""

    def __init__(self, loop: "Loop", timeout_ns: int) -> None:
        self._loop = loop
        self._timeout_ns = timeout_ns
        self._connections: dict[tuple[NodeId, NodeId], TcpConnection] = {}
        self._wake_ups_ns: dict[tuple[NodeId, NodeId], int] = {}  # the valid heap entry of each connection

    def send(self, source: NodeId, target: NodeId, message: Message, leaves_ns: int) -> None:
        """Give a message to its connection, which sends it at `leaves_ns` or later."""
        loop, segment = self._loop, Segment(message, leaves_ns)
        if source not in loop.nodes:  # a shared machine has kept the message beyond its sender's crash
            loop.forward_all((), source, target, message)
            return
        if loop.recorder is not None:
            segment.note = loop.recorder.buffered(source, target, message, now_ns=loop.now_ns)
        if (connection := self._connections.get((source, target))) is None:
            connection = self._connections[source, target] = TcpConnection(
                loop.network.link(source, target),
                loop.network.ack_link(target, source),
                timeout_ns=self._timeout_ns,
                resolve=partial(self._resolve, source, target),
                splits=loop.setup.tcp_segments,
                nic=loop.setup.nic if source < loop.setup.topology.server_count else None,
            )
        connection.send(segment, loop.now_ns)
        self._schedule(source, target, connection.due_ns())

    def wake(self, source: NodeId, target: NodeId, scheduled_ns: int) -> None:
        """Handle a connection's heap entry, unless an earlier one has replaced it."""
        if self._wake_ups_ns.get((source, target)) == scheduled_ns:
            del self._wake_ups_ns[source, target]
            connection = self._connections[source, target]
            connection.advance(self._loop.now_ns)
            self._schedule(source, target, connection.due_ns())

    def close(self, *, source: NodeId = NOBODY, target: NodeId = NOBODY) -> None:
        """Close all connections from `source` and all to `target`."""
        for pair, connection in self._connections.items():
            if pair[0] == source or pair[1] == target:
                connection.close()
                self._wake_ups_ns.pop(pair, None)

    def close_if_stuck(self, source: NodeId, target: NodeId) -> None:
        """Close one connection if it holds messages that have not passed its link."""
        connection = self._connections.get((source, target))
        if connection is not None and connection.held:
            connection.close()
            self._wake_ups_ns.pop((source, target), None)

    def refuse_old_messages(self, node: NodeId) -> None:
        """Discard the messages that are held for a restarting node, or under way: it doesn't know their connections."""
        self.close(target=node)
        heap = self._loop.heap
        kept = [due for due in heap if due[2:4] != (DELIVER, node) or due[4] in (NOBODY, node)]
        self._loop.dropped += len(heap) - len(kept)
        heap[:] = kept
        heapq.heapify(heap)

    def held(self) -> Iterator[tuple[NodeId, NodeId, Message]]:
        """The (source, target, message) of each message whose time of delivery is not known yet."""
        for (source, target), connection in self._connections.items():
            for segment in connection.held:
                if segment.is_last:
                    yield source, target, segment.message

    def _schedule(self, source: NodeId, target: NodeId, due_ns: int | None) -> None:
        if due_ns is not None and due_ns < self._wake_ups_ns.get((source, target), due_ns + 1):
            due_ns = self._wake_ups_ns[source, target] = max(due_ns, self._loop.now_ns)
            self._loop.push(due_ns, TCP, source, target, due_ns)

    def _resolve(self, source: NodeId, target: NodeId, segment: Segment, due_ns: int | None) -> None:
        loop = self._loop
        if due_ns is None:
            loop.dropped += 1
        else:
            due_ns = max(due_ns, loop.now_ns) if loop.machine is not None else due_ns  # it may have left its host late
            if loop.in_flight is not None and loop.in_flight.is_blocked(source, target):
                due_ns += HELD_NS
            loop.forward(due_ns, source, target, segment.message)
        if loop.recorder is not None:
            loop.recorder.resolved(segment.note, due_ns)
