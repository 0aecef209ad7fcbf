"""Released methods of `ServiceMeters`. `PrometheusCollector` now pairs the events of clients itself."""

from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import Invoke, Operation, Return
from splitbrain.experiments.results.meters.service_meters import Route, ServiceMeters


def _open(meters: ServiceMeters) -> dict[int, tuple[Route, int]]:
    """By client process, the route of its request, and when its latency began."""
    requests: dict[int, tuple[Route, int]] = vars(meters).setdefault("_open", {})
    return requests


def asked(self: ServiceMeters, event: Invoke, service: str) -> None:
    """Record the start of a client's request."""
    _open(self)[event.process] = (service, event.workload), event.intended_ns


def answered(self: ServiceMeters, event: Return, time_ns: int, *, is_late: bool = False) -> None:
    """Record the outcome of a client's request. `is_late`: only the final heal made its reply possible."""
    if event.process in _open(self):
        route, since_ns = _open(self).pop(event.process)
        self.count(route, event.outcome, time_ns - since_ns if is_answered(event) and not is_late else None)


def operation(self: ServiceMeters, service: str, operation: Operation, *, is_late: bool = False) -> None:
    """Count a client's operation from a recorded history, at its end."""
    return_ns = operation.return_ns if is_answered(operation) and not is_late else None
    took_ns = None if return_ns is None else return_ns - operation.intended_ns
    self.count((service, operation.workload), operation.outcome, took_ns)
