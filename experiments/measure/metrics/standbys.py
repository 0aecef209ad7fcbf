"""Metrics of standbys: their lag behind the primary, and the writes that a promotion loses."""

from collections import deque
from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from splitbrain.actors.events.logs import Committed
from splitbrain.actors.events.standbys import Promoted
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.metrics.delays import delay_ms
from splitbrain.experiments.measure.metrics.sample import MS, Metric, NoValue, Sample
from splitbrain.experiments.measure.recording import Observed, of_kinds


class Confirmed(NamedTuple):
    """A log position, and when the primary confirmed the write at it."""

    position: int
    time_ns: int


class Loss(NamedTuple):
    """The confirmed writes that a new primary lacked."""

    entries: int
    span_ns: int  # from the last confirmed write that it has to the last one overall


class Database(NamedTuple):
    """The servers of a service, one of which was promoted, and their events."""

    servers: tuple[NodeId, ...]
    events: list[Observed]


def databases(sample: Sample) -> Iterator[Database]:
    """The services in which a server was promoted. Other services, such as a replicated monitor, may commit too."""
    events = list(of_kinds(sample.recording.events, Promoted, Committed))
    for servers in sample.recording.topology.services.values():
        service_events = [observed for observed in events if observed.node in servers]
        if any(isinstance(observed.event, Promoted) for observed in service_events):
            yield Database(servers, service_events)


class _Replication:
    """Tracks the confirmed writes of a database through its promotions. Entries are identified by (term, position)."""

    def __init__(self, database: Database, warm_up_ns: int = 0) -> None:
        self.warm_up_ns = warm_up_ns
        self.lags_ns: list[int] = []
        self.losses: list[Loss] = []
        self.is_certain = True  # False: logs have diverged, and the run does not record a promoted server's last term
        self.awaited = {
            node: deque[Confirmed]() for node in database.servers
        }  # the writes that each server has yet to apply
        self._log: list[tuple[int, int]] = []  # term and time of each confirmed entry that the primary has
        self._terms: dict[
            int, tuple[NodeId, int, int]
        ] = {}  # term -> (primary, position and term of the previous entry)
        self._term = 0
        self._no_ops: set[tuple[int, int]] = set()
        self._lost: set[tuple[int, int]] = set()
        for observed in database.events:
            event = observed.event
            if isinstance(event, Promoted):
                self._promote(observed.node, event)
            elif isinstance(event, Committed) and self._terms.get(event.term, (None,))[0] == observed.node:
                self._confirm(observed.node, event, observed.time_ns)
            elif isinstance(event, Committed):
                self._apply(observed.node, event.index, observed.time_ns)

    def confirmations(self, events: list[Observed]) -> dict[NodeId, tuple[list[int], list[int]]]:
        times_ns: dict[NodeId, tuple[list[int], list[int]]] = {node: ([], []) for node in self.awaited}
        positions = {term: position + 1 for term, (_, position, _) in self._terms.items()}  # of the no-ops
        for observed in events:
            event = observed.event
            if isinstance(event, Committed) and self._terms.get(event.term, (None,))[0] == observed.node:
                while positions[event.term] < event.index:
                    positions[event.term] += 1
                    is_lost = self._term_at(positions[event.term], self._term) != event.term
                    times_ns[observed.node][is_lost].append(observed.time_ns)
        return times_ns

    def _term_at(self, position: int, term: int) -> int:
        """The term of an entry in the log of a term's primary."""
        while term in self._terms and position <= self._terms[term][1]:
            term = self._terms[term][2]
        return term

    def _promote(self, node: NodeId, event: Promoted) -> None:
        log, last_term = self._log, event.last_term
        if last_term < 0:
            self.is_certain &= not self._lost
            last_term = self._term_at(event.position, self._term)
        self._terms.setdefault(event.term, (node, event.position, last_term))
        self._term = event.term
        self._no_ops.add((event.term, event.position + 1))
        if not log:
            return
        lost_ns = []
        while log and (len(log) > event.position or log[-1][0] != self._term_at(len(log), event.term)):
            entry, (_, time_ns) = (log[-1][0], len(log)), log.pop()
            if self._lose(entry):
                lost_ns.append(time_ns)
        kept_ns = next((time_ns for _, time_ns in reversed(log) if lost_ns and time_ns < lost_ns[-1]), 0)
        self.losses.append(Loss(len(lost_ns), lost_ns[0] - kept_ns if lost_ns else 0))
        for waiting in self.awaited.values():
            while waiting and waiting[-1].position > len(log):
                waiting.pop()

    def _lose(self, entry: tuple[int, int]) -> bool:
        """Note that an entry is lost. Returns whether it is a write that was not lost before."""
        if entry in self._no_ops or entry in self._lost:
            return False
        self._lost.add(entry)
        return True

    def _confirm(self, node: NodeId, event: Committed, time_ns: int) -> None:
        if event.term < self._term:  # a deposed primary keeps confirming writes that its successor lacks
            entry = event.term, event.index
            if self.losses and self._term_at(event.index, self._term) != event.term and self._lose(entry):
                self.losses[-1] = self.losses[-1]._replace(entries=self.losses[-1].entries + 1)
            return
        self._apply(node, event.index, time_ns)
        for position in range(len(self._log) + 1, event.index + 1):
            term = self._term_at(position, event.term)
            self._log.append((term, time_ns))
            if time_ns >= self.warm_up_ns and (term, position) not in self._no_ops:
                for standby in self.awaited.keys() - {node}:
                    self.awaited[standby].append(Confirmed(position, time_ns))

    def _apply(self, node: NodeId, position: int, time_ns: int) -> None:
        waiting = self.awaited[node]
        while waiting and waiting[0].position <= position:
            self.lags_ns.append(time_ns - waiting.popleft().time_ns)


def lags_ns(database: Database, warm_up_ns: int) -> list[int]:
    """The time from the confirmation of each write until each standby has applied it.

    Writes that are confirmed during the warm-up, and those that a standby never applies, are left out.
    """
    return _Replication(database, warm_up_ns).lags_ns


def confirmations(database: Database) -> dict[NodeId, tuple[list[int], list[int]]]:
    """For each server, when it confirmed the writes that the last primary has, and those that it lacks, in ns."""
    return _Replication(database).confirmations(database.events)


def losses(database: Database) -> list[Loss]:
    """The loss at each promotion after the first confirmation.

    Raises: NoValue if logs have diverged, and the run does not record which of them a promoted server had.
    """
    replication = _Replication(database)
    if not replication.is_certain:
        raise NoValue("the servers' logs diverged, and the run does not record which of them a later primary had")
    return replication.losses


def _lag(per_mille: int, sample: Sample) -> float | None:
    run = sample.recording
    followed = [_Replication(database, run.warm_up_ns) for database in databases(sample)]
    open_ns = [
        run.end_ns - write.time_ns
        for replication in followed
        for waiting in replication.awaited.values()
        for write in waiting
    ]
    ended_ns = (lag_ns for replication in followed for lag_ns in replication.lags_ns)
    return delay_ms(ended_ns, open_ns, per_mille, "a standby had not applied some writes")


def _lost(sample: Sample) -> int:
    return sum(loss.entries for database in databases(sample) for loss in losses(database))


def _recovery_point(sample: Sample) -> float | None:
    spans_ns = (loss.span_ns for database in databases(sample) for loss in losses(database))
    return max((span_ns / MS for span_ns in spans_ns), default=None)


PROMOTIONS = (Promoted,)
LAG = "time from when a primary confirms a write until a standby has applied it"

STANDBYS = (
    Metric("standby_lag_p50_ms", "ms", f"median {LAG}", partial(_lag, 500), "lower", 0.1, events=PROMOTIONS),
    Metric("standby_lag_max_ms", "ms", f"longest {LAG}", partial(_lag, 1000), "lower", 0.1, events=PROMOTIONS),
    Metric(
        "confirmed_lost",
        "count",
        "confirmed writes that a promoted standby lacked",
        _lost,
        "lower",
        events=PROMOTIONS,
        of_final_state=True,
        needs_final_reads=True,
        is_anomaly=True,
        harm=("lost", "write"),
    ),
    Metric(
        "recovery_point_ms",
        "ms",
        "longest period of confirmed writes that a promoted standby lacked (RPO)",
        _recovery_point,
        "lower",
        0.1,
        events=PROMOTIONS,
    ),
)
