"""TCP's congestion window, as Linux's Reno keeps it. `rto.py` has the timeouts.

Neither knows messages, links or a clock: the sender reports what happens to its packets, which it numbers in the order
of transmission. A retransmission gets a new number.

Sources: RFC 5681 for slow start, congestion avoidance and fast retransmit, RFC 6928 for the first window, RFC 2861 for
windows that are not used, and RFC 4015 for spurious timeouts.
"""

from math import inf

FIRST_WINDOW, MIN_THRESHOLD = 10, 2  # packets


class Window:
    """How many packets one connection may have in flight."""

    def __init__(self) -> None:
        self.packets: float = FIRST_WINDOW
        self.threshold = inf  # of slow start
        self.recovers_until = 0  # losses among the packets before this number don't shrink the window again
        self._before_timeout: tuple[int, float, float] | None = None  # the next packet, the window, the threshold
        self._sent_ns = 0
        self._peak = self._peak_packet = 0  # the most in flight within a round trip, and the last of those packets
        self._was_full = False  # at that peak
        self._validated_ns = self._used = 0  # when the window was last needed or reduced, and the most in flight since

    def on_write(self, now_ns: int, in_flight: int, *, rto_ns: int, is_waiting: bool) -> None:
        """New data is to be sent. After idle time, halve the window for each RTO, down to the first window.

        `is_waiting`: earlier data waits for the window or for a timer.
        """
        if not (in_flight or is_waiting) and (idle_ns := now_ns - self._sent_ns) >= rto_ns:
            self._decay(now_ns, max(FIRST_WINDOW, int(self.packets) >> (idle_ns // rto_ns)))

    def on_sent(self, now_ns: int, in_flight: int, *, last: int, rto_ns: int) -> None:
        """All that may be sent was sent, up to packet `last`. In each RTO, the window loses half of its unused part."""
        self._sent_ns = now_ns
        is_full = in_flight + 1 > self.packets
        if is_full or last - in_flight >= self._peak_packet or (in_flight > self._peak and not self._was_full):
            self._peak, self._peak_packet, self._was_full = in_flight, last, is_full
        if self._limits_sender():
            self._validated_ns, self._used = now_ns, 0
            return
        self._used = in_flight if in_flight > self._used else self._used
        if now_ns - self._validated_ns >= rto_ns:
            self._decay(now_ns, (self.packets + max(FIRST_WINDOW, self._used)) // 2)

    def on_ack(self, number: int) -> None:
        """An acknowledgement has come. If its packet is older than the last timeout, that was spurious: undo it."""
        if self._before_timeout is not None and number < self._before_timeout[0]:
            _, self.packets, self.threshold = self._before_timeout
        self._before_timeout = None

    def on_arrived(self, number: int, in_flight: int) -> None:
        """A packet has arrived. In a round trip, slow start doubles the window, and congestion avoidance adds one."""
        if not self._limits_sender():
            return
        if self.packets < self.threshold:
            self.packets += 1
        elif number >= self.recovers_until:
            self.packets += 1 / int(self.packets)

    def on_lost(self, number: int, next_number: int) -> bool:
        """Halve the window, once a round trip. Returns whether to resend a packet at once, even beyond the window."""
        if number < self.recovers_until:
            return False
        self.packets = self.threshold = max(MIN_THRESHOLD, self.packets // 2)
        self.recovers_until = next_number
        return True

    def on_timeout(self, number: int, next_number: int) -> None:
        """The packets from `number` on were not acknowledged in time: begin slow start with one packet."""
        self._before_timeout = self._before_timeout or (next_number, self.packets, self.threshold)
        self.on_lost(number, next_number)
        self.packets, self.recovers_until = 1, next_number + 1

    def _limits_sender(self) -> bool:
        return self._was_full or (self.packets < 2 * self._peak and self.packets < self.threshold)

    def _decay(self, now_ns: int, packets: float) -> None:
        """Reduce a window that was not used. The threshold keeps three quarters of it, to regain them quickly."""
        self.threshold = max(self.threshold, self.packets * 3 // 4)
        self.packets = min(self.packets, packets)
        self._validated_ns, self._used = now_ns, 0


class OpenWindow(Window):
    """The window of a plan without `tcp_segments`: it limits the sender only after a loss, and never decays."""

    def on_write(self, now_ns: int, in_flight: int, *, rto_ns: int, is_waiting: bool) -> None:
        if self.threshold == inf and not is_waiting:
            self.packets = max(self.packets, 2 * in_flight)  # what slow start would have reached

    def on_sent(self, now_ns: int, in_flight: int, *, last: int, rto_ns: int) -> None:
        pass

    def on_arrived(self, number: int, in_flight: int) -> None:
        if self.packets < min(self.threshold, 2 * in_flight):
            self.packets += 1
        elif self.packets < in_flight + 1:
            self.packets += 1 / self.packets

    def on_lost(self, number: int, next_number: int) -> bool:
        super().on_lost(number, next_number)
        return False
