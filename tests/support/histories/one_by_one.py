"""What metrics say of operations, computed one after another: the product computes the same by columns."""

from collections.abc import Sequence
from functools import cached_property

import numpy as np

from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.metrics.columns import is_rejection
from splitbrain.experiments.measure.percentiles import percentile, sorted_ns


class CountedList:
    """The figures of operations in memory."""

    def __init__(self, operations: Sequence[Operation]) -> None:
        self._operations = operations

    @property
    def total(self) -> int:
        """See `Counted.total`."""
        return len(self._operations)

    def count(self, outcome: str) -> int:
        """See `Counted.count`."""
        return sum(operation.outcome == outcome for operation in self._operations)

    @property
    def answered(self) -> int:
        """See `Counted.answered`."""
        return sum(map(is_answered, self._operations))

    @property
    def rejected(self) -> int:
        """See `Counted.rejected`."""
        return sum(one.outcome == "fail" and is_rejection(one.error) for one in self._operations)

    @property
    def in_flight_max(self) -> int:
        """See `Counted.in_flight_max`."""
        begun = sorted_ns(one.invoke_ns for one in self._operations)
        ended = sorted_ns(one.ended_ns for one in self._operations if one.ended_ns is not None)
        over = np.searchsorted(ended, begun, side="right")  # when each of them began
        return int((np.arange(1, len(begun) + 1) - over).max(initial=0))

    @property
    def open_ns(self) -> int:
        """See `Counted.open_ns`."""
        return sum(one.ended_ns - one.invoke_ns for one in self._operations if one.ended_ns is not None)

    @cached_property
    def _latencies_ns(self) -> np.ndarray:
        return sorted_ns(
            one.return_ns - one.intended_ns
            for one in self._operations
            if one.return_ns is not None and is_answered(one)
        )

    def latency_ns(self, per_mille: int, *, at_least: int = 1) -> int | None:
        """See `Counted.latency_ns`."""
        return percentile(self._latencies_ns, per_mille, at_least=at_least)
