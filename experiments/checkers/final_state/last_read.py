"""The last read of a run, and the operations that it should reflect."""

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation


class LastRead(NamedTuple):
    """The result of the last read, and the operations that it should reflect."""

    result: Any
    asked: list[Operation]
    acknowledged: list[Any]  # values whose answers came before this read began
    invoke_ns: int = 0  # when it began
    return_ns: int = 0  # when it ended
    read_index: int = -1  # in the history


def last_read(history: Iterable[Operation], asks: str) -> LastRead | None:
    """The successful `read` that began last and shows several values; None if there is none.

    Args:
        asks: the function whose effects the reads show.
    """
    asked, last, last_index = list[Operation](), None, -1
    for index, one in enumerate(history):
        if one.function == asks:
            asked.append(one)
        elif one.function == "read" and one.outcome == "ok" and isinstance(one.result, tuple):
            is_later = last is None or one.invoke_ns >= last.invoke_ns
            last, last_index = (one, index) if is_later else (last, last_index)
    if last is None:
        return None
    acknowledged = [one.value for one in asked if one.outcome == "ok" and (one.return_ns or 0) < last.invoke_ns]
    return LastRead(last.result, asked, acknowledged, last.invoke_ns, last.return_ns or 0, last_index)


def with_operations(
    cases: Sequence[dict[str, Any]], field: str, history: Iterable[Operation], asks: str, read_index: int
) -> list[dict[str, Any]]:
    """Cases of values that the last read lacks or shows wrongly, each with the operation that sent it and that read.

    Args:
        field: where a case has its value.
        asks: the function that sends values.
    """
    sent_at = {one.value: index for index, one in enumerate(history if cases else ()) if one.function == asks}

    def about(value: Any) -> dict[str, Any]:
        return {"operations": (sent_at.get(value, read_index), read_index), "values": (value,), "keys": ()}

    return [{**case, "about": about(case[field])} for case in cases]
