"""A queue: nothing is lost, delivered twice, delivered out of order or made up."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from math import inf
from typing import Any

from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.final_reads import why_not_begun, why_unfinished
from splitbrain.experiments.measure.checkers.functions import elements_of, refuse_unknown
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads
from splitbrain.experiments.measure.recording.long_history import Placed
from splitbrain.experiments.text.plurals import counted

ENQUEUES = ("enqueue", "push", "send", "put", "publish", "produce", "offer", "insert", "add")
DEQUEUES = ("dequeue", "pop", "poll", "take", "consume", "receive", "recv", "get")
DRAINS = ("drain",)
KINDS = ("lost", "duplicated", "phantom", "premature", "out-of-order", "left")
INITIAL = -1  # used as the history index of an initial element
NO_DEQUEUE = "no dequeue has a known outcome"
NO_DRAIN = "the run has no final drain; use the workload queue"


def queue(history: Sequence[Operation], *, ordered: bool = True, initial: Any = None) -> Verdict:
    """Each element that was certainly put into the queue comes out once, and in order.

    The check reports elements that are `lost`, `duplicated`, `phantom` (never enqueued), `premature` (dequeued before
    their enqueue began) or `out-of-order`. It is sound. For full linearizability, use the model `fifo-queue`.

    Corner cases:

    An element is `lost` if it never came out, although after its enqueue the queue was seen empty, or received an
    element that did come out. Each dequeue of unknown outcome may have taken one of these. An element is `out-of-order`
    if it was enqueued wholly before another, and came out wholly after it. It is `left` if it did not come out, but may
    still be in the queue.

    The check is complete for these properties, except that `out-of-order` reports one case for each element, and does
    not check the order within a drain.

    If a run's final drain does not finish, nothing counts as lost, and the result is at best unknown.
    """
    return _verdict(history, ordered=ordered, initial=initial)


def total_queue(run: Recording) -> Verdict:
    """Each element that was certainly put into the queue comes out at least once, by the end of the final drain.

    It is `queue` for systems that may reorder and redeliver: elements that are `duplicated` are only counted.

    Returns: unknown without a drain that has finished, unless an element is a `phantom` or `premature`.
    Source: `total-queue` of Jepsen (github.com/jepsen-io/jepsen).
    """
    reads = final_reads(run)
    undrained = _why_undrained(run, reads) if reads else why_not_begun(run) or NO_DRAIN
    return _verdict(run.history, ordered=False, undrained=undrained, allowed=("duplicated",))


def _queue_of_run(run: Recording) -> Verdict:
    undrained = "" if run.final is None else _why_undrained(run, final_reads(run))
    return _verdict(run.history, ordered=True, undrained=undrained)


def _why_undrained(run: Recording, reads: Sequence[Placed]) -> str:
    """Why a final phase has not seen each queue empty at each server; empty if it has."""
    attempts = [
        Placed(index, replace(read, outcome="fail", error="not empty yet"))
        if read.function in DEQUEUES and taken(read)
        else Placed(index, read)
        for index, read in reads
    ]
    reason = why_not_begun(run) or why_unfinished(run, attempts)
    return reason and f"the drain did not finish: {reason}"


def _verdict(
    history: Sequence[Operation],
    *,
    ordered: bool,
    initial: Any = None,
    undrained: str = "",
    allowed: Sequence[str] = (),
) -> Verdict:
    """The verdict on all queues of a history.

    Args:
        undrained: why missing elements may still come out, if they may.
        allowed: the kinds of anomalies that are only counted.
    """
    refuse_unknown(history, (ENQUEUES, DEQUEUES, DRAINS), "queue")
    by_key: dict[str, list[tuple[int, Operation]]] = defaultdict(list)
    for index, operation in enumerate(history):
        by_key[operation.key].append((index, operation))
    anomalies: dict[str, list[Any]] = {kind: [] for kind in KINDS}
    elements = tuple(elements_of(initial, "queue"))
    for operations in by_key.values():
        _judge(_initial_enqueues(elements, operations) + operations, anomalies, ordered)
    if undrained:
        anomalies["left"] += anomalies.pop("lost")
    checked = sum(1 for operation in history if operation.function in ENQUEUES)
    unknown = (
        ""
        if any(operation.outcome == "ok" and operation.function not in ENQUEUES for operation in history)
        else NO_DEQUEUE
    )
    method = "counts of elements, and their order" if ordered else "counts of elements"
    return verdict_of(
        anomalies,
        history=history,
        checked=checked,
        method=method,
        unknown=undrained or unknown,
        harmless=("left", *allowed),
        keys=len(by_key),
    )


def _initial_enqueues(elements: Sequence[Any], operations: list[tuple[int, Operation]]) -> list[tuple[int, Operation]]:
    """The initial elements as enqueues, one after another, before all operations."""
    first = operations[0][1]
    return [
        (INITIAL, replace(first, function=ENQUEUES[0], value=item, invoke_ns=at_ns, return_ns=at_ns, outcome="ok"))
        for at_ns, item in enumerate(elements, first.invoke_ns - len(elements))
    ]


def _judge(operations: list[tuple[int, Operation]], anomalies: dict[str, list[Any]], ordered: bool) -> None:
    attempts = [
        operation for _, operation in operations if operation.function in ENQUEUES and operation.outcome != "fail"
    ]
    tried = Counter(operation.value for operation in attempts)
    begun_ns = {operation.value: operation.invoke_ns for operation in reversed(attempts)}  # of the first attempt
    out = [(index, operation, item) for index, operation in operations for item in taken(operation)]
    dequeued = Counter(item for _, _, item in out)
    taken_at: dict[Any, list[int]] = defaultdict(list)
    for index, _, item in out:
        taken_at[item].append(index)
    for item, count in dequeued.items():
        if not tried[item]:
            anomalies["phantom"].append(_case(item, f"{item!r} was dequeued, but never enqueued", *taken_at[item]))
        elif count > tried[item]:
            anomalies["duplicated"].append(
                _case(item, f"{item!r} was dequeued {count} times, but enqueued {tried[item]}", *taken_at[item])
            )
    for index, operation, item in out:
        if (operation.return_ns or 0) < begun_ns.get(item, -inf):
            anomalies["premature"].append(
                _case(item, f"{named(operation, index)} returned {item!r} before its enqueue began", index)
            )
    # All that was enqueued before one of these times must have left the queue.
    cleared = [(operation.invoke_ns, index) for index, operation in operations if _saw_empty(operation)]
    cleared += [(begun_ns[item], taken_at[item][0]) for item in dequeued if ordered and item in begun_ns]
    for kind, case in _missing(operations, dequeued, *max(cleared, default=(-inf, INITIAL))):
        anomalies[kind].append(case)
    if ordered:
        anomalies["out-of-order"] += _out_of_order(operations, out, tried, dequeued)


def _missing(
    operations: list[tuple[int, Operation]], dequeued: Counter[Any], cleared_ns: float, dequeue: int
) -> Iterator[tuple[str, dict[str, Any]]]:
    """Acknowledged elements that never came out, as `lost` or `left`. Of equal elements the earliest came out.

    Args:
        dequeue: the index of the operation that proves that everything enqueued before `cleared_ns` must have left.
    """
    unmatched = dict(dequeued)
    unknown_dequeues = [
        operation for _, operation in operations if operation.function not in ENQUEUES and operation.outcome == "info"
    ]
    perhaps_taken = (
        inf if any(operation.function in DRAINS for operation in unknown_dequeues) else len(unknown_dequeues)
    )
    note = (
        f"; more are missing than {counted(len(unknown_dequeues), 'dequeue')} of unknown outcome can have taken"
        if unknown_dequeues
        else ""
    )
    put = [
        (index, operation)
        for index, operation in operations
        if operation.function in ENQUEUES and operation.outcome == "ok"
    ]
    for index, operation in sorted(put, key=lambda pair: pair[1].return_ns or 0):
        unmatched[operation.value] = left = unmatched.get(operation.value, 0) - 1
        if left < 0:
            origin = "an initial element" if index == INITIAL else f"enqueued in {named(operation, index)}"
            what = f"{operation.value!r}, {origin}, never left the queue"
            perhaps_taken -= 1
            is_lost = (operation.return_ns or 0) < cleared_ns and perhaps_taken < 0
            yield (
                ("lost", _case(operation.value, what + note, index, dequeue))
                if is_lost
                else ("left", _case(operation.value, what))
            )


def taken(one: Operation) -> tuple[Any, ...]:
    """The elements that an operation took out."""
    if one.outcome != "ok":
        return ()
    if one.function in DRAINS:
        return one.result if isinstance(one.result, tuple) else ()
    return (one.result,) if one.function in DEQUEUES and one.result is not None else ()


def _saw_empty(operation: Operation) -> bool:
    return operation.outcome == "ok" and (
        operation.function in DRAINS or (operation.function in DEQUEUES and operation.result is None)
    )


def _out_of_order(
    operations: list[tuple[int, Operation]],
    out: list[tuple[int, Operation, Any]],
    tried: Counter[Any],
    dequeued: Counter[Any],
) -> list[dict[str, Any]]:
    """FIFO violations among the elements that were enqueued and dequeued exactly once."""
    put = {
        operation.value: operation
        for _, operation in operations
        if operation.function in ENQUEUES and operation.outcome == "ok"
    }
    pairs = [
        (put[item], operation, index)
        for index, operation, item in out
        if item in put and tried[item] == dequeued[item] == 1
    ]
    # From the last enqueue to the first: the earliest return of a dequeue among the elements put in later.
    pairs.sort(key=lambda pair: pair[0].invoke_ns)
    ends = sorted(pairs, key=lambda pair: pair[0].return_ns or 0)
    cases, best = [], None
    later = len(pairs)
    for enqueue, dequeue, index in reversed(ends):
        while later and pairs[later - 1][0].invoke_ns > (enqueue.return_ns or 0):
            later -= 1
            if best is None or (pairs[later][1].return_ns or 0) < (best[1].return_ns or 0):
                best = pairs[later]
        if best is not None and (best[1].return_ns or 0) < dequeue.invoke_ns:
            what = (
                f"{enqueue.value!r} was enqueued before {best[0].value!r}, but dequeued after it: "
                f"see {named(dequeue, index)} and {named(best[1], best[2])}"
            )
            cases.append(_case(enqueue.value, what, best[2], index))
    return cases[::-1]


def _case(item: Any, what: str, *indexes: int) -> dict[str, Any]:
    about = {"operations": [index for index in indexes if index != INITIAL], "values": (item,)}
    return {"element": item, "what": what, "about": about}


QUEUE = Checker(
    "queue",
    queue,
    _queue_of_run,
    models=("fifo-queue",),
    reads_files=True,
    bytes_an_operation=400,
    needs_final_reads=True,
    finds=("lost-write", "duplicate-delivery", "phantom-element", "writes-reordered"),
    any_order=True,
)
TOTAL_QUEUE = Checker(
    "total-queue",
    total_queue,
    total_queue,
    models=("fifo-queue", "unordered-queue"),
    bytes_an_operation=400,
    reads_the_end=True,
    needs_final_reads=True,
    compares_servers=True,
    finds=("lost-write", "phantom-element"),
)
