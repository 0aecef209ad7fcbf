"""The service that clients got over time: throughput, outages and uptime. `queries.sql` has the same rules in SQL.

An outage lies between two answers. It begins at the first of them, or at the due time of the first operation that ends
after it, if that is later. So the outage is the same whether clients wait for long, give up soon, or get no answer at
all before they stop sending.

Operations are read in batches, so that a long history need not be in memory.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache, cached_property
from itertools import chain, pairwise
from typing import TYPE_CHECKING, Any, NamedTuple, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.metrics.columns import NEVER, OUTCOMES, Columns
from splitbrain.experiments.measure.recording import Unsent
from splitbrain.experiments.measure.recording.span import Span as Span
from splitbrain.experiments.measure.recording.span import measured as measured

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

Times: TypeAlias = "NDArray[np.int64]"

LONG_NS = 1_000_000_000
"""Shorter outages do not count as downtime: they may be slow answers, from another continent or after a sync."""


class OperationTimes(NamedTuple):
    """The fields of an operation that matter for outages."""

    node: NodeId  # the client node
    intended_ns: int
    ended_ns: int | None
    answered: bool
    ok: bool = False

    @classmethod
    def of_unsent(cls, operation: Unsent) -> OperationTimes:
        """An operation that was never sent counts as one that failed when it was due."""
        return cls(operation.node, operation.intended_ns, operation.intended_ns, answered=False)


class Batch(NamedTuple):
    """A batch of operations, as the columns that outages are computed from."""

    intended_ns: Times
    ended_ns: Times  # NEVER: it did not end
    answered: NDArray[np.bool_]
    ok: NDArray[np.bool_]

    @classmethod
    def of(cls, rows: Sequence[OperationTimes]) -> Batch:
        """The columns of these operations."""
        import numpy as np

        return cls(
            np.array([row.intended_ns for row in rows], dtype=np.int64),
            np.array([NEVER if row.ended_ns is None else row.ended_ns for row in rows], dtype=np.int64),
            np.array([row.answered for row in rows], dtype=np.bool_),
            np.array([row.ok for row in rows], dtype=np.bool_),
        )

    def joined(self, other: Batch) -> Batch:
        """These operations, followed by the others."""
        import numpy as np

        return Batch._make(map(np.append, self, other))

    def where(self, chosen: NDArray[Any] | slice) -> Batch:
        """The operations that a mask, an order or a slice selects."""
        return Batch._make(column[chosen] for column in self)

    def sorted_by(self, times_ns: Times) -> Batch:
        """The operations in the order of one of their columns; the sort is stable."""
        return self.where(times_ns.argsort(kind="stable"))


class Ends(NamedTuple):
    """Each moment at which operations ended, in order, with the data that outages are computed from."""

    at_ns: Times
    answered: NDArray[np.bool_]  # whether one of them was answered
    waits_ns: Times  # the earliest intended start of the operations that end later

    @classmethod
    def of(cls, batch: Batch, later_ns: int) -> Ends:
        """Build from a batch sorted by end. `later_ns` is the earliest intended start of all that end after it."""
        import numpy as np

        first = np.flatnonzero(np.diff(batch.ended_ns, prepend=-1))
        begun_ns = np.minimum.reduceat(batch.intended_ns, first)
        waits_ns = np.minimum.accumulate(np.append(begun_ns[1:], later_ns)[::-1])[::-1]
        return cls(batch.ended_ns[first], np.logical_or.reduceat(batch.answered, first), waits_ns)


class Intervals(NamedTuple):
    """Intervals of time that are in order and do not overlap."""

    begin_ns: Times
    end_ns: Times

    def before(self, times_ns: Times) -> Times:
        """For each time, how much of the intervals lies before it."""
        import numpy as np

        if not len(self.begin_ns):
            return np.zeros(len(times_ns), np.int64)
        begin_ns, end_ns = np.append(0, self.begin_ns), np.append(0, self.end_ns)
        last = begin_ns.searchsorted(times_ns, side="right") - 1
        total_ns: Times = np.cumsum(end_ns - begin_ns)[last] - np.maximum(end_ns[last] - times_ns, 0)
        return total_ns

    def overlapping(self, span: Span) -> slice:
        """The indexes of those that reach into a span."""
        return slice(self.end_ns.searchsorted(span.begin_ns, side="right"), self.begin_ns.searchsorted(span.end_ns))


class Slices(NamedTuple):
    """Consecutive operations of one client node. Each stands for the time from when it was due until the next was."""

    operations: Batch
    times: Intervals
    long_outages: Intervals  # of the node

    def within(self, span: Span) -> tuple[Batch, Times, Times]:
        """The operations whose time reaches into a span; for each, how long it is there, and how much of that is up."""
        inside = self.times.overlapping(span)
        operations = self.operations.where(inside)
        begin_ns, end_ns = (_clipped(times_ns[inside], span) for times_ns in self.times)
        silent_ns = self.long_outages.before(end_ns) - self.long_outages.before(begin_ns)
        return operations, end_ns - begin_ns, (end_ns - begin_ns - silent_ns) * operations.answered


class ServedBatches(ABC):
    """The operations of some clients over time, sent or not, warm-up included."""

    @abstractmethod
    def by_start(self) -> Iterable[Batch]:
        """All operations in order of intended start. No batch is empty, and equal times share a batch."""

    @abstractmethod
    def by_end(self) -> Iterable[Batch]:
        """Like `by_start`, but in order of their ends, and with the last batch first."""

    @property
    @abstractmethod
    def of_node(self) -> Mapping[NodeId, ServedBatches]:
        """The operations of each client node, by ascending node."""

    def oks_in(self, phases: Sequence[Sequence[Span]]) -> list[int]:
        """For each phase, how many operations ended with ok in its spans, whenever they were due."""
        oks = [0] * len(phases)
        for batch in self.by_end():
            ended_ns = batch.ended_ns[batch.ok]
            for index, spans in enumerate(phases):
                oks[index] += sum(stop - first for first, stop in ended_ns.searchsorted(spans).tolist())
        return oks

    def uptime_in(self, phases: Sequence[Sequence[Span]], stop_ns: int) -> list[float | None]:
        """For each phase, the share of the client nodes' time that was up; None if no operation stands for any of it.

        Args:
            stop_ns: when clients stopped sending.
        """
        whole_ns, up_ns = [0] * len(phases), [0] * len(phases)
        for served in self.of_node.values():
            for slices in served.slices(stop_ns):
                for index, spans in enumerate(phases):
                    for _, lengths_ns, ups_ns in map(slices.within, spans):
                        whole_ns[index] += int(lengths_ns.sum())
                        up_ns[index] += int(ups_ns.sum())
        return [up / whole if whole else None for up, whole in zip(up_ns, whole_ns, strict=True)]

    def slices(self, stop_ns: int) -> Iterator[Slices]:
        """The time of one client node, divided among its operations. An unanswered one wins a tie."""
        import numpy as np

        begin_ns, end_ns = self.long_outages
        is_long = _clipped(end_ns, Span(0, stop_ns)) - begin_ns >= LONG_NS
        for batch, following in pairwise(chain(self.by_start(), [_answer_at(NEVER)])):
            times = Intervals(batch.intended_ns, np.append(batch.intended_ns[1:], following.intended_ns[0]))
            in_order = batch.where(np.lexsort((~batch.answered, batch.intended_ns)))
            yield Slices(in_order, times, Intervals(begin_ns[is_long], end_ns[is_long]))

    @cached_property
    def long_outages(self) -> Intervals:
        """The outages of LONG_NS or more. A run has only a few."""
        import numpy as np

        parts = [np.array(outages)[:, outages.end_ns - outages.begin_ns >= LONG_NS] for outages in self._outages()]
        return Intervals(*np.concatenate(parts[::-1], axis=1))

    def _outages(self) -> Iterator[Intervals]:
        """All outages, the last batch first: each begins at the earliest start of the operations that end later."""
        import numpy as np

        later_ns = next_answer_ns = NEVER
        for batch in chain(self.by_end(), [_answer_at(0)]):  # so the time before the first answer is an outage too
            ends = Ends.of(batch, later_ns)
            answers_ns = np.append(ends.at_ns[ends.answered], next_answer_ns)
            yield Intervals(np.maximum(ends.at_ns, ends.waits_ns)[ends.answered], answers_ns[1:])
            later_ns, next_answer_ns = min(later_ns, int(batch.intended_ns.min())), int(answers_ns[0])


class ServedColumns(ServedBatches):
    """Operations in memory: they are one batch."""

    def __init__(self, asked: Iterable[OperationTimes]) -> None:
        import numpy as np

        rows = list(asked)
        self._node = np.array([row.node for row in rows], dtype=np.int32)
        self._all = Batch.of(rows)

    @classmethod
    def of(cls, operations: Columns, unsent: Iterable[Unsent] = ()) -> ServedColumns:
        """Build it from the columns of the operations that were sent, and those that were not."""
        ok = operations.outcome == OUTCOMES.index("ok")
        sent = Batch(operations.intended_ns, operations.ended_ns, operations.answered, ok)
        return cls.of_batch(operations.node, sent, unsent)

    @classmethod
    def of_batch(cls, node: NDArray[np.int32], sent: Batch, unsent: Iterable[Unsent]) -> ServedColumns:
        """Build it from the operations that were sent, with the client node of each, and those that were not."""
        import numpy as np

        more = cls(map(OperationTimes.of_unsent, unsent))
        return cls._of(np.append(node, more._node), sent.joined(more._all))

    @staticmethod
    def _of(node: NDArray[np.int32], operations: Batch) -> ServedColumns:
        served = ServedColumns(())
        served._node, served._all = node, operations
        return served

    def by_start(self) -> Iterable[Batch]:
        return [self._all.sorted_by(self._all.intended_ns)] if len(self._node) else []

    def by_end(self) -> Iterable[Batch]:
        return [self._all.sorted_by(self._all.ended_ns)] if len(self._node) else []

    @cached_property
    def of_node(self) -> Mapping[NodeId, ServedBatches]:
        nodes = sorted(set(self._node.tolist()))  # np.unique imports numpy.ma, which takes longer than a short run
        if len(nodes) == 1:
            return {nodes[0]: self}
        chosen = {node: self._node == node for node in nodes}
        return {node: self._of(self._node[mask], self._all.where(mask)) for node, mask in chosen.items()}


def _clipped(times_ns: Times, span: Span) -> Times:
    """Like `clip`, whose checks of its arguments take longer than the work for a short run."""
    import numpy as np

    return np.minimum(np.maximum(times_ns, span.begin_ns), span.end_ns)


@cache
def _answer_at(at_ns: int) -> Batch:
    """One operation that is answered at once, to mark the start or the end of time."""
    return Batch.of([OperationTimes(0, at_ns, at_ns, answered=True, ok=True)])
