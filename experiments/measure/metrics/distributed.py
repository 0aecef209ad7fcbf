"""Metrics of transactions over several services: blocked participants, partial transfers, lost events."""

import math
from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

from splitbrain.actors.events.distributed import Decided, EventTaken, OrderKept, Promised, TakenBack
from splitbrain.actors.history import CallBegan, Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.final_state.last_read import LastRead, last_read
from splitbrain.experiments.measure.checkers.final_state.order_events import ADDS, events_told
from splitbrain.experiments.measure.metrics.sample import MS, Metric, NoValue, Sample, in_ms, summed
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.measure.recording.long_history import of_functions

if TYPE_CHECKING:
    from splitbrain.experiments.measure.checkers.final_state.transfers import Read


def _blocked_max(sample: Sample) -> float | None:
    """The longest time from a promise to its decision, which another server of the participant may learn."""
    run = sample.recording
    promised_ns: dict[tuple[str, str], int] = {}  # by participant and transaction
    decided_ns: dict[tuple[str, str], int] = {}
    for observed in of_kinds(run.events, Promised, Decided):
        assert isinstance(observed.event, Promised | Decided)
        promise = run.topology.service_of(observed.node), observed.event.transaction
        if isinstance(observed.event, Promised):
            promised_ns.setdefault(promise, observed.time_ns)
        else:
            decided_ns[promise] = observed.time_ns  # the last: a deposed leader's decision may never be committed
    undecided = {promise: at_ns for promise, at_ns in promised_ns.items() if promise not in decided_ns}
    ends_ns = decided_ns | _ends_without_decision(sample, undecided)
    waits = (ends_ns[promise] - at_ns for promise, at_ns in promised_ns.items() if ends_ns[promise] >= run.warm_up_ns)
    return in_ms(max(waits, default=None))


def _ends_without_decision(sample: Sample, promised_ns: dict[tuple[str, str], int]) -> dict[tuple[str, str], int]:
    """When each undecided promise stopped blocking: at the end of the run, as a rule.

    A promise that was never committed ends when the participant elects its next leader. It is recognised by that leader
    not requesting the outcome, as it would if it had the promise.
    """
    if not promised_ns:
        return {}
    run, requested_ns = sample.recording, {}
    for observed in of_kinds(run.events, CallBegan):
        if isinstance(observed.event, CallBegan) and observed.event.function == "outcome":
            requested_ns[run.topology.service_of(observed.node), observed.event.key] = observed.time_ns
    elected_ns: dict[str, list[int]] = defaultdict(list)  # in order
    for belief in sample.beliefs:
        elected_ns[run.topology.service_of(belief.node)].append(belief.start_ns)
    ends_ns = {}
    for promise, at_ns in promised_ns.items():
        later = bisect_right(starts_ns := elected_ns[promise[0]], at_ns)
        next_ns = starts_ns[later] if later < len(starts_ns) else run.end_ns
        ends_ns[promise] = run.end_ns if requested_ns.get(promise, 0) > next_ns else next_ns
    return ends_ns


def _partial_reads(sample: Sample) -> int | None:
    from splitbrain.experiments.measure.checkers.final_state.transfers import reads_of  # lazy: few runs have transfers

    reads = reads_of(operation for operation in sample.calls_of("read") if isinstance(operation.value, tuple))
    partial_reads = [read for read in reads if read.is_partial]
    if partial_reads:
        _require_constant_totals(partial_reads, of_functions(sample.recording.history, "transfer"))
    return len(partial_reads) if reads else None


def _require_constant_totals(reads: Sequence[Read], transfers: Sequence[Operation]) -> None:
    """Raise NoValue if even a complete transfer changes the total of the accounts that a read covers."""
    read_with: dict[str, set[tuple[str, ...]]] = defaultdict(set)
    for accounts in {tuple(read.balances) for read in reads}:
        for account in accounts:
            read_with[account].add(accounts)
    for transfer in transfers:
        gains: Counter[tuple[str, ...]] = Counter()
        changes: Any = transfer.value if transfer.outcome != "fail" and isinstance(transfer.value, tuple) else ()
        for account, change in (pair for pair in changes if isinstance(pair, tuple) and len(pair) == 2):
            gains.update(dict.fromkeys(read_with.get(account, ()), change))
        if changed := [accounts for accounts, gain in gains.items() if gain]:
            names = ", ".join(min(changed))
            raise NoValue(f"a whole transfer changes the total of {names}, so a read's total shows no partial transfer")


def _compensations(sample: Sample) -> int:
    """Count the compensated steps, each once: the next leader repeats an undo that was never committed."""
    run = sample.recording
    undone = (observed for observed in of_kinds(run.events, TakenBack) if observed.time_ns >= run.warm_up_ns)
    return len({(run.topology.service_of(observed.node), observed.event) for observed in undone})


def _lags_ns(sample: Sample) -> list[float]:
    """The time from each order to its event's effect, sorted; infinite for a missing event older than any lag."""
    run = sample.recording
    kept_ns: dict[str, int] = {}
    taken: dict[str, tuple[NodeId, int]] = {}
    for observed in of_kinds(run.events, OrderKept, EventTaken):
        event = observed.event
        if isinstance(event, OrderKept):
            kept_ns[event.key] = observed.time_ns
        elif isinstance(event, EventTaken):
            # The next leader consumes an event again if the first effect was never committed.
            first = taken.setdefault(event.key, (observed.node, observed.time_ns))[0]
            if first != observed.node and observed.node in run.topology.peers(first):
                taken[event.key] = observed.node, observed.time_ns
    counted = {key: at_ns for key, at_ns in kept_ns.items() if at_ns >= run.warm_up_ns}
    lags: list[float] = sorted(taken[key][1] - at_ns for key, at_ns in counted.items() if key in taken)
    lags = lags[bisect_right(lags, -1) :]  # an event that is sent before its order is stored has no lag
    overdue = (key not in taken and run.end_ns - at_ns > (lags[-1] if lags else 0) for key, at_ns in counted.items())
    return lags + [math.inf] * sum(overdue)


def _lag(sample: Sample, statistic: Callable[[list[float]], float]) -> float | None:
    lags = _lags_ns(sample)
    if lags and statistic(lags) == math.inf:
        raise NoValue(f"the events of {lags.count(math.inf):,} of {len(lags):,} orders had no effect by the end")
    return statistic(lags) / MS if lags else None


def last_read_of_orders(sample: Sample) -> LastRead | None:
    """The last read of the orders. Raises NoValue if it does not show which events belong to them."""
    operations = sample.of_model("orders") or ()
    services = sorted(
        {sample.recording.topology.service_of(node) for node in {operation.node for operation in operations}}
    )
    if len(services) > 1:
        raise NoValue(f"orders go to {' and '.join(services)}, which are connected, so no read shows all of them")
    read = last_read(operations, *ADDS)
    if read is not None and len({operation.value for operation in read.asked}) < len(read.asked):
        raise NoValue("some orders have equal values, so their events can't be told apart")
    return read


def _orders_with(anomaly: str, sample: Sample) -> int | None:
    """The number of orders with this anomaly in the last read; None if there was no read."""
    verdict = events_told(sample.of_model("orders") or ())
    return verdict.evidence["counts"].get(anomaly, 0) if verdict.checked else None


def _events_phantom(sample: Sample) -> int | None:
    read = last_read_of_orders(sample)
    phantoms = read and _orders_with("event-phantom", sample)
    if read and phantoms:
        orders, events = map(set, read.result)
        unended = {
            operation.value
            for operation in read.asked
            if operation.ended_ns is None or operation.ended_ns > read.invoke_ns
        }
        if unended & (events - orders):
            raise NoValue("an order was under way during the last read; give the workload a longer settle")
    return phantoms


def _events_doubled(sample: Sample) -> int | None:
    return last_read_of_orders(sample) and _orders_with("event-doubled", sample)


_of_transfers = partial(Metric, better="lower", events=(Promised,), of_run=True)
_of_orders = partial(Metric, better="lower", events=(OrderKept,), of_run=True)

DISTRIBUTED = (
    _of_transfers(
        "blocked_max_ms",
        "ms",
        "longest time that a participant of a two-phase commit waited for the decision after voting yes",
        _blocked_max,
    ),
    _of_transfers(
        "partial_reads",
        "count",
        "reads that show only part of a transfer",
        _partial_reads,
        is_anomaly=True,
    ),
    _of_transfers(
        "compensations", "count", "steps of sagas that were executed and then undone", _compensations, better=""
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
        "longest time from an order to the effect of its event at another service; needs all events to arrive",
        lambda sample: _lag(sample, lambda lags: lags[-1]),
    ),
    _of_orders(
        "events_phantom",
        "count",
        "events whose order does not exist in the end",
        summed("orders", _events_phantom),
        of_final_state=True,
        needs_final_reads=True,
        models=("orders",),
        is_anomaly=True,
    ),
    _of_orders(
        "events_doubled",
        "count",
        "orders whose event took effect more than once",
        summed("orders", _events_doubled),
        of_final_state=True,
        models=("orders",),
        is_anomaly=True,
        harm=("doubled", "event"),
    ),
)
