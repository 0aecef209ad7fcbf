"""Prometheus counts of several services: the requests to each by caller, and their outcomes."""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Iterator
from itertools import accumulate

from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import CallBegan, CallEnded, Return
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.measure.recording.open_calls import OpenCalls
from splitbrain.experiments.results.meters.families import BOUNDS_NS

Route = tuple[str, str]
"""A service and its caller: a workload of clients, or another service."""


class ServiceMeters:
    """Counts requests of clients and of services alike. Times are ns."""

    def __init__(self) -> None:
        self._calls = OpenCalls[tuple[Route, int]]()  # of services: the route of each, and when its latency began
        self._ended: Counter[tuple[Route, str]] = Counter()  # by route and outcome
        self._latencies: dict[Route, list[int]] = defaultdict(lambda: [0] * (len(BOUNDS_NS) + 1))
        self._latency_ns: Counter[Route] = Counter()

    def called(self, node: NodeId, event: CallBegan, caller: str, time_ns: int) -> None:
        """Record the start of a call to another service."""
        self._calls.begin(node, event, ((event.service, caller), time_ns - event.waited_ns))

    def end_calls(self, node: NodeId, event: CallEnded | NodeStopped, time_ns: int) -> None:
        """Record the outcome of a call, or end all calls of a server that crashed."""
        for (route, since_ns), end in self._calls.ended_by(node, event):
            is_answer = is_answered(Return(end.process, end.outcome, end.value, end.error))
            self.count(route, end.outcome, time_ns - since_ns if is_answer else None)

    def count(self, route: Route, outcome: str, took_ns: int | None) -> None:
        """Count a request that has ended; `took_ns` is None if it got no answer."""
        self._ended[route, outcome] += 1
        if took_ns is not None:
            self._latencies[route][bisect_left(BOUNDS_NS, took_ns)] += 1
            self._latency_ns[route] += took_ns

    def requests(self) -> Iterator[tuple[Route, str, int]]:
        """The number of requests that have ended, by route and outcome."""
        return ((route, outcome, count) for (route, outcome), count in self._ended.items())

    def latencies(self) -> Iterator[tuple[Route, tuple[float, ...]]]:
        """The latency histogram of each route, in the form of `Metric.values`."""
        for route, counts in self._latencies.items():
            yield route, histogram(counts, self._latency_ns[route])


def histogram(counts: list[int], total_ns: int) -> tuple[float, ...]:
    """The cumulative counts of the buckets, then the sum in seconds."""
    return (*map(float, accumulate(counts)), total_ns / 1e9)
