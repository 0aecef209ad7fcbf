"""Metrics of replicated logs: compactions, snapshots, corrupted logs, membership changes."""

from splitbrain.actors.events.logs import Committed, Compacted, LogRotten, MembersChanged
from splitbrain.actors.message import Event, NodeId
from splitbrain.experiments.metrics.sample import Metric, Sample
from splitbrain.experiments.recording import of_kinds


def _compactions(sample: Sample) -> float:
    return sum(1 for _ in of_kinds(sample.recording.events, Compacted))


def _installed(sample: Sample) -> float:
    compacted = (observed.event for observed in of_kinds(sample.recording.events, Compacted))
    return sum(isinstance(event, Compacted) and event.installed for event in compacted)


def _rotten(sample: Sample) -> float:
    """A node reports the same damage at each start until its log is whole, so one report counts for each fault.

    A fault may hit another log of the node. Then the report is the same as before, with no commit in between.
    """
    events = sample.recording.events
    if not any(of_kinds(events, LogRotten)):
        return 0
    faults = [fault for fault in sample.recording.faults if fault.fault == "bit_rot"]
    found: set[tuple[NodeId, int]] = set()
    last: dict[NodeId, Event] = {}
    for one in of_kinds(events, LogRotten, Committed):
        if isinstance(one.event, LogRotten) and one.event != last.get(one.node):
            found.add((one.node, sum(one.node in fault.nodes and fault.planned_ns <= one.time_ns for fault in faults)))
        last[one.node] = one.event
    return len(found)


def _configurations(sample: Sample) -> float:
    changes = (observed.event for observed in of_kinds(sample.recording.events, MembersChanged))
    changed = {event.index for event in changes if isinstance(event, MembersChanged)}
    return sum(index <= (sample.reach or 0) for index in changed)


LOGS = (
    Metric(
        "compactions",
        "count",
        "times that a node discarded the log entries that a snapshot covers",
        _compactions,
        events=(Compacted,),
    ),
    Metric(
        "logs_rotten",
        "count",
        "times that a node found a wrong checksum in the middle of its log",
        _rotten,
        events=(LogRotten,),
    ),
    Metric(
        "configurations_committed",
        "count",
        "committed membership changes in the log; each step of a change counts",
        _configurations,
        events=(MembersChanged,),
    ),
    Metric(
        "snapshots_installed",
        "count",
        "times that a leader's snapshot replaced a node's log",
        _installed,
        events=(Compacted,),
    ),
)
