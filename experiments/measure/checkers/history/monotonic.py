"""A value that only grows: no read returns less than one that had ended before it began."""

from collections.abc import Sequence
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers import functions
from splitbrain.experiments.measure.checkers.anomalies import LISTED, named, verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording.long_history import by_key

READS = (*functions.READS, "inc", "incr", "increment")
OTHERS = (*functions.WRITES, *functions.APPENDS, *functions.COMPARES, "add")


def monotonic(history: Sequence[Operation], *, initial: Any = None, clock_bound_ns: int = 0) -> Verdict:
    """The value that reads of a key return never gets smaller, in real time and within each process.

    Sound and complete for that property: a case for each read that returned less than one that had ended before. None
    counts as smaller than any value. An increment that returns a value counts as a read of it. If a key is
    changed only by writes and compares, a read of a value that none of them wrote gives unknown.

    Args:
        initial: the initial value; no read may be below it.
        clock_bound_ns: how far each clock may be off.
    """
    functions.refuse_unknown(history, (READS, OTHERS), "monotonic")
    decreases: list[dict[str, Any]] = []
    checked = keys = 0
    unwritten = ""
    named_reads: dict[int, Operation] = {}  # a long history is not held in memory
    for _, operations in by_key(history):
        reads = [pair for pair in operations if _is_read(pair[1])]
        if cases := _decreases(reads, 2 * clock_bound_ns) or _below(reads, initial):
            decreases += cases
            by_index = dict(reads)
            named_reads |= {index: by_index[index] for case in cases[:LISTED] for index in case["operations"]}
        unwritten = unwritten or _unwritten_read(operations, initial)
        checked, keys = checked + len(reads), keys + bool(reads)
    method = "the largest value read before each read"
    unknown = unwritten if checked else "nobody read anything"
    return verdict_of(
        {"fell": decreases}, history=named_reads, checked=checked, method=method, unknown=unknown, keys=keys
    )


def _is_read(operation: Operation) -> bool:
    is_silent = (
        operation.result is None and operation.function not in functions.READS
    )  # an increment that returned nothing
    return (
        operation.outcome == "ok" and operation.function in READS and operation.return_ns is not None and not is_silent
    )


def _unwritten_read(operations: Sequence[tuple[int, Operation]], initial: Any) -> str:
    """The first read of a value that nobody wrote to the key, as a reason; empty if none is known.

    A history without changes, or with increments or appends, does not list the values that the key may have.
    """
    changes = [operation for _, operation in operations if operation.function not in functions.READS]
    if not changes or any(change.function not in (*functions.WRITES, *functions.COMPARES) for change in changes):
        return ""
    possible = {initial, None, *(_value_written(change) for change in changes if change.outcome != "fail")}
    for index, operation in operations:
        if _is_read(operation) and operation.result not in possible:
            return f"{named(operation, index)} returned {operation.result!r}, which nobody wrote"
    return ""


def _value_written(change: Operation) -> Any:
    match change.value:
        case (_, new) if change.function in functions.COMPARES:
            return new
        case value:
            return value


def _below(reads: Sequence[tuple[int, Operation]], initial: Any) -> list[dict[str, Any]]:
    if initial is None:
        return []
    return [
        {"operations": [index], "what": f"{named(read, index)} returned {read.result!r}, below the initial {initial!r}"}
        for index, read in reads
        if rank(read.result) < rank(initial)
    ]


def _decreases(reads: Sequence[tuple[int, Operation]], slack_ns: int) -> list[dict[str, Any]]:
    ended = sorted(reads, key=lambda pair: (pair[1].return_ns or 0, pair[0]))
    highest: tuple[int, Operation] | None = None
    own: dict[int, tuple[int, Operation]] = {}
    cases, done = [], 0
    for index, read in sorted(reads, key=lambda pair: (pair[1].invoke_ns, pair[0])):
        while done < len(ended) and (ended[done][1].return_ns or 0) + slack_ns < read.invoke_ns:
            highest = _larger(highest, ended[done])
            done += 1
        before = _larger(highest, own[read.process]) if read.process in own else highest
        if before is not None and rank(read.result) < rank(before[1].result):
            earlier = f"{named(before[1], before[0])} had returned {before[1].result!r}"
            what = f"{named(read, index)} returned {read.result!r} after {earlier}"
            cases.append({"operations": [before[0], index], "what": what})
        own[read.process] = _larger(own.get(read.process), (index, read))
    return cases


def _larger(largest: tuple[int, Operation] | None, read: tuple[int, Operation]) -> tuple[int, Operation]:
    return read if largest is None or rank(read[1].result) > rank(largest[1].result) else largest


def rank(value: Any) -> tuple[int, Any]:
    """A sort key for values: None, then numbers, then strings, then lists by their length."""
    if value is None:
        return (0, 0)
    if isinstance(value, int | float):
        return (1, value)
    return (2, value) if isinstance(value, str) else (3, len(value))


MONOTONIC = Checker(
    "monotonic",
    monotonic,
    lambda run: monotonic(run.history, clock_bound_ns=run.clock_bound_ns),
    reads_files=True,
    models=("linearizable-counter",),
    finds=("non-monotonic-read",),
    bytes_an_operation=0,
    any_order=True,
)
