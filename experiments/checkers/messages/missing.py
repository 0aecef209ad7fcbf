"""Acknowledged records that readers did not get, except those that the log was allowed to remove."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate
from operator import itemgetter
from typing import Any

from splitbrain.actors.message import Value
from splitbrain.actors.services.log.removal import size_of
from splitbrain.experiments.checkers.messages.traffic import Name, Read, Traffic, Written, placed, told


def missing(
    writes: Sequence[Written], reads: Sequence[Read], seen: Mapping[int, Value], traffic: Traffic
) -> Iterator[tuple[str, dict[str, Any]]]:
    """Records that a read passed over without returning them, and the number of records that no read reached.

    A `lost` record was never seen by any reader. A `skipped` one was seen by another read.
    """
    certain = (
        one for one in writes if one.is_kept and (one.transaction is None or one.transaction in traffic.committed)
    )
    kept = sorted(((*record, write) for write in certain for record in placed(write)), key=itemgetter(0))
    offsets = [offset for offset, _, _ in kept]
    passed = dict[int, Read]()  # offset -> the first read that showed nothing there
    for read in sorted(reads, key=lambda one: one.operation.return_ns or 0):
        shown = {offset for offset, _ in read.records}
        for offset in offsets[bisect_left(offsets, read.begin) : bisect_left(offsets, read.end)]:
            if offset not in shown:
                passed.setdefault(offset, read)
    removable = Removable(writes, traffic) if passed else None
    for offset, value, write in kept:
        if offset in passed and removable is not None and not removable.may_be_gone(write, offset, passed[offset]):
            kind = "skipped" if offset in seen and seen[offset] == value else "lost"
            what = f"{told(write, value, offset)}, but a read across that offset did not return it"
            yield kind, {"operation": write.place, "read": passed[offset].place, "what": what}
    unseen = sum(offset not in passed and offset not in seen for offset in offsets)
    if unseen:
        yield "unseen", {"records": unseen, "what": f"no read reached {unseen:,} acknowledged records"}


class Removable:
    """Which records of a partition the log's policy allows it to remove. In doubt, removal is allowed."""

    def __init__(self, writes: Sequence[Written], traffic: Traffic) -> None:
        self.policy = traffic.policy
        sizes, firsts = dict[Name, tuple[int, int]](), dict[Name, int]()
        for write in writes if self.policy.retention_size is not None else ():
            sizes.setdefault(write.name, (write.begun_ns, size_of(write.keys, write.values)))
            if write.first is not None:
                firsts[write.name] = write.first
        self.is_measured = all(len(name) > 1 for name in sizes)  # else a batch may be stored more than once
        begun = sorted(sizes.values())
        self.begun_ns = [invoke_ns for invoke_ns, _ in begun]
        self.sizes = [0, *accumulate(size for _, size in begun)]  # of all that was written before each of them
        there = sorted((first, sizes[name][1]) for name, first in firsts.items())
        self.firsts = [first for first, _ in there]
        self.sizes_before = [0, *accumulate(size for _, size in there)]
        self.by_key: dict[str | None, list[tuple[float, int]]] = defaultdict(list)  # (offset, when it was written)
        for write in writes if self.policy.compact else ():
            if write.operation.outcome != "fail" and write.transaction not in traffic.aborted:
                for place, key in enumerate(write.keys):
                    offset = float("inf") if write.first is None else write.first + place
                    self.by_key[key].append((offset, write.begun_ns))

    def may_be_gone(self, write: Written, offset: int, read: Read) -> bool:
        """Whether a record may be removed by the end of a read that did not show it."""
        policy, now_ns = self.policy, read.operation.return_ns or 0
        age_ns = now_ns - write.begun_ns
        if policy.retention_ns is not None and age_ns >= policy.retention_ns:
            return True
        if policy.retention_size is not None and self.behind(offset, now_ns) >= policy.retention_size:
            return True
        if not policy.compact or write.first is None:
            return False
        if write.values[offset - write.first] is None and age_ns >= policy.tombstones_ns:
            return True
        key = write.keys[offset - write.first]
        return any(other > offset and invoke_ns <= now_ns for other, invoke_ns in self.by_key[key])

    def behind(self, offset: int, now_ns: int) -> float:
        """An upper bound of the bytes written after a record until now."""
        if not self.is_measured:
            return float("inf")
        written = self.sizes[bisect_right(self.begun_ns, now_ns)]
        return written - self.sizes_before[bisect_right(self.firsts, offset)]
