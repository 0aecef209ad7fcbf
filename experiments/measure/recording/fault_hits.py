"""The real effect of each fault: a short run may pass by luck, if its faults hit nothing."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate, chain
from operator import attrgetter
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import DiskFailed, NodePaused, NodeStopped
from splitbrain.experiments.measure.recording import FaultRecord, Recording, of_kinds
from splitbrain.experiments.measure.recording.answers import answered_in, with_answers
from splitbrain.experiments.measure.recording.disk_calls import unaffected_nodes
from splitbrain.experiments.measure.recording.intervals import Intervals
from splitbrain.experiments.measure.recording.long_history import LongHistory

NODE_FAILURES = (NodeStopped, NodePaused, DiskFailed)


class Hit(NamedTuple):
    """The effect of one injection."""

    fault: FaultRecord
    messages: int  # dropped, delayed, duplicated or corrupted by its rules on links
    operations: int  # open while it lasted and never answered, or never sent, since no client was free
    nodes: int  # its targets that stopped, paused or lost their disk meanwhile
    unaffected: tuple[NodeId, ...] = ()  # of a fault that acts on disk calls: its targets that made no such call

    @property
    def nothing(self) -> bool:
        """Whether it had no effect; False for kinds of faults whose effect does not show in these counts."""
        if self.fault.is_on_disk_calls:
            return self.unaffected == self.fault.nodes
        return self.fault.traits.cuts and not (self.messages or self.operations or self.nodes)


def hits(recording: Recording) -> Iterator[Hit]:
    """The effect of each injection, in order."""
    # A crash is carried out before its injection is recorded, a moment later.
    spans = [(fault.planned_ns, recording.fault_end_ns(fault)) for fault in recording.faults]
    failures = Intervals(of_kinds(recording.events, *NODE_FAILURES), attrgetter("time_ns", "time_ns"))
    unsent_ns = sorted(operation.intended_ns for operation in recording.abandoned) if spans else []
    counts = _open_during(spans, _unanswered(recording)) if spans else []
    unaffected = unaffected_nodes(recording)
    for fault, (begin_ns, end_ns), unanswered in zip(recording.faults, spans, counts, strict=True):
        unsent = max(0, bisect_right(unsent_ns, end_ns) - bisect_left(unsent_ns, begin_ns))
        down = {observed.node for observed in failures.overlapping(begin_ns, end_ns)}.intersection(fault.nodes)
        yield Hit(fault, fault.messages, unanswered + unsent, len(down), unaffected.get(fault.number, ()))


def _unanswered(recording: Recording) -> Iterator[tuple[int, int]]:
    """(invoke, end) of each operation that got no answer in time. A failed compare counts as answered."""
    history = recording.history
    times: Iterable[tuple[int, int | None]]
    if isinstance(history, LongHistory):
        times = with_answers(recording).ask("SELECT invoke_ns, ended_ns FROM history WHERE NOT answered")
    else:
        pairs = zip(history, answered_in(recording), strict=True)
        times = ((operation.invoke_ns, operation.ended_ns) for operation, answered in pairs if not answered)
    return ((invoke_ns, ended_ns or recording.end_ns) for invoke_ns, ended_ns in times)


def _open_during(spans: Sequence[tuple[int, int]], operations: Iterable[tuple[int, int]]) -> list[int]:
    """Count the operations open during each span: those begun by its end, minus those that ended before its start.

    The operations are read once, since a long run has millions of them, and hundreds of faults.
    """
    moments_ns = sorted(set(chain(*spans)))
    begun, over = [0] * (len(moments_ns) + 1), [0] * (len(moments_ns) + 1)
    for invoke_ns, ended_ns in operations:
        begun[bisect_left(moments_ns, invoke_ns)] += 1
        over[bisect_right(moments_ns, ended_ns)] += 1
    begun_by, over_before = (dict(zip(moments_ns, accumulate(counts), strict=False)) for counts in (begun, over))
    return [begun_by[end_ns] - over_before[begin_ns] for begin_ns, end_ns in spans]
