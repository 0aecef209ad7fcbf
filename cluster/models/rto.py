"""TCP's estimate of the round trip, and the timeouts that follow from it, with Linux's bounds.

Sources: RFC 6298 for the retransmission timeout (RTO), and RFC 8985 for the probe timeout.
"""

from splitbrain.actors.settings import MS, SECOND

FIRST_RTO_NS, MIN_RTO_NS, MAX_RTO_NS = SECOND, 200 * MS, 120 * SECOND
PROBE_SLACK_NS = 2 * MS


class Timeouts:
    """The timeouts of one connection. Integer arithmetic keeps them the same on all machines."""

    def __init__(self) -> None:
        self.rto_ns = FIRST_RTO_NS
        self._smoothed_ns: int | None = None
        self._variation_ns = 0

    def measure(self, round_trip_ns: int) -> None:
        """Take a sample of the round trip, which also ends the back-off."""
        if self._smoothed_ns is None:
            self._smoothed_ns, self._variation_ns = round_trip_ns, round_trip_ns // 2
        else:
            self._variation_ns += (abs(self._smoothed_ns - round_trip_ns) - self._variation_ns) // 4
            self._smoothed_ns += (round_trip_ns - self._smoothed_ns) // 8
        # Linux applies the minimum to the variation's part, not to the sum.
        self.rto_ns = min(self._smoothed_ns + max(MIN_RTO_NS, 4 * self._variation_ns), MAX_RTO_NS)

    def back_off(self) -> None:
        self.rto_ns = min(2 * self.rto_ns, MAX_RTO_NS)

    def probe_ns(self, packets: int) -> int:
        """How long to wait before a tail loss probe. The acknowledgement of a single packet may be delayed."""
        if self._smoothed_ns is None:
            return FIRST_RTO_NS
        return 2 * self._smoothed_ns + (MIN_RTO_NS if packets == 1 else PROBE_SLACK_NS)
