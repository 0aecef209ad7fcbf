"""One replica of a partition: batches of records in the order in which its leaders took them.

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
"""Records, records of a transaction, or the mark that ends one."""

NOBODY = -1
"""The producer id of batches that have no serial numbers."""


class Batch(Message, frozen=True):
    """Records that were written together. A removed record keeps its offset, with the key None."""

    first: int  # offset
    epoch: int  # of the leader that took it
    producer: int
    life: int  # the producer's epoch; earlier ones are fenced
    serial: int  # of the first record, among those that this life has written to the partition
    kind: Kind
    keys: tuple[str | None, ...]
    values: tuple[Value, ...]
    at_ns: int = 0  # when that leader took it, by its clock
    gap: int = 0  # offsets after its records whose batches were removed

    @property
    def end(self) -> int:
        """The offset after its last record and its gap."""
        return self.first + len(self.keys) + self.gap


class Written(NamedTuple):
    """A producer's last batch."""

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
    writers: tuple[tuple[int, Written], ...] = ()  # each producer's last removed batch


class Removed(NamedTuple):
    """What a leader has removed."""

    start: int = 0  # all before this offset
    compacted: int = 0  # before this offset, all but the last record of each key
    buried: int = 0  # before this offset, deletions too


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
        self.written: dict[int, Written] = dict(origin.writers)
        self.open: dict[int, int] = {}  # producer -> the first offset of its open transaction
        self.aborted: set[tuple[int, int]] = set()  # transactions, as (producer, life)

    # writing

    def copy_of(self, producer: int, life: int, serial: int) -> int | None:
        """The offset of the original if this batch is a duplicate, else None. Raises Refused if it must not be
        written."""
        known = self.written.get(producer)
        if producer == NOBODY or known is None:
            return None
        if life < known.life:
            raise Refused("fenced")
        if life == known.life and serial == known.serial < known.next:
            return known.first
        if serial != (known.next if life == known.life else 0):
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
        producer, life = batch.producer, batch.life
        if producer == NOBODY:
            return
        self.written[producer] = written_by(batch)
        if batch.kind in ("commit", "abort"):
            self.open.pop(producer, None)
            if batch.kind == "abort":
                self.aborted.add((producer, life))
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
        own = self.until(epoch)
        return None if end == 0 or (own.epoch == epoch and end <= own.end) else own

    def until(self, epoch: int) -> Fork:
        """The last epoch in this log that is at most `epoch`, and where it ends."""
        place = bisect_right(self.batches, epoch, key=EPOCH)
        if place:
            return Fork(self.batches[place - 1].epoch, self.batches[place - 1].end)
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
            end, epoch: as `fork` has them.
            buried: before this offset it has no record whose deletion it may have missed.
            settled: before this offset it knows how all transactions have ended.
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

        Compaction waits until this replica has the whole range, and the marks of the transactions in it.
        """
        before = self.removed
        self.removed = Removed(max(before.start, removed.start), before.compacted, max(before.buried, removed.buried))
        self.drop(removed.start)
        if before.compacted < removed.compacted <= self.settled:
            self.compact(removed.compacted)
            self.removed = self.removed._replace(compacted=removed.compacted)

    def drop(self, start: int) -> None:
        """Remove the batches that end before an offset."""
        count = next((place for place, batch in enumerate(self.batches) if batch.end > start), len(self.batches))
        if not count:
            return
        dropped, self.batches = self.batches[:count], self.batches[count:]
        writers = dict(self.origin.writers) | {
            one.producer: written_by(one) for one in dropped if one.producer != NOBODY
        }
        known = tuple((producer, written) for producer, written in writers.items() if producer in self.written)
        self.origin = Origin(dropped[-1].end, dropped[-1].epoch, known)
        self.forget_aborted()

    def compact(self, until: int) -> None:
        """Before an offset, keep only the last record of each key, and drop deletions before `removed.buried`.

        Each producer's last batch there is kept even if empty, so that replicas can detect its duplicates.
        """
        count = next((place for place, batch in enumerate(self.batches) if batch.end > until), len(self.batches))
        last = self.last_ones(self.batches[:count])
        writers = {batch.producer: batch.first for batch in self.batches[:count]}  # later ones may be truncated
        kept: list[Batch] = []
        self.left = 0
        for batch in self.batches[:count]:
            one = without(batch, last, self.removed.buried)
            left = len(one.keys) - one.keys.count(None)
            self.left += left
            if left or (batch.producer in self.written and writers[batch.producer] == batch.first):
                kept.append(one)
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
        """Batches from an offset on, until they have so many records."""
        place = max(0, bisect_right(self.batches, offset, key=FIRST) - 1)
        found, records = [], 0
        while place < len(self.batches) and (most is None or records < most):
            batch = self.batches[place]
            if batch.end > offset:
                found.append(batch)
                records += len(batch.keys)
            place += 1
        return tuple(found)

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
        """The batches that a follower lacks whose log ends at `end`. That may be inside a gap that compaction left
        here."""
        found = self.since(end, most)
        return (empty(found[0], end), *found[1:]) if found and found[0].first < end else found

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


def written_by(batch: Batch) -> Written:
    """The producer's state after this batch. A mark advances its life, so that late batches are refused."""
    if batch.kind in ("commit", "abort"):
        return Written(batch.life + 1, 0, 0, batch.first)
    return Written(batch.life, batch.serial, batch.serial + len(batch.keys), batch.first)


def without(batch: Batch, last: Mapping[str | None, int], buried: int) -> Batch:
    """A batch without the records that are not the last ones of their keys, or are deletions before `buried`.

    Its transaction was committed, and needs no mark any more.
    """
    kept = [
        last.get(key) == offset and (value is not None or offset >= buried)
        for offset, (key, value) in enumerate(zip(batch.keys, batch.values, strict=True), batch.first)
    ]
    keys, values = (
        tuple(one if stays else None for one, stays in zip(column, kept, strict=True))
        for column in (batch.keys, batch.values)
    )
    return replace(batch, keys=keys, values=values, kind="plain" if batch.kind == "open" else batch.kind)


def empty(batch: Batch, first: int) -> Batch:
    """A batch without records, from an offset on."""
    return Batch(first, batch.epoch, NOBODY, 0, 0, "plain", (), (), batch.at_ns, batch.end - first)
