"""The requests that waited for a silent server while another could have answered them.

A server is silent if it is down, paused, stalled or cut off. `Unanswered` says for which server a caller waited in
vain, and the history says which one answered in the end.

For example, a client waits 1 s for n1, which is paused, and then gets its answer from the leader n2. The operation has
lost 1 s to n1. Had there been no leader meanwhile, it would have lost nothing to n1, since nobody could answer.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache, cached_property
from itertools import islice
from operator import attrgetter
from typing import NamedTuple

from splitbrain.actors.history import CallBegan, Operation, Unanswered
from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import MS
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.causes.calls import shown_name
from splitbrain.experiments.results.harms.causes.conditions import Condition, Nodes
from splitbrain.experiments.results.harms.causes.states import ServiceState
from splitbrain.experiments.results.store.harms import Cause

LEAST_SILENCE_NS = 50 * MS  # a shorter wait may be a round trip
MOST_ANSWERS = 20  # only so many answers for a key are searched for one that another server gave
MOST_WAITS = 200_000  # only so many waits are kept in memory; the later ones of a longer run get no cause
_END_NS = attrgetter("end_ns")
_STATE_END_NS = attrgetter("span.end_ns")


class Silence(NamedTuple):
    """The time that an operation lost to silent servers."""

    operation: Operation
    lost_ns: int
    cause: Cause


class _Wait(NamedTuple):
    """One caller's wait for one server."""

    caller: NodeId
    server: NodeId
    begin_ns: int
    end_ns: int
    timeout_ns: int
    has_retry: bool


class Silences:
    """Finds the silences of a run in which some node was down, stalled or cut off."""

    def __init__(self, plan: Plan, recording: Recording, states: Mapping[str, Sequence[ServiceState]]) -> None:
        self._recording = recording
        self._states = states
        names = [workload.called for workload in plan.workloads]
        self._workloads = dict(zip(names, workloads_of(plan), strict=True))
        self._silent_states = cache(self._find_silent_states)

    def __iter__(self) -> Iterator[Silence]:
        waits_by_process: dict[int, list[_Wait]] = defaultdict(list)
        for process, wait in islice(self._waits_in_vain(), MOST_WAITS):
            waits_by_process[process].append(wait)
        cause_of = cache(self._cause)
        for operation in self._slow_operations(self._impaired_span()):
            silent_waits = []
            for wait in self._waits(operation, waits_by_process.get(operation.process, ())):
                if lost_ns := self._lost_ns(wait, operation):
                    silent_waits.append((lost_ns, wait))
            total_ns = sum(lost_ns for lost_ns, _ in silent_waits)
            if total_ns >= LEAST_SILENCE_NS:
                _, longest = max(silent_waits)
                servers = frozenset(wait.server for _, wait in silent_waits)
                cause = cause_of(longest.server, servers, longest.timeout_ns, longest.has_retry)
                yield Silence(operation, total_ns, cause)

    def _impaired_span(self) -> Span:
        """From the first time at which a node was down, starting, stalled or cut off, to the last."""
        spans: list[Span] = []
        for states in self._states.values():
            spans += [state.span for state in states if state.condition != Condition()]
        return Span(min(span.begin_ns for span in spans), max(span.end_ns for span in spans))

    def _cause(self, longest_silent: NodeId, servers: Nodes, timeout_ns: int, has_retry: bool) -> Cause:
        """The cause names only the silent servers of one service: that of the server which was awaited longest."""
        topology = self._recording.topology
        return Cause(
            kind="silent_server",
            service=shown_name(self._recording, topology.service_of(longest_silent)),
            servers=tuple(map(topology.name, sorted(servers.intersection(topology.peers(longest_silent))))),
            timeout_ms=timeout_ns / MS,
            has_retry=has_retry,
        )

    def _slow_operations(self, span: Span) -> Iterable[Operation]:
        """The operations that overlap a span, and took at least LEAST_SILENCE_NS."""
        history = self._recording.history
        end_ns = self._recording.end_ns
        if isinstance(history, LongHistory):
            where = "invoke_ns < ? AND coalesce(ended_ns, ?) >= greatest(invoke_ns + ?, ?)"
            placed = history.placed(where, span.end_ns, end_ns, LEAST_SILENCE_NS, span.begin_ns)
            return (operation for _, operation in placed)
        return (
            operation
            for operation in history
            if operation.invoke_ns < span.end_ns
            and (operation.ended_ns or end_ns) >= max(operation.invoke_ns + LEAST_SILENCE_NS, span.begin_ns)
        )

    def _waits_in_vain(self) -> Iterator[tuple[int, _Wait]]:
        """Each wait that got no answer, with the client process on whose behalf it was, in order of their ends."""
        events = self._recording.events
        if next(of_kinds(events, Unanswered), None) is None:
            return
        origins: dict[int, int] = {}  # for the process of each call between services, the client process that caused it
        resent_ns: dict[int, int] = {}  # by process, when it last gave up on a server, and so began its next wait
        for observed in of_kinds(events, Unanswered, CallBegan):
            event, now_ns = observed.event, observed.time_ns
            if isinstance(event, CallBegan):
                origins[event.process] = origins.get(event.cause, event.cause)
            elif isinstance(event, Unanswered):
                sent_ns = max(now_ns - event.waited_ns, resent_ns.get(event.process, 0))
                resent_ns[event.process] = now_ns
                if not (event.is_refused or event.is_pinned):
                    wait = _Wait(observed.node, event.server, sent_ns, now_ns, event.timeout_ns, event.has_retry)
                    yield origins.get(event.process, event.process), wait

    def _waits(self, operation: Operation, in_vain: Sequence[_Wait]) -> Iterator[_Wait]:
        """The waits of an operation and of its calls. `in_vain` has all unanswered waits of the operation's process."""
        sent_ns = operation.invoke_ns
        end_ns = operation.ended_ns or self._recording.end_ns
        for index in range(bisect_right(in_vain, sent_ns, key=_END_NS), len(in_vain)):
            wait = in_vain[index]
            if wait.begin_ns >= end_ns:
                break
            yield wait
            if wait.caller == operation.node:
                sent_ns = wait.end_ns
        # What remains is the client's wait for its last attempt.
        server = operation.server
        workload = self._workloads.get(operation.workload)
        if not workload or server is None:
            return
        states = self._silent_states(operation.node, server)
        if operation.outcome != "ok" and end_ns - sent_ns < workload.timeout_ns:
            # A running server that replies with an error was not silent, however long it took.
            states = [state for state in states if server in state.condition.down and state.span.cut(sent_ns, end_ns)]
        if states:
            yield _Wait(operation.node, server, sent_ns, end_ns, workload.timeout_ns, workload.retry.attempts > 1)

    def _lost_ns(self, wait: _Wait, operation: Operation) -> int:
        """The part of an operation in which a caller waited for a silent server, and another could answer."""
        begin_ns = max(wait.begin_ns, operation.invoke_ns)
        end_ns = min(wait.end_ns, operation.ended_ns or wait.end_ns)
        states = self._silent_states(wait.caller, wait.server)
        lost_ns = 0
        for index in range(bisect_right(states, begin_ns, key=_STATE_END_NS), len(states)):
            state = states[index]
            if state.span.begin_ns >= end_ns:
                break
            # If the state does not show who could answer, an actual answer must prove that another server could.
            if state.answering is not None or self._has_other_answer(wait, state, operation.key):
                lost_ns += state.span.cut(begin_ns, end_ns)
        return lost_ns

    def _find_silent_states(self, caller: NodeId, server: NodeId) -> list[ServiceState]:
        """The states in which a server is silent, unless they show that no other can answer the caller."""
        topology = self._recording.topology
        if server not in topology.servers:
            return []
        silent_states = []
        for state in self._states[topology.service_of(server)]:
            if not _is_silent(state, caller, server):
                continue
            if state.answering is None or state.condition.reached_by(caller, state.answering) - {server}:
                silent_states.append(state)
        return silent_states

    def _has_other_answer(self, wait: _Wait, state: ServiceState, key: str) -> bool:
        """Whether another server in the caller's reach did answer a request for a key, within a state's time."""
        answers = self._answers.get(key, ())
        first = bisect_right(answers, state.span.begin_ns, key=attrgetter("invoke_ns"))
        servers = set()
        for answer in answers[first : first + MOST_ANSWERS]:
            if answer.server is not None and (answer.return_ns or 0) <= state.span.end_ns:
                servers.add(answer.server)
        return bool(state.condition.reached_by(wait.caller, servers) - {wait.server})

    @cached_property
    def _answers(self) -> dict[str, list[Operation]]:
        """The successful operations of each key; empty if the history is too long for memory."""
        if isinstance(self._recording.history, LongHistory):
            return {}
        answers = defaultdict(list)
        for operation in self._recording.history:
            if operation.outcome == "ok":
                answers[operation.key].append(operation)
        return answers


def _is_silent(state: ServiceState, caller: NodeId, server: NodeId) -> bool:
    """Whether a server can't answer a caller, or is cut off from all servers that can."""
    condition = state.condition
    if server in condition.silent or condition.are_apart(caller, server):
        return True
    if not state.answering:
        return False
    return not condition.reached_by(server, state.answering)
