"""Metrics of replicated logs: compactions, snapshots, corrupted logs, membership changes."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator

from splitbrain.actors.events.logs import Committed, Compacted, LogChanged, LogRotten, MembersChanged
from splitbrain.actors.message import Event, NodeId
from splitbrain.experiments.metrics.sample import Metric, NoValue, Sample
from splitbrain.experiments.recording import Recording, of_kinds


def _compacted(run: Recording) -> Iterator[Compacted]:
    """Each move of the beginning of a node's log. A node also reports that beginning whenever it starts."""
    begins: dict[NodeId, int] = {}
    for one in of_kinds(run.events, Compacted):
        event = one.event
        assert isinstance(event, Compacted)
        if event.index and (event.installed or event.index != begins.get(one.node)):
            yield event
        begins[one.node] = event.index


def _compactions(sample: Sample) -> float:
    return sum(1 for _ in _compacted(sample.recording))


def _installed(sample: Sample) -> float:
    return sum(event.installed for event in _compacted(sample.recording))


def _rotten(sample: Sample) -> float:
    """A node reports the same damage at each start until its log is whole, so one report counts for each fault.

    A fault may hit another log of the node. Then the report is the same as before, with no commit in between.
    """
    events = sample.recording.events
    if not any(of_kinds(events, LogRotten)):
        return 0
    faults = [fault for fault in sample.recording.faults if fault.fault == "bit_rot"]
    hits = sorted((node, fault.planned_ns) for fault in faults for node in fault.nodes)
    found: set[tuple[NodeId, int]] = set()
    last: dict[NodeId, Event] = {}
    for one in of_kinds(events, LogRotten, Committed):
        if isinstance(one.event, LogRotten) and one.event != last.get(one.node):
            found.add((one.node, bisect_right(hits, (one.node, one.time_ns))))  # grows with each fault on the node
        last[one.node] = one.event
    return len(found)


def _configurations(sample: Sample) -> float:
    """A change counts once a node that has its entry commits that index. Another entry may replace it before."""
    run = sample.recording
    if not any(of_kinds(run.events, MembersChanged)):
        return 0
    if Committed in run.unrecorded:
        raise NoValue("commits were not recorded; use record: events")
    pending: dict[NodeId, dict[int, int]] = defaultdict(dict)  # the term of each index
    committed: set[tuple[str, int, int]] = set()
    for one in of_kinds(run.events, MembersChanged, LogChanged, Compacted, Committed):
        event, terms = one.event, pending[one.node]
        if isinstance(event, MembersChanged):
            terms[event.index] = event.term
        for index, term in list(terms.items()):
            if isinstance(event, Committed) and index <= event.index:
                committed.add((run.topology.service_of(one.node), index, terms.pop(index)))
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
