"""The phi-accrual estimate: how unlikely the current silence would be if the node were alive.

Source: Hayashibara, Défago, Yared, Katayama, "The phi accrual failure detector", 2004. Intervals are assumed to be
exponential, as in Cassandra: P(silence > t) = exp(-t / mean), and phi is -log10 of that, which is a plain product. This
avoids computing a logarithm, whose last bit differs between machines.
"""

import msgspec

LOG10_E = 0.4342944819032518
WINDOW = 100  # intervals


class Arrivals(msgspec.Struct):
    """The times between a node's last heartbeats, in ns. The first guess counts as one interval."""

    last_ns: int
    intervals: list[int]
    longest_ns: int = 1 << 62  # a longer silence does not count as an interval
    period_ns: int = 0  # the sender's period, and the least mean: faster heartbeats were queued or duplicated

    def heard(self, now_ns: int) -> None:
        """Note a heartbeat."""
        interval_ns = now_ns - self.last_ns
        self.last_ns = now_ns
        if interval_ns > self.longest_ns:
            return
        self.intervals.append(interval_ns if interval_ns > 0 else 1)
        if len(self.intervals) > WINDOW:
            del self.intervals[0]

    def excuse(self, time_ns: int, now_ns: int) -> None:
        """Exclude from the current silence a time in which this node could not receive heartbeats."""
        self.last_ns = min(now_ns, self.last_ns + time_ns)

    def phi(self, now_ns: int) -> float:
        """The suspicion level: at 1, one in ten such silences is a false alarm; at 8, one in a hundred million."""
        mean = max(self.period_ns, sum(self.intervals) / len(self.intervals))
        return LOG10_E * (now_ns - self.last_ns) / mean
