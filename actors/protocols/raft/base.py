"""The common base of all parts of Raft: a server's state, its start, and the methods that the parts call on each other.

Each part has its own file, one for each section of the papers: `elections` (§5.2, §5.4.1), `replication`
(§5.3, §5.4.2), `snapshots` (§7), `reads` (thesis §6.4), `membership` (thesis, chapter 4), `transfer` (thesis §3.10),
`clients` (§8), `commands` (operators' commands), `invariants`. `raft` puts them together.
"""

from collections.abc import Callable, Iterable, Sequence
from inspect import getattr_static, isfunction
from typing import Any, ClassVar

import msgspec

from splitbrain.actors.client import Command
from splitbrain.actors.election import Role, RoleChanged
from splitbrain.actors.events.logs import Compacted, EntryName, LogChanged, LogRotten, MembersChanged
from splitbrain.actors.fault_model import Bound
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.protocols.raft.failback import Failback
from splitbrain.actors.protocols.raft.freshness import Freshness
from splitbrain.actors.protocols.raft.messages import Reconfigure
from splitbrain.actors.protocols.raft.pending import Order, Reading, Waiting
from splitbrain.actors.protocols.raft.settings import LATEST_VERSION, RaftSettings
from splitbrain.actors.routing import Choice
from splitbrain.actors.server_names import first_named, rank_in
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.key_value import NO_PAYLOAD, KeyValue
from splitbrain.actors.state.log import Entry, Log, LogId
from splitbrain.actors.state.machine import StateMachine
from splitbrain.actors.state.progress import Progress
from splitbrain.actors.state.quorum import majority
from splitbrain.actors.state.quorum_system import MAJORITIES, OwnQuorums, QuorumSystem
from splitbrain.actors.state.snapshot import Incoming, Item, Snapshot

INCOMING = "incoming"
"""The name of the log on disk that holds the chunks of a partly received snapshot."""

FORCED_TERMS = 1 << 20
"""Each forced quorum starts a range of this many terms: more than elections ever use."""


class RaftBase(Actor):
    """State and start; the parts implement the methods that raise NotImplementedError."""

    client_choice: ClassVar[Choice | None] = "leader"
    settings_type = RaftSettings
    _has_own_quorums: ClassVar[bool] = False
    versions: ClassVar = LATEST_VERSION
    logs: ClassVar = {"log": Entry, INCOMING: Item}
    snapshot_type: ClassVar[type | None] = Snapshot
    volatile: ClassVar = {
        "role": Role,
        "leader": NodeId | None,
        "term": int,
        "voted_for": NodeId | None,
        "log": Log,
        "commit": int,
        "applied": int,
        "machine": KeyValue,
        "configurations": list[tuple[int, Configuration]],
        "configuration": Configuration,
        "rotten": tuple[int, int] | None,
        "votes": list[NodeId],
        "refusals": list[NodeId],
        "polled": list[NodeId] | None,
        "patience": int,
        "timeout_ns": int,
        "heard_ns": int,
        "progress": dict[NodeId, Progress],
        "waiting": dict[int, Waiting],
        "uncommitted_bytes": int,
        "stored": int,
        "snapshot": Snapshot | None,
        "incoming": Incoming | None,
        "round": int,
        "answered_round": int,
        "sent_rounds": dict[int, int],
        "early_reads": list[Reading],
        "unconfirmed": list[Reading],
        "asked": dict[int, Reading],
        "later_reads": list[Reading],
        "reads_asked": int,
        "confirmed_ns": int | None,
        "freshness": Freshness | None,
        "had": int,
        "lives": int,
        "forced": Configuration | None,
        "removed_at": LogId,
        "orders": dict[int, Order],
        "goal": Reconfigure | None,
        "leaving": bool,
        "transferee": NodeId | None,
        "handed_over": bool,
        "failback": Failback | None,
    }
    # Too many attributes for CPython's key-sharing dicts: without slots, method calls would be about 50% slower.
    __slots__ = (
        *volatile,
        "compacts",
        "is_service_busy",
        "notes_hearing",
        "reads_by_log",
        "settings",
        "sticky",
        "timeouts",
        "version",
        "window",
        "window_bytes",
    )

    def __init_subclass__(cls) -> None:
        """Note whether a subclass has its own quorums."""
        super().__init_subclass__()
        for name in ("is_commit_quorum", "is_election_quorum"):
            method = getattr_static(cls, name)
            if isfunction(method):
                raise TypeError(f"{cls.__name__}.{name} needs @classmethod, since checkers call it without a server")
            if method is not getattr_static(RaftBase, name):
                cls._has_own_quorums = True

    @classmethod
    def is_commit_quorum(cls, settings: Any, servers: frozenset[NodeId], voters: tuple[NodeId, ...]) -> bool:
        """Whether `servers`, which are some of the `voters`, can commit an entry, confirm a read and keep a leader.

        The servers of a service are numbered from 0. The result must depend only on the arguments, and a set that
        includes a quorum must be one too.
        """
        return len(servers) >= majority(len(voters))

    @classmethod
    def is_election_quorum(cls, settings: Any, servers: frozenset[NodeId], voters: tuple[NodeId, ...]) -> bool:
        """Whether the votes or pre-votes of `servers`, which are some of the `voters`, win an election.

        Each election quorum must share a server with each commit quorum, and with each other election quorum.
        """
        return len(servers) >= majority(len(voters))

    @classmethod
    def _quorum_system_of(cls, settings: RaftSettings, first: NodeId) -> QuorumSystem:
        """The quorums of a service that begins with the server `first`."""
        if not cls._has_own_quorums:
            return MAJORITIES
        return OwnQuorums(cls.is_commit_quorum, cls.is_election_quorum, settings, first)

    @classmethod
    def bounds(cls, settings: RaftSettings) -> tuple[Bound, ...]:
        """Only lease reads depend on clocks (thesis §6.4.1)."""
        if settings.reads != "lease":
            return ()
        return (Bound("clock_drift", "ppm", settings.clock_drift * 1e6, "lease reads depend on clock_drift"),)

    @classmethod
    def deciders(cls, settings: RaftSettings, servers: int) -> tuple[NodeId, ...]:
        return first_configuration(settings, servers).voters

    @classmethod
    def _first_spares(cls, settings: RaftSettings, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
        return () if settings.voters is None else tuple(servers[settings.voters + settings.learners :])

    @classmethod
    def _announced_spares(cls, settings: RaftSettings, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
        return cls._first_spares(settings, servers) if settings._announces_members else ()

    def __init__(self, node: Node, settings: RaftSettings, machine: StateMachine | None = None) -> None:
        """Set up an empty server; `start` loads its persistent state.

        Args:
            machine: the state machine that applies committed commands; None: a key-value store.
        """
        super().__init__(node, settings)
        self.settings = settings
        self.version = node.version or (1 if settings.upgrade and not node.incarnation else LATEST_VERSION)
        self.reads_by_log = settings.reads == "log"
        self.sticky = settings.is_sticky
        self.notes_hearing = self.sticky
        self.compacts = settings.snapshot_every is not None
        self.window = settings.in_flight
        self.window_bytes = None if settings.in_flight_kb is None else 1000 * settings.in_flight_kb
        self.timeouts = node.random("election time-out")
        # persistent (figure 2)
        self.term = 0
        self.voted_for: NodeId | None = None
        self.log = Log()
        self.snapshot: Snapshot | None = None
        # derived from the log and the snapshot
        self.commit = 0
        self.applied = 0
        self.machine: StateMachine = KeyValue() if machine is None else machine
        self.configuration = first_configuration(settings, len(node.peers), first=node.peers[0])
        self.configurations = [(0, self.configuration)]  # (index of its entry, configuration), the latest at the end
        self.rotten: tuple[int, int] | None = None  # (term, end of the log) when bit rot destroyed entries
        self.forced: Configuration | None = None  # set by an operator, until a later configuration is committed
        self.removed_at = LogId(0, 0)  # the latest entry that a notice of its removal has named
        self.orders: dict[int, Order] = {}  # operators' commands by their number in the run
        # elections
        self.role: Role = "follower"
        self.leader: NodeId | None = None
        self.votes: list[NodeId] = []
        self.refusals: list[NodeId] = []
        self.polled: list[NodeId] | None = None  # servers that granted a pre-vote; None: none is under way
        self.patience = 0  # election time-outs skipped in favour of preferred servers
        self.timeout_ns = 0  # the election time-out that was drawn last
        self.heard_ns = 0  # monotonic time of the last message from a leader; only with settings.is_sticky
        self.incoming: Incoming | None = None
        self.asked: dict[int, Reading] = {}  # by number: reads that wait for the leader's read index
        self.later_reads: list[Reading] = []  # reads that wait until the log is applied up to their index
        self.reads_asked = 0
        self.confirmed_ns: int | None = None  # all entries committed by this time are applied, as a leader confirmed
        self.freshness = Freshness() if settings.renews_staleness else None
        self.had = 0  # the log's end at the last start: stale reads wait until it is applied again
        self.lives = 0  # how often it had to discard its state after a forced quorum
        self.failback: Failback | None = None
        if settings.leader_priority:
            self.failback = Failback({peer: rank_in(settings.leader_priority, node, peer) for peer in node.peers})
        self.is_service_busy: Callable[[], bool] | None = None  # set by a service that runs on top of this server
        self.begin_leading()

    def begin_leading(self) -> None:
        """Reset a leader's volatile state (figure 2)."""
        self.progress: dict[NodeId, Progress] = {}
        self.waiting: dict[int, Waiting] = {}
        self.uncommitted_bytes = 0
        self.stored = 0  # last index on this leader's own disk; used only with parallel_write
        self.round = 0
        self.answered_round = 0  # the last round that a commit quorum answered
        self.sent_rounds: dict[int, int] = {}  # when the rounds after that one were sent, by the monotonic clock
        self.early_reads: list[Reading] = []  # reads that came before an entry of this term was committed
        self.unconfirmed: list[Reading] = []  # reads that wait for their round, in order
        if self.freshness is not None:
            self.freshness.renewals.clear()  # their rounds are those of an earlier term
        self.goal: Reconfigure | None = None
        self.leaving = False  # whether to leave the joint configuration once it is committed, by an operator's command
        self.transferee: NodeId | None = None
        self.handed_over = False  # whether it has sent TimeoutNow: the receiver may start an election at any time

    def start(self) -> None:
        """Load term, vote, snapshot and log from disk (figure 2, persistent state), and begin as a follower."""
        disk, wanted = self.node.load(), self.settings.first_leaders
        first_leader = first_named(wanted, self.node, self.first_candidates()) if wanted else None
        self.term = disk.facts.get("term", 0 if first_leader is None else 1)
        self.voted_for = disk.facts.get("voted_for", first_leader)
        self.node.emit(RoleChanged("follower", self.term))
        if disk.snapshot is not None:
            self.resume_from(disk.snapshot, LogId(*disk.facts["base"]))
        self.log.extend(disk.logs.get("log", []))
        began = self.log.start
        if self.snapshot is not None and self.log.last_index < self.snapshot.last.index:
            self.begin_behind(self.snapshot)
        self.node.emit(LogChanged(self.log.start, names(self.log.entries)))
        self.adopt_logged_configurations()
        if disk.facts.get(INCOMING):
            self.incoming = Incoming(LogId(*disk.facts[INCOMING]), tuple(disk.logs.get(INCOMING, ())))
        self.rotten = tuple(disk.facts["rotten"]) if disk.facts.get("rotten") else None
        if "log" in disk.rotten:
            self.regret(began + disk.rotten["log"])
        elif self.rotten is not None:
            self.node.emit(LogRotten(self.log.last_index, self.rotten[1]))  # it may have crashed before emitting it
        self.had = max(self.log.last_index, self.rotten[1] if self.rotten else 0)
        if disk.facts.get("forced"):
            self.resume_forced(*disk.facts["forced"])
        if disk.facts.get("orders"):
            self.orders = msgspec.json.decode(disk.facts["orders"], type=dict[int, Order])
            self.report_ends()
        self.heard_ns = self.node.monotonic_ns()  # before a crash it may have promised a leader not to vote
        self.reset_election_timer()
        if self.node.incarnation:
            return
        if first_leader is not None:
            self.begin_first_term(first_leader)
        elif self.settings.early_election and self.term == 0:
            self.skip_shortest_timeout()

    def skip_shortest_timeout(self) -> None:
        """A new server has no leader to wait for, and has promised nothing. The random part keeps candidates apart."""
        self.allow_votes_at_once()
        self.node.set_timer("election", max(0, self.timeout_ns - self.settings.election_timeout_ns[0]))

    def allow_votes_at_once(self) -> None:
        """End the refusal of votes that follows a start. Only a server that has promised no leader may do so."""
        self.heard_ns -= self.settings.election_timeout_ns[0]

    def first_candidates(self) -> Sequence[NodeId]:
        """The servers that may lead the initial configuration. Call it before the disk's configuration is loaded."""
        return [voter for voter in self.configuration.voters if self.configuration.may_lead(voter)]

    def regret(self, had: int) -> None:
        """Record that bit rot destroyed entries up to `had`, perhaps acknowledged ones: no vote until repaired."""
        before = self.rotten[1] if self.rotten else 0
        self.rotten = (self.term, max(had, before))
        self.node.save(rotten=self.rotten)  # so that it survives a restart
        self.node.emit(LogRotten(self.log.last_index, had))

    def regain(self) -> None:
        """After a leader's message, check whether all entries that bit rot destroyed are restored.

        Once an entry of the leader's term is committed here, so is everything committed before that term. If the term
        has not changed since the damage, the leader may count on more entries, up to the former end of the log.
        """
        assert self.rotten is not None
        term, had = self.rotten
        restored = self.commit > 0 and self.log.term_at(self.commit) == self.term
        if restored and (self.term > term or self.log.last_index >= had):
            if self.term > term:
                self.had = min(self.had, self.commit)  # later entries were never committed
            self.rotten = None
            self.node.save(rotten=None)

    def resume_from(self, snapshot: Snapshot, base: LogId) -> None:
        """Restore a snapshot from disk; the log continues after `base`, which may be before the snapshot's end."""
        self.snapshot = snapshot
        self.machine.load(snapshot.items)
        self.commit = self.applied = snapshot.last.index
        self.log.begin_behind(base)
        self.configurations = [(snapshot.last.index, snapshot.configuration)]
        self.configuration = snapshot.configuration
        self.node.emit(Compacted(base.term, base.index))

    def begin_behind(self, snapshot: Snapshot) -> None:
        """Restart the log after the snapshot, because bit rot destroyed entries that the snapshot covers."""
        held = len(self.log.entries)
        self.log.begin_behind(snapshot.last)
        self.write_snapshot(snapshot, held)
        self.node.emit(Compacted(snapshot.last.term, snapshot.last.index))

    def adopt_logged_configurations(self) -> None:
        """Use the latest configuration in the log, whether committed or not (§6).

        Emits each change again: a crash may have come after the entry reached the disk but before its event left.
        """
        for index in range(self.configurations[0][0] + 1, self.log.last_index + 1):
            command = self.log[index].command
            if type(command) is Configuration:
                before = self.configurations[-1][1]
                self.node.emit(MembersChanged(self.log.term_at(index), index, before, command))
                self.configurations.append((index, command))
        self.configuration = self.configurations[-1][1]

    @property
    def quorum_system(self) -> QuorumSystem:
        """No attribute holds it, since the searches copy and compare all attributes."""
        return self._quorum_system_of(self.settings, self.node.peers[0]) if self._has_own_quorums else MAJORITIES

    @property
    def is_witness(self) -> bool:
        return self.node.id in self.configuration.witnesses

    def has_removal_notice(self) -> bool:
        """Whether a notice of its removal is newer than its log. A forced quorum overrides both."""
        return self.log.last_id < self.removed_at and self.forced is None

    def is_outside_cluster(self) -> bool:
        """Whether it knows that it is no member."""
        return self.node.id not in self.configuration.members or self.has_removal_notice()

    def others(self) -> list[NodeId]:
        """All other members."""
        return [member for member in self.configuration.members if member != self.node.id]

    # methods that the parts call on each other

    def become_follower(self, term: int) -> None:
        raise NotImplementedError

    def lacks_promises(self) -> bool:
        raise NotImplementedError

    def become_candidate(self, *, transfer: bool = False) -> None:
        raise NotImplementedError

    def become_leader(self) -> None:
        raise NotImplementedError

    def begin_first_term(self, leader: NodeId) -> None:
        raise NotImplementedError

    def follow(self, leader: NodeId, term: int) -> None:
        raise NotImplementedError

    def reset_election_timer(self) -> None:
        raise NotImplementedError

    def add(self, entry: Entry) -> None:
        raise NotImplementedError

    def send_entries(
        self, followers: Iterable[tuple[NodeId, Progress]], *, only_news: bool = False, heartbeat: bool = False
    ) -> None:
        raise NotImplementedError

    def send_heartbeats(self) -> None:
        raise NotImplementedError

    def post(self, peer: NodeId, message: Message) -> None:
        raise NotImplementedError

    def heard_from(self, peer: NodeId, term: int, answered: int) -> Progress | None:
        raise NotImplementedError

    def advance_commit(self) -> None:
        raise NotImplementedError

    def commit_up_to(self, index: int) -> None:
        raise NotImplementedError

    def send_snapshot(self, peer: NodeId, follower: Progress) -> None:
        raise NotImplementedError

    def is_denied(self, previous: LogId, entries: tuple[Entry, ...] = ()) -> bool:
        raise NotImplementedError

    def start_over(self, held: int) -> None:
        raise NotImplementedError

    def take_snapshot(self) -> None:
        raise NotImplementedError

    def configuration_at(self, index: int) -> Configuration:
        raise NotImplementedError

    def write_snapshot(self, snapshot: Snapshot, dropped: int) -> None:
        raise NotImplementedError

    def reach(self, configuration: Configuration, index: int) -> None:
        raise NotImplementedError

    def revert_configurations(self, last: int) -> None:
        raise NotImplementedError

    def resume_forced(self, voters: tuple[NodeId, ...], serial: int, term: int) -> None:
        raise NotImplementedError

    def confirm_forced(self) -> None:
        raise NotImplementedError

    def propose(self, client: NodeId, command: Command) -> None:
        raise NotImplementedError

    def configuration_committed(self, index: int) -> None:
        raise NotImplementedError

    def settle(self) -> None:
        raise NotImplementedError

    def go_on_with_changes(self) -> None:
        raise NotImplementedError

    def go_on_with_transfer(self, peer: NodeId, follower: Progress) -> None:
        raise NotImplementedError

    def begin_early_reads(self) -> None:
        raise NotImplementedError

    def round_answered(self) -> None:
        raise NotImplementedError

    def answer_later_reads(self) -> None:
        raise NotImplementedError

    def read(self, client: NodeId, command: Command) -> None:
        raise NotImplementedError

    def ask_again(self) -> None:
        raise NotImplementedError

    def report_ends(self) -> None:
        raise NotImplementedError

    def ask_about_commands(self) -> None:
        raise NotImplementedError

    def give_up_reads(self) -> None:
        raise NotImplementedError

    def redirect_open_requests(self) -> None:
        raise NotImplementedError

    def redirect(self, client: NodeId, command: Command, leader: NodeId | None) -> None:
        raise NotImplementedError

    def give_up_waiting(self) -> None:
        raise NotImplementedError


def first_configuration(settings: RaftSettings, servers: int, first: NodeId = 0) -> Configuration:
    """The initial configuration: the first servers are voters, the next ones learners."""
    voters = first + (servers if settings.voters is None else min(settings.voters, servers))
    witnesses = range(voters - settings.witnesses, voters)
    learners = range(voters, min(voters + settings.learners, first + servers))
    return Configuration(tuple(range(first, voters)), learners=tuple(learners), witnesses=tuple(witnesses))


def names(entries: tuple[Entry, ...] | list[Entry]) -> tuple[EntryName, ...]:
    """The entries' identities for events: (term, process, serial), or (term, -1, 0) without a command."""
    identities = []
    for entry in entries:
        command = entry.command
        identities.append((entry.term, -1, 0) if command is None else (entry.term, command.process, command.serial))
    return tuple(identities)


def without_payload(entry: Entry) -> Entry:
    """An entry for a witness: its term and its command's identity, without the payload."""
    command = entry.command
    if type(command) is not Command:
        return entry
    return Entry(entry.term, Command(command.process, command.serial, NO_PAYLOAD, "", None))
