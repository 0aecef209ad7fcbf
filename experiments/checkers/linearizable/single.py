"""Splits transactions into their reads and writes, as operations on single objects."""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any

import msgspec

from splitbrain.actors.history import Operation

APART = {"list-append": "kv", "rw-register": "kv"}
"""Model of transactions -> model of a single key."""
OTHERS = 1 << 50  # more than there are processes
NAMES = {"r": "read", "w": "write", "append": "append"}


def taken_apart(history: Iterable[Operation]) -> list[Operation]:
    """Every read and write of every transaction, as an operation with the transaction's interval.

    So atomicity is not checked. A failed transaction has no steps, and one of unknown outcome has no reads. A process
    keeps its order, but only for the first step on each key in a transaction; further steps on that key get other
    process numbers.
    """
    return list(_steps(one for one in history if one.outcome != "fail"))


def _steps(history: Iterable[Operation]) -> Iterator[Operation]:
    for one in history:
        steps: Any = one.result if one.outcome == "ok" and one.result is not None else one.value
        times = Counter[Any]()  # how often each key has occurred
        for f, key, value in steps:
            process = one.process + OTHERS * times[key]
            times[key] += 1
            if f == "r" and one.outcome != "ok":
                continue
            asked, found = (None, value) if f == "r" else (value, value)
            yield msgspec.structs.replace(
                one, process=process, function=NAMES[f], key=str(key), value=asked, result=found
            )
