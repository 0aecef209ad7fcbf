"""Describes the events of servers for `story`."""

from collections import defaultdict
from collections.abc import Callable, Sequence

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import Committed, Compacted, EntryName, LogChanged, MembersChanged, StateSummed
from splitbrain.actors.events.members import PlaceChanged
from splitbrain.actors.events.replicas import Held
from splitbrain.actors.history import Retried
from splitbrain.actors.message import NodeId
from splitbrain.actors.service_caller import FIRST_PROCESS
from splitbrain.actors.state.configuration import Configuration
from splitbrain.cluster.journal import (
    DiskFailed,
    InvariantBroken,
    NodeDraining,
    NodePaused,
    NodeResumed,
    NodeStarted,
    NodeStopped,
)
from splitbrain.cluster.named import who_is
from splitbrain.compat.message_capture import CapturedMessage, voters
from splitbrain.experiments.measure.checkers.internal.invariants import after_what
from splitbrain.experiments.measure.checkers.internal.raft_replay import entry_named
from splitbrain.experiments.measure.recording import Observed
from splitbrain.experiments.text.plurals import plural
from splitbrain.experiments.tools.search.counterexample.focus import Focus

NAMED, FIRST, SECOND, LAST = range(4)
"""Priorities: named by the verdict's reason; always shown; shown if there is room; only if there is much room."""

MEMBERSHIP_STATES = {
    "out": "is not in the ring",
    "joining": "is joining the ring",
    "normal": "is a full member of the ring",
    "leaving": "is leaving the ring",
    "left": "has left the ring",
}
"""A node's membership state -> its description."""


class EventDescriber:
    """Describes events in words. It tracks each node's state, to say what an event changed."""

    def __init__(self, name: Callable[[NodeId], str], named: Focus, heard: Sequence[CapturedMessage]) -> None:
        self._name = name
        self._named = named
        self._messages = heard
        self._leader_terms: dict[NodeId, int] = {}  # leader -> its term
        self._fresh: set[NodeId] = set()  # nodes that have started and not yet reported their logs
        self._length: dict[NodeId, int] = defaultdict(int)
        self._held: dict[tuple[NodeId, int], EntryName] = {}  # at the indices that the reason names
        self._committed: dict[NodeId, int] = defaultdict(int)
        self._known_committed: set[tuple[int, EntryName | None]] = set()  # (index, entry), committed by any node
        self._versions: dict[str, dict[int, int]] = defaultdict(dict)  # key or state -> fingerprint -> number
        self._holding: dict[NodeId, dict[str, int]] = defaultdict(dict)  # node -> key -> version
        self._members: dict[NodeId, set[tuple[int, Configuration]]] = defaultdict(set)  # already shown

    def describe(self, one: Observed) -> tuple[int, str] | None:
        """An event's priority and description; None if the story leaves it out."""
        who, event = who_is(one.node, self._name), one.event
        match event:
            case RoleChanged():
                return self._role(one, who, event)
            case NodeStarted():
                return self._start(one.node, who, event)
            case NodeStopped():
                self._leader_terms.pop(one.node, None)
                return FIRST, f"{who} is down"
            case NodeDraining():
                return FIRST, f"{who} begins to drain"
            case NodePaused():
                return SECOND, f"{who} is paused"
            case NodeResumed():
                return SECOND, f"{who} resumes"
            case DiskFailed():
                return FIRST, f"{who} stops because its disk failed: {event.reason}"
            case InvariantBroken():
                after = f" ({after_what(event)})" if event.after else ""
                return NAMED, f"assertion failed on {self.standing(one.node)}: {event.invariant}{after}"
            case LogChanged():
                return self._log(one.node, who, event)
            case Compacted():
                return self._compacted(one.node, who, event)
            case StateSummed() if event.index in self._named.indices:
                state = f"state machine after index {event.index}"
                return NAMED, f"{who}'s {state} is version {self._version(state, event.checksum)}"
            case Held():
                return self._holds(one.node, who, event) if event.key in self._named.keys else None
            case PlaceChanged():
                return FIRST, f"{who} {MEMBERSHIP_STATES[event.place]}"
            case Committed():
                return self._commit(one.node, who, event)
            case Retried():
                caller = who if event.process >= FIRST_PROCESS else f"{who}/{event.process}"
                return LAST, f"{caller} retries its request (attempt {event.attempt})"
            case MembersChanged():
                return self._changed_members(one.node, who, event)
            case _:
                return None

    def standing(self, node: NodeId) -> str:
        """A node's name and state: "n1 (leader of term 5, commit index 2, last index 9)".

        For a store's replica, the state is its versions of the keys that the reason names.
        """
        who = self._name(node)
        if node not in self._length:
            held = ", ".join(f"has version {version} of {key}" for key, version in self._holding[node].items())
            return f"{who} ({held})" if held else who
        leads = f"leader of term {self._leader_terms[node]}, " if node in self._leader_terms else ""
        return f"{who} ({leads}commit index {self._committed[node]}, last index {self._length[node]})"

    def _holds(self, node: NodeId, who: str, event: Held) -> tuple[int, str]:
        """Describe a replica's new content for a key. Equal version numbers mean equal content."""
        if not event.fingerprint:
            self._holding[node].pop(event.key, None)
            return SECOND, f"{who} no longer stores {event.key}"
        version = self._holding[node][event.key] = self._version(event.key, event.fingerprint)
        content = (
            f"{event.siblings} siblings" if event.siblings > 1 else "one value" if event.siblings else "a tombstone"
        )
        return SECOND, f"{who} stores version {version} of {event.key}: {content}"

    def _version(self, subject: str, fingerprint: int) -> int:
        """The version number of a content. Contents of a key or state are numbered in order of appearance."""
        versions = self._versions[subject]
        return versions.setdefault(fingerprint, len(versions) + 1)

    def _changed_members(self, node: NodeId, who: str, event: MembersChanged) -> tuple[int, str] | None:
        """Describe a membership change only once: after a restart a node reads it from its log again."""
        shown, change = self._members[node], (event.index, event.configuration)
        if change in shown:
            return None
        shown.add(change)
        return FIRST, f"{who} uses the configuration at index {event.index}: {self._groups(event.configuration)}"

    def _groups(self, configuration: Configuration) -> str:
        groups = {
            "voters": configuration.voters,
            "joint with the old voters": configuration.outgoing,
            "learners": configuration.learners,
            "witnesses": configuration.witnesses,
        }
        return "; ".join(f"{name} {', '.join(map(self._name, group))}" for name, group in groups.items() if group)

    def _start(self, node: NodeId, who: str, event: NodeStarted) -> tuple[int, str] | None:
        self._committed[node] = 0
        self._fresh.add(node)
        return (FIRST, f"{who} restarts") if event.incarnation else None

    def _role(self, observed: Observed, who: str, event: RoleChanged) -> tuple[int, str] | None:
        node, term = observed.node, event.term
        if event.role == "leader":
            candidate, self._leader_terms[node] = self.standing(node), term
            votes = [self._name(voter) for voter in voters(node, term, observed.time_ns, self._messages)]
            chosen = f", with the {plural('vote', len(votes))} of {', '.join(votes)}" if votes else ""
            return NAMED if term in self._named.terms else FIRST, f"{candidate} becomes leader of term {term}{chosen}"
        if self._leader_terms.pop(node, None) is not None:
            return SECOND, f"{self.standing(node)} steps down and becomes {event.role} in term {term}"
        if event.role != "candidate":
            return None
        return election_weight(term, self._named), f"{who} becomes candidate in term {term}"

    def _compacted(self, node: NodeId, who: str, event: Compacted) -> tuple[int, str] | None:
        self._committed[node] = max(self._committed[node], event.index)
        if not event.installed:
            return None
        before, self._length[node] = self._length[node], event.index
        instead = f", replacing its log of {_count(before)}" if before else ""
        weight = NAMED if any(index <= event.index for index in self._named.indices) else FIRST
        return weight, f"{who} installs a snapshot up to index {event.index}{instead}"

    def _log(self, node: NodeId, who: str, event: LogChanged) -> tuple[int, str] | None:
        before, self._length[node] = self._length[node], event.after + len(event.entries)
        for index in self._named.indices:
            if event.after < index <= self._length[node]:
                self._held[node, index] = event.entries[index - event.after - 1]
            elif index > self._length[node]:
                self._held.pop((node, index), None)
        if node in self._fresh:
            self._fresh.discard(node)
            if self._length[node] < before:
                return FIRST, f"{who} recovers {_count(self._length[node])} from its disk; its log had {before}"
            return None
        if event.after < before:
            put = f" and appends {self._put(node, event)}" if event.entries else ""
            return FIRST, f"{who} truncates its log from {_count(before)} to {event.after}{put}"
        if any(event.after < index <= self._length[node] for index in self._named.indices):
            return SECOND, f"{who} appends {self._put(node, event)}"
        return None

    def _put(self, node: NodeId, event: LogChanged) -> str:
        """Describe the appended entries, in detail those at the indices that the reason names."""
        new = [index for index in sorted(self._named.indices) if event.after < index <= self._length[node]]
        named = ", ".join(f"{entry_named(self._held[node, index])} at index {index}" for index in new)
        if len(new) == len(event.entries):
            return named
        terms = sorted({entry[0] for entry in event.entries})
        entries = f"{_count(len(event.entries))} of {plural('term', len(terms))} {' and '.join(map(str, terms))}"
        return f"{entries}, including {named}" if named else entries

    def _commit(self, node: NodeId, who: str, event: Committed) -> tuple[int, str] | None:
        """Describe a commit with its entries. Only the first node that commits an entry at an index is marked."""
        before, self._committed[node] = self._committed[node], event.index
        new = [
            (index, self._held.get((node, index)))
            for index in sorted(self._named.indices)
            if before < index <= event.index
        ]
        if not new:
            return None
        is_news = bool(set(new) - self._known_committed)
        self._known_committed.update(new)
        entries = ", ".join(
            f"{entry_named(entry)} at index {index}" if entry else f"index {index}" for index, entry in new
        )
        return NAMED if is_news else SECOND, f"{who}, in term {event.term}, commits {entries}"


def election_weight(term: int, named: Focus) -> int:
    """The priority of a term's candidates and votes."""
    if named.elections is None:
        return LAST
    return FIRST if term in named.elections else LAST if named.elections else SECOND


def _count(entries: int) -> str:
    return "1 entry" if entries == 1 else f"{entries} entries"
