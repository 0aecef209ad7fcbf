"""The last read of a run, and the operations that it should reflect."""

from collections.abc import Iterable
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation


class LastRead(NamedTuple):
    """The result of the last read, and the operations that it should reflect."""

    result: Any
    asked: list[Operation]
    acknowledged: list[Any]  # values whose answers came before this read began
    invoke_ns: int = 0  # when it began
    return_ns: int = 0  # when it ended


def last_read(history: Iterable[Operation], asks: str) -> LastRead | None:
    """The successful `read` that began last and shows several values; None if there is none.

    Args:
        asks: the function whose effects the reads show.
    """
    asked, last = list[Operation](), None
    for one in history:
        if one.function == asks:
            asked.append(one)
        elif one.function == "read" and one.outcome == "ok" and isinstance(one.result, tuple):
            last = one if last is None or one.invoke_ns >= last.invoke_ns else last
    if last is None:
        return None
    acknowledged = [one.value for one in asked if one.outcome == "ok" and (one.return_ns or 0) < last.invoke_ns]
    return LastRead(last.result, asked, acknowledged, last.invoke_ns, last.return_ns or 0)
