"""Metrics of clock errors in a last-writer-wins store."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise
from operator import itemgetter
from typing import TYPE_CHECKING

from splitbrain.actors.events.clocks import Stamped
from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.cluster.engine.drive import WALL_CLOCK_AT_START_NS
from splitbrain.experiments.measure.metrics.sample import Metric, NoValue, Sample, in_ms
from splitbrain.experiments.measure.metrics.stores import by_store
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.intervals import Intervals
from splitbrain.experiments.measure.recording.long_history import of_functions

if TYPE_CHECKING:
    from splitbrain.experiments.measure.checkers.history.versions import Step

_LEAP_NS = 999_900_000  # a second, less the rounding of a smear's rate


def lost_to_older(history: Sequence[Operation], *, since_ns: int = 0) -> list[Operation]:
    """The acknowledged writes that a later read missed because it returned the value of an older write.

    Args:
        since_ns: writes that began earlier are left out.

    Raises: NoValue if the same value was written to a key twice.
    """
    from splitbrain.experiments.measure.checkers.history.versions import accesses  # lazy: few runs have this metric

    of_key: dict[str, list[Step]] = defaultdict(list)
    operations = of_functions(history, "read", "write")
    accessed = accesses(operations)
    if accessed.unclear:
        key = min(accessed.unclear)
        raise NoValue(f"it needs unique values, but in {key} {accessed.unclear[key]}")
    for step in accessed.steps:
        of_key[step.version[0]].append(step)
    places = {write.place for steps in of_key.values() for write in _lost_of_key(steps, accessed.writers, since_ns)}
    return [operation for place, operation in enumerate(operations) if place in places] if places else []


def lost_by_stamps(run: Recording) -> Iterator[Operation]:
    """The writes of `lost_to_older` after the warm-up, in all stores that stamp their writes."""
    for history in by_store(run, Stamped, of_functions(run.history, "read", "write")).values():
        yield from lost_to_older(history, since_ns=run.warm_up_ns)


def _lost_of_key(steps: list[Step], writers: dict[tuple[str, object], Step], since_ns: int) -> Iterator[Step]:
    """The writes that began after an older write ended, and ended before a read that still returns it."""
    ends = [
        (read.invoke_ns, shown.return_ns)
        for read in steps
        if not read.writes and (shown := writers.get(read.version)) is not None and shown.return_ns is not None
    ]
    ends.sort()
    oldest_ns = 1 << 62  # earliest end of a write whose value a later read returned
    writes = (step for step in steps if step.writes and step.return_ns is not None and step.invoke_ns >= since_ns)
    for write in sorted(writes, key=lambda step: -(step.return_ns or 0)):
        while ends and ends[-1][0] > (write.return_ns or 0):
            oldest_ns = min(oldest_ns, ends.pop()[1])
        if oldest_ns < write.invoke_ns:
            yield write


def _stamp_error_max_ms(sample: Sample) -> float | None:
    """The largest difference between a write's timestamp and the true time, after the warm-up."""
    run = sample.recording
    stamps: dict[NodeId, list[tuple[int, int, int]]] = defaultdict(list)
    for observed in of_kinds(run.events, Stamped):
        assert isinstance(observed.event, Stamped)
        if observed.event.monotonic_ns is None:
            raise NoValue("the record does not say when stamps were made; run the file again")
        stamps[observed.node].append(
            (observed.time_ns, observed.event.monotonic_ns, observed.event.time_ns - WALL_CLOCK_AT_START_NS)
        )
    timed = (pair for node, node_stamps in stamps.items() for pair in _with_true_times(run, node, node_stamps))
    return in_ms(
        max((abs(stamp_ns - true_ns) for stamp_ns, true_ns in timed if true_ns >= run.warm_up_ns), default=None)
    )


def _with_true_times(run: Recording, node: NodeId, stamps: list[tuple[int, int, int]]) -> Iterator[tuple[int, int]]:
    """Yield (stamp, true time at which it was made) for a node's (event time, monotonic time, stamp) triples.

    The monotonic clock is exact until a fault makes it drift. From then on, true time is a linear function of it
    between the starts and ends of such faults. It is never later than the event, which may have waited for the disk.
    """
    drifts = [fault for fault in run.faults if fault.traits.drifts_clocks and node in fault.nodes]
    edges_ns = {edge_ns for fault in drifts for edge_ns in (fault.injected_ns, run.fault_end_ns(fault))}
    leaps = [fault for fault in drifts if fault.fault == "leap_second"]
    if leaps and len(drifts) == 1:  # the end of a smear is not recorded: it is when the clock has lost the second
        edges_ns.update([at_ns for at_ns, monotonic_ns, _ in stamps if at_ns - monotonic_ns >= _LEAP_NS][:1])
    stamps = sorted(stamps, key=itemgetter(0))
    leaping = Intervals(leaps, lambda fault: (fault.injected_ns, run.fault_end_ns(fault) - 1))
    for begin_ns, end_ns in pairwise([-1, *sorted(edges_ns), run.end_ns + 1]):
        inside = stamps[bisect_left(stamps, (begin_ns,)) : bisect_left(stamps, (end_ns,))]
        if begin_ns < 0:
            yield from ((stamp_ns, monotonic_ns) for _, monotonic_ns, stamp_ns in inside)
        elif inside:
            rate, offset_ns = _line_below([(monotonic_ns, at_ns) for at_ns, monotonic_ns, _ in inside])
            if leaping.overlap(begin_ns, begin_ns) and len(drifts) > 1 and abs(rate - 1) > 1e-6:
                raise NoValue("a leap second beside another drift of the clock hides when stamps were made")
            yield from ((stamp_ns, round(rate * monotonic_ns + offset_ns)) for _, monotonic_ns, stamp_ns in inside)


def _line_below(points: list[tuple[int, int]]) -> tuple[float, float]:
    """(slope, intercept) of the line below all points that is highest at the middle of their range of x."""
    hull: list[tuple[int, int]] = []
    for x, y in sorted(dict(reversed(points)).items()):
        while len(hull) > 1:
            (x0, y0), (x1, y1) = hull[-2:]
            if (x1 - x0) * (y - y0) > (y1 - y0) * (x - x0):
                break
            hull.pop()
        hull.append((x, y))
    middle = (hull[0][0] + hull[-1][0]) / 2
    for (x0, y0), (x1, y1) in pairwise(hull):
        if x1 >= middle:
            slope = (y1 - y0) / (x1 - x0)
            return slope, y0 - slope * x0
    return 1.0, hull[0][1] - hull[0][0]


CLOCKS = (
    Metric(
        "writes_lost_to_older",
        "count",
        "acknowledged writes that a later read missed by returning a value whose write had ended before they began",
        lambda sample: len(list(lost_by_stamps(sample.recording))),
        "lower",
        events=(Stamped,),
        of_final_state=True,
        needs_final_reads=True,
        is_anomaly=True,
        harm=("lost", "write"),
    ),
    Metric(
        "stamp_error_max_ms",
        "ms",
        "largest difference between the timestamp of a write and the true time",
        _stamp_error_max_ms,
        "lower",
        0.1,
        events=(Stamped,),
    ),
)
