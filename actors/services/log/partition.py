"""One replica of a partition: batches of records in the order in which its leaders appended them.

A record's offset is its position, and does not change when other records are removed. A batch names its producer, so
that each replica can detect duplicates and knows which transactions are open.
"""

from bisect import bisect_right
from collections.abc import Iterable, Mapping
from operator import attrgetter
from typing import Any, Literal, NamedTuple, TypeAlias

from msgspec.structs import replace

from splitbrain.actors.flow import Refused
from splitbrain.actors.message import Message, Value

Kind: TypeAlias = Literal["plain", "open", "commit", "abort"]
"""A batch holds plain records, records of a transaction (`open`), or the marker that commits or aborts one."""

NOBODY = -1
"""The producer id of batches that have no serial numbers."""


class Batch(Message, frozen=True):
    """Records that were written together. A removed record keeps its offset, with the key None."""

    first: int  # offset
    epoch: int  # of the leader that appended it
    producer: int
    life: int  # the producer epoch; earlier ones are fenced
    serial: int  # of the first record, counted per producer epoch and partition
    kind: Kind
    keys: tuple[str | None, ...]
    values: tuple[Value, ...]
    at_ns: int = 0  # when that leader appended it, by its wall clock
    gap: int = 0  # offsets after its records whose batches were removed

    @property
    def end(self) -> int:
        """The offset after its last record and its gap."""
        return self.first + len(self.keys) + self.gap


class ProducerState(NamedTuple):
    """A partition's state of one producer, from its last batch. `life` is the producer epoch."""

    life: int
    serial: int  # of that batch
    next: int  # serial of the next one
    first: int  # offset of that batch


class Fork(NamedTuple):
    """The last epoch that two logs may share, and where it ends in the leader's."""

    epoch: int
    end: int


class Origin(NamedTuple):
    """A partition's first offset, and a summary of the removed batches before it."""

    first: int = 0  # offset
    epoch: int = 0  # of the last batch before
    writers: tuple[tuple[int, ProducerState], ...] = ()  # each producer's last removed batch


class Removed(NamedTuple):
    """How far retention and compaction have removed records, as offsets."""

    start: int = 0  # all records before this offset
    compacted: int = 0  # before this offset, all but the last record of each key
    buried: int = 0  # before this offset, tombstones too


FIRST = attrgetter("first")
EPOCH = attrgetter("epoch")


class Partition:
    """One server's replica of a partition."""

    def __init__(self) -> None:
        self.high = 0  # high watermark: all in-sync replicas have the records before it
        self.begin_anew(Origin())

    def begin_anew(self, origin: Origin) -> None:
        """Empty the replica, and start it at this origin."""
        self.origin = origin
        self.removed = Removed(origin.first)
        self.left = 0  # records that the last compaction has left
        self.batches: list[Batch] = []
        self.end = origin.first  # the next record's offset
        self.written: dict[int, ProducerState] = dict(origin.writers)
        self.open: dict[int, int] = {}  # producer -> the first offset of its open transaction
        self.aborted: set[tuple[int, int]] = set()  # transactions, as (producer id, producer epoch)

    # writing

    def copy_of(self, producer: int, life: int, serial: int) -> int | None:
        """The offset of the original if this batch is a duplicate, else None.

        Raises: Refused if the producer epoch `life` is fenced, or the serial is out of order.
        """
        last = self.written.get(producer)
        if producer == NOBODY or last is None:
            return None
        if life < last.life:
            raise Refused("fenced")
        if life == last.life and serial == last.serial < last.next:
            return last.first
        if serial != (last.next if life == last.life else 0):
            raise Refused("out-of-order")
        return None

    def add(self, batch: Batch) -> None:
        """Append a batch."""
        assert batch.first == self.end, (batch.first, self.end)
        self.batches.append(batch)
        self.end = batch.end
        self.note(batch)

    def note(self, batch: Batch) -> None:
        """Update the state of the batch's producer and transaction."""
        producer, producer_epoch = batch.producer, batch.life
        if producer == NOBODY:
            return
        self.written[producer] = producer_state_after(batch)
        if batch.kind in ("commit", "abort"):
            self.open.pop(producer, None)
            if batch.kind == "abort":
                self.aborted.add((producer, producer_epoch))
        elif batch.kind == "open":
            self.open.setdefault(producer, batch.first)

    def forget(self, producer: int) -> None:
        """Forget a producer unless its transaction is open. A later duplicate of its batches is then written again."""
        if producer not in self.open:
            self.written.pop(producer, None)

    def cut(self, end: int) -> None:
        """Truncate the log at this offset."""
        kept, removed, left = [batch for batch in self.batches if batch.end <= end], self.removed, self.left
        self.begin_anew(self.origin if end >= self.origin.first else Origin())
        for batch in kept:
            self.add(batch)
        if removed.compacted <= self.end:
            self.removed, self.left = removed, left
        self.high = min(self.high, self.end)

    # comparing with another replica

    @property
    def last_epoch(self) -> int:
        """The epoch of the last batch; 0 without any."""
        return self.batches[-1].epoch if self.batches else self.origin.epoch

    def fork(self, end: int, epoch: int) -> Fork | None:
        """Where a log that ends at `end` with a batch of `epoch` diverges from this one; None if it does not."""
        shared = self.until(epoch)
        return None if end == 0 or (shared.epoch == epoch and end <= shared.end) else shared

    def until(self, epoch: int) -> Fork:
        """The last epoch in this log that is at most `epoch`, and where it ends."""
        index = bisect_right(self.batches, epoch, key=EPOCH)
        if index:
            return Fork(self.batches[index - 1].epoch, self.batches[index - 1].end)
        return Fork(self.origin.epoch, self.origin.first) if self.origin.epoch <= epoch else Fork(0, 0)

    def epoch_before(self, offset: int) -> int:
        """The epoch of the record before an offset that can be read."""
        count = bisect_right(self.batches, offset - 1, key=FIRST)
        return self.batches[count - 1].epoch if count else self.origin.epoch

    def follow(self, fork: Fork) -> int:
        """The offset at which this log must be truncated to match the leader's."""
        return min(fork.end, self.until(fork.epoch).end)

    def has_removed(self, end: int, epoch: int, *, buried: int, settled: int) -> bool:
        """Whether this log has removed something that a follower needs, so that the follower must start over.

        Args:
            end, epoch: where the follower's log ends, and the epoch of its last batch.
            buried: before this offset the follower has no record whose tombstone it may have missed.
            settled: before this offset the follower knows how all transactions have ended.
        """
        lacks_deletion = buried < self.removed.buried and 0 < end < self.removed.buried
        lacks_mark = settled < end < self.removed.compacted
        return end < self.origin.first or epoch < self.origin.epoch or lacks_deletion or lacks_mark

    # removing

    def lacks(self, removed: Removed) -> bool:
        """Whether another replica has removed more."""
        return any(other > own for other, own in zip(removed, self.removed, strict=True))

    def remove(self, removed: Removed) -> None:
        """Remove what the leader has removed.

        Compaction waits until this replica has the whole range, and the markers of the transactions in it.
        """
        before = self.removed
        self.removed = Removed(max(before.start, removed.start), before.compacted, max(before.buried, removed.buried))
        self.drop(removed.start)
        if before.compacted < removed.compacted <= self.settled:
            self.compact(removed.compacted)
            self.removed = self.removed._replace(compacted=removed.compacted)

    def drop(self, start: int) -> None:
        """Remove the batches that end before an offset."""
        count = next((index for index, batch in enumerate(self.batches) if batch.end > start), len(self.batches))
        if not count:
            return
        dropped, self.batches = self.batches[:count], self.batches[count:]
        writers = dict(self.origin.writers) | {
            batch.producer: producer_state_after(batch) for batch in dropped if batch.producer != NOBODY
        }
        remembered = tuple((producer, written) for producer, written in writers.items() if producer in self.written)
        self.origin = Origin(dropped[-1].end, dropped[-1].epoch, remembered)
        self.forget_aborted()

    def compact(self, until: int) -> None:
        """Before an offset, keep only the last record of each key, and drop tombstones before `removed.buried`.

        Each producer's last batch there is kept even if empty, so that replicas can detect its duplicates.
        """
        count = next((index for index, batch in enumerate(self.batches) if batch.end > until), len(self.batches))
        last = self.last_ones(self.batches[:count])
        writers = {batch.producer: batch.first for batch in self.batches[:count]}  # later ones may be truncated
        kept: list[Batch] = []
        self.left = 0
        for batch in self.batches[:count]:
            compacted = compact_batch(batch, last, self.removed.buried)
            left = len(compacted.keys) - compacted.keys.count(None)
            self.left += left
            if left or (batch.producer in self.written and writers[batch.producer] == batch.first):
                kept.append(compacted)
            elif kept and kept[-1].epoch == batch.epoch:
                at_ns = max(kept[-1].at_ns, batch.at_ns)
                kept[-1] = replace(kept[-1], gap=batch.end - kept[-1].first - len(kept[-1].keys), at_ns=at_ns)
            else:
                kept.append(empty(batch, batch.first))
        self.batches[:count] = kept
        self.forget_aborted()

    def last_ones(self, batches: Iterable[Batch]) -> dict[str | None, int]:
        """The offset of the last record of each key, ignoring aborted records."""
        shown = (batch for batch in batches if self.shows(batch))
        return {key: offset for batch in shown for offset, key in enumerate(batch.keys, batch.first)}

    def forget_aborted(self) -> None:
        """Forget transactions that have no records here any more."""
        if self.aborted:
            self.aborted &= {(batch.producer, batch.life) for batch in self.batches if batch.kind == "open"}

    # reading

    def reaches(self, offset: int) -> bool:
        """Whether an offset can be read: it is neither removed nor past the end."""
        return self.origin.first <= offset <= self.end

    def since(self, offset: int, most: int | None = None) -> tuple[Batch, ...]:
        """The batches from an offset on, until they hold at least `most` records."""
        index = max(0, bisect_right(self.batches, offset, key=FIRST) - 1)
        batches, records = [], 0
        while index < len(self.batches) and (most is None or records < most):
            batch = self.batches[index]
            if batch.end > offset:
                batches.append(batch)
                records += len(batch.keys)
            index += 1
        return tuple(batches)

    def visible(self, offset: int, end: int, most: int, *, only_committed: bool) -> tuple[int, Any]:
        """What a reader sees from an offset to `end`: (the next offset, parts as (first offset, keys, values))."""
        batches = [batch for batch in self.since(offset, most) if batch.first < end] if offset < end else []
        parts: Any = tuple(
            (batch.first, batch.keys, batch.values)
            for batch in batches
            if (self.shows(batch) if only_committed else batch.kind in ("plain", "open"))
        )
        return batches[-1].end if batches else offset, parts

    def behind(self, end: int, most: int) -> tuple[Batch, ...]:
        """The batches that a follower lacks if its log ends at `end`, which may be inside a gap left by compaction."""
        batches = self.since(end, most)
        return (empty(batches[0], end), *batches[1:]) if batches and batches[0].first < end else batches

    @property
    def settled(self) -> int:
        """The offset before which all transactions have ended."""
        return min((self.end, *self.open.values()))

    @property
    def stable(self) -> int:
        """The last stable offset: all records before it are committed, and all transactions before it have ended."""
        return min(self.high, self.settled)

    def shows(self, batch: Batch) -> bool:
        """Whether a batch is visible to readers of committed records."""
        return batch.kind == "plain" or (batch.kind == "open" and (batch.producer, batch.life) not in self.aborted)


def producer_state_after(batch: Batch) -> ProducerState:
    """The producer's state after this batch. A marker advances its epoch, so that late batches are fenced."""
    if batch.kind in ("commit", "abort"):
        return ProducerState(batch.life + 1, 0, 0, batch.first)
    return ProducerState(batch.life, batch.serial, batch.serial + len(batch.keys), batch.first)


def compact_batch(batch: Batch, last: Mapping[str | None, int], buried: int) -> Batch:
    """Compact a batch: blank the records that a later one of their key supersedes, and tombstones before `buried`.

    A transactional batch becomes a plain one: whatever is left of it was committed, and needs no marker any more.
    """
    kept = [
        last.get(key) == offset and (value is not None or offset >= buried)
        for offset, (key, value) in enumerate(zip(batch.keys, batch.values, strict=True), batch.first)
    ]
    keys, values = (
        tuple(cell if stays else None for cell, stays in zip(column, kept, strict=True))
        for column in (batch.keys, batch.values)
    )
    return replace(batch, keys=keys, values=values, kind="plain" if batch.kind == "open" else batch.kind)


def empty(batch: Batch, first: int) -> Batch:
    """A batch without records that covers the offsets of `batch` from `first` on."""
    return Batch(first, batch.epoch, NOBODY, 0, 0, "plain", (), (), batch.at_ns, batch.end - first)
