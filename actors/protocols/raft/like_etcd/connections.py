"""Since when a server has been connected to each member (`peerStatus` in etcdserver/api/rafthttp).

etcd keeps streams to all members, whoever leads. A stream ends at once if the peer's process ends, and otherwise when
it has been silent for 5 s.
"""

from collections.abc import Collection

import msgspec

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.settings import MS, SECOND

READ_TIMEOUT_NS = 5 * SECOND  # ConnReadTimeout
PING_EVERY_NS = READ_TIMEOUT_NS // 3  # the heartbeats of a stream
DIAL_EVERY_NS = 100 * MS  # DialRetryFrequency


class StreamPing(Message, frozen=True):
    """Opens a stream to a member, or keeps it open."""


class StreamPong(Message, frozen=True):
    """The reply to StreamPing."""

    incarnation: int


class Stream(msgspec.Struct, frozen=True):
    """An open stream to one incarnation of a member."""

    incarnation: int
    since_ns: int
    heard_ns: int


class Connections(msgspec.Struct):
    """One server's streams. Times are by its monotonic clock."""

    streams: dict[NodeId, Stream] = {}

    def ping(self, node: Node, members: Collection[NodeId]) -> None:
        """Close silent streams, and ping the members that are due. Call it every `DIAL_EVERY_NS`."""
        now_ns = node.monotonic_ns()
        self.streams = {
            peer: stream
            for peer, stream in self.streams.items()
            if peer in members and now_ns - stream.heard_ns < READ_TIMEOUT_NS
        }
        for peer in members:
            if peer not in self.streams or now_ns - self.streams[peer].heard_ns >= PING_EVERY_NS:
                node.send_unsaved(peer, StreamPing())

    def hear(self, peer: NodeId, incarnation: int, now_ns: int) -> None:
        """Note a pong. That of a restarted member opens a new stream."""
        stream = self.streams.get(peer)
        since_ns = stream.since_ns if stream is not None and stream.incarnation == incarnation else now_ns
        self.streams[peer] = Stream(incarnation, since_ns, now_ns)

    def close(self, peer: NodeId) -> None:
        self.streams.pop(peer, None)

    def open_since(self, time_ns: int) -> set[NodeId]:
        """The members whose streams have been open without a break since this time."""
        return {peer for peer, stream in self.streams.items() if stream.since_ns <= time_ns}
