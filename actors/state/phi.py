"""The phi-accrual estimate: how unlikely such a long silence of a live node is.

Source: Hayashibara, Défago, Yared, Katayama, "The phi accrual failure detector", 2004; intervals are taken to be
exponential, as Cassandra does, so that phi is a product: P(silence > t) = exp(-t / mean), phi = -log10 of it. No
logarithm is taken, whose last bit differs between machines.
"""

import msgspec

LOG10_E = 0.4342944819032518
WINDOW = 100  # intervals


class Arrivals(msgspec.Struct):
    """The times between a node's last heartbeats, in ns. The first guess counts as one interval."""

    last_ns: int
    intervals: list[int]
    longest_ns: int = 1 << 62  # a longer silence is no interval
    period_ns: int = 0  # of the sender: heartbeats that come sooner on average have queued up, or are copies

    def heard(self, now_ns: int) -> None:
        """Note a heartbeat."""
        interval_ns = now_ns - self.last_ns
        self.last_ns = now_ns
        if interval_ns > self.longest_ns:
            return
        self.intervals.append(max(1, interval_ns))
        if len(self.intervals) > WINDOW:
            del self.intervals[0]

    def excuse(self, time_ns: int, now_ns: int) -> None:
        """Leave out a time in which this node could not receive heartbeats."""
        self.last_ns = min(now_ns, self.last_ns + time_ns)

    def phi(self, now_ns: int) -> float:
        """The suspicion now: 1 means one mistake in ten such silences, 8 one in a hundred million."""
        mean = max(self.period_ns, sum(self.intervals) / len(self.intervals))
        return LOG10_E * (now_ns - self.last_ns) / mean
