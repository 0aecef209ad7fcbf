"""A server's measurements of the other replicas: how fast each replies, and which are silent.

A failure detector needs seconds to suspect a node, whereas an overdue reply shows after a few round trips. The ranking
only decides who is asked first, so an error in it costs time, but no guarantee. Times are by the monotonic clock.

Source: Cassandra's dynamic snitch, which counts replies and expired requests (`RequestCallbacks.onExpired`).
"""

from collections.abc import Iterator, Sequence
from itertools import filterfalse

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import MS, SECOND

SMOOTHING = 8  # the weight of the latest sample in a replica's average latency is 1 / SMOOTHING
SLACK_NS = 10 * MS  # a reply is overdue after twice the average latency and this time, which allows for an fsync
UNMEASURED_NS = 100 * MS  # the assumed latency of a replica that has never replied
OUTDATED_NS = SECOND  # the age at which a measurement is repeated
POLL_EVERY_NS = 500 * MS  # the time between rounds of background polls
POLLS_PER_ROUND = 72  # in the whole cluster, or their cost would be quadratic: all pairs of up to nine servers


class Ranking(msgspec.Struct):
    """The requests to each replica, and its replies."""

    latency_ns: dict[NodeId, int] = {}  # a moving average
    requested_ns: dict[NodeId, int] = {}  # the last request
    replied_ns: dict[NodeId, int] = {}  # the last reply
    waiting_since_ns: dict[NodeId, int] = {}  # the first request since the last reply

    def note_request(self, node: NodeId, now_ns: int) -> None:
        self.requested_ns[node] = now_ns
        self.waiting_since_ns.setdefault(node, now_ns)

    def note_reply(self, node: NodeId, sent_ns: int, now_ns: int) -> None:
        """Count the reply to a request of time `sent_ns`. It replaces an outdated average."""
        latency_ns = now_ns - sent_ns
        if node in self.replied_ns and now_ns - self.replied_ns[node] < OUTDATED_NS:
            latency_ns = self.latency_ns[node] + (latency_ns - self.latency_ns[node]) // SMOOTHING
        self.latency_ns[node], self.replied_ns[node] = latency_ns, now_ns
        self.waiting_since_ns.pop(node, None)

    def by_last_request(self, nodes: Sequence[NodeId]) -> Iterator[NodeId]:
        """The nodes that have had no request, then the others from the oldest request on. Ties keep their order."""
        was_requested = self.requested_ns.__contains__
        yield from filterfalse(was_requested, nodes)
        yield from sorted(filter(was_requested, nodes), key=self.requested_ns.__getitem__)

    def expected_ns(self, node: NodeId) -> int:
        return self.latency_ns.get(node, UNMEASURED_NS)

    def overdue_after_ns(self, node: NodeId) -> int:
        return 2 * self.expected_ns(node) + SLACK_NS

    def is_silent(self, node: NodeId, now_ns: int) -> bool:
        """Whether a reply is overdue, and no other has come since its request."""
        return now_ns - self.waiting_since_ns.get(node, now_ns) >= self.overdue_after_ns(node)

    def is_outdated(self, node: NodeId, now_ns: int) -> bool:
        """Whether nothing was sent to a replica or received from it for so long that its rank may be wrong."""
        if node not in self.requested_ns:
            return True
        return now_ns - max(self.requested_ns[node], self.replied_ns.get(node, 0)) >= OUTDATED_NS
