"""Orders at one service, and the events that notify another service of them: one event for each order."""

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import verdict_of, violation_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.final_state.delays import held_up_in, is_early, is_held_up, too_soon
from splitbrain.experiments.measure.checkers.final_state.last_read import LastRead, last_read, with_operations
from splitbrain.experiments.measure.checkers.functions import refuse_unknown
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording.pending_work import SETTLE, Span, settle_times_in

READS, ADDS = ("read",), ("add",)


def events_told(history: Sequence[Operation], *, held_up: Sequence[Span] = (), settle: SettleTimes = SETTLE) -> Verdict:
    """The last read shows each acknowledged order with exactly one event, and no event without its order.

    No order is stored twice, and no refused order is stored.

    Sound and complete for that read, if all orders and events in flight have been handled by then.

    Corner cases:

    Unknown if events are missing during a fault or a retry between services or soon after, or only those of the
    latest orders.

    Args:
        held_up: the times of faults, and of calls between services that got no answer.
        settle: how long work may continue after a write, and after a span in `held_up`.
    """
    refuse_unknown(history, (READS, ADDS), "events-told")
    last = last_read(history, *ADDS)
    if last is None or len(last.result) != 2:
        return verdict_of({}, checked=0, method="the last read", unknown="nobody read the orders")
    anomalies = {
        kind: with_operations(cases, "order", history, "add", last.read_index)
        for kind, cases in _anomalies(last).items()
    }
    checked = len(set(last.result[0]))
    missing = anomalies["event-lost"]
    if not missing or not may_still_come(last, held_up, settle):
        unknown = "" if checked else "the last read shows no order"
        return verdict_of(anomalies, history=history, checked=checked, method="the last read", unknown=unknown)
    text = f"the last read lacks the event of order {missing[0]['order']}"
    unknown, suspected = too_soon(text, max(settle)), violation_of("event-lost", missing[0] | {"what": text}, history)
    return verdict_of(
        anomalies,
        history=history,
        suspected=suspected,
        checked=checked,
        method="the last read",
        unknown=unknown,
        harmless=("event-lost",),
    )


def _anomalies(last: LastRead) -> dict[str, list[dict[str, Any]]]:
    orders: Counter[Any] = Counter(last.result[0])
    events: Counter[Any] = Counter(last.result[1])
    possible = Counter(
        order.value for order in last.asked if order.outcome != "fail" and order.invoke_ns <= last.return_ns
    )
    return {
        "order-lost": _each(
            "order {} was acknowledged, but the last read lacks it", last.acknowledged, lambda order: not orders[order]
        ),
        "order-phantom": _each(
            "order {} exists, but was refused or not sent", orders, lambda order: not possible[order]
        ),
        "order-doubled": _each("order {} is stored twice", orders, lambda order: orders[order] > possible[order] > 0),
        "event-lost": _each("the event of order {} never took effect", orders, lambda order: not events[order]),
        "event-phantom": _each(
            "there is an event for order {}, which does not exist", events, lambda order: not orders[order]
        ),
        "event-doubled": _each("the event of order {} took effect twice", events, lambda order: events[order] > 1),
    }


def may_still_come(seen: LastRead, held_up: Sequence[Span], settle: SettleTimes) -> bool:
    """Whether all events that the last read of the orders lacks may still be on their way."""
    orders, events = seen.result
    latest = {add.value for add in seen.asked if is_early(seen, [add], settle)}
    return is_held_up(seen, held_up, settle.after_fault_ns) or set(orders) - set(events) <= latest


def _each(template: str, orders: Iterable[Any], is_wrong: Callable[[Any], bool]) -> list[dict[str, Any]]:
    return [{"order": order, "what": template.format(order)} for order in orders if is_wrong(order)]


EVENTS_TOLD = Checker(
    "events-told",
    events_told,
    lambda run: events_told(run.history, held_up=held_up_in(run), settle=settle_times_in(run)),
    models=("orders",),
    bytes_an_operation=400,
    reads_the_end=True,
    needs_final_reads=True,
    finds=("lost-write", "duplicate-delivery", "phantom-element"),
    properties=("one event for each order",),
)
