"""Counts of services' events for metrics. A pass over the events is slow, so they are taken during another one."""

from array import array
from collections.abc import Iterable

import msgspec

from splitbrain.actors.history import CallBegan, Retried
from splitbrain.actors.message import Event
from splitbrain.actors.service_engine import Worked


class ServiceCounts(msgspec.Struct):
    """Calls, retries and working times after the warm-up, of one service or of all."""

    calls_made: int = 0
    retries: int = 0  # requests to it that were sent once more ...
    retries_of_clients: int = 0  # ... by clients alone
    waited_ns: array[int] = msgspec.field(default_factory=lambda: array("q"))  # for a worker, by request
    worked_ns: array[int] = msgspec.field(default_factory=lambda: array("q"))

    def take(self, event: Event, *, of_client: bool) -> None:
        """Count one event."""
        if isinstance(event, CallBegan):
            self.calls_made += 1
        elif isinstance(event, Retried):
            self.retries += 1
            self.retries_of_clients += of_client
        elif isinstance(event, Worked):
            self.waited_ns.append(event.waited_ns)
            self.worked_ns.append(event.worked_ns)


def together(counts: Iterable[ServiceCounts]) -> ServiceCounts:
    """The sum over several services. Only retries by clients count as retries of the whole."""
    total = ServiceCounts()
    for service in counts:
        total.calls_made += service.calls_made
        total.retries += service.retries_of_clients
        total.retries_of_clients += service.retries_of_clients
        total.waited_ns += service.waited_ns
        total.worked_ns += service.worked_ns
    return total
