"""A counter that grows and shrinks while it is read: every read lies within what may have been counted."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Sequence
from itertools import accumulate
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.functions import READS, is_number, refuse_unknown
from splitbrain.experiments.measure.checkers.linearizable.models import UnusableModel
from splitbrain.experiments.measure.checkers.verdict import Verdict

INCREMENTS, DECREMENTS = ("add", "increment", "inc", "incr"), ("decrement", "dec", "decr", "subtract", "sub")
METHOD = "bounds of every read"
SIGNS = {**dict.fromkeys(INCREMENTS, 1), **dict.fromkeys(DECREMENTS, -1)}


def counter(history: Sequence[Operation], *, initial: Any = 0) -> Verdict:
    """Every read lies between the smallest and the largest value that the counter can have had meanwhile.

    The lower bound counts all additions acknowledged before the read began, and all subtractions begun before it ended.
    The upper bound is the reverse. (This is Jepsen's counter checker, for amounts of either sign.)

    Sound: the counter never had a value outside the bounds. Not complete: it does not check that some set of additions
    gives a value inside the bounds, nor that reads agree with each other; `linearizable-counter` does.
    """
    refuse_unknown(history, (INCREMENTS, DECREMENTS, READS), "counter")
    by_key: dict[str, list[tuple[int, Operation]]] = defaultdict(list)
    for index, operation in enumerate(history):
        by_key[operation.key].append((index, operation))
    start = 0 if initial is None else initial
    if not is_number(start):
        raise UnusableModel(f"a counter can't begin with {start!r}, which is not a number")
    for index, operation in enumerate(history):
        if (
            operation.function in SIGNS
            and operation.outcome != "fail"
            and operation.value is not None
            and not is_number(operation.value)
        ):
            why = f"{named(operation, index)} has the amount {operation.value!r}, which is not a number"
            return verdict_of({}, checked=0, method=METHOD, unknown=why, keys=len(by_key))
    wrong = [case for key in by_key for case in _of_key(by_key[key], start)]
    reads = sum(1 for operation in history if operation.function in READS and operation.outcome == "ok")
    unknown = "" if reads else "nobody read the counter"
    return verdict_of(
        {"out-of-bounds": wrong}, history=history, checked=reads, method=METHOD, unknown=unknown, keys=len(by_key)
    )


def _of_key(operations: Sequence[tuple[int, Operation]], initial: Any) -> list[dict[str, Any]]:
    added = [
        (operation, amount(operation))
        for _, operation in operations
        if operation.function in SIGNS and operation.outcome != "fail"
    ]
    certain = [
        (operation.return_ns, by)
        for operation, by in added
        if operation.outcome == "ok" and operation.return_ns is not None
    ]
    sums = {
        "certain up": _Sum([(time, by) for time, by in certain if by > 0]),
        "certain down": _Sum([(time, by) for time, by in certain if by < 0]),
        "begun up": _Sum([(operation.invoke_ns, by) for operation, by in added if by > 0]),
        "begun down": _Sum([(operation.invoke_ns, by) for operation, by in added if by < 0]),
    }
    wrong = []
    for index, operation in operations:
        if operation.function not in READS or operation.outcome != "ok" or operation.return_ns is None:
            continue
        least = initial + sums["certain up"].before(operation.invoke_ns) + sums["begun down"].until(operation.return_ns)
        most = initial + sums["begun up"].until(operation.return_ns) + sums["certain down"].before(operation.invoke_ns)
        value = operation.result
        if not isinstance(value, int | float) or not least <= value <= most:
            bounds = f"between {least} and {most}"
            what = f"{named(operation, index)} returned {value!r}, but the counter must have been {bounds}"
            wrong.append({"operation": index, "value": value, "least": least, "most": most, "what": what})
    return wrong


class _Sum:
    """The sum of amounts up to a time."""

    def __init__(self, amounts: Sequence[tuple[int, Any]]) -> None:
        ordered = sorted(amounts)
        self._times = [time for time, _ in ordered]
        self._sums = [0, *accumulate(by for _, by in ordered)]

    def before(self, time_ns: int) -> Any:
        return self._sums[bisect_left(self._times, time_ns)]

    def until(self, time_ns: int) -> Any:
        return self._sums[bisect_right(self._times, time_ns)]


def amount(one: Operation) -> Any:
    """By how much an operation changes the counter."""
    by: Any = 1 if one.value is None else one.value
    return SIGNS[one.function] * by if isinstance(by, int | float) else 0


COUNTER = Checker("counter", counter, models=("linearizable-counter",), bytes_an_operation=200, any_order=True)
