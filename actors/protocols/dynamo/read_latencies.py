"""A coordinator's statistics of its reads: they rank the replicas, and give the time for a speculative retry.

Unlike in `ranking`, a replica's silence counts only once a read has timed out, and writes count for nothing.

Source: Cassandra's `DynamicEndpointSnitch` and `PercentileSpeculativeRetryPolicy`.
"""

from collections.abc import Sequence

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import MS, SECOND

# The factors by which a sample's weight shrinks each second. They are literals, as `exp` differs between machines.
REPLICA_DECAY = 0.4723665527410147  # exp(-0.75)
READ_DECAY = 0.9885140203528962  # a half-life of 60 s
LEAST_WEIGHT = 1e-9  # below which a sample is dropped
BADNESS = 2  # how many times slower than necessary a replica may be before it loses its place
RESET_EVERY_NS = 600 * SECOND  # so that a replica that gets no reads regains its place
MICROSECOND = 1000


class Histogram(msgspec.Struct):
    """Samples whose weights decay exponentially."""

    weights: dict[int, float] = {}  # by value
    second: int = 0  # of the latest sample, which has the weight 1

    def add(self, value: int, now_ns: int, decay: float) -> None:
        if (second := now_ns // SECOND) > self.second:
            factor = 1.0
            while self.second < second and factor >= LEAST_WEIGHT:
                factor, self.second = factor * decay, self.second + 1
            decayed = ((each, weight * factor) for each, weight in self.weights.items())
            self.weights, self.second = {each: weight for each, weight in decayed if weight >= LEAST_WEIGHT}, second
        self.weights[value] = self.weights.get(value, 0) + 1

    def quantile(self, share: float) -> int:
        """The least value up to which the samples have this share of the weight; 0 without samples."""
        samples = sorted(self.weights.items())
        missing = share * sum(weight for _, weight in samples)
        for value, weight in samples:
            missing -= weight
            if missing <= 0:
                return value
        return max(self.weights, default=0)


class DynamicSnitch(msgspec.Struct):
    """Each replica's recent times to answer a read, in whole milliseconds."""

    latencies_ms: dict[NodeId, Histogram] = {}
    reset_ns: int = 0

    def note(self, node: NodeId, latency_ns: int, now_ns: int) -> None:
        if now_ns - self.reset_ns >= RESET_EVERY_NS:
            self.latencies_ms, self.reset_ns = {}, now_ns
        self.latencies_ms.setdefault(node, Histogram()).add(latency_ns // MS, now_ns, REPLICA_DECAY)

    def ranked(self, nearest_first: Sequence[NodeId]) -> Sequence[NodeId]:
        """Replicas in the given order, or by their median latencies if that is much better. Unknown ones count as 0."""
        medians = {node: self.latencies_ms.get(node, Histogram()).quantile(0.5) for node in nearest_first}
        fastest_first = sorted(nearest_first, key=medians.__getitem__)
        pairs = zip(nearest_first, fastest_first, strict=True)
        return fastest_first if any(medians[near] > BADNESS * medians[fast] for near, fast in pairs) else nearest_first


class ReadPercentile(msgspec.Struct):
    """A percentile of the times of whole reads, failed ones included, as of its last update."""

    value_ns: int
    latencies_ns: Histogram = msgspec.field(default_factory=Histogram)

    def note(self, latency_ns: int, now_ns: int) -> None:
        self.latencies_ns.add(bucket_ns(latency_ns), now_ns, READ_DECAY)

    def update(self, share: float) -> None:
        self.value_ns = self.latencies_ns.quantile(share) or self.value_ns


def bucket_ns(latency_ns: int) -> int:
    """A latency rounded up to the end of its bucket. The ends are whole microseconds, each a fifth above the last."""
    end = 1
    while end * MICROSECOND < latency_ns:
        end = max(end + 1, (12 * end + 5) // 10)
    return end * MICROSECOND
