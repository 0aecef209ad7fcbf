"""Raft's safety properties with all logs whole in memory: what `raft_safety` is held against, which lets go of them."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import Committed, Compacted, EntryName, LogChanged, MembersChanged
from splitbrain.actors.message import Event
from splitbrain.actors.state.configuration import Configuration, overlap
from splitbrain.cluster.journal import NodeStarted
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.internal.election_safety import two_leaders
from splitbrain.experiments.measure.checkers.internal.raft_order import EventOrder
from splitbrain.experiments.measure.checkers.internal.raft_replay import entry_named
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Observed

LISTED = 10  # violations of each property
PROPERTIES = (
    "election safety",
    "leader append-only",
    "log matching",
    "leader completeness",
    "state machine safety",
    "commit safety",
    "configurations overlap",
)


def raft_safety_in_full(events: Iterable[Observed], topology: Topology) -> Verdict:
    """The five properties of figure 3, that no commit index goes back, and that committed configurations in a row have
    overlapping quorums (§6).

    Sound: each violation is one of the recorded run. Complete for what was recorded: durable logs as nodes told
    them, commits as nodes knew them. An entry that was committed though nobody lived to say so is not known of.

    Args:
        events: of all nodes in order of time; each node's own order is what counts.

    Returns: invalid with the nodes, terms and indices by property; unknown if nobody was ever elected, or the
        events leave a hole in a log.
    """
    observed = events if isinstance(events, Sequence) else list(events)
    replay = Replay(topology)
    for one in observed:
        replay.take(one)
    replay.end()
    replay.judge_leaders()
    replay.judge_terms()
    return _verdict(replay)


def _verdict(replay: Replay) -> Verdict:
    broken = [name for name in PROPERTIES if replay.found[name]]
    reason = "; ".join(f"{name}: {replay.found[name][0]['what']}" for name in broken)
    elections = replay.elected + len(replay.elections)
    unknown = "" if elections else "nobody was ever elected, so nothing was tested"
    unknown = unknown or (replay.holes[0] if replay.holes else "")
    return Verdict(
        valid=False if broken else "unknown" if unknown else True,
        checked=elections + len(replay.committed),
        method="replay of logs, commits and elections",
        reason=reason or unknown,
        evidence={
            "elections": elections,
            "committed": len(replay.committed),
            "violations": {name: replay.found[name][:LISTED] for name in broken},
        },
    )


class Election(NamedTuple):
    """A node becomes leader, with this log."""

    node: int
    term: int
    log: list[EntryName]


class Placed(NamedTuple):
    """An entry as first seen at an (index, term)."""

    entry: EntryName
    before: int  # the term of the entry before it, 0 at the start
    node: int


class Replay(EventOrder):
    """The logs of all nodes at one moment, and what was committed and elected so far."""

    def __init__(self, topology: Topology) -> None:
        super().__init__()
        self.name = topology.name
        self.logs: dict[int, list[EntryName]] = defaultdict(list)
        self.placed: dict[tuple[int, int], Placed] = {}
        self.committed: list[EntryName] = []  # as first told, by index
        self.first_by: list[int] = []  # the node that told it
        self.agreed: dict[int, int] = defaultdict(int)  # up to where a node's commits were compared
        self.known: dict[int, int] = defaultdict(int)  # the greatest commit that a node told since it started
        self.reach: dict[int, int] = defaultdict(int)  # term -> the greatest index known committed in it
        self.elections: list[Election] = []
        self.elected = 0  # in elections that are judged already
        self.found: dict[str, list[dict[str, Any]]] = {name: [] for name in PROPERTIES}
        self.holes: list[str] = []
        self.leading: set[int] = set()
        self.leaders: dict[int, set[int]] = defaultdict(set)  # by term, since a quorum was forced last
        self.members: dict[tuple[int, int], MembersChanged] = {}  # by (index, term) of its entry
        self.unseen: set[int] = set()  # nodes of whose logs a part was not told

    def go_on(self, node: int, event: Event) -> None:
        """See `EventOrder.go_on`."""
        if isinstance(event, LogChanged):
            self.change_log(node, event)
        elif isinstance(event, Committed):
            self.commit(node, event)
        elif isinstance(event, Compacted):
            self.compact(node, event)
        elif isinstance(event, MembersChanged):
            self.members.setdefault((event.index, event.term), event)
        elif isinstance(event, NodeStarted):
            self.known[node] = 0  # what was committed is not on disk, and learned again
        elif isinstance(event, RoleChanged):
            self.leading.discard(node)
            if event.role == "leader":
                self.leading.add(node)
                if self.is_judged(node):
                    self.leaders[event.term].add(node)
                if self.is_judged(node) and node not in self.unseen:
                    self.elections.append(Election(node, event.term, list(self.logs[node])))

    def begin_anew(self) -> None:
        """See `EventOrder.begin_anew`."""
        self.judge_leaders()
        self.judge_terms()
        self.elected += len(self.elections)
        self.elections, self.committed, self.first_by = [], [], []
        self.agreed.clear()
        self.reach.clear()

    def judge_terms(self) -> None:
        """Election safety: no term has two leaders."""
        for term, nodes in sorted(self.leaders.items()):
            if len(nodes) > 1:
                names = [self.name(node) for node in sorted(nodes)]
                self.found["election safety"].append({"term": term, "nodes": names, "what": two_leaders(term, names)})
        self.leaders.clear()

    def joins(self, log: list[EntryName], index: int) -> bool:
        """Whether a server that was not told follows a forced quorum."""
        is_same = 0 < index <= len(self.committed) and self.committed[index - 1] == log[index - 1]
        return is_same and log[index - 1][0] > self.forced_term

    def change_log(self, node: int, change: LogChanged) -> None:
        """Log matching: one entry at an (index, term), and one term before it. By induction the rest follows."""
        log = self.logs[node]
        if node in self.leading and change.after < len(log):
            what = f"{self.name(node)} truncated its log from {len(log)} to {change.after} entries as the leader"
            self.found["leader append-only"].append({"index": change.after, "nodes": [self.name(node)], "what": what})
        if change.after > len(log):
            self.holes.append(
                f"the recording is incomplete: {self.name(node)}'s log skips from {len(log)} to {change.after}"
            )
            self.unseen.add(node)
            return
        del log[change.after :]
        self.agreed[node] = min(self.agreed[node], change.after)
        if self.survivors is not None:
            self.known[node] = min(self.known[node], change.after)
        for entry in change.entries:
            before, place = log[-1][0] if log else 0, (len(log) + 1, entry[0])
            first = self.placed.get(place)
            if first is None:
                first = self.placed[place] = Placed(entry, before, node)
            log.append(first.entry if first.entry == entry else entry)  # one object for all logs, of millions
            if (first.entry, first.before) != (entry, before) and self.is_judged(node):
                self.mismatch(len(log), first, Placed(entry, before, node))

    def mismatch(self, index: int, first: Placed, other: Placed) -> None:
        term = other.entry[0]
        one, two = self.name(first.node), self.name(other.node)
        differs = (
            f"hold different entries, {entry_named(first.entry)} and {entry_named(other.entry)}"
            if first.entry != other.entry
            else f"agree, but the entries before it are of terms {first.before} and {other.before}"
        )
        what = f"at index {index}, term {term}, the logs of {one} and {two} {differs}"
        self.found["log matching"].append({"index": index, "term": term, "nodes": [one, two], "what": what})

    def last_committed(self) -> int:
        """See `EventOrder.last_committed`."""
        return len(self.committed)

    def stands(self, node: int, change: Compacted) -> bool:
        """See `EventOrder.stands`."""
        log = self.logs[node]
        return change.index <= len(log) and (not change.index or log[change.index - 1][0] == change.term)

    def compact(self, node: int, change: Compacted) -> None:
        """The log begins behind a committed entry: one that stands there already, or a snapshot's last one."""
        if self.stands(node, change):
            return
        if change.index > len(self.committed):
            self.holes.append(
                f"the recording is incomplete: {self.name(node)} has a snapshot up to {change.index}, "
                f"but what is known to be committed ends at {len(self.committed)}"
            )
            self.unseen.add(node)
            self.logs[node], self.agreed[node] = [], 0
            return
        self.unseen.discard(node)
        self.logs[node] = self.committed[: change.index]
        self.agreed[node] = change.index
        if self.is_judged(node) and self.committed[change.index - 1][0] != change.term:
            self.diverge(change.index - 1, node)

    def commit(self, node: int, commit: Committed) -> None:
        """State machine safety: at each index all nodes commit the same entry."""
        log, known = self.logs[node], self.known[node]
        if commit.index <= known:
            what = f"{self.name(node)} lowered its commit index from {known} to {commit.index}"
            self.found["commit safety"].append({"index": commit.index, "nodes": [self.name(node)], "what": what})
        self.known[node] = max(known, commit.index)
        if commit.index > len(log):
            hole = f"{self.name(node)} commits up to {commit.index}, but its log ends at {len(log)}"
            self.holes.append(f"the recording is incomplete: {hole}")
            return
        if not self.is_judged(node):
            if not self.survivors or not self.joins(log, commit.index):
                return
            self.survivors = {node, *self.survivors}
        self.reach[commit.term] = max(self.reach[commit.term], commit.index)
        for position in range(self.agreed[node], commit.index):
            if position == len(self.committed):
                self.committed.append(log[position])
                self.first_by.append(node)
                self.judge_members(position + 1, log[position])
            elif self.committed[position] != log[position]:
                self.diverge(position, node)
        self.agreed[node] = max(self.agreed[node], commit.index)

    def judge_members(self, index: int, entry: EntryName) -> None:
        """A configuration is committed: no quorum of it may do without the one before (§6)."""
        change = self.members.get((index, entry[0])) if entry[1] == Configuration.process else None
        if change is None or change.configuration.forced != change.before.forced:
            return
        if not overlap(change.before, change.configuration):
            what = f"at index {index} {change.configuration} follows {change.before}, but their quorums are disjoint"
            self.found["configurations overlap"].append({"index": index, "what": what})

    def diverge(self, position: int, node: int) -> None:
        one, two = self.name(self.first_by[position]), self.name(node)
        first, other = entry_named(self.committed[position]), entry_named(self.logs[node][position])
        what = f"at index {position + 1} {one} committed {first} and {two} committed {other}"
        self.found["state machine safety"].append({"index": position + 1, "nodes": [one, two], "what": what})

    def judge_leaders(self) -> None:
        """Leader completeness: what was committed in earlier terms stands in the log of each new leader.

        When the commit became known plays no part: an entry of term 3 that a majority holds is in the log of the
        leader of term 4, even if the old leader counts the answers later than that election.
        """
        for election in self.elections:
            due = max((index for term, index in self.reach.items() if term < election.term), default=0)
            due = min(due, len(self.committed))
            if election.log[:due] != self.committed[:due]:
                self.incomplete(election, due)

    def incomplete(self, election: Election, due: int) -> None:
        log = election.log
        pairs = enumerate(self.committed[:due])
        index = next(place for place, entry in pairs if place >= len(log) or log[place] != entry) + 1
        has = entry_named(log[index - 1]) if index <= len(log) else "nothing"
        term = min(term for term, reach in self.reach.items() if reach >= index)
        lost = f"{entry_named(self.committed[index - 1])}, committed at index {index} in term {term}"
        what = f"{self.name(election.node)} became leader of term {election.term} with {has} in place of {lost}"
        self.found["leader completeness"].append(
            {"index": index, "term": election.term, "nodes": [self.name(election.node)], "what": what}
        )
