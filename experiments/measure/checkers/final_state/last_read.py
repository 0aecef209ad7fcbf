"""The last read of a run, and the operations that it should reflect."""

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation


class LastRead(NamedTuple):
    """The result of the last read, and the operations that it should reflect."""

    result: Any
    asked: list[Operation]  # all operations whose effects the reads show, whatever their outcome
    acknowledged: list[Any]  # values whose answers came before this read began
    invoke_ns: int = 0  # when it began
    return_ns: int = 0  # when it ended
    read_index: int = -1  # in the history


def last_read(history: Iterable[Operation], asks: str) -> LastRead | None:
    """The successful `read` that began last and shows several values; None if there is none.

    Args:
        asks: the function whose effects the reads show.
    """
    writes, last, last_index = list[Operation](), None, -1
    for index, operation in enumerate(history):
        if operation.function == asks:
            writes.append(operation)
        elif operation.function == "read" and operation.outcome == "ok" and isinstance(operation.result, tuple):
            is_later = last is None or operation.invoke_ns >= last.invoke_ns
            last, last_index = (operation, index) if is_later else (last, last_index)
    if last is None:
        return None
    acknowledged = [
        operation.value
        for operation in writes
        if operation.outcome == "ok" and (operation.return_ns or 0) < last.invoke_ns
    ]
    return LastRead(last.result, writes, acknowledged, last.invoke_ns, last.return_ns or 0, last_index)


def with_operations(
    cases: Sequence[dict[str, Any]], field: str, history: Iterable[Operation], asks: str, read_index: int
) -> list[dict[str, Any]]:
    """Cases of values that the last read lacks or shows wrongly, each with the operation that sent it and that read.

    Args:
        field: the key under which a case holds its value.
        asks: the function that sends values.
    """
    if not cases:
        return []
    sent_at = {operation.value: index for index, operation in enumerate(history) if operation.function == asks}

    def about(value: Any) -> dict[str, Any]:
        return {"operations": (sent_at.get(value, read_index), read_index), "values": (value,), "keys": ()}

    return [{**case, "about": about(case[field])} for case in cases]
