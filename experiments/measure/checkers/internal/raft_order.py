"""The order in which Raft events are judged: the commits of a snapshot's entries come before the snapshot.

A snapshot may be recorded before any node has reported its entries as committed, since the sender may still be writing
to its disk. Then the receiver's events wait: only each node's own order matters.

This module also decides which servers are judged. When an operator has forced a quorum, the entries of lost servers are
given up. From then on only the survivors' commits count, and Raft's rules hold only among the survivors.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator
from itertools import islice
from operator import length_hint

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import Committed, Compacted, MembersChanged, QuorumForced
from splitbrain.actors.message import Event
from splitbrain.cluster.journal import Written
from splitbrain.experiments.measure.recording import Observed

BATCH = 4_096  # entries


class EventOrder(ABC):
    """Passes events to `go_on` in the order in which they can be judged."""

    def __init__(self) -> None:
        self.survivors: set[int] | None = None  # a forced quorum and its followers so far; None: none was forced
        self.forced_term = 0  # the latest term in which a server accepted a forced quorum
        self.forced_nodes: tuple[int, ...] = ()  # those that the latest command named, while they are the voters
        self.forced_terms: dict[int, int] = {}  # by node: the term in which it accepted that command
        self.terms: dict[int, int] = {}
        self.obeyed: set[tuple[int, int]] = set()  # (node, term) for each term that a forced quorum began
        self.early: dict[int, list[Observed]] = {}  # by node: a snapshot that waits for its commits, and later events
        self._batch: list[Written] = []
        self._unread: Iterator[Written] = iter(())  # the rest of the batch
        self._taken_ns: int | None = None  # of the event in `hand_on`, which may have waited

    def batches(self, entries: Iterable[Written]) -> Iterator[Iterator[Written]]:
        """The entries in batches, so that `now_ns` knows the current one without any work for each entry."""
        entries = iter(entries)
        while batch := list(islice(entries, BATCH)):
            self._batch, self._unread = batch, iter(batch)
            yield self._unread

    def now_ns(self) -> int | None:
        """The time of the event that is being judged; None if it was passed without one."""
        if self._taken_ns is not None or not self._batch:
            return self._taken_ns
        return self._batch[-1 - length_hint(self._unread)][0]

    @abstractmethod
    def last_committed(self) -> int:
        """The largest index that a node has reported as committed."""

    @abstractmethod
    def stands(self, node: int, change: Compacted) -> bool:
        """Whether the node's log already has the last entry of this snapshot."""

    @abstractmethod
    def go_on(self, node: int, event: Event) -> None:
        """Judge an event whose turn has come."""

    @abstractmethod
    def begin_anew(self) -> None:
        """From now on only commits by the survivors of a forced quorum count; logs stay as they are."""

    def is_judged(self, node: int) -> bool:
        """Whether Raft's rules hold for a server: after a forced quorum, only for its members."""
        return self.survivors is None or node in self.survivors

    def may_be_given_up(self, node: int, term: int) -> bool:
        """Whether an entry of this term is from before a forced quorum: a commit index from then promises nothing."""
        return self.survivors is not None and term <= self.forced_terms.get(node, self.forced_term)

    def _judge(self, observed: Observed) -> None:
        self._taken_ns = observed.time_ns
        self.hand_on(observed.node, observed.event)
        self._taken_ns = None

    def hand_on(self, node: int, event: Event) -> None:
        """Update which servers are judged, then pass the event to `go_on`."""
        if isinstance(event, RoleChanged):
            self.terms[node] = event.term
            if event.role == "leader" and self.survivors is not None and node not in self.survivors:
                self.survivors.clear()  # a lost server is back and leads by its old configuration: no rule holds now
        elif isinstance(event, QuorumForced) and (event.began < 0 or (node, event.began) not in self.obeyed):
            self.obey(node, event)
        elif isinstance(event, MembersChanged) and self.ends_forced_members(event):
            self.forced_nodes = ()  # so a later command for the same servers counts as new
        self.go_on(node, event)

    def ends_forced_members(self, change: MembersChanged) -> bool:
        """Whether a membership change after the latest forced quorum changes its voters."""
        return change.term > self.forced_term and set(change.configuration.voters) != set(self.forced_nodes)

    def obey(self, node: int, forced: QuorumForced) -> None:
        """Record that a server accepted a forced quorum. A named server that missed it keeps its old configuration."""
        term = max(self.terms.get(node, 0), forced.began)
        if forced.nodes != self.forced_nodes or node in self.forced_terms:  # a new command
            self.forced_terms = {member: term for member in forced.nodes if self.forced_terms.get(member) == term}
        self.obeyed.add((node, forced.began))
        self.forced_nodes, self.forced_terms[node] = forced.nodes, term
        self.survivors = {node, *(self.survivors or set()).intersection(self.forced_terms)}
        self.forced_term = max(self.forced_term, term)
        self.begin_anew()

    def take(self, observed: Observed) -> None:
        """Judge one event, or let it wait."""
        node, event = observed.node, observed.event
        if node in self.early:
            self.early[node].append(observed)
        elif isinstance(event, Compacted) and event.index > self.last_committed() and not self.stands(node, event):
            self.early[node] = [observed]
        else:
            self._judge(observed)
            if self.early and isinstance(event, Committed):
                self.catch_up()

    def catch_up(self) -> None:
        """Process the waiting events whose commits have now been reported."""
        for node in list(self.early):
            if node not in self.early:
                continue  # commits in another node's waiting events have released it
            waiting = self.early[node]
            first = waiting[0].event
            assert isinstance(first, Compacted), "nothing else begins to wait"
            if first.index <= self.last_committed():
                del self.early[node]
                for observed in waiting:
                    self.take(observed)

    def end(self) -> None:
        """Flush all waiting events at the end of the run. A node whose snapshot still waits has an unknown log."""
        while self.early:
            _, waiting = self.early.popitem()
            for observed in waiting:
                self._judge(observed)
