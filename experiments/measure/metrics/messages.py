"""Metrics of message delivery and of consumers."""

from collections import Counter
from collections.abc import Callable
from typing import TYPE_CHECKING

from splitbrain.actors.events.streams import Evicted, HighWatermark, Lagged, Missed, Rebalanced
from splitbrain.experiments.measure.metrics.consumers import Membership, Reader, membership, progress
from splitbrain.experiments.measure.metrics.sample import Metric, NoValue, Sample, total
from splitbrain.experiments.measure.recording import Recording

if TYPE_CHECKING:
    from splitbrain.experiments.measure.checkers.final_state.delivered import Effects


def effects_by_system(sample: Sample) -> list[tuple[Sample, Effects | None]]:
    """The message effects of each connected set of services, over the whole run, like the checker `delivered`."""
    from splitbrain.experiments.measure.checkers.final_state.delivered import (
        effects_in,  # lazy: only for message queues
    )

    sent = (
        (Sample(system.recording, system.recording.history).of_model("messages"), system) for system in sample.systems
    )
    return [(system, effects_in(history, run=system.recording)) for history, system in sent if history]


def of_effects(count: Callable[[Effects], int]) -> Callable[[Sample], float | None]:
    """Build a metric that sums `count` over the effects; it is None in runs without messages."""
    return lambda sample: total([effects and count(effects) for _, effects in effects_by_system(sample)])


def _membership(run: Recording) -> Membership:
    groups = membership(run)
    if not groups.is_certain:
        raise NoValue("the keeper changed its leader, and the run does not record which changes were committed")
    return groups


def _rebalances(sample: Sample) -> float | None:
    run = sample.recording
    if run.system_events is None:
        return None
    changes = (change for change in _membership(run).changes if run.topology.focus in ("", change.keeper))
    return sum(change.time_ns >= run.warm_up_ns for change in changes)


def _evictions(sample: Sample) -> float | None:
    """Count evictions. A service's view has those of its consumers, and those from the groups it coordinates."""
    run = sample.recording
    if run.system_events is None:
        return None
    groups, focus = _membership(run), run.topology.focus
    coordinated = {change.group for change in groups.changes if change.keeper == focus}
    nodes = {str(node) for node in run.topology.servers}  # a member's name begins with its node
    return sum(
        time_ns >= run.warm_up_ns and (not focus or group in coordinated or member.partition(".")[0] in nodes)
        for (group, member), time_ns in groups.evictions.items()
    )


def _readers(run: Recording) -> list[Reader]:
    """The position of each group in each partition; in a service's view, only those that its servers read."""
    return [reader for reader in progress(run).readers.values() if not reader.nodes.isdisjoint(run.topology.servers)]


def _of_lags(value: Callable[[list[Reader]], int]) -> Callable[[Sample], float | None]:
    def measure(sample: Sample) -> float | None:
        run = sample.recording
        if any(observed.node in run.topology.servers for observed in progress(run).without_offsets):
            raise NoValue("the run does not record its consumers' offsets; run it again with this version")
        readers = _readers(run)
        return value(readers) if readers else None

    return measure


def lags(recording: Recording) -> dict[str, float | None]:
    """How far each group was behind in each partition when the run ended, as labelled metrics."""
    by_label = Counter[str]()
    if recording.system_events is None or HighWatermark in recording.system_events:
        for (_, group, partition), reader in progress(recording).readers.items():
            by_label[f"lag[group={group},partition={partition}]"] += reader.lag
    return dict(by_label)


def _missed(sample: Sample) -> float | None:
    run = sample.recording
    if run.system_events is None:
        return None
    without_offsets = (
        observed.event for observed in progress(run).without_offsets if observed.node in run.topology.servers
    )
    skips = [event for event in without_offsets if isinstance(event, Missed) and event.records]
    if len({(entry.group, entry.partition) for entry in skips}) < len(skips):
        raise NoValue("the run does not record which offsets were skipped, and some may have been skipped twice")
    return sum(entry.records for entry in skips) + sum(entry.missed for entry in _readers(run))


WHOLE_RUN = "These cover the whole run, warm-up included, as the checker `delivered` does."
_OFFSETS = (
    "The lag is the partition's high watermark minus the group's first unprocessed offset, so transaction marks count, "
    "and so do records that a new member must read again. "
    "It also grows while no consumer runs. Your own consumer has processed a record when it commits or polls again."
)

MESSAGES = (
    Metric(
        "doubled_messages",
        "count",
        "messages that had taken effect more than once by the last read",
        of_effects(lambda effects: len(effects.doubled)),
        "lower",
        more=WHOLE_RUN,
        of_final_state=True,
        models=("messages",),
        is_anomaly=True,
        harm=("doubled", "message"),
    ),
    Metric(
        "rebalances",
        "count",
        "times that partitions were reassigned because a consumer joined or left",
        _rebalances,
        "lower",
        events=(Rebalanced,),
    ),
    Metric(
        "evictions",
        "count",
        "consumers that were removed from their group: silent for too long, or too slow to poll",
        _evictions,
        "lower",
        events=(Evicted,),
    ),
    Metric(
        "lag_max",
        "count",
        "most records of one partition that waited for a group of consumers at one time",
        _of_lags(lambda readers: max(reader.lag_max for reader in readers)),
        "lower",
        events=(Lagged, HighWatermark),
        more=_OFFSETS,
    ),
    Metric(
        "lag",
        "count",
        "records that waited for consumers when the run ended, in total or by group and partition",
        _of_lags(lambda readers: sum(reader.lag for reader in readers)),
        "lower",
        labels=("group", "partition"),
        events=(Lagged, HighWatermark),
        of_run=True,
        more=_OFFSETS,
    ),
    Metric(
        "missed_records",
        "count",
        "offsets that consumers skipped because the records had been removed before they read them, warm-up included",
        _missed,
        "lower",
        events=(Missed,),
        is_anomaly=True,
    ),
)
