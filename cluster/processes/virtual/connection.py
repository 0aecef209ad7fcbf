"""One end of a TCP connection between two nodes in virtual time.

`TcpSender` retransmits, and keeps the congestion window. This adds the handshake, the receiver with its window and its
delayed acknowledgements, keep-alive, closing, and Linux's time limits. It sends as if TCP_NODELAY were always set.
"""

from collections.abc import Callable
from errno import ECONNREFUSED, ECONNRESET, ETIMEDOUT
from typing import Literal, NamedTuple, TypeAlias

from msgspec.structs import replace

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.models.rto import FIRST_RTO_NS, MAX_RTO_NS, expiry_ns
from splitbrain.cluster.models.tcp_sender import Packet, Part, Segment, TcpSender
from splitbrain.cluster.processes.virtual import socket_frames as frames
from splitbrain.cluster.processes.virtual.packets import NO_TAG, Ack, AnyPacket, Ends, Reset, Transmission
from splitbrain.cluster.processes.virtual.socket_frames import CREDIT_BYTES, NUMBER, Flow, Options

ACK_DELAY_NS = 40 * MS
GIVE_UP_NS = 924_600 * MS  # what net.ipv4.tcp_retries2 = 15 amounts to
FIN_TIMEOUT_NS = 60 * SECOND  # net.ipv4.tcp_fin_timeout

Change: TypeAlias = Literal["opened", "closed", "refused", "reset", "timed out"]
ERRORS: dict[Change, int] = {"refused": ECONNREFUSED, "reset": ECONNRESET, "timed out": ETIMEDOUT}


class ConnectionChange(NamedTuple):
    """A connection to another node has begun or ended."""

    what: Change
    peer: NodeId
    port: int  # the listener's
    is_outgoing: bool


class Outputs(NamedTuple):
    """Where the connections of a node send their effects."""

    frame: Callable[[int, int, bytes], None]  # kind, key and data, to the stepper
    packet: Callable[[NodeId, AnyPacket], None]
    change: Callable[[ConnectionChange], None]


class SocketConnection(TcpSender):
    """Takes frames and packets, and sends what follows from all of them together at `advance`."""

    def __init__(self, flow: Flow, ends: Ends, outputs: Outputs, *, mss_bytes: int, now_ns: int) -> None:
        """`ends` is that of its own packets: without the peer's tag if this end connects."""
        super().__init__(mss_bytes=mss_bytes)
        self.flow, self.ends, self.has_ended = flow, ends, False
        self._outputs, self._key, self._options = outputs, flow.key(), Options()
        self._is_outgoing = self._has_socket = ends.target_tag == NO_TAG
        self._progress_ns = self._heard_ns = self._probed_ns = now_ns
        self._unanswered_probes = 0
        # sending
        self._waiting = bytearray()  # for the peer's window
        self._unacknowledged: dict[int, Segment] = {}
        self._sent_bytes = self._limit_bytes = self._credit_bytes = 0
        self._acknowledged_packet, self._acknowledged_segment = -1, 0
        self._is_closing = self._has_sent_fin = False
        # receiving
        self._early: dict[int, bytes] = {}  # segments behind a missing one
        self._received_packet, self._received_segment = -1, 0
        self._peer_clock_ns = 0  # when that packet was sent by the peer's clock, minus when it arrived by ours
        self._received_bytes = self._read_bytes = self._offered_bytes = 0
        self._ack_due_ns: int | None = None
        self._has_received_fin = False

    def on_frame(self, kind: int, data: bytes, now_ns: int) -> None:
        """Take what the program did with its socket."""
        match kind:
            case frames.DATA:
                if not (self._waiting or self._flight):
                    self._progress_ns = now_ns
                self._waiting += data
            case frames.CREDIT:
                self._read_bytes += NUMBER.unpack(data)[0]
                if self._offered_bytes - self._received_bytes < self._options.receive_bytes // 2:
                    self._ack_due_ns = now_ns
            case frames.OPTIONS:
                self._options = Options(*frames.OPTION_VALUES.unpack(data))
            case frames.FIN:
                self._is_closing = True
            case frames.CLOSE:
                self._is_closing, self._has_socket = True, False
                self.has_ended = not self._is_established
                self._heard_ns = now_ns
            case frames.RESET:
                self._has_socket = False
                self._send_waiting(now_ns)
                self._abort("reset")

    def joins_accept_queue(self, packet: Transmission) -> bool:
        """Whether this packet would complete the handshake at the listener's end."""
        return not (self._is_established or self._is_outgoing) and packet.ack.packet > self._acknowledged_packet

    def on_packet(self, packet: Transmission, now_ns: int) -> None:
        """Take a packet that has this connection's tags."""
        if self.ends.target_tag == NO_TAG:
            self.ends = replace(self.ends, target_tag=packet.ends.source_tag)
        self._heard_ns, self._unanswered_probes = now_ns, 0
        self._take_ack(packet.ack, now_ns)
        if packet.number > self._received_packet:
            self._received_packet, self._peer_clock_ns = packet.number, packet.sent_ns - now_ns
        if packet.segments:
            self._take_segments(packet.segments, now_ns)
        if packet.wants_ack:
            self._ack_due_ns = now_ns

    def on_reset(self) -> None:
        """The peer has no such connection."""
        if self._has_sent_fin and self._has_received_fin:
            self._end("closed")
        else:
            self._end("reset" if self._is_established else "refused")

    def advance(self, now_ns: int) -> int | None:
        """Handle the timers, and send what is due. Returns when to call it again, unless it has ended."""
        if (deadline_ns := self._deadline_ns()) is not None and now_ns >= deadline_ns:
            self._end("timed out" if self._flight or self._waiting else "closed")
            return None
        if self._waiting or self._is_closing:
            self._send_waiting(now_ns)
        if self._unsent or self._lost or not self._is_established:
            self._fill_window(now_ns)
        if self._flight and now_ns >= self._timer[1] and now_ns >= expiry_ns(*self._timer):
            self._on_timer(now_ns)
        if not self._flight and (probe_ns := self._idle_probe_ns()) is not None and now_ns >= probe_ns:
            self._probe_idle_peer(now_ns)
        if self._ack_due_ns is not None and now_ns >= self._ack_due_ns:
            self._send_ack(now_ns, wants_ack=False)
        if self._has_sent_fin and self._has_received_fin and not self._unacknowledged:
            self._end("closed")
        due_ns = expiry_ns(*self._timer) if self._flight else self._idle_probe_ns()
        for other_ns in (self._ack_due_ns, self._deadline_ns()):
            if other_ns is not None and (due_ns is None or other_ns < due_ns):
                due_ns = other_ns
        return due_ns

    # sending

    def _send_waiting(self, now_ns: int) -> None:
        """Make segments of the bytes that the peer has room for, and a FIN after the last."""
        parts = []
        while size := min(len(self._waiting), self._limit_bytes - self._sent_bytes, self._mss_bytes):
            parts.append(bytes(self._waiting[:size]))
            del self._waiting[:size]
            self._sent_bytes += size
        if self._is_closing and not (self._waiting or self._has_sent_fin):
            self._has_sent_fin = True
            parts.append(b"")
        if parts:
            segments = [Segment(Part(part), now_ns, note=part, size_bytes=len(part)) for part in parts]
            self._write(segments, now_ns, is_waiting=bool(self._unsent or self._lost))
            for segment in segments:
                self._unacknowledged[segment.number] = segment

    def _emit(self, packet: Packet) -> None:
        segments = [(segment.number, segment.note) for segment in packet.segments]
        wants_ack = not segments or self._window.packets < 2  # no second packet would end the delay
        ack = self._make_ack(packet.sent_ns)
        self._send(Transmission(self.ends, ack, wants_ack, packet.number, packet.sent_ns, segments))

    def _send(self, packet: AnyPacket) -> None:
        self._outputs.packet(self.flow.peer, packet)

    def _take_ack(self, ack: Ack, now_ns: int) -> None:
        self._limit_bytes = max(self._limit_bytes, ack.limit_bytes)
        for number in (*range(self._acknowledged_segment + 1, ack.segment + 1), *ack.later_segments):
            if (segment := self._unacknowledged.pop(number, None)) is not None:
                segment.arrives_ns = now_ns
                self._credit_bytes += segment.size_bytes
        self._acknowledged_segment = max(self._acknowledged_segment, ack.segment)
        if self._credit_bytes >= CREDIT_BYTES:
            self._tell_socket(frames.CREDIT, NUMBER.pack(self._credit_bytes))
            self._credit_bytes = 0
        if ack.packet > self._acknowledged_packet:
            if not self._is_established:
                self._open()
            self._acknowledged_packet = ack.packet
            self._acknowledge(now_ns, Packet(ack.packet, min(ack.sent_ns, now_ns), []))

    # receiving

    def _take_segments(self, segments: list[tuple[int, bytes]], now_ns: int) -> None:
        """Deliver what is in order. Only the first of two packets in order waits for a reply to acknowledge it."""
        may_delay = self._ack_due_ns is None and not self._early and segments[0][0] == self._received_segment + 1
        for number, content in segments:
            if number > self._received_segment:
                self._early[number] = content
        while (data := self._early.pop(self._received_segment + 1, None)) is not None:
            if data and not self._has_socket:
                self._abort("reset")
                return
            self._received_segment += 1
            self._received_bytes += len(data)
            self._has_received_fin = not data
            self._tell_socket(frames.DATA if data else frames.FIN, data)
        self._ack_due_ns = now_ns + ACK_DELAY_NS if may_delay and not self._has_received_fin else now_ns

    def _make_ack(self, now_ns: int) -> Ack:
        self._ack_due_ns = None
        self._offered_bytes = max(self._offered_bytes, self._read_bytes + self._options.receive_bytes)
        sent_ns = now_ns + self._peer_clock_ns
        return Ack(self._received_packet, sent_ns, self._received_segment, list(self._early), self._offered_bytes)

    def _send_ack(self, now_ns: int, *, wants_ack: bool) -> None:
        if self._is_established:
            self._send(Transmission(self.ends, self._make_ack(now_ns), wants_ack, -1, 0, []))
        else:
            self._transmit([], now_ns)  # a repeated SYN gets a SYN-ACK, which the peer's data will acknowledge

    # time limits

    def _deadline_ns(self) -> int | None:
        """When it gives up, unless the peer answers."""
        if self._options.user_timeout_ms and (self._flight or self._waiting):
            return self._progress_ns + self._options.user_timeout_ms * MS
        if not self._is_established:
            tries = range(self._options.syn_retries + 1)
            return self._progress_ns + sum(min(FIRST_RTO_NS << each, MAX_RTO_NS) for each in tries)
        if self._flight:
            return self._progress_ns + GIVE_UP_NS
        if self._waiting:
            return max(self._progress_ns, self._heard_ns) + GIVE_UP_NS
        return None if self._has_socket else self._heard_ns + FIN_TIMEOUT_NS

    def _idle_probe_ns(self) -> int | None:
        """When to ask whether the peer's window has opened, at doubling intervals, or whether the peer is alive."""
        if self._flight:
            return None
        if self._waiting:
            last_ns = max(self._progress_ns, self._probed_ns)
            return last_ns + min(last_ns - self._progress_ns + self._timeouts.rto_ns, MAX_RTO_NS)
        if not self._options.keeps_alive:
            return None
        if self._unanswered_probes:
            return self._probed_ns + self._options.keep_interval_s * SECOND
        return self._heard_ns + self._options.keep_idle_s * SECOND

    def _probe_idle_peer(self, now_ns: int) -> None:
        if self._options.user_timeout_ms:
            is_dead = self._unanswered_probes > 0 and now_ns - self._heard_ns >= self._options.user_timeout_ms * MS
        else:
            is_dead = self._unanswered_probes >= self._options.keep_count
        if is_dead and not self._waiting:
            self._abort("timed out")
            return
        self._probed_ns = now_ns
        self._unanswered_probes += 1
        self._send_ack(now_ns, wants_ack=True)

    # its beginning and its end

    def _open(self) -> None:
        self._flight.clear()  # repeated SYNs need no acknowledgement
        self._has_socket = True
        self._tell_socket(frames.CONNECTED if self._is_outgoing else frames.OPEN, b"")
        self._report("opened")

    def _abort(self, what: Change) -> None:
        self._send(Reset(self.ends))
        self._end(what)

    def _end(self, what: Change) -> None:
        self.has_ended = True
        if what in ERRORS:
            self._tell_socket(frames.RESET, NUMBER.pack(ERRORS[what]))
        if self._is_established or self._is_outgoing:
            self._report(what)

    def _tell_socket(self, kind: int, data: bytes) -> None:
        if self._has_socket:
            self._outputs.frame(kind, self._key, data)

    def _report(self, what: Change) -> None:
        port = self.flow.peer_port if self._is_outgoing else self.flow.port
        self._outputs.change(ConnectionChange(what, self.flow.peer, port, self._is_outgoing))
