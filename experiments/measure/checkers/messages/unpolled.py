"""Acknowledged records that no consumer got, although one got a later record of their partition.

A single poll need not show such a loss: a member of a group, and a new consumer, may begin anywhere.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator

from splitbrain.actors.message import Value
from splitbrain.experiments.measure.checkers.messages.traffic import Read, Traffic


def unpolled(traffic: Traffic, *, from_first_poll: bool = False) -> Iterator[Read]:
    """For each such record an empty read of its offset, by the first operation that got the next record.

    Records that a failed transaction polled do not count as consumed.

    Args:
        from_first_poll: whether consumers may have been set to begin at the end, and to leave out all earlier records.
    """
    consumed = defaultdict[str, set[Value]](set)
    readers = defaultdict[str, dict[int, Read]](dict)  # partition -> offset -> its first successful read
    for read in reversed(traffic.reads):
        if read.operation.outcome != "fail":
            consumed[read.partition].update(value for _, value in read.records)
        if read.operation.outcome == "ok":
            readers[read.partition].update((offset, read) for offset, _ in read.records)
    offsets = {partition: sorted(by_offset) for partition, by_offset in readers.items()}
    for write in traffic.writes:
        if write.first is None or write.values[0] in consumed[write.partition]:
            continue
        polled = offsets.get(write.partition, [])
        index = bisect_left(polled, write.first)
        if index < len(polled) and not (from_first_poll and index == 0):
            yield readers[write.partition][polled[index]]._replace(begin=write.first, end=write.first + 1, records=())
