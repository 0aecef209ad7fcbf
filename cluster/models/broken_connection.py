"""A connection to a server that has stopped, for `cluster.tcp_reconnect_every`.

The kernel of a killed process resets the connection. The sender then queues its messages, and tries to connect at a
fixed interval. A machine that has crashed says nothing. The sender writes on into the old connection, whose
retransmissions back off, until one of them reaches the restarted machine and is reset. All that it wrote is lost.

Source: RFC 9293, §3.5.1, on half-open connections; Cassandra's `OutboundConnection`.
"""

from dataclasses import dataclass, field

from splitbrain.cluster.models.rto import MAX_RTO_NS, expiry_ns
from splitbrain.cluster.models.tcp_sender import Segment


@dataclass
class BrokenConnection:
    """The sender's side, from the stop of the receiver until a new connection is open."""

    rto_ns: int | None = None  # of a half-open connection; None: the sender knows that it is closed
    first_send_ns: int | None = None
    reopens_ns: int | None = None  # known once the receiver has restarted
    queue: list[Segment] = field(default_factory=list)

    def next_attempt_ns(self, now_ns: int, *, every_ns: int, timeout_ns: int) -> int:
        """The time of the first retransmission, or attempt to connect, that is not before `now_ns`."""
        if self.first_send_ns is None:
            return now_ns
        at_ns, wait_ns = self.first_send_ns, self.rto_ns
        if wait_ns is not None:
            while at_ns < now_ns:
                at_ns, wait_ns = expiry_ns(at_ns, at_ns + wait_ns), min(2 * wait_ns, MAX_RTO_NS)
            at_ns = min(at_ns, self.first_send_ns + timeout_ns)
        return max(at_ns, now_ns + (at_ns - now_ns) % every_ns)
