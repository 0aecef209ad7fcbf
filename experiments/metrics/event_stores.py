"""Metrics of event stores: replayed events, and the lag and cost of read models."""

from bisect import bisect_right
from collections.abc import Iterator
from functools import partial
from statistics import mean

from splitbrain.actors.events.event_stores import EventsKept, EventsShown, ModelReplaced, Replayed
from splitbrain.actors.service_engine import Worked
from splitbrain.experiments.metrics.percentiles import percentile, sorted_ns
from splitbrain.experiments.metrics.sample import Metric, Sample, in_ms
from splitbrain.experiments.recording import of_kinds
from splitbrain.experiments.recording.long_history import LongHistory


def _replayed(sample: Sample) -> int | None:
    seen = of_kinds(sample.recording.events, Replayed)
    return max((one.event.events for one in seen if isinstance(one.event, Replayed)), default=None)


def _lags_ns(sample: Sample) -> Iterator[int]:
    """For each append and each copy of a read model: from the append until that copy shows it.

    Events that a new read model processes before it starts to answer are left out.
    """
    events = sample.recording.events
    answers_ns = _replaced_ns(sample)
    positions, kept_ns = list[int](), list[int]()
    shown: dict[tuple[int, str], int] = {}  # node and model -> appends that it shows
    for one in of_kinds(events, EventsKept, EventsShown):
        event = one.event
        if isinstance(event, EventsKept):
            if not positions or event.position > positions[-1]:  # a new leader may have lost unacknowledged events
                positions.append(event.position)
                kept_ns.append(one.time_ns)
        elif isinstance(event, EventsShown):
            copy = one.node, event.model
            since, until = shown.get(copy, 0), bisect_right(positions, event.position)
            shown[copy] = until
            if one.time_ns > answers_ns.get(copy, sample.recording.warm_up_ns):
                yield from (one.time_ns - time_ns for time_ns in kept_ns[since:until])


def _replaced_ns(sample: Sample) -> dict[tuple[int, str], int]:
    """When each rebuilt read model replaced the old one, by node and model."""
    seen = of_kinds(sample.recording.events, ModelReplaced)
    return {(one.node, one.event.model): one.time_ns for one in seen if isinstance(one.event, ModelReplaced)}


def _lag(sample: Sample, per_mille: int) -> float | None:
    return in_ms(percentile(sorted_ns(_lags_ns(sample)), per_mille))


def _rebuild_max(sample: Sample) -> float | None:
    seen = of_kinds(sample.recording.events, ModelReplaced)
    return in_ms(max((one.event.took_ns for one in seen if isinstance(one.event, ModelReplaced)), default=None))


def _break_even(sample: Sample) -> float | None:
    """None unless both kinds of reads occur and the read model saves work."""
    rows_ns, events, positions = 0, 0, dict[tuple[int, str], int]()
    reads_ns: dict[str, list[int]] = {"read": [], "look": []}
    for one in of_kinds(sample.recording.events, Worked, EventsShown):
        event, counts = one.event, one.time_ns >= sample.recording.warm_up_ns
        if isinstance(event, EventsShown):
            copy = one.node, event.model
            if counts:
                rows_ns += event.worked_ns
                events += event.position - positions.get(copy, 0)
            positions[copy] = event.position
        elif isinstance(event, Worked) and counts and event.function in reads_ns:
            reads_ns[event.function].append(event.worked_ns)
    if not (events and all(reads_ns.values())):
        return None
    saved_ns = mean(reads_ns["read"]) - mean(reads_ns["look"])
    return rows_ns / events / saved_ns if saved_ns > 0 else None


def _overdrawn(sample: Sample) -> int | None:
    """None in runs without such accounts."""
    history = sample.of_model("ledger")
    if history is None:
        return None
    moves = history.only("function = 'move'") if isinstance(history, LongHistory) else history
    results = (one.result for one in moves if one.function == "move" and one.outcome == "ok")
    return sum(isinstance(result, tuple) and isinstance(result[1], int) and result[1] < 0 for result in results)


_of_models = partial(Metric, unit="ms", better="lower", of_run=True)

EVENT_STORES = (
    Metric(
        "replayed_max",
        "count",
        "most events that a service replayed to compute a state, from a snapshot or from the first event",
        _replayed,
        "lower",
        events=(Replayed,),
    ),
    _of_models(
        "model_lag_p50_ms",
        formula="median time from an append to an event store until a read model shows it",
        measure=lambda sample: _lag(sample, 500),
        events=(EventsShown,),
    ),
    _of_models(
        "model_lag_max_ms",
        formula="longest time from an append to an event store until a read model shows it",
        measure=lambda sample: _lag(sample, 1000),
        events=(EventsShown,),
    ),
    _of_models(
        "rebuild_max_ms",
        formula="longest time that a new read model took to build its rows from all old events and start to answer",
        measure=_rebuild_max,
        events=(ModelReplaced,),
    ),
    Metric(
        "break_even_reads",
        "count",
        "reads per write above which a read model saves work: its work per event / the extra work of a `read` of the "
        "database over a `look` at the read model",
        _break_even,
        "lower",
        0.1,
        events=(EventsShown,),
        of_run=True,
        more="Both services need `workers`, so that they report their working time. If all their cores are busy, that "
        "time exceeds the CPU time.",
    ),
    Metric(
        "overdrawn",
        "count",
        "movements of money that left an account below 0",
        _overdrawn,
        "lower",
        events=(Replayed,),
        of_run=True,
    ),
)
