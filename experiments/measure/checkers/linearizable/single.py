"""Splits transactions into their reads and writes, as operations on single objects."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.linearizable.models import BadOperation
from splitbrain.experiments.measure.checkers.transactions.store import CODE_OF, KINDS, is_transaction

APART = {"list-append": "kv", "rw-register": "kv"}
"""Model of transactions -> model of a single key."""
OTHERS = 1 << 50  # larger than any process number
NAMES = {"r": "read", "w": "write", "append": "append"}


def numbered_steps(history: Iterable[Operation]) -> tuple[list[int], list[Operation]]:
    """The index of each step's transaction, and the steps of `taken_apart`."""
    numbers, steps = [], []
    for number, operation in enumerate(history):
        for step in _steps(operation, number):
            numbers.append(number)
            steps.append(step)
    return numbers, _without_empty_lists(steps)


def _steps(operation: Operation, number: int) -> Iterator[Operation]:
    steps: Any = operation.result if operation.outcome == "ok" and operation.result is not None else operation.value
    if not is_transaction(steps):
        if steps or operation.function != "txn":
            yield operation
        return
    times = Counter[Any]()  # how often each key has occurred
    for f, key, *given in steps:
        if f not in CODE_OF:
            raise BadOperation(f"linearizable checks single keys, so no {f!r}; predicate knows it", place=number)
        function, value = NAMES[KINDS[CODE_OF[f]]], given[0] if given else None
        process = operation.process + OTHERS * times[key]
        times[key] += 1
        if function != "read" or operation.outcome == "ok":
            yield msgspec.structs.replace(
                operation,
                process=process,
                function=function,
                key=str(key),
                value=None if function == "read" else value,
                result=value,
                error=None,  # the transaction's error says nothing about this key
            )


def _without_empty_lists(steps: Sequence[Operation]) -> list[Operation]:
    """Turn reads of an empty list that nobody wrote into reads of None: Elle's histories have both forms."""
    written = {step.key for step in steps if step.function != "read" and step.value == ()}
    return [
        msgspec.structs.replace(step, result=None) if step.result == () and step.key not in written else step
        for step in steps
    ]
