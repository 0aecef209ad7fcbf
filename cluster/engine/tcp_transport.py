"""The TCP connections of a loop's nodes, for `transport: tcp`: one for each directed pair, opened at first use."""

import heapq
from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING

from splitbrain.actors.message import Message, NodeId
from splitbrain.cluster.engine.due import DELIVER, HELD_NS, TCP
from splitbrain.cluster.journal import NOBODY
from splitbrain.cluster.models.broken_connection import BrokenConnection
from splitbrain.cluster.models.tcp import TcpConnection
from splitbrain.cluster.models.tcp_sender import Segment

if TYPE_CHECKING:
    from splitbrain.cluster.engine.loop import Loop


class TcpTransport:
    """Connects `TcpConnection`s to a loop's heap, message counts and recorder."""

    def __init__(self, loop: Loop, timeout_ns: int) -> None:
        self._loop = loop
        self._timeout_ns = timeout_ns
        self._connections: dict[tuple[NodeId, NodeId], TcpConnection] = {}
        self._pairs: dict[NodeId, list[tuple[NodeId, NodeId]]] = {}  # the connections from or to a node, oldest first
        self._wake_ups_ns: dict[tuple[NodeId, NodeId], int] = {}  # the valid heap entry of each connection
        self._broken: dict[NodeId, dict[NodeId, BrokenConnection]] = {}  # by target, and then by source

    def send(self, source: NodeId, target: NodeId, message: Message, leaves_ns: int) -> None:
        """Give a message to its connection, which sends it at `leaves_ns` or later."""
        loop, segment = self._loop, Segment(message, leaves_ns)
        if source not in loop.nodes:  # a shared machine has kept the message beyond its sender's crash
            loop.forward_all((), source, target, message)
            return
        if loop.recorder is not None:
            segment.note = loop.recorder.buffered(source, target, message, now_ns=loop.now_ns)
        if target not in self._broken or not self._intercepts(source, target, segment):
            self._write(source, target, segment)

    def _intercepts(self, source: NodeId, target: NodeId, segment: Segment) -> bool:
        """Whether a broken connection queues or loses a message. One that is about to reopen only delays it."""
        broken = self._broken[target].get(source)
        if broken is None:
            return False
        if broken.reopens_ns is not None and broken.reopens_ns <= self._loop.now_ns:
            del self._broken[target][source]
            return False
        if broken.first_send_ns is None:
            broken.first_send_ns = self._loop.now_ns
        if broken.rto_ns is not None:
            self._resolve(source, target, segment, None)
        elif broken.reopens_ns is None:
            broken.queue.append(segment)
        else:
            segment.leaves_ns = max(segment.leaves_ns, broken.reopens_ns)
            return False
        return True

    def _write(self, source: NodeId, target: NodeId, segment: Segment) -> None:
        loop = self._loop
        if (connection := self._connections.get((source, target))) is None:
            connection = self._connections[source, target] = TcpConnection(
                loop.network.link(source, target),
                loop.network.ack_link(target, source),
                timeout_ns=self._timeout_ns,
                resolve=partial(self._resolve, source, target),
                splits=loop.setup.tcp_segments,
                nic=loop.setup.nic if source < loop.setup.topology.server_count else None,
            )
            for node in {source, target}:
                self._pairs.setdefault(node, []).append((source, target))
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
        for pair in dict.fromkeys(self._pairs.get(source, []) + self._pairs.get(target, [])):
            if pair[0] == source or pair[1] == target:
                self._connections[pair].close()
                self._wake_ups_ns.pop(pair, None)
        for receiver, senders in self._broken.items():
            if source in senders:
                self._abandon(source, receiver)
        for sender, broken in self._broken.pop(target, {}).items():
            for segment in broken.queue:
                self._resolve(sender, target, segment, None)

    def break_connections(self, target: NodeId, *, is_reset: bool) -> None:
        """With `tcp_reconnect_every`, break the connections of its peers to a server that stops."""
        setup = self._loop.setup
        if not setup.tcp_reconnect_every_ns or target in setup.topology.clients:
            return
        self._broken.setdefault(target, {})
        for source in setup.topology.peers(target):
            connection = self._connections.get((source, target))
            is_half_open = connection is not None and not is_reset and source in self._loop.nodes
            self._broken[target][source] = BrokenConnection(connection.rto_ns if connection and is_half_open else None)

    def _abandon(self, source: NodeId, target: NodeId) -> None:
        """Discard a broken connection and its queue. The next message begins an attempt to connect."""
        broken = self._broken[target].pop(source)
        for segment in broken.queue:
            self._resolve(source, target, segment, None)
        if broken.reopens_ns is None:
            self._broken[target][source] = BrokenConnection()

    def _reopen(self, source: NodeId, target: NodeId, broken: BrokenConnection) -> None:
        """Send the queue for a restarting server at the sender's next attempt, without what has timed out."""
        every_ns = self._loop.setup.tcp_reconnect_every_ns
        at_ns = broken.next_attempt_ns(self._loop.now_ns, every_ns=every_ns, timeout_ns=self._timeout_ns)
        self._broken.setdefault(target, {})[source] = BrokenConnection(broken.rto_ns, reopens_ns=at_ns)
        for segment in broken.queue:
            if at_ns - segment.leaves_ns > self._timeout_ns:
                self._resolve(source, target, segment, None)
            else:
                segment.leaves_ns = max(segment.leaves_ns, at_ns)
                self._write(source, target, segment)

    def close_if_stuck(self, source: NodeId, target: NodeId) -> None:
        """Close one connection if it holds messages that have not passed its link."""
        if source in self._broken.get(target, ()):
            self._abandon(source, target)
        connection = self._connections.get((source, target))
        if connection is not None and connection.held:
            connection.close()
            self._wake_ups_ns.pop((source, target), None)

    def refuse_old_messages(self, node: NodeId) -> None:
        """Discard the messages that are held for a restarting node, or under way: it doesn't know their connections."""
        broken = self._broken.pop(node, {})
        self.close(target=node)
        heap = self._loop.heap
        kept = [due for due in heap if due[3] != node or due[2] != DELIVER or due[4] in (NOBODY, node)]
        if len(kept) < len(heap):
            self._loop.dropped += len(heap) - len(kept)
            heap[:] = kept
            heapq.heapify(heap)
        for source, connection in broken.items():
            self._reopen(source, node, connection)

    def held(self) -> Iterator[tuple[NodeId, NodeId, Message]]:
        """The (source, target, message) of each message whose time of delivery is not known yet."""
        for (source, target), connection in self._connections.items():
            for segment in connection.held:
                if segment.is_last:
                    yield source, target, segment.message
        for target, senders in self._broken.items():
            for source, broken in senders.items():
                for segment in broken.queue:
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
