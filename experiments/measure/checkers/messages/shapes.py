"""Validates the shape of log operations in histories that come from files."""

from collections.abc import Sequence
from typing import Any, TypeAlias

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.linearizable.models import BadOperation
from splitbrain.experiments.measure.checkers.messages.committed import COMMITS, LISTS
from splitbrain.experiments.measure.checkers.messages.polls import (
    ASSIGN,
    REBALANCE,
    STEPS,
    SUBSCRIBE,
    has_offset,
    steps_of,
)

Records: TypeAlias = tuple[tuple[int, Any], ...] | None
"""(offset, value) of each."""
POLLS: dict[int, Any] = {1: Any, 2: tuple[str, tuple[tuple[Any, Records], ...] | None], 3: tuple[str, Any, Records]}
"""Length of a poll step -> its type."""
OFFSETS = tuple[tuple[Any, int | float | None], ...]

STEP = "[send partition value] with [offset value] in its response, or [poll] with {partition: [[offset value]]}"
OF_KAFKA_LOG = (
    "this is a history of the workload kafka-log, which can be checked only as a run, without --model: "
    "splitbrain check store/latest, or splitbrain check @last"
)


def refuse_misshapen(history: Sequence[Operation]) -> None:
    """Raises BadOperation for the first operation that is not in the format of Jepsen's kafka test."""
    for index, operation in enumerate(history):
        if operation.function == "send" and operation.key and _fits(operation.value, int | tuple[str, int]):
            raise BadOperation(OF_KAFKA_LOG, place=index)
        if operation.function in STEPS:
            steps: Any = steps_of(operation)
            wrong = (
                next((step for step in steps if not _is_step(step, operation)), None)
                if isinstance(steps, tuple)
                else steps
            )
            if wrong is not None:
                raise BadOperation(f"kafka knows the steps {STEP}, but no {_shown(wrong)}", place=index)
        elif operation.function in (ASSIGN, SUBSCRIBE, *LISTS) and not _fits(operation.value, tuple[Any, ...] | None):
            raise BadOperation(
                f"{operation.function}: {_shown(operation.value)} is not a list of partitions", place=index
            )
        offsets = (
            operation.value
            if operation.function in COMMITS
            else operation.result
            if operation.function in LISTS
            else None
        )
        if offsets is not None and not _fits(offsets, OFFSETS):
            raise BadOperation(
                f"{operation.function}: {_shown(offsets)} is not a map of partitions to offsets", place=index
            )


def _is_step(step: Any, operation: Operation) -> bool:
    if not isinstance(step, tuple) or not step:
        return False
    if step[0] == REBALANCE:
        return _fits(step, tuple[str, tuple[Any, ...]])
    if step[0] == "send":
        return len(step) == 3 and (_is_record(step[2]) or not has_offset(step, operation))
    return step[0] == "poll" and len(step) in POLLS and _fits(step, POLLS[len(step)])


def _is_record(value: Any) -> bool:
    return isinstance(value, tuple) and len(value) == 2 and (value[0] is None or type(value[0]) is int)


def _fits(value: Any, shape: Any) -> bool:
    try:
        msgspec.convert(value, shape)
    except msgspec.ValidationError:
        return False
    return True


def _shown(value: Any) -> str:
    return str(value)[:60]
