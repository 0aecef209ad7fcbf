"""`Metric`, the definition of a metric, and `Sample`, the data that it is computed from."""

from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Literal, NamedTuple, TypeAlias

from splitbrain.actors.events.logs import Committed
from splitbrain.actors.history import CallBegan, Operation, Retried
from splitbrain.actors.message import Event
from splitbrain.actors.service_engine import Worked
from splitbrain.cluster.journal import NodeDraining, NodeStopped
from splitbrain.experiments.measure.checkers.final_state.write_anomalies import Judged
from splitbrain.experiments.measure.metrics import replication
from splitbrain.experiments.measure.metrics.columns import columns_of
from splitbrain.experiments.measure.metrics.counted import Counted, CountedColumns, Grid
from splitbrain.experiments.measure.metrics.once_per_run import once_per_history
from splitbrain.experiments.measure.metrics.outages import ServedBatches, measured
from splitbrain.experiments.measure.metrics.phases import Phase
from splitbrain.experiments.measure.metrics.recovery import Recovery, recoveries
from splitbrain.experiments.measure.metrics.shared_counts import SharedCounts, Timed, after_warm_up
from splitbrain.experiments.measure.percentiles import sorted_ns
from splitbrain.experiments.measure.recording import Observed, Recording, Unsent, of_kinds
from splitbrain.experiments.measure.recording.connected import by_connected_services
from splitbrain.experiments.measure.recording.leadership import Belief, Deposal, after_cuts_ns, beliefs, deposals
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.service_counts import ServiceCounts
from splitbrain.experiments.measure.recording.services import of_workloads

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

    from splitbrain.experiments.measure.users.totals import Totals

MS = 1e6  # ns
SECOND = 1e9  # ns


@dataclass
class Sample:
    """The data for metrics: a run, and its operations that were meant to start after the warm-up."""

    recording: Recording
    operations: Sequence[Operation]
    unsent: Sequence[Unsent] = ()  # operations that were given up before they were sent
    fault: str | None = None  # restricts recoveries to this kind of fault; None: all
    messages: Sequence[Observed] | None = None  # the messages of one type; None: all
    region: str | None = None  # of the clients; None: all
    function: str | None = None
    workload: str | None = None
    recovered: Sequence[Recovery] | None = None  # recoveries from all faults, if computed already
    shared: SharedCounts | None = None  # the recording's counts; `operations` is then a part of its history
    phase: Phase | None = None  # one of those of `shared`, which has its operations; None: the measured time
    totals: Totals | None = None  # of all workloads, if computed already

    def of_model(self, model: str) -> Sequence[Operation] | None:
        """The operations of the workloads that have this model; None if there is no such workload.

        Other workloads may use the same function names with another meaning.
        """
        names = [name for name, workload_model in self.recording.models.items() if workload_model == model]
        if not names or len(names) == len(self.recording.models):
            return self.operations if names else None
        return of_workloads(self.operations, names)

    def calls_of(self, function: str) -> Iterable[Operation]:
        """The operations of one function."""
        operations = self.operations
        if isinstance(operations, LongHistory):
            return operations.only("function = ?", function)
        return (operation for operation in operations if operation.function == function)

    @cached_property
    def counted(self) -> Counted:
        """Counts and latencies of the operations."""
        if self.shared is not None:
            return self.shared.counted(self.region, self.function, self.phase)
        columns = columns_of(self.operations)
        if columns is not None:
            return CountedColumns(columns)
        assert isinstance(self.operations, LongHistory), "any other has columns"
        return Grid(self.operations).group(None, None)

    @cached_property
    def served(self) -> ServedBatches:
        """When these clients were answered, from the start of the run on."""
        return self.of_all.served(self.region, self.function)

    @property
    def spans(self) -> Phase:
        """The phase, or else the measured time."""
        return self.phase or (measured(self.recording),)

    @property
    def timed(self) -> Timed:
        """The service that these clients got in the measured time or the phase."""
        return self.of_all.timed(self.region, self.function, self.spans)

    @cached_property
    def of_all(self) -> SharedCounts:
        """The counts of the whole recording."""
        return self.shared or SharedCounts(self.recording)

    @cached_property
    def recoveries(self) -> list[Recovery]:
        """The recoveries from all faults, or from one kind, after which clients had operations to send."""
        rows = recoveries(self.recording, self.shared) if self.recovered is None else self.recovered
        return [row for row in rows if row.asked and self.fault in (None, row.fault)]

    @cached_property
    def recoveries_ns(self) -> NDArray[np.int64]:
        """The recovery times, sorted."""
        return sorted_ns(row.recovery_ns for row in self.recoveries)

    @cached_property
    def beliefs(self) -> list[Belief]:
        """The periods in which nodes believed they led. Groups are renumbered, so that no two services share one."""
        held, topology = beliefs(self.recording.events, self.recording.end_ns), self.recording.topology
        if len(topology.services) == 1:
            return held
        numbers: dict[tuple[str, int], int] = {}
        return [
            belief._replace(group=numbers.setdefault((topology.service_of(belief.node), belief.group), len(numbers)))
            for belief in held
        ]

    @cached_property
    def reach(self) -> int | None:
        """The largest index that a node knew to be committed."""
        has_no_commits = self.recording.reaches == {}
        if self.recording.reach is not None or has_no_commits:
            return self.recording.reach
        events = (observed.event for observed in of_kinds(self.recording.events, Committed))
        return max((event.index for event in events if isinstance(event, Committed)), default=None)

    @cached_property
    def counts(self) -> ServiceCounts:
        """Counts of calls and retries, and the waiting and working times of requests."""
        run = self.recording
        if run.counts is not None:
            return run.counts
        counts = ServiceCounts()
        for observed in of_kinds(run.events, CallBegan, Retried, Worked):
            of_client = observed.node in run.topology.clients
            if observed.time_ns >= run.warm_up_ns and (of_client or not isinstance(observed.event, Retried)):
                counts.take(observed.event, of_client=of_client)
        return counts

    @cached_property
    def _deposals(self) -> list[Deposal]:
        # A leader that drains hands over before it stops, so its stop begins with the drain.
        events = of_kinds(self.recording.events, NodeStopped, NodeDraining)
        stops = {(observed.node, observed.time_ns) for observed in events}
        return deposals(self.beliefs, self.recording.faults, stops, topology=self.recording.topology)

    @cached_property
    def reelections_ns(self) -> NDArray[np.int64]:
        return sorted_ns([deposal.successor.start_ns - deposal.at_ns for deposal in self._deposals])

    @cached_property
    def after_cuts_ns(self) -> list[NDArray[np.int64]]:
        """The times that leaders took to step down when they were cut off, and to rejoin after the heal."""
        return [sorted_ns(times_ns) for times_ns in after_cuts_ns(self._deposals, self.recording.events)]

    @property
    def systems(self) -> list[Sample]:
        """One sample for each set of connected services, since each has its own keys. Each gets all of the events."""
        return self._unconnected or [self]

    @cached_property
    def _unconnected(self) -> list[Sample]:
        parts = {} if self.recording.topology.focus else by_connected_services(self.recording)
        return [Sample(part, after_warm_up(part)) for part in parts.values()]

    @cached_property
    def siblings(self) -> Judged | None:
        """Lost, stale and resurrected writes of a store with siblings, over the whole run, warm-up included."""
        return _judged_siblings(self.recording)

    def measured_s(self) -> float:
        """How long operations were measured: the phase, or from the warm-up until clients stopped sending."""
        return sum(span.length_ns for span in self.spans) / SECOND


@once_per_history
def _judged_siblings(run: Recording) -> Judged | None:
    return replication.judged(replication.with_siblings(run), run.events)


class NoValue(Exception):
    """Raised by a metric whose assumptions don't hold in a run. The message says which, without a period."""


NO_FINAL_READS = "the run has no final reads; add `final: {}` to its file"

Outcome: TypeAlias = float | NoValue | None
"""A metric's value, or the reason why it has none, or None without data."""


class Metric(NamedTuple):
    """The definition of a metric: its name, its meaning, and how to compute it."""

    name: str
    unit: Literal["ms", "s", "ops/s", "share", "count", "bytes"]
    formula: str
    measure: Callable[[Sample], float | None]
    better: Literal["higher", "lower", ""] = ""  # "": neither
    least: float = 0.0  # a smaller difference does not matter ...
    least_is: Literal["share", "absolute"] = "share"  # ... as a share of the value, or in the metric's unit
    labels: tuple[str, ...] = ()
    events: tuple[type[Event], ...] = ()  # the events that it needs: a system that emits none of them lacks the metric
    of_run: bool = False  # whether it exists only for the whole run, not per service
    more: str = ""  # a longer explanation, if the formula is not enough
    of_final_state: bool = False  # whether it includes the final phase; other metrics end before that phase's wait
    needs_final_reads: bool = False  # if so, it has no value without them, and a file that names it gets them
    models: tuple[str, ...] = ()  # it has a value only with a workload of one of these models; (): of any
    functions: tuple[str, ...] = ()  # the same for the functions that a workload calls
    is_anomaly: bool = False  # it counts what should never happen, so a comparison treats it like a failed check
    harm: tuple[Literal["lost", "doubled"], str] | None = None  # of an anomaly that cells state: its kind and item
    is_stale_share: bool = False  # a share of stale reads that cells don't state, so a comparison judges the metric

    def of(self, sample: Sample) -> float | None:
        """The metric's value; None without data, or if its assumptions don't hold."""
        outcome = self.outcome(sample)
        return None if isinstance(outcome, NoValue) else outcome

    def outcome(self, sample: Sample) -> Outcome:
        """Like `of`, but returns the `NoValue` with the reason if the assumptions don't hold."""
        run = sample.recording
        if run.system_events is not None and not self.is_told(run.system_events):
            return None
        if self.needs_final_reads and run.final is None:
            could_have_value = not self.models or not set(self.models).isdisjoint(run.models.values())
            return NoValue(NO_FINAL_READS) if could_have_value else None
        try:
            return self.measure(sample)
        except NoValue as reason:
            return reason.with_traceback(None)  # the traceback's frames would keep the recording alive

    def is_told(self, events: Collection[type[Event]]) -> bool:
        """Whether a system that emits these events has this metric."""
        return not self.events or not set(self.events).isdisjoint(events)

    def fits(self, model: str, functions: Collection[str]) -> bool:
        """Whether a workload may give it a value. One that declares no functions may call any."""
        is_called = not self.functions or not functions or not set(self.functions).isdisjoint(functions)
        return is_called and (not self.models or model in self.models)

    @property
    def of_performance(self) -> bool:
        """Whether it measures speed, availability or a cache stampede, which a machine that is too small distorts."""
        return self.unit in ("ms", "s", "ops/s") or self.name in (
            *("availability", "uptime", "downtime_is_bound", "outage_is_bound", "utilisation_max", "in_flight_mean"),
            # Queries pile up while the first one is open, so a slower machine makes more of them.
            *("queries_per_expiry", "queries_per_expiry_max", "queries_per_expiry_server_max"),
            "replayed_max",  # a slower machine writes shorter streams
        )


def total(counts: Sequence[float | None]) -> float | None:
    """The sum of counts, where None means unknown. A sum of 0 is None unless all counts are known."""
    known_sum = sum(count or 0 for count in counts)
    return known_sum if known_sum or (counts and None not in counts) else None


def summed(model: str, count: Callable[[Sample], float | None]) -> Callable[[Sample], float | None]:
    """A metric that applies `count` to each set of connected services that has this model, and sums the results."""
    return lambda sample: total(
        [count(system) for system in sample.systems if system is sample or system.of_model(model)]
    )


def in_ms(time_ns: int | None) -> float | None:
    """A time in ms; None stays None."""
    return None if time_ns is None else time_ns / MS
