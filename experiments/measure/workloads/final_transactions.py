"""The final calls of workloads that run transactions."""

from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Any

from splitbrain.actors.workload import Call


def transactions_reading(keys: Iterable[str | int], longest: int) -> Iterator[Call]:
    """Transactions that read each key once. Like a workload's others, they have at most `longest` steps."""
    reads: Iterator[Any] = (("r", key, None) for key in keys)
    while steps := tuple(islice(reads, longest)):
        yield Call("txn", "", steps)
