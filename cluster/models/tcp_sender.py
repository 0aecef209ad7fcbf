"""When a TCP sender sends which segments, for both `transport: tcp` and the sockets of servers in virtual time.

As in Linux, a lost packet is sent again when a later one is acknowledged, by a tail loss probe (both RFC 8985), or
after a timeout that doubles each time (RFC 6298). `tcp_window.py` has the congestion window, and `rto.py` the timeouts.

Code that runs for each packet avoids `min` and `max`, which cost more than a comparison.
The queues are lists: an empty deque takes 760 bytes, and a cluster has a connection for each pair of servers.
"""

from operator import attrgetter
from typing import Any

from msgspec import Struct

from splitbrain.actors.message import Message
from splitbrain.cluster.models.rto import Timeouts
from splitbrain.cluster.models.tcp_window import OpenWindow, Window

MSS_BYTES = 1448  # with an MTU of 1500: larger messages are split, and small ones that wait share a packet


class Part(Message, frozen=True):
    """As many bytes as a segment has of a large message, by which a link of limited bandwidth knows its size."""

    data: bytes


class Segment(Struct):
    """A message in the send buffer, or a part of a large one."""

    message: Message
    leaves_ns: int  # the earliest time at which it can be sent
    note: Any = None  # for the caller
    number: int = 0
    size_bytes: int = 0
    arrives_ns: int | None = None  # at the receiver's kernel; None until a packet with it has passed the link
    part: Part | None = None  # None: the whole message
    is_last: bool = True  # of its message


class Packet(Struct, frozen=True):
    """One transmission of some segments; a SYN has none."""

    number: int
    sent_ns: int
    segments: list[Segment]


class TcpSender:
    """A subclass carries the packets, sets `arrives_ns` of segments, and calls `_acknowledge` and `_on_timer`."""

    def __init__(self, *, splits: bool = True, mss_bytes: int = MSS_BYTES) -> None:
        self._splits, self._mss_bytes = splits, mss_bytes
        self._segments = self._packets = 0  # counts, which number them
        self._reset()

    def _reset(self) -> None:
        self._is_established = False
        self._unsent: list[Segment] = []
        self._lost: list[Segment] = []  # to be sent again
        self._flight: list[Packet] = []
        self._timeouts = Timeouts()
        self._window = Window() if self._splits else OpenWindow()
        self._resends_at_once = False
        self._progress_ns = 0
        self._timer = 0, 0  # when it was set, and for when; most are replaced before their exact expiry matters
        self._is_probe_timer = self._has_probed = False

    def _write(self, segments: list[Segment], now_ns: int, *, is_waiting: bool) -> None:
        """Number new segments, and send what the window allows. `is_waiting`: earlier ones wait for it or a timer."""
        leaves_ns = segments[0].leaves_ns
        if not self._flight:
            self._progress_ns = leaves_ns
        self._window.on_write(leaves_ns, len(self._flight), rto_ns=self._timeouts.rto_ns, is_waiting=is_waiting)
        for each in segments:
            each.number = self._segments = self._segments + 1
            self._unsent.append(each)
        self._fill_window(now_ns if now_ns < leaves_ns else leaves_ns)

    # acknowledgements

    def _acknowledge(self, at_ns: int, packet: Packet) -> None:
        """A selective acknowledgement shows which of the packets up to this one have arrived."""
        self._timeouts.measure(at_ns - packet.sent_ns)
        self._is_established, self._has_probed, self._progress_ns = True, False, at_ns
        self._window.on_ack(packet.number)
        in_flight = len(self._flight)
        while self._flight and self._flight[0].number <= packet.number:
            covered = self._flight.pop(0)
            is_lost = False
            for segment in covered.segments:
                if segment.arrives_ns is None:
                    self._lost.append(segment)
                    is_lost = True
            if is_lost:
                self._resends_at_once |= self._window.on_lost(covered.number, self._packets)
            else:
                self._window.on_arrived(covered.number, in_flight)
        while self._lost and self._lost[0].arrives_ns is not None:  # a timeout took them for lost
            del self._lost[0]
        if self._flight:
            rto_at_ns = at_ns + self._timeouts.rto_ns
            if not self._plan_probe(at_ns, rto_at_ns):
                self._set_timer(at_ns, rto_at_ns)

    # timers

    def _set_timer(self, now_ns: int, at_ns: int) -> None:
        self._timer, self._is_probe_timer = (now_ns, at_ns), False

    def _plan_probe(self, now_ns: int, rto_at_ns: int) -> bool:
        """Replace the timer by that of a tail loss probe. Returns False instead while recovering from a loss."""
        if self._flight[0].number < self._window.recovers_until:
            return False
        probe_at_ns = now_ns + self._timeouts.probe_ns(len(self._flight))
        self._timer = now_ns, (rto_at_ns if now_ns < rto_at_ns < probe_at_ns else probe_at_ns)
        self._is_probe_timer = True
        return True

    def _on_timer(self, now_ns: int) -> None:
        (self._probe if self._is_probe_timer else self._time_out)(now_ns)

    def _probe(self, now_ns: int) -> None:
        """Send one packet beyond the window, whose acknowledgement shows what was lost; only one until then."""
        if self._has_probed:
            self._set_timer(now_ns, self._flight[0].sent_ns + self._timeouts.rto_ns)
            return
        self._has_probed = True
        self._set_timer(now_ns, now_ns + self._timeouts.rto_ns)
        self._transmit(_take_packet(self._unsent, self._mss_bytes) or self._flight[-1].segments, now_ns)

    def _time_out(self, now_ns: int) -> None:
        """Consider all packets lost, send the first again, and wait twice as long."""
        self._timeouts.back_off()
        if self._is_established:
            self._window.on_timeout(self._flight[0].number, self._packets)
        unacknowledged = [*self._lost, *(segment for packet in self._flight for segment in packet.segments)]
        by_number = {segment.number: segment for segment in unacknowledged}
        self._lost = sorted(by_number.values(), key=attrgetter("number"))
        self._flight.clear()
        self._fill_window(now_ns)

    # packets

    def _fill_window(self, now_ns: int) -> None:
        """Send lost segments, and then new ones; before the connection is established only a SYN."""
        if not (self._is_established or self._flight):
            self._transmit([], now_ns)
            self._set_timer(now_ns, now_ns + self._timeouts.rto_ns)
        packet = None
        while self._is_established and (self._lost or self._unsent):
            if len(self._flight) + 1 > self._window.packets and not self._resends_at_once:
                break
            self._resends_at_once = False
            is_new = not self._lost
            packet = self._transmit(_take_packet(self._unsent if is_new else self._lost, self._mss_bytes), now_ns)
            rto_at_ns = self._flight[0].sent_ns + self._timeouts.rto_ns
            will_probe = is_new and self._plan_probe(packet.sent_ns, rto_at_ns)
            if not will_probe and len(self._flight) == 1:
                self._set_timer(packet.sent_ns, rto_at_ns)
        if packet is not None:
            self._window.on_sent(packet.sent_ns, len(self._flight), last=packet.number, rto_ns=self._timeouts.rto_ns)

    def _transmit(self, segments: list[Segment], now_ns: int) -> Packet:
        sent_ns = segments[-1].leaves_ns if segments and segments[-1].leaves_ns > now_ns else now_ns
        packet = Packet(self._packets, sent_ns, segments)
        self._packets += 1
        self._flight.append(packet)
        self._emit(packet)
        return packet

    def _emit(self, packet: Packet) -> None:
        """Put a packet on the network."""
        raise NotImplementedError


def _take_packet(waiting: list[Segment], mss_bytes: int) -> list[Segment]:
    """Take the first segments that fit into a packet: at least one, if there is any."""
    if not waiting:
        return []
    count, size = 1, waiting[0].size_bytes
    while count < len(waiting) and (size := size + waiting[count].size_bytes) <= mss_bytes:
        count += 1
    segments = waiting[:count]
    del waiting[:count]
    return segments
