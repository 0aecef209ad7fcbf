"""Metrics of standbys: their lag behind the primary, and the writes that a promotion loses."""

from collections import deque
from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from splitbrain.actors.events.logs import Committed
from splitbrain.actors.events.standbys import Promoted
from splitbrain.actors.message import NodeId
from splitbrain.experiments.metrics.percentiles import percentile, sorted_ns
from splitbrain.experiments.metrics.sample import MS, Metric, Sample, in_ms
from splitbrain.experiments.recording import Observed, of_kinds


class Confirmed(NamedTuple):
    """A primary knew that the log is confirmed up to this position."""

    position: int
    time_ns: int


class Loss(NamedTuple):
    """The confirmed entries that a new primary lacked."""

    entries: int
    span_ns: int  # from the last confirmation that it has to the last one overall


class Database(NamedTuple):
    """The servers of a service, one of which was promoted, and their events."""

    servers: tuple[NodeId, ...]
    events: list[Observed]


def databases(sample: Sample) -> Iterator[Database]:
    """The services in which a server was promoted. Other services, such as a replicated monitor, may commit too."""
    events = list(of_kinds(sample.recording.events, Promoted, Committed))
    for servers in sample.recording.topology.services.values():
        here = [seen for seen in events if seen.node in servers]
        if any(isinstance(seen.event, Promoted) for seen in here):
            yield Database(servers, here)


def lags_ns(database: Database, warm_up_ns: int) -> list[int]:
    """From each confirmation by the primary until each standby has applied what it confirms.

    Confirmations during the warm-up, and those that no standby reached in the same term, are left out.
    """
    primary: NodeId | None = None
    awaited: dict[NodeId, deque[Confirmed]] = {}
    found: list[int] = []
    for seen in database.events:
        event = seen.event
        if isinstance(event, Promoted):
            primary = seen.node
            awaited = {node: deque() for node in database.servers if node != primary}
        elif isinstance(event, Committed) and seen.node == primary:
            for waiting in awaited.values() if seen.time_ns >= warm_up_ns else ():
                waiting.append(Confirmed(event.index, seen.time_ns))
        elif isinstance(event, Committed):
            waiting = awaited.get(seen.node, deque())
            while waiting and waiting[0].position <= event.index:
                found.append(seen.time_ns - waiting.popleft().time_ns)
    return found


def losses(database: Database) -> list[Loss]:
    """One for each promotion after the first."""
    confirmed: list[Confirmed] = []
    found: list[Loss] = []
    for seen in database.events:
        event = seen.event
        if isinstance(event, Committed) and event.index > (confirmed[-1].position if confirmed else 0):
            confirmed.append(Confirmed(event.index, seen.time_ns))
        elif isinstance(event, Promoted) and confirmed:
            last = confirmed[-1]
            while confirmed and confirmed[-1].position > event.position:
                confirmed.pop()
            kept_ns = confirmed[-1].time_ns if confirmed else 0
            found.append(Loss(max(0, last.position - event.position), last.time_ns - kept_ns))
    return found


def _lag(per_mille: int, sample: Sample) -> float | None:
    warm_up_ns = sample.recording.warm_up_ns
    lags = [lag_ns for database in databases(sample) for lag_ns in lags_ns(database, warm_up_ns)]
    return in_ms(percentile(sorted_ns(lags), per_mille))


def _lost(sample: Sample) -> int:
    return sum(loss.entries for database in databases(sample) for loss in losses(database))


def _recovery_point(sample: Sample) -> float | None:
    spans_ns = (loss.span_ns for database in databases(sample) for loss in losses(database))
    return max((span_ns / MS for span_ns in spans_ns), default=None)


TOLD = (Promoted,)
LAG = "time from when a primary confirms a write until a standby has applied it"

STANDBYS = (
    Metric("standby_lag_p50_ms", "ms", f"median {LAG}", partial(_lag, 500), "lower", 0.1, events=TOLD),
    Metric("standby_lag_max_ms", "ms", f"longest {LAG}", partial(_lag, 1000), "lower", 0.1, events=TOLD),
    Metric("confirmed_lost", "count", "confirmed writes that a promoted standby lacked", _lost, "lower", events=TOLD),
    Metric(
        "recovery_point_ms",
        "ms",
        "longest period of confirmed writes that a promoted standby lacked (RPO)",
        _recovery_point,
        "lower",
        0.1,
        events=TOLD,
    ),
)
