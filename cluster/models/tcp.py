"""A model of a TCP connection that carries one node's messages to another: in order, and at most once.

It lives at the sender. A link decides a packet's fate when it is sent, so the model knows at once when the packet
arrives and when its acknowledgement returns. The sender's logic uses an acknowledgement only from that time on.

As in Linux, a lost packet is sent again when a later one is acknowledged, by a tail loss probe (both RFC 8985), or
after a timeout that doubles each time (RFC 6298). The congestion window is Reno's (RFC 5681). Unlike in Linux, a
connection's first use needs no handshake and no slow start, and a message of any size is a single packet.
"""

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from math import inf
from operator import attrgetter
from typing import Any, NamedTuple

from splitbrain.actors.message import Message
from splitbrain.cluster.models.codec import size_bytes
from splitbrain.cluster.models.network import Link
from splitbrain.cluster.models.rto import MIN_RTO_NS, Timeouts, expiry_ns

MSS_BYTES = 1448  # small messages that wait share a packet up to this size
SEND_BUFFER_BYTES = 4 << 20  # Linux's default limit
FIRST_WINDOW, MIN_THRESHOLD = 10, 2  # packets


@dataclass(slots=True)
class Segment:
    """A message in the send buffer."""

    message: Message
    leaves_ns: int  # the earliest time at which it can be sent
    note: Any = None  # for the caller
    number: int = 0
    size_bytes: int = 0
    arrives_ns: int | None = None  # at the receiver's kernel; None until a packet with it has passed the link


class Packet(NamedTuple):
    """One transmission of some segments; a SYN has none."""

    number: int
    sent_ns: int
    segments: list[Segment]


class Bundle(Message, frozen=True):
    """The content of a packet with several messages, by which a link of limited bandwidth knows its size."""

    messages: list[Message]


class TcpConnection:
    """Sends messages over `link`, and gets acknowledgements over `ack_link`. It reconnects when it has to."""

    def __init__(
        self, link: Link, ack_link: Link, *, timeout_ns: int, resolve: Callable[[Segment, int | None], None]
    ) -> None:
        """Args:
        timeout_ns: after this long without an acknowledgement, it discards its messages and reconnects at once.
        resolve: called once for each segment, with the time of its delivery, or None if it is discarded.
        """
        self._link, self._ack_link = link, ack_link
        self._timeout_ns = max(timeout_ns, MIN_RTO_NS)
        self._resolve = resolve
        self._segments = self._packets = 0  # counts, which number them
        self._last_due_ns = 0
        self.held: deque[Segment] = deque()  # unresolved: they, or earlier ones, have not passed the link
        self._reset()
        self._is_established = True

    def _reset(self) -> None:
        self._is_established = False
        self._held_bytes = 0
        self._unsent: deque[Segment] = deque()
        self._lost: deque[Segment] = deque()  # to be sent again
        self._flight: deque[Packet] = deque()
        self._acks: deque[tuple[int, Packet]] = deque()  # under way, with their arrival times
        self._timeouts = Timeouts()
        self._window: float = FIRST_WINDOW
        self._threshold = inf  # of slow start
        self._recovers_until = 0  # losses among the packets before this number don't shrink the window again
        self._before_timeout: tuple[int, float, float] | None = None  # the next packet, the window, the threshold
        self._last_overdue = -1  # the last packet whose acknowledgement won't come within the RTO
        self._progress_ns = self._timer_ns = 0
        self._is_probe_timer = self._has_probed = False

    def send(self, segment: Segment, now_ns: int) -> None:
        """Send a message as soon as the window allows. It is discarded if the send buffer is full."""
        self.advance(now_ns)
        if self._held_bytes >= SEND_BUFFER_BYTES:
            self._resolve(segment, None)
            return
        self._segments += 1
        segment.number, segment.size_bytes = self._segments, size_bytes(segment.message)
        if not self._flight:
            self._progress_ns = segment.leaves_ns
        if self._threshold == inf and self.due_ns() is None:
            self._window = max(self._window, 2 * len(self._flight))  # what slow start would have reached
        self._held_bytes += segment.size_bytes
        self.held.append(segment)
        self._unsent.append(segment)
        self._fill_window(min(now_ns, segment.leaves_ns))

    def close(self) -> None:
        """Discard the held messages. The next message begins with a handshake."""
        while self.held:
            self._resolve(self.held.popleft(), None)
        self._reset()

    def due_ns(self) -> int | None:
        """When `advance` must be called next. None if acknowledgements can wait until the next `send`."""
        if not self._flight or not (self._unsent or self._lost or self._flight[0].number <= self._last_overdue):
            return None
        due_ns = min(self._timer_ns, self._progress_ns + self._timeout_ns)
        return min(due_ns, self._acks[0][0]) if self._acks else due_ns

    def advance(self, now_ns: int) -> None:
        """Take the acknowledgements that have arrived, handle the timers, and send what that allows."""
        while self._acks and self._acks[0][0] <= now_ns:
            self._acknowledge(*self._acks.popleft())
        if self.due_ns() is not None and now_ns >= self._progress_ns + self._timeout_ns:
            self.close()
        if not self._flight:
            self._progress_ns = now_ns
        self._fill_window(now_ns)
        if self.due_ns() is not None and now_ns >= self._timer_ns:
            (self._probe if self._is_probe_timer else self._time_out)(now_ns)

    # acknowledgements

    def _acknowledge(self, at_ns: int, packet: Packet) -> None:
        """A selective acknowledgement shows which of the packets up to this one have arrived."""
        self._timeouts.measure(at_ns - packet.sent_ns)
        self._is_established, self._has_probed, self._progress_ns = True, False, at_ns
        if self._before_timeout is not None and packet.number < self._before_timeout[0]:  # it was spurious: RFC 4015
            _, self._window, self._threshold = self._before_timeout
        self._before_timeout, in_flight = None, len(self._flight)
        while self._flight and self._flight[0].number <= packet.number:
            covered = self._flight.popleft()
            if missing := [segment for segment in covered.segments if segment.arrives_ns is None]:
                self._lost += missing
                self._shrink_window(covered)
            elif self._window < min(self._threshold, 2 * in_flight):
                self._window += 1
            elif self._window < in_flight + 1:  # it grows only while it limits the sender
                self._window += 1 / self._window
        while self._lost and self._lost[0].arrives_ns is not None:  # a timeout took them for lost
            self._lost.popleft()
        self._set_timer(at_ns, at_ns + self._timeouts.rto_ns)
        self._plan_probe(at_ns, at_ns + self._timeouts.rto_ns)

    def _shrink_window(self, lost: Packet) -> None:
        if lost.number >= self._recovers_until:
            self._window = self._threshold = max(MIN_THRESHOLD, self._window // 2)
            self._recovers_until = self._packets

    # timers

    def _set_timer(self, now_ns: int, at_ns: int, *, is_probe: bool = False) -> None:
        self._timer_ns, self._is_probe_timer = expiry_ns(now_ns, at_ns), is_probe

    def _plan_probe(self, now_ns: int, rto_at_ns: int) -> None:
        """Replace the timer by that of a tail loss probe, unless the connection is recovering from a loss."""
        if self._flight and self._flight[0].number >= self._recovers_until:
            probe_at_ns = now_ns + self._timeouts.probe_ns(len(self._flight))
            self._set_timer(now_ns, min(probe_at_ns, rto_at_ns) if rto_at_ns > now_ns else probe_at_ns, is_probe=True)

    def _probe(self, now_ns: int) -> None:
        """Send one packet beyond the window, whose acknowledgement shows what was lost; only one until then."""
        if self._has_probed:
            self._set_timer(now_ns, self._flight[0].sent_ns + self._timeouts.rto_ns)
            return
        self._has_probed = True
        self._set_timer(now_ns, now_ns + self._timeouts.rto_ns)
        self._transmit(_take_packet(self._unsent) or self._flight[-1].segments, now_ns)

    def _time_out(self, now_ns: int) -> None:
        """Consider all packets lost, send the first again, and wait twice as long."""
        self._timeouts.back_off()
        if self._is_established:
            self._before_timeout = self._before_timeout or (self._packets, self._window, self._threshold)
            self._shrink_window(self._flight[0])
            self._window, self._recovers_until = 1, self._packets + 1
        unacknowledged = [*self._lost, *(segment for packet in self._flight for segment in packet.segments)]
        self._lost = deque(sorted({each.number: each for each in unacknowledged}.values(), key=attrgetter("number")))
        self._flight.clear()
        self._fill_window(now_ns)

    # packets

    def _fill_window(self, now_ns: int) -> None:
        """Send lost segments, and then new ones; before the connection is established only a SYN."""
        if not (self._is_established or self._flight):
            self._transmit([], now_ns)
            self._set_timer(now_ns, now_ns + self._timeouts.rto_ns)
        while self._is_established and (self._lost or self._unsent) and len(self._flight) < int(self._window):
            is_new = not self._lost
            packet = self._transmit(_take_packet(self._unsent if is_new else self._lost), now_ns)
            if len(self._flight) == 1:
                self._set_timer(packet.sent_ns, packet.sent_ns + self._timeouts.rto_ns)
            if is_new:
                self._plan_probe(packet.sent_ns, self._flight[0].sent_ns + self._timeouts.rto_ns)

    def _transmit(self, segments: list[Segment], now_ns: int) -> Packet:
        packet = Packet(self._packets, max(now_ns, segments[-1].leaves_ns) if segments else now_ns, segments)
        self._packets += 1
        self._flight.append(packet)
        content = segments[0].message if len(segments) == 1 else Bundle([segment.message for segment in segments])
        arrives_ns = _arrival_ns(self._link, packet.sent_ns, content)
        ack_ns = None if arrives_ns is None else _arrival_ns(self._ack_link, arrives_ns, None)
        if ack_ns is not None:
            ack_ns = max(ack_ns, self._acks[-1][0]) if self._acks else ack_ns
            self._acks.append((ack_ns, packet))
        if ack_ns is None or ack_ns > packet.sent_ns + self._timeouts.rto_ns:
            self._last_overdue = packet.number
        if arrives_ns is not None:
            self._receive(segments, arrives_ns)
        return packet

    def _receive(self, segments: list[Segment], arrives_ns: int) -> None:
        """The receiver's side: deliver the messages that have no missing one before them."""
        for segment in segments:
            if segment.arrives_ns is None or arrives_ns < segment.arrives_ns:
                segment.arrives_ns = arrives_ns
        while self.held and (first_ns := self.held[0].arrives_ns) is not None:
            segment = self.held.popleft()
            self._held_bytes -= segment.size_bytes
            self._last_due_ns = max(self._last_due_ns, first_ns)
            self._resolve(segment, self._last_due_ns)


def _take_packet(waiting: deque[Segment]) -> list[Segment]:
    """Take the first segments that fit into a packet: at least one, if there is any."""
    segments = [waiting.popleft()] if waiting else []
    size = sum(segment.size_bytes for segment in segments)
    while waiting and (size := size + waiting[0].size_bytes) <= MSS_BYTES:
        segments.append(waiting.popleft())
    return segments


def _arrival_ns(link: Link, sent_ns: int, content: Message | None) -> int | None:
    """When a packet arrives intact; None if it doesn't. TCP discards duplicates, and packets with a wrong checksum."""
    dues_ns = link.pass_(sent_ns, content)
    is_corrupted, link.spoils = link.spoils is not None, None
    return dues_ns[0] if dues_ns and not is_corrupted else None
