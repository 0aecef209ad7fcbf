"""The history of each object. Linearizability is local, so objects can be judged one by one (Herlihy and Wing)."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from splitbrain.actors.errors import ERRORS
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import Columns, Ints, Values
from splitbrain.experiments.measure.checkers.linearizable.models import COMPARE_DIFFERED, UNSEEN, BadOperation, Model


class IndexedOperation(Operation, frozen=True, gc=False, kw_only=True):
    """An operation with its index in the whole history, which decides the order within a process.

    `function` and `value` are in the model's terms; `asked` and `given` are the originals from the history.
    """

    place: int  # history index, from 0
    asked: str
    given: object = None


class ObjectHistory(NamedTuple):
    """The operations on one object. Intervals are closed: two that touch are concurrent."""

    key: str
    definite: Sequence[IndexedOperation]  # ok, or a fail that reveals the state; in order of invocation
    unknown: Sequence[IndexedOperation]  # take effect any time after the invoke, or never; always treated as info
    bound_ns: int = 0  # each interval is widened by this on either side


def rows_by_key(
    history: Columns, *, together: bool = False
) -> Iterator[tuple[str, np.ndarray[tuple[int], np.dtype[np.int64]]]]:
    """Yield the rows of each key, sorted by key name. With `together`, all keys form one object."""
    if together:
        yield ", ".join(sorted(key for key in history.keys if key)), np.arange(len(history))
        return
    if not len(history):
        return
    order = np.argsort(history.key, kind="stable")
    present, starts = np.unique(history.key[order], return_index=True)
    parts = dict(zip(present.tolist(), np.split(order, starts[1:]), strict=True))
    for code in sorted(parts, key=lambda code: history.keys[code]):
        yield history.keys[code], parts[code]


def key_alone(history: Columns, rows: Ints) -> Columns:
    """The rows of one key, with their history indices, and without the names and values of other keys.

    The cost of later steps then depends only on the number of these rows.
    """
    part = history.take(rows)
    value, result = part.value, part.result
    if value.table is not None:
        used, codes = np.unique(np.concatenate((value.codes, result.codes)), return_inverse=True)
        table = Values(used, value.table).decode()
        value, result = Values(codes[: len(rows)], table), Values(codes[len(rows) :], table)
    keys, indices = (history.keys[part.key[0]],), rows if part.place is None else part.place
    return replace(part, keys=keys, key=np.zeros_like(part.key), value=value, result=result, place=indices)


def object_history(
    key: str, operations: Iterable[tuple[int, Operation]], model: Model, bound_ns: int = 0
) -> ObjectHistory:
    """The history of one object, without failures that show nothing about the state.

    Args:
        operations: (index in the whole history, operation), in order of invocation.

    Raises: BadOperation.
    """
    definite: list[IndexedOperation] = []
    unknown: list[IndexedOperation] = []
    for index, operation in operations:
        open_ = operation.outcome == "info" or operation.return_ns is None
        if not open_ and operation.outcome != "ok" and not is_answer(operation):
            continue
        (unknown if open_ else definite).append(in_model_terms(operation, index, model))
    return ObjectHistory(key, definite, unknown, bound_ns)


def is_answer(operation: Operation) -> bool:
    """Whether a failed operation reveals the state that it saw. Errors that a service defines itself do not."""
    if operation.outcome != "fail":
        return False
    meaning = ERRORS.get(operation.error or "")
    return operation.error == COMPARE_DIFFERED or (meaning is not None and meaning.answered)


def in_model_terms(operation: Operation, place: int, model: Model) -> IndexedOperation:
    """Convert an operation to the model's terms, with its history index. Raises BadOperation."""
    function = model.aliases.get(operation.function, operation.function)
    indexed = IndexedOperation(
        process=operation.process,
        node=operation.node,
        workload=operation.workload,
        function=function,
        key=operation.key,
        value=operation.value,
        intended_ns=operation.intended_ns,
        invoke_ns=operation.invoke_ns,
        return_ns=operation.return_ns,
        outcome=operation.outcome,
        result=UNSEEN if operation.error == COMPARE_DIFFERED else operation.result,  # type: ignore[arg-type]
        error=operation.error,
        place=place,
        asked=operation.function,
        given=operation.value,
    )
    problem = model.problem(indexed)
    if problem is not None:
        raise BadOperation(f"{operation.function}: {problem}", place=place)
    prepared = model.prepare(indexed)
    assert isinstance(prepared, IndexedOperation)
    return prepared
