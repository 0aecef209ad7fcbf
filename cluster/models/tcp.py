"""A model of a TCP connection that carries one node's messages to another: in order, and at most once.

It lives at the sender. A link decides a packet's fate when it is sent, so the model knows at once when the packet
arrives and when its acknowledgement returns. The sender's logic uses an acknowledgement only from that time on.

`tcp_sender.py` decides when packets are sent. Unlike in Linux, a connection's first use needs no handshake, each packet
is acknowledged at once, and the receiver's window has no limit. All clients of one client node share one connection to
each server. Faults act on packets, so a fault's count of messages hit counts packets, acknowledgements included.
"""

from collections.abc import Callable

from msgspec.structs import replace

from splitbrain.actors.message import Message
from splitbrain.cluster.models.codec import size_bytes
from splitbrain.cluster.models.network import Link
from splitbrain.cluster.models.nic import NicModel
from splitbrain.cluster.models.rto import MIN_RTO_NS, expiry_ns
from splitbrain.cluster.models.tcp_sender import MSS_BYTES, Packet, Part, Segment, TcpSender

SEND_BUFFER_BYTES = 4 << 20  # Linux's default limit
_FULL_PART = Part(bytes(MSS_BYTES))


class Bundle(Message, frozen=True):
    """The content of a packet with several messages, by which a link of limited bandwidth knows its size."""

    messages: list[Message]


class TcpConnection(TcpSender):
    """Sends messages over `link`, and gets acknowledgements over `ack_link`. It reconnects when it has to."""

    def __init__(
        self,
        link: Link,
        ack_link: Link,
        *,
        timeout_ns: int,
        resolve: Callable[[Segment, int | None], None],
        splits: bool,
        nic: NicModel | None,
    ) -> None:
        """Args:
        timeout_ns: after this long without an acknowledgement, it discards its messages and reconnects at once.
        resolve: called once for each `send`, with the time of its delivery, or None if it is discarded.
        splits: if false, a message of any size is one packet, and there is no slow start before the first loss.
        nic: the sender's card, which the parts of a message leave one after another.
        """
        super().__init__(splits=splits)
        self._link, self._ack_link = link, ack_link
        self._timeout_ns = max(timeout_ns, MIN_RTO_NS)
        self._resolve = resolve
        self._nic = nic
        self._last_due_ns = 0
        self.held: list[Segment] = []  # unresolved: they, or earlier ones, have not passed the link
        self._is_established = True

    @property
    def rto_ns(self) -> int:
        return self._timeouts.rto_ns

    def _reset(self) -> None:
        super()._reset()
        self._held_bytes = 0
        self._acks: list[tuple[int, Packet]] = []  # under way, with their arrival times
        self._last_overdue = -1  # the last packet whose acknowledgement won't come within the RTO

    def send(self, segment: Segment, now_ns: int) -> None:
        """Send a message as soon as the window allows. It is discarded if the send buffer is full."""
        self.advance(now_ns)
        if self._held_bytes >= SEND_BUFFER_BYTES and self._may_overflow():
            self._resolve(segment, None)
            return
        segment.size_bytes = size_bytes(segment.message)
        self._held_bytes += segment.size_bytes
        segments = _split(segment, self._nic) if segment.size_bytes > MSS_BYTES and self._splits else [segment]
        self.held += segments
        self._write(segments, now_ns, is_waiting=self._is_waiting())

    def _may_overflow(self) -> bool:
        """Slow start alone discards nothing: until a packet is lost or overdue, the window outgrows any backlog."""
        return self._last_overdue >= 0 or not self._splits

    def close(self) -> None:
        """Discard the held messages. The next message begins with a handshake."""
        for segment in self.held:
            if segment.is_last:
                self._resolve(segment, None)
        self.held.clear()
        self._reset()

    def _is_waiting(self) -> bool:
        """Whether something waits for an acknowledgement or a timer."""
        return bool(self._flight and (self._unsent or self._lost or self._flight[0].number <= self._last_overdue))

    def due_ns(self) -> int | None:
        """When `advance` must be called next. None if acknowledgements can wait until the next `send`."""
        if not self._is_waiting():
            return None
        due_ns = min(expiry_ns(*self._timer), self._progress_ns + self._timeout_ns)
        return min(due_ns, self._acks[0][0]) if self._acks else due_ns

    def advance(self, now_ns: int) -> None:
        """Take the acknowledgements that have arrived, handle the timers, and send what that allows."""
        while self._acks and self._acks[0][0] <= now_ns:
            at_ns, packet = self._acks.pop(0)
            self._acknowledge(at_ns, packet)
        if self._is_established and self._last_overdue < 0 and not (self._unsent or self._lost):
            return  # all is sent, and will be acknowledged in time
        if now_ns >= self._progress_ns + self._timeout_ns and self._is_waiting():
            self.close()
        if not self._flight:
            self._progress_ns = now_ns
        self._fill_window(now_ns)
        if self._is_waiting() and now_ns >= expiry_ns(*self._timer):
            self._on_timer(now_ns)

    def _emit(self, packet: Packet) -> None:
        arrives_ns = _arrival_ns(self._link, packet.sent_ns, packet.segments)
        ack_ns = None if arrives_ns is None else _arrival_ns(self._ack_link, arrives_ns, None)
        if ack_ns is not None:
            if self._acks and ack_ns < self._acks[-1][0]:
                ack_ns = self._acks[-1][0]
            self._acks.append((ack_ns, packet))
        if ack_ns is None or ack_ns > packet.sent_ns + self._timeouts.rto_ns:
            self._last_overdue = packet.number
        if arrives_ns is not None:
            self._receive(packet.segments, arrives_ns)

    def _receive(self, segments: list[Segment], arrives_ns: int) -> None:
        """The receiver's side: deliver the messages that have no missing one before them."""
        for segment in segments:
            if segment.arrives_ns is None or arrives_ns < segment.arrives_ns:
                segment.arrives_ns = arrives_ns
        received = 0
        for segment in self.held:
            if (first_ns := segment.arrives_ns) is None:
                break
            received += 1
            self._held_bytes -= segment.size_bytes
            self._last_due_ns = first_ns if first_ns > self._last_due_ns else self._last_due_ns
            if segment.is_last:
                self._resolve(segment, self._last_due_ns)
            if segment.part is not None:
                # Its packet stays until the next `send`, which may never come, and must not keep a large message alive.
                segment.message = segment.part
        del self.held[:received]


def _split(whole: Segment, nic: NicModel | None) -> list[Segment]:
    """The segments of a large message. The last leaves the card when the whole would."""
    segments = []
    rest_bytes = whole.size_bytes
    while rest_bytes > MSS_BYTES:
        rest_bytes -= MSS_BYTES
        leaves_ns = whole.leaves_ns - (nic.transfer_ns(rest_bytes) if nic is not None else 0)
        segments.append(Segment(whole.message, leaves_ns, size_bytes=MSS_BYTES, part=_FULL_PART, is_last=False))
    return [*segments, replace(whole, size_bytes=rest_bytes, part=Part(bytes(rest_bytes)))]


def _content(segments: list[Segment]) -> Message:
    """What a link sees of a packet."""
    if len(segments) == 1:
        return segments[0].part or segments[0].message
    return Bundle([segment.part or segment.message for segment in segments])


def _arrival_ns(link: Link, sent_ns: int, segments: list[Segment] | None) -> int | None:
    """When a packet arrives intact; None if it doesn't. TCP discards duplicates, and packets with a wrong checksum."""
    bits = link.draw()
    if bits < link.plain_below:
        due_ns = sent_ns + link.table[bits & 0xFFF]
        link.last_due_ns = due_ns if due_ns > link.last_due_ns else link.last_due_ns
        return link.last_due_ns
    dues_ns = link.pass_bits(bits, sent_ns, None if segments is None else _content(segments))
    is_corrupted, link.spoils = link.spoils is not None, None
    return dues_ns[0] if dues_ns and not is_corrupted else None
