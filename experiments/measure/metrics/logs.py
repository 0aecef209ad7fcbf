"""Metrics of replicated logs: compactions, snapshots, corrupted logs, membership changes."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator

from splitbrain.actors.events.logs import Committed, Compacted, LogChanged, LogRotten, MembersChanged
from splitbrain.actors.message import Event, NodeId
from splitbrain.experiments.measure.metrics.sample import Metric, NoValue, Sample
from splitbrain.experiments.measure.recording import Recording, of_kinds


def _compacted(run: Recording) -> Iterator[Compacted]:
    """The events that advance the start of a node's log. A node also reports that start whenever it boots."""
    begins: dict[NodeId, int] = {}
    for observed in of_kinds(run.events, Compacted):
        event = observed.event
        assert isinstance(event, Compacted)
        if event.index and (event.installed or event.index != begins.get(observed.node)):
            yield event
        begins[observed.node] = event.index


def _compactions(sample: Sample) -> float:
    return sum(1 for _ in _compacted(sample.recording))


def _installed(sample: Sample) -> float:
    return sum(event.installed for event in _compacted(sample.recording))


def _rotten(sample: Sample) -> float:
    """Count the detected corruptions, one per fault: a node repeats its report at each start until it is repaired.

    A fault may hit a different log of the node. Then the report equals the previous one, with no commit in between.
    """
    events = sample.recording.events
    if not any(of_kinds(events, LogRotten)):
        return 0
    faults = [fault for fault in sample.recording.faults if fault.fault == "bit_rot"]
    hits = sorted((node, fault.planned_ns) for fault in faults for node in fault.nodes)
    detections: set[tuple[NodeId, int]] = set()
    last: dict[NodeId, Event] = {}
    for observed in of_kinds(events, LogRotten, Committed):
        if isinstance(observed.event, LogRotten) and observed.event != last.get(observed.node):
            detections.add(
                (observed.node, bisect_right(hits, (observed.node, observed.time_ns)))
            )  # grows with each fault on the node
        last[observed.node] = observed.event
    return len(detections)


def _configurations(sample: Sample) -> float:
    """Count the membership changes that a node with the entry committed. Until then an entry may be replaced."""
    run = sample.recording
    if not any(of_kinds(run.events, MembersChanged)):
        return 0
    if Committed in run.unrecorded:
        raise NoValue("commits were not recorded; use record: events")
    pending: dict[NodeId, dict[int, int]] = defaultdict(dict)  # the term of each index
    committed: set[tuple[str, int, int]] = set()
    for observed in of_kinds(run.events, MembersChanged, LogChanged, Compacted, Committed):
        event, terms = observed.event, pending[observed.node]
        if isinstance(event, MembersChanged):
            terms[event.index] = event.term
        for index, term in list(terms.items()):
            if isinstance(event, Committed) and index <= event.index:
                committed.add((run.topology.service_of(observed.node), index, terms.pop(index)))
            elif _replaces(event, index, term):
                del terms[index]
    return len(committed)


def _replaces(event: Event, index: int, term: int) -> bool:
    """Whether an event shows that a node's log no longer has this entry."""
    if isinstance(event, LogChanged) and event.after < index <= event.after + len(event.entries):
        return event.entries[index - event.after - 1][0] != term
    return isinstance(event, Compacted) and event.installed


LOGS = (
    Metric(
        "compactions",
        "count",
        "times that a node discarded the log entries that a snapshot covers, its own or a leader's",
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
