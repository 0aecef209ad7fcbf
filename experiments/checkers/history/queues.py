"""A queue: nothing is lost, delivered twice, delivered out of order or made up."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from math import inf
from typing import Any

from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers.anomalies import named, verdict_of
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.functions import elements_of, refuse_unknown
from splitbrain.experiments.checkers.verdict import Verdict

ENQUEUES = ("enqueue", "push", "send", "put", "publish", "produce", "offer", "insert", "add")
DEQUEUES = ("dequeue", "pop", "poll", "take", "consume", "receive", "recv", "get")
DRAINS = ("drain",)
KINDS = ("lost", "duplicated", "phantom", "premature", "out-of-order", "left")
INITIAL = -1  # in place of an index in the history
NO_DEQUEUE = "no dequeue has a known outcome"


def queue(history: Sequence[Operation], *, ordered: bool = True, initial: Any = None) -> Verdict:
    """Each element that was certainly put into the queue comes out once, and in order.

    `lost`: it never came out, though after its enqueue had ended the queue was seen empty (by a dequeue that found
    nothing, or a drain) or got an element that did come out. Each dequeue of unknown outcome may have taken one of
    these. `duplicated`: it came out more often than clients tried to put it in. `phantom`: it was never put in.
    `premature`: it came out before its enqueue began. `out-of-order`: it was enqueued wholly before another, and came
    out wholly after it. `left`: it did not come out, but may still be in the queue.

    Sound. Not complete for linearizability: `fifo-queue` is. Complete for these properties, except that
    `out-of-order` reports one case for each element, and does not judge the order within a drain.
    """
    refuse_unknown(history, (ENQUEUES, DEQUEUES, DRAINS), "queue")
    by_key: dict[str, list[tuple[int, Operation]]] = defaultdict(list)
    for place, one in enumerate(history):
        by_key[one.key].append((place, one))
    found: dict[str, list[Any]] = {kind: [] for kind in KINDS}
    elements = tuple(elements_of(initial, "queue"))
    for operations in by_key.values():
        _judge(_initial_enqueues(elements, operations) + operations, found, ordered)
    checked = sum(1 for one in history if one.function in ENQUEUES)
    unknown = "" if any(one.outcome == "ok" and one.function not in ENQUEUES for one in history) else NO_DEQUEUE
    method = "counts of elements, and their order" if ordered else "counts of elements"
    return verdict_of(
        found, history=history, checked=checked, method=method, unknown=unknown, harmless=("left",), keys=len(by_key)
    )


def _initial_enqueues(elements: Sequence[Any], operations: list[tuple[int, Operation]]) -> list[tuple[int, Operation]]:
    """The initial elements as enqueues, one after another, before all operations."""
    first = operations[0][1]
    return [
        (INITIAL, replace(first, function=ENQUEUES[0], value=item, invoke_ns=at_ns, return_ns=at_ns, outcome="ok"))
        for at_ns, item in enumerate(elements, first.invoke_ns - len(elements))
    ]


def _judge(operations: list[tuple[int, Operation]], found: dict[str, list[Any]], ordered: bool) -> None:
    attempts = [one for _, one in operations if one.function in ENQUEUES and one.outcome != "fail"]
    tried = Counter(one.value for one in attempts)
    begun_ns = {one.value: one.invoke_ns for one in reversed(attempts)}  # of the first attempt
    out = [(place, one, item) for place, one in operations for item in taken(one)]
    came = Counter(item for _, _, item in out)
    taken_at: dict[Any, list[int]] = defaultdict(list)
    for place, _, item in out:
        taken_at[item].append(place)
    for item, count in came.items():
        if not tried[item]:
            found["phantom"].append(_case(item, f"{item!r} was dequeued, but never enqueued", *taken_at[item]))
        elif count > tried[item]:
            found["duplicated"].append(
                _case(item, f"{item!r} was dequeued {count} times, but enqueued {tried[item]}", *taken_at[item])
            )
    for place, one, item in out:
        if (one.return_ns or 0) < begun_ns.get(item, -inf):
            found["premature"].append(
                _case(item, f"{named(one, place)} returned {item!r} before its enqueue began", place)
            )
    # All that was enqueued before one of these times must have left the queue.
    cleared = [(one.invoke_ns, place) for place, one in operations if _saw_empty(one)]
    cleared += [(begun_ns[item], taken_at[item][0]) for item in came if ordered and item in begun_ns]
    for kind, case in _missing(operations, came, *max(cleared, default=(-inf, INITIAL))):
        found[kind].append(case)
    if ordered:
        found["out-of-order"] += _out_of_order(operations, out, tried, came)


def _missing(
    operations: list[tuple[int, Operation]], came: Counter[Any], cleared_ns: float, dequeue: int
) -> Iterator[tuple[str, dict[str, Any]]]:
    """Acknowledged elements that never came out, as `lost` or `left`. Of equal elements the earliest came out.

    Args:
        dequeue: the index of the operation that shows that all enqueued before `cleared_ns` must have left.
    """
    unmatched = dict(came)
    doubts = [one for _, one in operations if one.function not in ENQUEUES and one.outcome == "info"]
    perhaps_taken = inf if any(one.function in DRAINS for one in doubts) else len(doubts)
    note = f"; more are missing than {len(doubts)} dequeues of unknown outcome can have taken" if doubts else ""
    put = [(place, one) for place, one in operations if one.function in ENQUEUES and one.outcome == "ok"]
    for place, one in sorted(put, key=lambda pair: pair[1].return_ns or 0):
        unmatched[one.value] = left = unmatched.get(one.value, 0) - 1
        if left < 0:
            origin = "an initial element" if place == INITIAL else f"enqueued in {named(one, place)}"
            what = f"{one.value!r}, {origin}, never left the queue"
            perhaps_taken -= 1
            is_lost = (one.return_ns or 0) < cleared_ns and perhaps_taken < 0
            yield (
                ("lost", _case(one.value, what + note, place, dequeue)) if is_lost else ("left", _case(one.value, what))
            )


def taken(one: Operation) -> tuple[Any, ...]:
    """The elements that an operation took out."""
    if one.outcome != "ok":
        return ()
    if one.function in DRAINS:
        return one.result if isinstance(one.result, tuple) else ()
    return (one.result,) if one.function in DEQUEUES and one.result is not None else ()


def _saw_empty(one: Operation) -> bool:
    return one.outcome == "ok" and (one.function in DRAINS or (one.function in DEQUEUES and one.result is None))


def _out_of_order(
    operations: list[tuple[int, Operation]],
    out: list[tuple[int, Operation, Any]],
    tried: Counter[Any],
    came: Counter[Any],
) -> list[dict[str, Any]]:
    """Elements that came out wholly after one that was put in wholly after them; for those put in and out once."""
    put = {one.value: one for _, one in operations if one.function in ENQUEUES and one.outcome == "ok"}
    pairs = [(put[item], one, place) for place, one, item in out if item in put and tried[item] == came[item] == 1]
    # From the last enqueue to the first: the earliest return of a dequeue among the elements put in later.
    pairs.sort(key=lambda pair: pair[0].invoke_ns)
    ends = sorted(pairs, key=lambda pair: pair[0].return_ns or 0)
    cases, best = [], None
    later = len(pairs)
    for enqueue, dequeue, place in reversed(ends):
        while later and pairs[later - 1][0].invoke_ns > (enqueue.return_ns or 0):
            later -= 1
            if best is None or (pairs[later][1].return_ns or 0) < (best[1].return_ns or 0):
                best = pairs[later]
        if best is not None and (best[1].return_ns or 0) < dequeue.invoke_ns:
            what = (
                f"{enqueue.value!r} was enqueued before {best[0].value!r}, but dequeued after it: "
                f"see {named(dequeue, place)} and {named(best[1], best[2])}"
            )
            cases.append(_case(enqueue.value, what, best[2], place))
    return cases[::-1]


def _case(item: Any, what: str, *indexes: int) -> dict[str, Any]:
    about = {"operations": [index for index in indexes if index != INITIAL], "values": (item,)}
    return {"element": item, "what": what, "about": about}


QUEUE = Checker(
    "queue",
    queue,
    models=("fifo-queue",),
    bytes_an_operation=400,
    finds=("lost-write", "duplicate-delivery", "phantom-element", "writes-reordered"),
)
