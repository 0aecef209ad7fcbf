"""A queue: nothing is lost, delivered twice, delivered out of order or made up."""

from collections import Counter, defaultdict
from collections.abc import Sequence
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers.anomalies import named, verdict_of
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.functions import elements_of, refuse_unknown
from splitbrain.experiments.checkers.verdict import Verdict

ENQUEUES = ("enqueue", "push", "send", "put", "publish", "produce", "offer", "insert", "add")
DEQUEUES = ("dequeue", "pop", "poll", "take", "consume", "receive", "recv", "get")
DRAINS = ("drain",)


def queue(history: Sequence[Operation], *, ordered: bool = True, initial: Any = None) -> Verdict:
    """Each element that was certainly put into the queue comes out once, and in order.

    `lost`: it never came out, though the queue was later seen empty (a dequeue that found nothing, or a drain, began
    after its enqueue had ended and no dequeue of unknown outcome may have taken it). `duplicated`: it came out more
    often than clients tried to put it in. `phantom`: it was never put in. `out-of-order`: it was enqueued wholly before
    another, and came out wholly after it. `left`: it did not come out, but the queue was not seen empty either.

    Sound. Not complete for linearizability: `fifo-queue` is. Complete for these properties, except that
    `out-of-order` reports one case for each element.
    """
    refuse_unknown(history, (ENQUEUES, DEQUEUES, DRAINS), "queue")
    by_key: dict[str, list[tuple[int, Operation]]] = defaultdict(list)
    for place, one in enumerate(history):
        by_key[one.key].append((place, one))
    found: dict[str, list[Any]] = {kind: [] for kind in ("lost", "duplicated", "phantom", "out-of-order", "left")}
    for key in by_key:
        _judge(by_key[key], found, ordered, tuple(elements_of(initial, "queue")))
    checked = sum(1 for one in history if one.function in ENQUEUES)
    unknown = "" if any(one.outcome == "ok" for one in history) else "no operation has a known outcome"
    method = "counts of elements, and their order" if ordered else "counts of elements"
    return verdict_of(found, checked=checked, method=method, unknown=unknown, harmless=("left",), keys=len(by_key))


def _judge(operations: list[tuple[int, Operation]], found: dict[str, list[Any]], ordered: bool, initial: Any) -> None:
    tried = Counter([one.value for _, one in operations if one.function in ENQUEUES and one.outcome != "fail"])
    tried.update(initial)
    out = [(place, one, item) for place, one in operations for item in taken(one)]
    came = Counter(item for _, _, item in out)
    for item, count in came.items():
        if not tried[item]:
            found["phantom"].append(_case(item, f"{item!r} was dequeued, but never enqueued"))
        elif count > tried[item]:
            found["duplicated"].append(_case(item, f"{item!r} was dequeued {count} times, but enqueued {tried[item]}"))
    empty_ns = max((one.invoke_ns for _, one in operations if _saw_empty(one)), default=None)
    perhaps_taken = any(one.function in (*DEQUEUES, *DRAINS) and one.outcome == "info" for _, one in operations)
    for place, one in operations:
        if one.function in ENQUEUES and one.outcome == "ok" and not came[one.value]:
            certain = empty_ns is not None and (one.return_ns or 0) < empty_ns and not perhaps_taken
            what = f"{one.value!r}, enqueued in {named(one, place)}, never left the queue"
            found["lost" if certain else "left"].append(_case(one.value, what))
    if ordered:
        found["out-of-order"] += _out_of_order(operations, out, tried, came)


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
    pairs = [
        (put[item], one, place)
        for place, one, item in out
        if one.function in DEQUEUES and item in put and tried[item] == came[item] == 1
    ]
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
            cases.append(_case(enqueue.value, what))
    return cases[::-1]


def _case(item: Any, what: str) -> dict[str, Any]:
    return {"element": item, "what": what}


QUEUE = Checker(
    "queue",
    queue,
    models=("fifo-queue",),
    bytes_an_operation=400,
    finds=("duplicate-delivery", "phantom-element"),
)
