"""Which servers of a Raft can still commit and elect at a run's end, from their recorded logs and members."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from typing import TypeAlias

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import Committed, Compacted, LogChanged, LogRotten, MembersChanged
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.quorum_system import MAJORITIES, QuorumSystem
from splitbrain.experiments.measure.recording import Observed, of_kinds

LogPosition: TypeAlias = tuple[int, int]
"""Index and term of an entry."""

BEGINNING: LogPosition = (0, 0)


def without_a_vote(events: Iterable[Observed], calm_ns: int, end_ns: int) -> set[NodeId]:
    """Servers whose corrupt log was not restored by the start of the recovery phase; see `RaftBase.regain`."""
    if not any(of_kinds(events, LogRotten)):
        return set()  # as in most runs; their commits need not be read
    terms: dict[NodeId, int] = {}
    logs: dict[NodeId, dict[int, int]] = defaultdict(dict)  # index -> term
    corrupted: dict[NodeId, tuple[int, int]] = {}  # (term, end of the log) when it was found
    for observed in of_kinds(events, RoleChanged, LogRotten, LogChanged, Compacted, Committed):
        event = observed.event
        if observed.time_ns >= end_ns:
            break
        if isinstance(event, RoleChanged):
            terms[observed.node] = event.term
        elif isinstance(event, LogRotten):
            corrupted[observed.node] = terms.get(observed.node, 0), event.had
        elif isinstance(event, LogChanged):
            logs[observed.node].update((event.after + offset, name[0]) for offset, name in enumerate(event.entries, 1))
        elif isinstance(event, Compacted):
            logs[observed.node][event.index] = event.term
        elif (
            isinstance(event, Committed)
            and observed.node in corrupted
            and logs[observed.node].get(event.index) == event.term
        ):
            term, had = corrupted[observed.node]
            if observed.time_ns <= calm_ns and (event.term > term or event.index >= had):
                del corrupted[observed.node]
    return set(corrupted)


def in_force(
    events: Iterable[Observed],
    first: Configuration,
    *,
    calm_ns: int,
    duration_ns: int,
    noticed_ns: int,
    ailing: Collection[NodeId],
    quorums: QuorumSystem = MAJORITIES,
) -> list[Configuration]:
    """The configurations that need healthy quorums: the last committed one, and those after it.

    Configurations that a leader truncated during the recovery phase count too: until then they kept their server from
    leading, and it refused its vote to candidates that lacked them. A configuration is left out if it was never
    committed and was proposed after the leader must have noticed a failing server: a leader must not give a vote to a
    server that does not answer, so such a change excuses no outage.
    """
    if not any(of_kinds(events, MembersChanged)):
        return [first]  # as in most runs; their logs need not be read
    seen_ns: dict[LogPosition, int] = {}  # when it first appeared in any log
    logs = defaultdict[NodeId, RecordedLog](lambda: RecordedLog(first))
    committed = {BEGINNING: first}
    cut: dict[LogPosition, Configuration] = {}  # truncated during the recovery phase
    pending: dict[NodeId, list[LogPosition]] = defaultdict(
        list
    )  # beyond the node's commits; some may have been cut off
    for observed in of_kinds(events, MembersChanged, LogChanged, Committed):
        event, log = observed.event, logs[observed.node]
        if observed.time_ns >= duration_ns:
            break  # commits after all faults are healed show nothing about the time before
        before = log.configurations
        log.take(event)
        if observed.time_ns >= calm_ns and log.configurations is not before:
            cut |= {position: config for position, config in before.items() if position not in log.configurations}
        if isinstance(event, MembersChanged):
            seen_ns.setdefault((event.index, event.term), observed.time_ns)
            pending[observed.node].append((event.index, event.term))
        elif isinstance(event, Committed) and (positions := pending[observed.node]):
            due = (position for position in positions if position[0] <= event.index and position in log.configurations)
            committed |= {position: log.configurations[position] for position in due}
            pending[observed.node] = [position for position in positions if position[0] > event.index]
    last = max(committed)
    now = committed[last]
    all_configurations = (cut, *(log.configurations for log in logs.values()))
    begun = {
        position: config
        for by_position in all_configurations
        for position, config in by_position.items()
        if position[0] > last[0]
    }
    return [now] + [
        configuration
        for position, configuration in sorted(begun.items(), key=lambda item: item[0])
        if seen_ns[position] <= noticed_ns
        or not quorums.can_recover(configuration, _may_answer(now, configuration, ailing))
    ]


def _may_answer(before: Configuration, after: Configuration, faulty: Collection[NodeId]) -> set[NodeId]:
    """The members that answer after a change at best: the healthy ones, and all new voters.

    If they are too few, the operator has caused the outage by removing healthy servers, with correct code too.
    """
    voting = {*before.voters, *before.outgoing}
    return {node for node in after.members if node not in faulty or node not in voting}


class RecordedLog:
    """The log of one server, as recorded: where each term begins, and the changes of members in it."""

    def __init__(self, first: Configuration) -> None:
        self.runs: list[LogPosition] = [BEGINNING]  # where each term begins in the log: (index, term)
        self.length = 0
        self.configurations: dict[LogPosition, Configuration] = {BEGINNING: first}
        self._changed_at = 0  # no configuration has a higher index

    @property
    def last(self) -> tuple[int, int]:
        """Term and index of the last entry, in the order by which logs are compared (§5.4.1)."""
        return self.runs[-1][1], self.length

    def take(self, event: Event, others: Iterable[RecordedLog] = ()) -> None:
        """Follow one event; the members in a snapshot are read from another log with the same entry."""
        if isinstance(event, MembersChanged):
            self.configurations[event.index, event.term] = event.configuration
            self._changed_at = max(self._changed_at, event.index)
        elif isinstance(event, LogChanged):
            self._cut(event.after)
            for term, _, _ in event.entries:
                self._append(term)
        elif isinstance(event, Compacted) and not self.holds(event):  # installed from a leader's snapshot
            for other in others:
                if other.holds(event):
                    self.configurations, self._changed_at = dict(other.configurations), other._changed_at
            self._cut(event.index)
            self.runs = [BEGINNING, (event.index, event.term)]

    def _cut(self, length: int) -> None:
        self.length = length
        while self.runs[-1][0] > length:
            self.runs.pop()
        if length < self._changed_at:
            self.configurations = {
                position: configuration
                for position, configuration in self.configurations.items()
                if position[0] <= length
            }
            self._changed_at = length

    def _append(self, term: int) -> None:
        self.length += 1
        if term != self.runs[-1][1]:
            self.runs.append((self.length, term))

    def holds(self, end: Compacted) -> bool:
        """Whether this log has the last entry of a snapshot, and so all entries before it."""
        if end.index > self.length:
            return False
        return end.term == next(term for begin, term in reversed(self.runs) if begin <= end.index)


def blocking_learners(
    events: Iterable[Observed],
    first: Configuration,
    healthy: Sequence[NodeId],
    *,
    duration_ns: int,
    quorums: QuorumSystem,
) -> list[NodeId]:
    """Healthy servers that can't lead by their own logs, but whose refusals keep all others from leading.

    Raft has this gap by design. A leader sends its entries to a learner alone, and crashes for good. One of the others
    has a change in its log that gives the learner a vote and was never committed. So it needs the vote of the learner,
    which refuses, since its own log is better. The learner does not campaign, since its log does not have the change.

    Returns: none if a healthy server can win an election at the end, or could not even with these votes.
    """
    if not any(of_kinds(events, MembersChanged)):
        return []
    logs = defaultdict[NodeId, RecordedLog](lambda: RecordedLog(first))
    for observed in of_kinds(events, MembersChanged, LogChanged, Compacted):
        if observed.time_ns < duration_ns:
            logs[observed.node].take(observed.event, logs.values())
    latest = {node: logs[node].configurations[max(logs[node].configurations)] for node in healthy}
    candidates = [node for node in healthy if latest[node].may_lead(node)]
    learners = [node for node in healthy if node not in candidates]

    def can_lead(node: NodeId, granting: Collection[NodeId] = ()) -> bool:
        votes = [voter for voter in healthy if voter in granting or logs[voter].last <= logs[node].last]
        return quorums.elects(latest[node], votes)

    if any(map(can_lead, candidates)) or not any(can_lead(node, learners) for node in candidates):
        return []
    best = max(logs[node].last for node in candidates)
    return [node for node in learners if logs[node].last > best]
