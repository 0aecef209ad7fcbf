"""Splits transactions into their reads and writes, as operations on single objects."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers.linearizable.models import BadOperation
from splitbrain.experiments.checkers.transactions.store import CODE_OF, KINDS, is_transaction

APART = {"list-append": "kv", "rw-register": "kv"}
"""Model of transactions -> model of a single key."""
OTHERS = 1 << 50  # more than there are processes
NAMES = {"r": "read", "w": "write", "append": "append"}


def taken_apart(history: Iterable[Operation]) -> list[Operation]:
    """Every read and write of every transaction, as an operation with the transaction's interval.

    So atomicity is not checked. A transaction that failed or has an unknown outcome has no reads. A process keeps its
    order, but only for the first step on each key in a transaction; further steps on that key get other process
    numbers. An operation that is no transaction stays as it is.

    Raises: BadOperation for a read of a range.
    """
    return numbered_steps(history)[1]


def numbered_steps(history: Iterable[Operation]) -> tuple[list[int], list[Operation]]:
    """The index of each step's transaction, and the steps of `taken_apart`."""
    numbers, steps = [], []
    for number, one in enumerate(history):
        for step in _steps(one, number):
            numbers.append(number)
            steps.append(step)
    return numbers, _without_empty_lists(steps)


def _steps(one: Operation, number: int) -> Iterator[Operation]:
    steps: Any = one.result if one.outcome == "ok" and one.result is not None else one.value
    if not is_transaction(steps):
        if steps or one.function != "txn":
            yield one
        return
    times = Counter[Any]()  # how often each key has occurred
    for f, key, *given in steps:
        if f not in CODE_OF:
            raise BadOperation(f"linearizable judges single keys, so no {f!r}; predicate knows it", place=number)
        function, value = NAMES[KINDS[CODE_OF[f]]], given[0] if given else None
        process = one.process + OTHERS * times[key]
        times[key] += 1
        if function != "read" or one.outcome == "ok":
            yield msgspec.structs.replace(
                one,
                process=process,
                function=function,
                key=str(key),
                value=None if function == "read" else value,
                result=value,
                error=None,  # it is that of the transaction, and says nothing about this key
            )


def _without_empty_lists(steps: Sequence[Operation]) -> list[Operation]:
    """The steps, in which a read of an empty list that nobody wrote finds nothing: Elle's histories have both forms."""
    written = {step.key for step in steps if step.function != "read" and step.value == ()}
    return [
        msgspec.structs.replace(step, result=None) if step.result == () and step.key not in written else step
        for step in steps
    ]
