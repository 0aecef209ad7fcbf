"""What an adaptive limit measures: how long requests take now, and how long they take when none waits (the base).

One function may have fast and slow requests, such as cache hits and misses. So the base is not the fastest time but a
mean, in which each request is weighted by its length. That is the mean latency of the requests in progress. Fast
requests are hardly ever among those, so their share hardly changes it.
"""

from dataclasses import dataclass, field
from math import inf

UNLOADED = 1.1  # latency / base, up to which no request waits
TOLERATED = 1.5  # latency / base, above which requests may be waiting
FASTER = 0.75  # latency in a probe / latency before it, below which requests were waiting
MEMORY = 10  # requests of the usual length that a mean remembers


@dataclass(slots=True)
class Mean:
    """A moving mean of latencies, each weighted by its length."""

    ns: float = 0.0

    def add(self, took_ns: int) -> None:
        """Add a request's latency to the mean."""
        self.ns += (took_ns - self.ns) * took_ns / (took_ns + MEMORY * self.ns)


@dataclass(slots=True)
class Latencies:
    """The latency of one function."""

    base: Mean = field(default_factory=Mean)
    recent: Mean = field(default_factory=Mean)
    onset_ns: float = 0.0  # the latency when it last rose above what is tolerated

    @property
    def slowdown(self) -> float:
        """Recent latency / base."""
        return self.recent.ns / self.base.ns

    def add(self, took_ns: int, *, is_unloaded: bool, is_calm: bool) -> None:
        """Record a request's latency.

        Args:
            is_unloaded: it came when almost no other was in progress.
            is_calm: it came when none had been refused for a while.
        """
        if not self.base.ns or (is_calm and self.slowdown <= TOLERATED):
            self.onset_ns = max(self.recent.ns, took_ns)
        self.recent.add(took_ns)
        if not self.base.ns or (is_calm and is_unloaded) or TOLERATED * self.slowdown < 1:
            self.base.add(took_ns)


@dataclass(slots=True)
class Probe:
    """A period with a lowered limit, and the latencies of the requests that were admitted in it."""

    limit: int
    since_ns: int
    before_ns: dict[str, float]  # the recent latency of each function when it began
    is_joint: bool  # whether other overloaded servers probe at the same time
    took_ns: dict[str, list[int]] = field(default_factory=dict)
    total_ns: int = 0

    def add(self, function: str, took_ns: int) -> None:
        """Record a request's latency."""
        self.took_ns.setdefault(function, []).append(took_ns)
        self.total_ns += took_ns

    def mean_ns(self, function: str) -> float:
        """The latency of a function, weighted as in `Mean`."""
        return sum(took_ns * took_ns for took_ns in self.took_ns[function]) / sum(self.took_ns[function])

    @property
    def function(self) -> str:
        """The function that took most of the time."""
        return max(self.took_ns, key=lambda function: sum(self.took_ns[function]))

    def confirms(self, base_ns: float) -> bool:
        """Whether the probe shows that requests were waiting, and that `base_ns` is not too high for `function`."""
        return self.is_faster() and UNLOADED * self.mean_ns(self.function) >= base_ns

    def is_faster(self) -> bool:
        """Whether the lower limit has sped up `function`."""
        function = self.function
        before_ns = self.before_ns.get(function, 0.0)
        return self.mean_ns(function) < FASTER * before_ns and max(self.took_ns[function]) < before_ns

    def correct(self, function: str, latencies: Latencies) -> None:
        """Set the base of a function to what was measured.

        A server that probes alone still waits behind the requests of others. But a queue grows step by step, so there
        the base rises only to the latency of the first slow requests.
        """
        base_ns = latencies.base.ns
        most_ns = base_ns if self.is_faster() else inf if self.is_joint else max(base_ns, latencies.onset_ns)
        latencies.base.ns = min(self.mean_ns(function), most_ns)
