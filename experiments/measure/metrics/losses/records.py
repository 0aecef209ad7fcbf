"""Counts the committed records that the last leader of each partition of a log lacks.

A leader's log is that of an earlier leader up to some offset, followed by its own records. As a rule the earlier
leader is the one before it. But a leader that returns after an unclean election may still have its own old log.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from splitbrain.actors.events.streams import HighWatermark
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.recording import Recording, of_kinds


@dataclass(eq=False)
class _Log:
    """The log of one leader in one epoch."""

    leader: NodeId
    epoch: int
    source: _Log | None  # the log from which it has the records before `begin`
    begin: int
    high: int
    end: int

    def parts(self, end: int) -> Iterator[tuple[_Log, int]]:
        """Each log that wrote some of its records before `end`, and the offset at which those stop."""
        log: _Log | None = self
        while log:
            yield log, end
            end = min(end, log.begin)
            log = log.source


def lost_records(run: Recording) -> int | None:
    """The count over all partitions; None if the run recorded no leader of a log."""
    by_partition = defaultdict(list)
    for observed in of_kinds(run.events, HighWatermark):
        if isinstance(event := observed.event, HighWatermark):
            by_partition[run.topology.service_of(observed.node), event.partition].append((observed.node, event))
    return sum(map(lost_in_partition, by_partition.values())) if by_partition else None


def lost_in_partition(watermarks: Iterable[tuple[NodeId, HighWatermark]]) -> int:
    """The count for one partition, from the events of its leaders in order of time."""
    logs = _logs(watermarks)
    committed_until: dict[_Log, int] = defaultdict(int)
    for log in logs:
        for writer, end in log.parts(log.high):
            committed_until[writer] = max(committed_until[writer], end)
    kept_until = dict(logs[-1].parts(logs[-1].end))
    return sum(max(0, end - max(log.begin, kept_until.get(log, 0))) for log, end in committed_until.items())


def _logs(watermarks: Iterable[tuple[NodeId, HighWatermark]]) -> list[_Log]:
    """The logs of a partition's leaders, in order of their epochs."""
    logs: list[_Log] = []
    by_epoch: dict[int, _Log] = {}
    for leader, event in watermarks:
        log = by_epoch.get(event.epoch)
        has_shrunk = log is not None and log is logs[-1] and event.end < log.high  # as after a power loss
        if log is None or has_shrunk:
            earlier = [log for log in logs if log.epoch <= event.epoch]
            source = _source(earlier, leader, event.end)
            log = by_epoch[event.epoch] = _Log(leader, event.epoch, source, event.end if source else 0, 0, 0)
            logs.insert(len(earlier), log)
        log.high, log.end = max(log.high, event.high), max(log.end, event.end)
    return logs


def _source(earlier: list[_Log], leader: NodeId, end: int) -> _Log | None:
    """The log that a new leader continues. It has kept its own if it holds more than any leader since then had."""
    for log in reversed(earlier):
        if log.leader == leader and end >= log.high:
            return log
        if log.end >= end:
            break
    return earlier[-1] if earlier else None
