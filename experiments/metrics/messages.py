"""Metrics of message delivery and of consumers."""

from collections.abc import Callable

from splitbrain.actors.events.streams import Evicted, Lagged, Missed, Rebalanced
from splitbrain.actors.message import Event
from splitbrain.experiments.checkers.delivered import Effects, effects_in
from splitbrain.experiments.metrics.sample import Metric, Sample, summed
from splitbrain.experiments.recording import Recording, of_kinds


def _of_effects(count: Callable[[Effects], int | None]) -> Callable[[Sample], float | None]:
    """A number of messages; None in runs without any."""

    def measure(sample: Sample) -> float | None:
        operations = sample.of_model("messages")
        effects = None if operations is None else effects_in(operations, run=sample.recording)
        return None if effects is None else count(effects)

    return summed("messages", measure)


def _number_of(kind: type[Event]) -> Callable[[Sample], float | None]:
    """The number of such events after the warm-up; None if the system may not emit them."""

    def measure(sample: Sample) -> float | None:
        if sample.recording.system_events is None:
            return None
        since_ns = sample.recording.warm_up_ns
        return sum(seen.time_ns >= since_ns for seen in of_kinds(sample.recording.events, kind))

    return measure


def _lagged(recording: Recording) -> list[Lagged]:
    return [seen.event for seen in of_kinds(recording.events, Lagged) if isinstance(seen.event, Lagged)]


def _lag_max(sample: Sample) -> float | None:
    if sample.recording.system_events is None:
        return None
    return max((event.records for event in _lagged(sample.recording)), default=0)


def lags(recording: Recording) -> dict[str, float | None]:
    """How far each group was behind in each partition at its last commit, as labelled metrics."""
    return {f"lag[group={one.group},partition={one.partition}]": one.records for one in _lagged(recording)}


def _lag(sample: Sample) -> float | None:
    if sample.recording.system_events is None:
        return None
    return sum(records or 0 for records in lags(sample.recording).values())


def _missed(sample: Sample) -> float | None:
    if sample.recording.system_events is None:
        return None
    missed = (seen.event for seen in of_kinds(sample.recording.events, Missed))
    return sum(event.records for event in missed if isinstance(event, Missed))


MESSAGES = (
    Metric(
        "lost_messages",
        "count",
        "acknowledged messages without an effect by the last read; no value if consumers were still at work then",
        _of_effects(lambda effects: None if effects.is_too_soon else len(effects.lost)),
        "lower",
    ),
    Metric(
        "undelivered_messages",
        "count",
        "acknowledged messages without an effect by the last read, whether they are lost or still wait for a consumer",
        _of_effects(lambda effects: len(effects.lost)),
        "lower",
    ),
    Metric(
        "doubled_messages",
        "count",
        "messages that had their effect more than once by the last read",
        _of_effects(lambda effects: len(effects.doubled)),
        "lower",
    ),
    Metric(
        "rebalances",
        "count",
        "times that partitions were reassigned because a consumer joined or left",
        _number_of(Rebalanced),
        "lower",
        events=(Rebalanced,),
    ),
    Metric(
        "evictions",
        "count",
        "consumers that were removed from their group: silent for too long, or too slow to poll",
        _number_of(Evicted),
        "lower",
        events=(Evicted,),
    ),
    Metric(
        "lag_max",
        "count",
        "most records that a consumer was behind in a partition when it committed",
        _lag_max,
        "lower",
        events=(Lagged,),
    ),
    Metric(
        "lag",
        "count",
        "records that consumers were behind at their last commits, in total or by group and partition",
        _lag,
        "lower",
        labels=("group", "partition"),
        events=(Lagged,),
        of_run=True,
    ),
    Metric(
        "missed_records",
        "count",
        "offsets that consumers skipped because the records had been removed before they read them",
        _missed,
        "lower",
        events=(Missed,),
    ),
)
