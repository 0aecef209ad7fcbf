"""Judges the workload `siblings` by the rule of a store that keeps only the last write of a key.

There a put also replaces values that its client had not seen. Metrics count those as lost, and later reads as stale.
Here a read is stale only if it misses a later write. If a put of `a` ends before a put of `b` begins, a read after both
is stale if it returns `a`, but not if it returns only `b`. If the two puts overlap, it may return either.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import accumulate

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.final_state.replacements import shown_by, value_of
from splitbrain.experiments.measure.metrics.downtime import stale_arrivals, table_with
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.long_history import ENDLESS_NS, by_key
from splitbrain.experiments.measure.recording.services import of_workloads
from splitbrain.experiments.measure.users.table import Table

_BEFORE_RUN_NS = -1  # earlier than any operation


class WriteOrder:
    """The puts and deletes of one key in real time. Those that overlap may have either order."""

    def __init__(self, operations: Iterable[Operation], clock_bound_ns: int) -> None:
        writes = [write for write in operations if write.function != "get" and write.outcome != "fail"]
        deletes = [write for write in writes if write.function == "delete"]
        puts = [write for write in writes if write.function == "put"]

        def end_ns(write: Operation) -> int:
            """The latest time at which a write can have taken effect."""
            return ENDLESS_NS if write.return_ns is None else write.return_ns + clock_bound_ns

        self._written_ns = {value_of(put): end_ns(put) for put in puts}
        # Entry n of `_deleted_ns` is the latest end among the first n deletes to begin.
        self._delete_begins_ns = [delete.invoke_ns for delete in deletes]
        self._deleted_ns = list(accumulate(map(end_ns, deletes), max, initial=_BEFORE_RUN_NS))
        # Entry n of `_latest_begins_ns` is the latest beginning among the first n puts to end.
        puts.sort(key=end_ns)
        self._put_ends_ns = list(map(end_ns, puts))
        self._latest_begins_ns = list(accumulate((put.invoke_ns for put in puts), max, initial=_BEFORE_RUN_NS))

    def written_ns(self, read: Operation) -> int:
        """The latest time at which a read's result can have been written; `_BEFORE_RUN_NS` for a new key."""
        if shown := shown_by(read):
            return max(self._written_ns.get(value, _BEFORE_RUN_NS) for value in shown)
        deletes_begun = bisect_right(self._delete_begins_ns, read.return_ns or 0)
        return self._deleted_ns[deletes_begun]

    def is_stale(self, read: Operation) -> bool:
        """Whether a put began after a read's result was written, and was acknowledged before the read began."""
        puts_ended = bisect_left(self._put_ends_ns, read.invoke_ns)
        return self._latest_begins_ns[puts_ended] > self.written_ns(read)


def table_by_last_writes(recording: Recording, workloads: Sequence[str]) -> Table:
    """The table of users, in which these workloads' reads of the last write are not stale."""
    return table_with(recording, stale_arrivals(recording, partial(_still_stale, recording, workloads)))


def _still_stale(recording: Recording, workloads: Sequence[str], gets: Iterable[Operation]) -> Iterator[Operation]:
    """The gets that lack a sibling, except those of these workloads that return the last write."""
    doubtful = defaultdict(list)
    for get in gets:
        if get.workload in workloads:
            doubtful[get.key].append(get)
        else:
            yield get
    if not doubtful:
        return
    for key, placed in by_key(of_workloads(recording.history, workloads)):
        order = WriteOrder((operation for _, operation in placed), recording.clock_bound_ns)
        yield from filter(order.is_stale, doubtful[key])
