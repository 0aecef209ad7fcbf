"""Retention and compaction: a partition's leader removes records by age, by size, or all but the last of each key.

Offsets never change: a removed record leaves a gap. Followers remove the same records when they learn of it.

Source: Kafka's design, and its improvement proposal 534 for how long a tombstone stays.
"""

from collections import deque
from itertools import islice

from splitbrain.actors.request_formats import Policy, size_of
from splitbrain.actors.services.log.partition import Partition, Removed


class Cleaner:
    """Removes records of one partition, for as long as a broker leads it."""

    def __init__(self, policy: Policy, partition: Partition) -> None:
        self.policy = policy
        self.partition = partition
        self.measured = 0  # the offset up to which batches are in `sizes`
        self.sizes: deque[tuple[int, int]] = deque()  # (end, bytes) of each retained batch
        self.size = 0  # the sum of `sizes`, in bytes
        self.compactions: deque[tuple[int, int]] = deque()  # (up to which offset, when)

    def due(self, now_ns: int, monotonic_ns: int) -> Removed:
        """What is to be removed by now. The last batch stays in any case.

        Args:
            now_ns: the wall clock, to compare with `Batch.at_ns`.
            monotonic_ns: a clock that never jumps.
        """
        partition, policy = self.partition, self.policy
        removed = partition.removed
        start = max(removed.start, self.old(now_ns), self.large())
        until = self.until()
        if not policy.compact or until - removed.compacted <= partition.left:  # bounds the work per write
            return removed._replace(start=start)
        buried = removed.buried
        while self.compactions and self.compactions[0][1] + policy.tombstones_ns <= monotonic_ns:
            buried = self.compactions.popleft()[0]
        self.compactions.append((until, monotonic_ns))
        return Removed(start, until, buried)

    def until(self) -> int:
        """The end of the last batch that may be removed: it lies before the last stable offset, and is not the last."""
        stable = self.partition.stable
        but_last = islice(reversed(self.partition.batches), 1, None)
        return next((batch.end for batch in but_last if batch.end <= stable), 0)

    def old(self, now_ns: int) -> int:
        """The offset before which all records are too old."""
        start, retention_ns = 0, self.policy.retention_ns
        if retention_ns is not None:
            until = self.until()
            for batch in self.partition.batches:
                if batch.end > until or batch.at_ns + retention_ns > now_ns:
                    break
                start = batch.end
        return start

    def large(self) -> int:
        """The offset before which all records are beyond `retention_size`."""
        start, limit_bytes = 0, self.policy.retention_size
        if limit_bytes is not None:
            until = self.until()
            for batch in self.partition.since(self.measured):
                is_mark = batch.kind in ("commit", "abort")
                self.sizes.append((batch.end, 0 if is_mark else size_of(batch.keys, batch.values)))
                self.size += self.sizes[-1][1]
            self.measured = self.partition.end
            while self.sizes and self.size - self.sizes[0][1] >= limit_bytes and self.sizes[0][0] <= until:
                start, size = self.sizes.popleft()
                self.size -= size
        return start
