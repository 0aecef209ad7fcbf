"""Metrics of transactions over several services: blocked participants, partial transfers, lost events."""

from collections.abc import Callable
from functools import partial

from splitbrain.actors.events.distributed import Decided, EventTaken, OrderKept, Promised, TakenBack
from splitbrain.experiments.checkers.events_told import ADDS, events_told, may_still_come
from splitbrain.experiments.checkers.held_up import held_up_in, settle_times_in
from splitbrain.experiments.checkers.last_read import last_read
from splitbrain.experiments.checkers.transfers import reads_of
from splitbrain.experiments.metrics.sample import Metric, Sample, in_ms, summed
from splitbrain.experiments.recording import of_kinds


def _blocked_max(sample: Sample) -> float | None:
    """The longest time from a promise to its decision. An open promise counts until the end of the run."""
    promised: dict[tuple[int, str], int] = {}
    longest_ns = None
    for one in of_kinds(sample.recording.events, Promised, Decided):
        event = one.event
        if isinstance(event, Promised):
            promised.setdefault((one.node, event.transaction), one.time_ns)
        elif isinstance(event, Decided) and (place := (one.node, event.transaction)) in promised:
            longest_ns = max(longest_ns or 0, one.time_ns - promised.pop(place))
    open_ns = [sample.recording.duration_ns - since_ns for since_ns in promised.values()]
    return in_ms(max([*open_ns, *([] if longest_ns is None else [longest_ns])], default=None))


def _partial_reads(sample: Sample) -> int | None:
    reads = reads_of(one for one in sample.calls_of("read") if isinstance(one.value, tuple))
    return sum(read.is_partial for read in reads) if reads else None


def _compensations(sample: Sample) -> int:
    return sum(1 for _ in of_kinds(sample.recording.events, TakenBack))


def _lags_ns(sample: Sample) -> list[int]:
    """The time from each order to the effect of its event, sorted."""
    kept: dict[str, int] = {}
    lags = []
    for one in of_kinds(sample.recording.events, OrderKept, EventTaken):
        event = one.event
        if isinstance(event, OrderKept):
            kept[event.key] = one.time_ns
        elif isinstance(event, EventTaken) and event.key in kept:
            lags.append(one.time_ns - kept.pop(event.key))
    return sorted(lags)


def _lag(sample: Sample, place: Callable[[list[int]], int]) -> float | None:
    lags = _lags_ns(sample)
    return in_ms(place(lags)) if lags else None


def _orders_with(anomaly: str) -> Callable[[Sample], int | None]:
    """The number of orders with this anomaly in the last read; None if there was no read."""

    def measure(sample: Sample) -> int | None:
        operations = sample.of_model("orders")
        if operations is None:
            return None
        verdict = events_told(operations)
        return verdict.evidence["counts"].get(anomaly, 0) if verdict.checked else None

    return measure


def _events_lost(sample: Sample) -> int | None:
    """None if the missing events may still be on their way."""
    lost = _orders_with("event-lost")(sample)
    if not lost:
        return lost
    run, seen = sample.recording, last_read(sample.of_model("orders") or (), *ADDS)
    assert seen is not None
    return None if may_still_come(seen, held_up_in(run), settle_times_in(run)) else lost


_of_transfers = partial(Metric, better="lower", events=(Promised,), of_run=True)
_of_orders = partial(Metric, better="lower", events=(OrderKept,), of_run=True)

DISTRIBUTED = (
    _of_transfers(
        "blocked_max_ms",
        "ms",
        "longest time that a participant of a two-phase commit waited for the decision after it had promised",
        _blocked_max,
    ),
    _of_transfers("partial_reads", "count", "reads that show a part of a transfer", _partial_reads),
    _of_transfers(
        "compensations", "count", "steps of sagas that were carried out and then undone", _compensations, better=""
    ),
    _of_orders(
        "event_lag_p50_ms",
        "ms",
        "median time from an order to the effect of its event at another service",
        lambda sample: _lag(sample, lambda lags: lags[len(lags) // 2]),
    ),
    _of_orders(
        "event_lag_max_ms",
        "ms",
        "longest time from an order to the effect of its event at another service",
        lambda sample: _lag(sample, lambda lags: lags[-1]),
    ),
    _of_orders("events_lost", "count", "orders that have no event in the end", summed("orders", _events_lost)),
    _of_orders(
        "events_phantom",
        "count",
        "events whose order does not exist in the end",
        summed("orders", _orders_with("event-phantom")),
    ),
    _of_orders(
        "events_doubled",
        "count",
        "orders whose event had its effect more than once",
        summed("orders", _orders_with("event-doubled")),
    ),
)
