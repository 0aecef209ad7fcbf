"""Prometheus counts of several services: the requests to each by caller, and their outcomes."""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Iterator

from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import CallBegan, CallEnded, Invoke, Operation, Return
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.measure.recording.open_calls import OpenCalls
from splitbrain.experiments.results.meters.families import BOUNDS_NS

Route = tuple[str, str]
"""A service and its caller: a workload of clients, or another service."""


class ServiceMeters:
    """Counts requests of clients and of services alike. Times are ns."""

    def __init__(self) -> None:
        self._open: dict[int, tuple[Route, int]] = {}  # client process -> its route, and when its latency began
        self._calls = OpenCalls[tuple[Route, int]]()  # the same for the calls of services
        self._ended: Counter[tuple[Route, str]] = Counter()  # by route and outcome
        self._latencies: dict[Route, list[int]] = defaultdict(lambda: [0] * (len(BOUNDS_NS) + 1))
        self._latency_ns: Counter[Route] = Counter()

    def asked(self, event: Invoke, service: str) -> None:
        """Record the start of a client's request."""
        self._open[event.process] = (service, event.workload), event.intended_ns

    def answered(self, event: Return, time_ns: int, *, is_late: bool = False) -> None:
        """Record the outcome of a client's request. `is_late`: only the final heal made its reply possible."""
        if event.process in self._open:
            self._complete(self._open.pop(event.process), event, time_ns, is_late=is_late)

    def called(self, node: NodeId, event: CallBegan, caller: str, time_ns: int) -> None:
        """Record the start of a call to another service."""
        self._calls.begin(node, event, ((event.service, caller), time_ns - event.waited_ns))

    def end_calls(self, node: NodeId, event: CallEnded | NodeStopped, time_ns: int) -> None:
        """Record the outcome of a call, or end all calls of a server that crashed."""
        for pending, end in self._calls.ended_by(node, event):
            self._complete(pending, Return(end.process, end.outcome, end.value, end.error), time_ns)

    def _complete(self, pending: tuple[Route, int], event: Return, time_ns: int, *, is_late: bool = False) -> None:
        route, since_ns = pending
        self._end(route, event.outcome, time_ns - since_ns if is_answered(event) and not is_late else None)

    def operation(self, service: str, operation: Operation, *, is_late: bool = False) -> None:
        """Count a client's operation from a recorded history, at its end."""
        answered = is_answered(operation) and operation.return_ns is not None and not is_late
        took_ns = (operation.return_ns or 0) - operation.intended_ns if answered else None
        self._end((service, operation.workload), operation.outcome, took_ns)

    def _end(self, route: Route, outcome: str, took_ns: int | None) -> None:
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
    running, total = [], 0
    for count in counts:
        total += count
        running.append(float(total))
    return (*running, total_ns / 1e9)
