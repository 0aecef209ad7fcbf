"""Judges the workload `siblings` by the rule of a store that keeps only the last write of a key.

There a put also replaces values that its client had not seen. So a read that lacks one is not yet stale.
A read is stale only if it misses a later write. If a put of `a` ends before a put of `b` begins, a read after both
is stale if it returns `a`, but not if it returns only `b`. If the two puts overlap, it may return either.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import accumulate

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.final_state.replacements import shown_by, value_of
from splitbrain.experiments.measure.checkers.final_state.write_anomalies import Finding
from splitbrain.experiments.measure.metrics.replication import with_siblings
from splitbrain.experiments.measure.metrics.stores import clients_of
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.long_history import ENDLESS_NS, by_key
from splitbrain.experiments.measure.recording.services import sent_by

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


def overwriting_clients(run: Recording) -> set[NodeId]:
    """The client nodes that use a store which settles a conflict by keeping only the last write."""
    return clients_of(run, {name for name, service in run.known_of.items() if service.keeps_last_write})


def still_stale(run: Recording, findings: Iterable[Finding]) -> Iterator[Finding]:
    """The reads that lack a sibling, except those that return the last write of a store which keeps only that."""
    clients = overwriting_clients(run)
    doubtful = defaultdict(list)
    for finding in findings:
        if finding.read.node in clients:
            doubtful[finding.read.key].append(finding)
        else:
            yield finding
    if not doubtful:
        return
    for key, placed in by_key(sent_by(with_siblings(run), clients)):
        order = WriteOrder((operation for _, operation in placed), run.clock_bound_ns)
        yield from (finding for finding in doubtful[key] if order.is_stale(finding.read))
