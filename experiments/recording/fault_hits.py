"""The real effect of each fault: a short run may pass by luck, if its faults hit nothing."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import Operation
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.journal import DiskFailed, NodePaused, NodeStopped
from splitbrain.experiments.recording import FaultRecord, Recording, of_kinds
from splitbrain.experiments.recording.long_history import LongHistory

FELLED = (NodeStopped, NodePaused, DiskFailed)


class Hit(NamedTuple):
    """The effect of one injection."""

    fault: FaultRecord
    messages: int  # dropped, delayed, duplicated or corrupted by its rules on links
    operations: int  # open while it lasted and never answered, or never sent, since no client was free
    nodes: int  # its targets that stopped, paused or lost their disk meanwhile

    @property
    def nothing(self) -> bool:
        """Whether it had no effect; False for kinds of faults whose effect does not show in these counts."""
        kind = FAULTS.get(self.fault.fault)
        return (kind is None or kind.cuts) and not (self.messages or self.operations or self.nodes)


def hits(recording: Recording) -> Iterator[Hit]:
    """The effect of each injection, in order."""
    unanswered = _unanswered(recording.history)
    felled = [(seen.time_ns, seen.node) for seen in of_kinds(recording.events, *FELLED)]
    for fault in recording.faults:
        # A crash is carried out before its injection is recorded, a moment later.
        begin_ns = fault.planned_ns
        end_ns = recording.fault_end_ns(fault)
        cut = _cut(unanswered, begin_ns, end_ns, last_ns=recording.end_ns)
        cut += sum(begin_ns <= one.intended_ns <= end_ns for one in recording.abandoned)
        down = {node for time_ns, node in felled if begin_ns <= time_ns <= end_ns and node in fault.nodes}
        yield Hit(fault, fault.messages, cut, len(down))


def _unanswered(history: Sequence[Operation]) -> Sequence[Operation]:
    """The operations that got no answer in time. A failed compare counts as answered."""
    if isinstance(history, LongHistory):
        return history.only("NOT answered")
    return [operation for operation in history if not is_answered(operation)]


def _cut(unanswered: Sequence[Operation], begin_ns: int, end_ns: int, *, last_ns: int) -> int:
    """How many of these operations were open at some time between two moments."""
    if isinstance(unanswered, LongHistory):
        query = "SELECT count(*) FROM history WHERE invoke_ns <= ? AND coalesce(nullif(ended_ns, 0), ?) >= ?"
        ((count,),) = unanswered.ask(query, end_ns, last_ns, begin_ns)
        return int(count)
    return sum(one.invoke_ns <= end_ns and (one.ended_ns or last_ns) >= begin_ns for one in unanswered)
