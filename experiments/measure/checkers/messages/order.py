"""Checks that the records of a partition are stored in the order in which they were written."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from math import inf
from operator import attrgetter
from typing import Any

from splitbrain.actors.message import Value
from splitbrain.experiments.measure.checkers.messages.traffic import Name, Written


def stored(writes: Sequence[Written], seen: Mapping[int, Value]) -> list[Written]:
    """The writes whose offset is certain, in their order. If the writer got no offset, a read may have shown it.

    A log may drop a batch that only its leader acknowledged, and give its offsets to others. Such a batch counts only
    if it was read.
    """
    without_offset = {write.values[0] for write in writes if write.first is None and write.values}
    names, offsets = defaultdict[Value, set[Name]](set), defaultdict[Value, list[int]](list)
    if without_offset:
        for offset, value in seen.items():
            if value in without_offset:
                offsets[value].append(offset)
        for write in writes:
            for value in offsets.keys() & write.values:
                names[value].add(write.name)
    certain = []
    for write in writes:
        if not write.values or write.operation.outcome == "fail":
            continue
        value = write.values[0]
        if write.first is None:
            if len(offsets.get(value, ())) == 1 == len(names[value]) == write.values.count(value):
                certain.append(write._replace(first=offsets[value][0]))
        elif write.is_kept or (write.first in seen and seen[write.first] == value):
            certain.append(write)
    return certain


def reordered(writes: Iterable[Written]) -> Iterator[Any]:
    """Records that precede others which were acknowledged before they were written."""
    done = sorted((other for other in writes if other.first is not None), key=_acknowledged_ns)
    acknowledged_ns = list(map(_acknowledged_ns, done))
    latest: Written | None = None
    highest, index = -1, 0
    for write in sorted(done, key=attrgetter("begun_ns")):
        while acknowledged_ns[index] < write.begun_ns:
            if (offset := done[index].first or 0) > highest:
                highest, latest = offset, done[index]
            index += 1
        if latest is not None and (write.first or 0) < highest:
            yield _case(write, latest, "acknowledged before that write began")


def reordered_in_process(writes: Iterable[Written]) -> Iterator[Any]:
    """Records that precede others which their process sent before: in their transaction, or in an acknowledged one.

    Args:
        writes: in the order of the history, each with its offset.
    """
    of_process, of_transaction = dict[int, Written](), dict[int, Written]()  # the record with the highest offset
    for write in writes:
        process = write.operation.process
        latest = of_transaction.get(write.place) or of_process.get(process)
        if latest is not None and _offset(write) < _offset(latest):
            yield _case(write, latest, f"which process {process} sent before it")
        of_transaction[write.place] = _later(latest, write)
        if write.operation.outcome == "ok":
            of_process[process] = of_transaction[write.place]


def _acknowledged_ns(write: Written) -> float:
    return inf if write.operation.return_ns is None else write.operation.return_ns


def _offset(write: Written) -> int:
    return write.first or 0


def _later(latest: Written | None, write: Written) -> Written:
    return write if latest is None or _offset(write) > _offset(latest) else latest


def _case(write: Written, earlier: Written, why: str) -> tuple[str, dict[str, Any]]:
    what = f"record {write.values[0]} is at offset {write.first} of partition {write.partition}, but record "
    what += f"{earlier.values[0]}, {why}, is at the later offset {earlier.first}"
    return "reordered", {"operation": write.place, "what": what, "about": {"operations": (earlier.place, write.place)}}
