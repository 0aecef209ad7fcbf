"""Metrics of several regions: conflicts, replication lag, and failover times."""

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Any

from splitbrain.actors.events.regions import ChangeHeld, RegionMarked
from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.experiments.measure.checkers.final_state.carts import (
    CartOutcomes,
    cart_outcomes,
    missing_in,
    read_too_soon,
)
from splitbrain.experiments.measure.checkers.final_state.delays import REGIONS_SETTLE
from splitbrain.experiments.measure.metrics.delays import delay_ms
from splitbrain.experiments.measure.metrics.once_per_run import once_per_run
from splitbrain.experiments.measure.metrics.sample import Metric, NoValue, Sample, in_ms, total
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.pending_work import faults_in, settle_times_in
from splitbrain.experiments.text.plurals import counted

_Change = tuple[NodeId, int]
"""A change, identified by (origin, number)."""


def _carts(sample: Sample) -> list[Sequence[Operation]]:
    """The operations on the carts of each store, warm-up included."""
    histories = (Sample(system.recording, system.recording.history).of_model("carts") for system in sample.systems)
    return [operations for operations in histories if operations]


def _versions_max(sample: Sample) -> float | None:
    return max((fates.versions for fates in map(cart_outcomes, _carts(sample)) if fates is not None), default=None)


def _certain(items: Callable[[CartOutcomes], list[tuple[str, Any]]]) -> Callable[[Sample], float | None]:
    """A metric that counts the items with an anomaly; no value if the last reads came too soon for `carts-kept`."""

    def measure(sample: Sample) -> float | None:
        run, counts, uncertain = sample.recording, list[int | None](), 0
        for operations in _carts(sample):
            fates = cart_outcomes(operations)
            if fates is None or not (anomalous := items(fates)):
                counts.append(None if fates is None else 0)
                continue
            early = read_too_soon(operations, faults_in(run), settle_times_in(run, REGIONS_SETTLE))
            uncertain += len(early.intersection(anomalous))
            counts.append(sum(item not in early for item in anomalous) or None)
        if uncertain and total(counts) is None:
            raise NoValue(
                f"the last reads came while the changes of {counted(uncertain, 'item')} could still be in flight"
            )
        return total(counts)

    return measure


def _stale_share(sample: Sample) -> float | None:
    """The share of reads that miss an item. Reads of the warm-up are left out, but its adds must be visible."""
    since_ns = sample.recording.warm_up_ns
    stores = (
        [operation for operation in history if operation.function != "read" or operation.intended_ns >= since_ns]
        for history in _carts(sample)
    )
    missing = [missing > 0 for operations in stores for missing in missing_in(operations)]
    return sum(missing) / len(missing) if missing else None


@once_per_run
def _arrivals(run: Recording) -> dict[_Change, dict[str, int]]:
    """For each change, the regions that it reached, and when it first did."""
    arrivals: dict[_Change, dict[str, int]] = defaultdict(dict)
    for observed in of_kinds(run.events, ChangeHeld):
        assert isinstance(observed.event, ChangeHeld)
        arrivals[observed.event.origin, observed.event.number].setdefault(
            run.topology.whole_regions[observed.node], observed.time_ns
        )
    return arrivals


def _lag(sample: Sample, per_mille: int) -> float | None:
    """A percentile of the time that a change took from its origin to the first server of each other region."""
    run, topology = sample.recording, sample.recording.topology
    others = {
        node: {topology.whole_regions[peer] for peer in topology.peers(node)} - {topology.whole_regions[node]}
        for node in topology.servers
    }
    ended_ns, open_ns = list[int](), list[int]()
    for (origin, _), arrivals in _arrivals(run).items():
        made_ns = arrivals.get(topology.whole_regions[origin], -1)
        if made_ns < run.warm_up_ns:
            continue
        for region in others.get(origin, ()):
            (ended_ns if region in arrivals else open_ns).append(arrivals.get(region, run.end_ns) - made_ns)
    return delay_ms(ended_ns, open_ns, per_mille, "changes had not reached another region")


def _exposures_ns(run: Recording) -> Iterator[int]:
    """The age of each change when the last running server that had it stopped; 0 for each stop of a replica.

    A change in flight is not exposed: it arrives at another server before one of those that had it restarts.
    """
    replicas = {
        node
        for name, service in run.known_of.items()
        if ChangeHeld in service.system_events
        for node in run.topology.services[name]
    }
    made_ns: dict[_Change, int] = {}
    copies: dict[_Change, int] = defaultdict(int)  # on running servers
    held: dict[NodeId, set[_Change]] = defaultdict(set)
    ages_ns: dict[_Change, int] = {}  # of the changes that no running server has
    for observed in of_kinds(run.events, ChangeHeld, NodeStopped, NodeStarted):
        event, has = observed.event, held[observed.node]
        if isinstance(event, ChangeHeld):
            change = event.origin, event.number
            made_ns.setdefault(change, observed.time_ns)
            copies[change] += change not in has
            has.add(change)
            ages_ns.pop(change, None)
        elif isinstance(event, NodeStarted):  # a restarted node emits again the changes that its disk still has
            yield from (ages_ns.pop(change) for change in held.pop(observed.node) if change in ages_ns)
        elif has or observed.node in replicas:
            yield 0
            for change in has:
                copies[change] -= 1
                if not copies[change]:
                    ages_ns[change] = observed.time_ns - made_ns[change]
    yield from ages_ns.values()


def _rpo(sample: Sample) -> float | None:
    if not any(of_kinds(sample.recording.events, NodeStopped)):
        return None
    return in_ms(max(_exposures_ns(sample.recording), default=None))


def _detection(sample: Sample) -> float | None:
    from splitbrain.experiments.measure.metrics.failovers import outages  # lazy: few systems fail over

    return in_ms(max((outage.marked_ns - outage.begin_ns for outage in outages(sample.recording)), default=None))


def _rto(sample: Sample) -> float | None:
    from splitbrain.experiments.measure.metrics.failovers import recoveries_ns  # lazy: few systems fail over

    return in_ms(max(recoveries_ns(sample.recording), default=None))


_of_items = partial(Metric, better="lower", of_run=True, models=("carts",))
_of_changes = partial(Metric, better="lower", least=0.05, events=(ChangeHeld,))
_of_failover = partial(Metric, better="lower", least=0.1, events=(RegionMarked,), of_run=True)

REGIONS = (
    _of_items(
        "items_returned",
        "count",
        "items whose removal from a cart was acknowledged, and that are back in the end, warm-up included",
        _certain(lambda fates: fates.returned),
        of_final_state=True,
        needs_final_reads=True,
        is_anomaly=True,
    ),
    _of_items(
        "cart_versions_max",
        "count",
        "most versions of one cart in the end",
        _versions_max,
        of_final_state=True,
    ),
    _of_items(
        "stale_carts_share",
        "share",
        "fraction of the reads of carts that miss an item which was added earlier and is there in the end",
        _stale_share,
        least=0.001,
        least_is="absolute",
        is_stale_share=True,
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
        "largest age of a change that only stopped servers held when the last of them stopped",
        _rpo,
        more="This is the recovery point: the changes of this time would be lost with the disks of those servers. "
        "Changes in flight count as replicated, and unacknowledged changes are included.",
    ),
    _of_failover(
        "detection_ms",
        "ms",
        "longest time from the start of a region's outage until the directory marks the region as down",
        _detection,
        more="The outage starts with the fault that caused the first failed health check.",
    ),
    _of_failover(
        "rto_ms",
        "ms",
        "longest time from the start of a region's outage until its users send the last request that fails because of "
        "it",
        _rto,
        more="This is the recovery time: afterwards another region serves all of those users, or the region is back. "
        "Requests that fail because of another fault don't count.",
    ),
)
