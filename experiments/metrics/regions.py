"""Metrics of several regions: conflicts, replication lag, and failover times."""

from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from splitbrain.actors.errors import is_answered
from splitbrain.actors.events.regions import ChangeHeld, RegionMarked
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.experiments.checkers.carts import Fates, fates_of, missing_in, read_too_soon
from splitbrain.experiments.checkers.held_up import REGIONS_SETTLE, faults_in, settle_times_in
from splitbrain.experiments.metrics.percentiles import percentile, sorted_ns
from splitbrain.experiments.metrics.sample import Metric, Sample, in_ms, summed
from splitbrain.experiments.recording import FaultRecord, Recording, of_kinds


def _of_carts(count: Callable[[Fates], int]) -> Callable[[Sample], float | None]:
    """The largest figure of any store."""

    def measure(sample: Sample) -> float | None:
        found = (fates_of(one.of_model("carts") or ()) for one in sample.systems)
        return max((count(fates) for fates in found if fates is not None), default=None)

    return measure


def _certain(items: Callable[[Fates], list[tuple[str, Any]]]) -> Callable[[Sample], float | None]:
    """The number of items with some fate; None where `carts-kept` says unknown: their last reads came too soon."""

    def count(sample: Sample) -> int | None:
        run, operations = sample.recording, sample.of_model("carts") or ()
        if (fates := fates_of(operations)) is None:
            return None
        if not (found := items(fates)):
            return 0
        early = read_too_soon(operations, faults_in(run), settle_times_in(run, REGIONS_SETTLE))
        return sum(one not in early for one in found) or None

    return summed("carts", count)


def _stale_share(sample: Sample) -> float | None:
    missing = [missing > 0 for one in sample.systems for missing in missing_in(one.of_model("carts") or ())]
    return sum(missing) / len(missing) if missing else None


def _ways(recording: Recording) -> dict[tuple[NodeId, int], dict[NodeId, int]]:
    """(origin, number) of each change -> the servers that have had it, and since when."""
    ways: dict[tuple[NodeId, int], dict[NodeId, int]] = defaultdict(dict)
    for seen in of_kinds(recording.events, ChangeHeld):
        assert isinstance(seen.event, ChangeHeld)
        ways[seen.event.origin, seen.event.number].setdefault(seen.node, seen.time_ns)
    return ways


def _lag(sample: Sample, permille: int) -> float | None:
    """A percentile of the time that a change took from its origin to each other server."""
    since_ns = sample.recording.warm_up_ns
    lags_ns = [
        held_ns - way[origin]
        for (origin, _), way in _ways(sample.recording).items()
        for server, held_ns in way.items()
        if server != origin and way.get(origin, -1) >= since_ns
    ]
    return in_ms(percentile(sorted_ns(lags_ns), permille))


def _rpo(sample: Sample) -> float | None:
    """The age of the oldest change that only a stopped server had. Changes in flight count as replicated."""
    run = sample.recording
    lives = [seen for seen in of_kinds(run.events, NodeStarted, NodeStopped) if seen.node in run.topology.servers]
    back_ns: dict[NodeId, int] = {}
    longest_ns = None
    ways = _ways(run)
    for seen in reversed(lives):
        if isinstance(seen.event, NodeStarted):
            back_ns[seen.node] = seen.time_ns
            continue
        longest_ns = longest_ns or 0
        for (origin, _), way in ways.items():
            made_ns = way.get(origin, run.end_ns)
            elsewhere_ns = min((held_ns for server, held_ns in way.items() if server != origin), default=run.end_ns)
            if origin == seen.node and made_ns <= seen.time_ns and elsewhere_ns >= back_ns.get(origin, run.end_ns):
                longest_ns = max(longest_ns, seen.time_ns - made_ns)
    return in_ms(longest_ns)


def _found_down(run: Recording) -> Iterator[tuple[str, int, FaultRecord]]:
    """Each region that the directory marked as down, the time of that, and the last fault that had hit the region."""
    for seen in of_kinds(run.events, RegionMarked):
        if isinstance(seen.event, RegionMarked) and seen.event.state == "down":
            region = seen.event.region
            hits = [
                fault
                for fault in run.faults
                if fault.injected_ns <= seen.time_ns and region in {run.topology.regions[node] for node in fault.nodes}
            ]
            if hits:
                yield region, seen.time_ns, max(hits, key=lambda fault: fault.injected_ns)


def _detection(sample: Sample) -> float | None:
    found_ns = [marked_ns - fault.injected_ns for _, marked_ns, fault in _found_down(sample.recording)]
    return in_ms(max(found_ns, default=None))


def _rto(sample: Sample) -> float | None:
    run = sample.recording
    found_ns = [
        one.invoke_ns - fault.injected_ns
        for region, _, fault in _found_down(run)
        for one in sample.operations
        if run.topology.regions[one.node] == region
        and fault.injected_ns <= one.invoke_ns < (fault.healed_ns or run.end_ns)
        and not is_answered(one)
    ]
    return in_ms(max(found_ns, default=None))


_of_items = partial(Metric, better="lower", of_run=True)
_of_changes = partial(Metric, better="lower", least=0.05, events=(ChangeHeld,))
_of_failover = partial(Metric, better="lower", least=0.1, events=(RegionMarked,), of_run=True)

REGIONS = (
    _of_items(
        "items_lost",
        "count",
        "items whose add to a cart was acknowledged, and that are missing in the end",
        _certain(lambda fates: fates.lost),
    ),
    _of_items(
        "items_returned",
        "count",
        "items whose removal from a cart was acknowledged, and that are back in the end",
        _certain(lambda fates: fates.returned),
    ),
    _of_items(
        "cart_versions_max", "count", "most versions of one cart in the end", _of_carts(lambda fates: fates.versions)
    ),
    _of_items(
        "stale_carts_share",
        "share",
        "reads of carts that miss an item which was added before, and is there in the end / reads of carts",
        _stale_share,
        least=0.001,
        least_is="absolute",
    ),
    _of_changes(
        "region_lag_p50_ms",
        "ms",
        "median time until another region has a change",
        lambda sample: _lag(sample, 500),
    ),
    _of_changes(
        "region_lag_p99_ms",
        "ms",
        "99th percentile of the time until another region has a change",
        lambda sample: _lag(sample, 990),
    ),
    _of_changes(
        "rpo_ms",
        "ms",
        "age of the oldest change that only one server had when it stopped; the maximum over all stops",
        _rpo,
        more="Recovery point objective: the changes of this period would be gone if the server's disk had been lost "
        "as well.",
    ),
    _of_failover(
        "detection_ms",
        "ms",
        "longest time from a fault that hits a region until the directory marks the region as down",
        _detection,
    ),
    _of_failover(
        "rto_ms",
        "ms",
        "longest time from a fault that hits a region until its users send their last unanswered request",
        _rto,
        more="Recovery time objective: from then on another region serves all of them.",
    ),
)
