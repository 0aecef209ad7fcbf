"""The story of real servers in virtual time: faults, operations, roles, connections and log lines on one time axis.

Their messages are packets and their state is hidden, so no chain of causes can be followed as in `causal_story`.
"""

import math
from bisect import bisect_right
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.history import Return
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.real.events import (
    FailedBlocksLost,
    FailpointReached,
    FirstFilesLost,
    PowerLost,
    ProcessExited,
    ProcessRestarted,
    ServerNotReady,
    UnsyncedNames,
)
from splitbrain.actors.settings import SECOND
from splitbrain.chaos.schedule import every_step
from splitbrain.cluster.journal import NodeStarted
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import FaultRecord, Recording, of_kinds
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import one_line
from splitbrain.experiments.tools.search.counterexample.fault_words import beginning, fault_sentences
from splitbrain.experiments.tools.search.counterexample.focus import focus_on
from splitbrain.experiments.tools.search.counterexample.log_lines import LogLine, fatal_lines, telling_lines
from splitbrain.experiments.tools.search.counterexample.step_words import outcome_text
from splitbrain.experiments.tools.search.counterexample.steps import StoryLine
from splitbrain.experiments.tools.search.counterexample.story_subject import sources_of
from splitbrain.experiments.tools.search.counterexample.subjects import trace_of
from splitbrain.experiments.tools.search.counterexample.value_words import ValueWords

MOST_CONNECTIONS = 6  # lines
MOST_EVENTS = 24
RESTARTS = "restarts"
YOUNG = "the cluster is young: its first unsynced writes are not on disk yet"
WITHOUT_FAULTS_NS = 2 * SECOND  # how long before the violation logs are read, if no fault came earlier
CONNECTION_WORDS = {
    "opened": "{node} and {peer} open a connection (port {port})",
    "refused": "a connection between {node} and {peer} is refused (port {port})",
    "reset": "a connection between {node} and {peer} is reset (port {port})",
    "timed out": "a connection between {node} and {peer} times out (port {port})",
}


class SeenConnection(NamedTuple):
    """A change of a TCP connection, as one of its ends has seen it."""

    time_ns: int
    node: NodeId
    what: str
    peer: NodeId
    port: int


def server_story(plan: Plan, violations: Sequence[Violation]) -> list[StoryLine]:
    """Simulate a plan, and tell what happened up to its violations. Raises as `InMemoryRun.run`."""
    run, logs, connections = InMemoryRun(plan, with_digest=False), list[LogLine](), list[SeenConnection]()
    run.loop.programs.on_log = lambda *line: logs.append(LogLine(*line))
    run.loop.programs.on_connection = lambda *change: connections.append(SeenConnection(*change))
    run.run()
    recording = run.recording()
    violations = [violation for violation in violations if violation.in_reason]
    operations, events = list(_operations(recording, violations)), list(_events(recording, violations))
    end_ns = max((line.time_ns for line in (*operations, *events) if line.is_marked), default=recording.end_ns)
    during_sync = {step.label for step in every_step(plan.chaos) if step.during == "sync" and step.label}
    faults = sorted(_faults(recording, during_sync), key=lambda line: line.time_ns)
    events = [line for line in events if line.time_ns <= end_ns]
    begin_ns = faults[0].time_ns if faults and faults[0].time_ns <= end_ns else end_ns - WITHOUT_FAULTS_NS
    logged = dict.fromkeys((*telling_lines(logs, begin_ns, end_ns), *_exceptions(recording, violations, logs)))
    name = recording.topology.name
    lines = (
        *_young_cluster(recording),
        *faults,
        *(line for line in events[:-MOST_EVENTS] if line.is_marked or line.text.endswith(RESTARTS)),
        *events[-MOST_EVENTS:],
        *_connections(recording, connections, [line.time_ns for line in faults]),
        *(StoryLine(at_ns, f"{name(node)} logs: {text}") for at_ns, node, text in logged),
        *operations,
    )
    return sorted((line for line in lines if line.time_ns <= end_ns), key=lambda line: (line.time_ns, line.is_marked))


def _exceptions(recording: Recording, violations: Sequence[Violation], logs: Sequence[LogLine]) -> Iterator[LogLine]:
    """The exceptions of the exits that the violations are about, however many other lines seem telling."""
    moments = {(violation.time_ns, node) for violation in violations for node in violation.nodes}
    for seen in recording.events:
        if isinstance(seen.event, ProcessExited) and (seen.time_ns, recording.topology.name(seen.node)) in moments:
            starts = (one.time_ns for one in of_kinds(recording.events, NodeStarted) if one.node == seen.node)
            since_ns = max((at_ns for at_ns in starts if 0 < at_ns <= seen.time_ns), default=-math.inf)
            yield from fatal_lines(
                one for one in logs if one.node == seen.node and since_ns <= one.time_ns <= seen.time_ns
            )


def _young_cluster(recording: Recording) -> Iterator[StoryLine]:
    """A line at time 0, if a server has lost writes from before the run."""
    if any(of_kinds(recording.events, FirstFilesLost)):
        yield StoryLine(0, YOUNG)


def _faults(recording: Recording, during_sync: Collection[str]) -> Iterator[StoryLine]:
    """The starts and ends of faults. `during_sync` has the names of the steps that wait for a sync."""
    moments = {
        (fault.injected_ns, beginning(fault, recording.topology)): (
            " in the middle of a sync" if fault.step in during_sync else _failpoint_of(fault, recording)
        )
        for fault in recording.faults
    }
    for time_ns, text in fault_sentences(recording):
        yield StoryLine(time_ns, text + moments.get((time_ns, text), ""))


def _failpoint_of(fault: FaultRecord, recording: Recording) -> str:
    """The end of a fault's sentence, if one of its nodes has halted at a call for it."""
    for seen in of_kinds(recording.events, FailpointReached):
        if isinstance(seen.event, FailpointReached) and seen.time_ns == fault.injected_ns and seen.node in fault.nodes:
            who = "" if len(fault.nodes) == 1 else f", with {recording.topology.name(seen.node)}"
            return f"{who} {one_line(seen.event.failpoint)}"
    return ""


def _operations(recording: Recording, violations: Sequence[Violation]) -> Iterator[StoryLine]:
    """The starts and ends of the operations that the checker names, and the ends of those that explain them."""
    focus = focus_on(violations, recording)
    trace, words = trace_of(recording, focus), ValueWords(recording.topology, focus.values)
    named = focus.operations | trace.named
    for index in sorted({*named, *trace.related, *sources_of(recording.history, named, focus)}):
        operation, is_named = recording.history[index], index in named
        call = words.call(operation.function, operation.key, operation.value)
        call = f"{words.node(operation.node)}/{operation.process}: {call}"
        number = f"{'txn' if operation.function == 'txn' else 'operation'} {index}"
        if is_named or operation.outcome == "info":
            yield StoryLine(operation.invoke_ns, f"{call} begins ({number})", is_named)
        if operation.ended_ns is not None:
            end = Return(operation.process, operation.outcome, operation.result, operation.error)
            server = "" if operation.server is None else f", answered by {words.node(operation.server)}"
            outcome = outcome_text(end, operation.function, words)
            yield StoryLine(operation.ended_ns, f"{call} {outcome} ({number}{server})", is_named)


def _events(recording: Recording, violations: Sequence[Violation]) -> Iterator[StoryLine]:
    """The first leaders, and then the servers' restarts, roles, lost writes and exits."""
    terms = {term for violation in violations for term in violation.terms}
    moments = {(violation.time_ns, node) for violation in violations for node in violation.nodes}
    for observed in recording.events:
        event, name = observed.event, recording.topology.name(observed.node)
        led_term = event.term if isinstance(event, RoleChanged) and event.role == "leader" else None
        has_failed = isinstance(event, ProcessExited | ServerNotReady) and (observed.time_ns, name) in moments
        is_leader, is_named = led_term is not None, has_failed or led_term in terms
        is_told = observed.node in recording.topology.servers and (observed.time_ns > 0 or is_leader or is_named)
        if is_told and (text := _event_text(event)):
            yield StoryLine(max(0, observed.time_ns), f"{name} {text}", is_named)


def _event_text(event: Event) -> str:
    """What an event says that its server does; "" for one that stories leave out."""
    match event:
        case NodeStarted():
            return RESTARTS
        case RoleChanged(role, term):
            return f"is {role} in term {term}"
        case PowerLost(lost_bytes, files) if lost_bytes:
            return f"has lost {counted(lost_bytes, 'unsynced byte')}: {one_line(files)}"
        case FailedBlocksLost(lost_bytes, files):
            return f"has lost {counted(lost_bytes, 'byte')} whose sync had failed: {one_line(files)}"
        case UnsyncedNames(count, names, is_undone=True):
            return f"has lost {counted(count, 'unsynced name')}: {one_line(names)}"
        case ProcessExited(_, status):
            return f"exits with status {status}" if status >= 0 else f"is ended by signal {-status}"
        case ProcessRestarted():
            return "starts again after its exit"
        case ServerNotReady():
            return "is still not ready"
    return ""


def _connections(recording: Recording, changes: Sequence[SeenConnection], faults_ns: Sequence[int]) -> list[StoryLine]:
    """For each pair of servers, the first change of each kind after a fault has begun or ended."""
    topology, firsts = recording.topology, dict[object, StoryLine]()
    for time_ns, node, what, peer, port in changes:
        period = bisect_right(faults_ns, time_ns)
        if period and what in CONNECTION_WORDS and node in topology.servers and peer in topology.servers:
            text = CONNECTION_WORDS[what].format(node=topology.name(node), peer=topology.name(peer), port=port)
            firsts.setdefault((period, frozenset((node, peer)), what == "opened"), StoryLine(time_ns, text))
    return list(firsts.values())[:MOST_CONNECTIONS]
