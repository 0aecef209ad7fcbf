"""Records that readers did not get, except those that the log was allowed to remove."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate
from operator import itemgetter
from typing import Any

from splitbrain.actors.message import Value
from splitbrain.actors.request_formats import size_of
from splitbrain.experiments.measure.checkers.anomalies import named
from splitbrain.experiments.measure.checkers.messages.traffic import Name, Read, Traffic, Written, describe_record


def missing(
    writes: Sequence[Written], reads: Sequence[Read], seen: Mapping[int, Value], traffic: Traffic
) -> Iterator[tuple[str, dict[str, Any]]]:
    """Records that a read passed over without returning them, and the number of records that no read reached.

    A record exists if it was acknowledged, or if any read returned it. A `lost` record was never seen by any reader. A
    `skipped` one was seen by another read.
    """
    kept = dict[int, Written]()
    for write in writes:
        if write.is_kept and write.first is not None and _is_committed(write, traffic):
            for offset, value in enumerate(write.values, write.first):
                if offset not in kept or seen.get(offset) != value:  # of two at one offset, the unseen one is missing
                    kept[offset] = write
    passed = _passed(sorted(kept.keys() | seen.keys()), reads)
    removable = Removable(writes if passed else (), traffic)
    writers = _writers({seen[offset] for offset in passed if offset not in kept}, writes, traffic)
    for offset, read in sorted(passed.items(), key=itemgetter(0)):
        if offset in kept:
            possible = [kept[offset]]
            value = kept[offset].values[offset - (kept[offset].first or 0)]
            what = describe_record(kept[offset], value, offset)
        else:
            value = seen[offset]
            possible = [writer._replace(first=offset - index) for writer, index in writers.get(value, ())]
            what = f"record {value} was read at offset {offset} of partition {read.partition}"
        if possible and not any(removable.may_be_gone(writer, offset, read) for writer in possible):
            kind = "skipped" if offset in seen and seen[offset] == value else "lost"
            what += f", but {named(read.operation, read.place)} read past that offset without it"
            about = {"operations": (possible[0].place, read.place), "values": (value,)}
            yield kind, {"operation": possible[0].place, "read": read.place, "what": what, "about": about}
    unseen = len(kept.keys() - passed.keys() - seen.keys())
    if unseen:
        yield "unseen", {"records": unseen, "what": f"no read reached {unseen:,} acknowledged records"}


def _is_committed(write: Written, traffic: Traffic) -> bool:
    return write.transaction is None or write.transaction in traffic.committed


def _passed(offsets: Sequence[int], reads: Sequence[Read]) -> dict[int, Read]:
    """The offsets that a read covered without returning a record, each with the first such read."""
    passed = dict[int, Read]()
    for read in sorted(reads, key=lambda other: other.operation.return_ns or 0):
        if covered := offsets[bisect_left(offsets, read.begin) : bisect_left(offsets, read.end)]:
            for offset in set(covered).difference(map(itemgetter(0), read.records)):
                passed.setdefault(offset, read)
    return passed


def _writers(values: set[Value], writes: Sequence[Written], traffic: Traffic) -> dict[Value, list[tuple[Written, int]]]:
    """Value -> (write, index in its batch) of its possible writers. Omits values that a reader may rightly miss."""
    if not values:
        return {}
    writers = defaultdict[Value, list[tuple[Written, int]]](list)
    for write in writes:
        for index, value in enumerate(write.values):
            if value in values and write.operation.outcome != "fail":
                writers[value].append((write, index))
    return {
        value: candidates
        for value, candidates in writers.items()
        if all(_is_committed(writer, traffic) for writer, _ in candidates)
    }


class Removable:
    """Which records of a partition the log's policy allows it to remove. In doubt, removal is allowed."""

    def __init__(self, writes: Sequence[Written], traffic: Traffic) -> None:
        self.policy = traffic.policy
        sizes, firsts = dict[Name, tuple[int, int]](), dict[Name, int]()
        if self.policy.retention_size is not None:
            for write in writes:
                sizes.setdefault(write.name, (write.begun_ns, size_of(write.keys, write.values)))
                if write.first is not None:
                    firsts[write.name] = write.first
        self.is_measured = all(len(name) > 1 for name in sizes)  # otherwise a batch may be stored more than once
        begun = sorted(sizes.values())
        self.begun_ns = [invoke_ns for invoke_ns, _ in begun]
        self.sizes = [0, *accumulate(size for _, size in begun)]  # total size written before each batch
        stored = sorted((first, sizes[name][1]) for name, first in firsts.items())
        self.firsts = [first for first, _ in stored]
        self.sizes_before = [0, *accumulate(size for _, size in stored)]
        self.by_key: dict[str | None, list[tuple[float, int]]] = defaultdict(list)  # (offset, when it was written)
        if not self.policy.compact:
            return
        for write in writes:
            if write.operation.outcome != "fail" and write.transaction not in traffic.aborted:
                for index, key in enumerate(write.keys):
                    offset = float("inf") if write.first is None else write.first + index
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
