"""A bully election without a quorum: the highest reachable node leads.

Source: Garcia-Molina, "Elections in a distributed computing system", 1982: its bully algorithm, with heartbeats instead
of its assumption that a silent node is a dead one. Under a partition that assumption fails, and each side elects a
leader of its own: the split brain that a quorum prevents. The leader serves a key-value store and copies writes to the
others without waiting, so both sides accept writes.

A server that knows the last round begins the next one, so two sides of a partition lead in the same round. A server
that was down does not know the last round, because a leader may have announced itself meanwhile. It begins a new series
of rounds, unique to this server and incarnation.

The algorithm has no handover: after a planned stop of the leader, the others wait for their timeout.
"""

from typing import ClassVar

from splitbrain.actors.alternatives import HALF, Alternative, Alternatives
from splitbrain.actors.client import Command, Redirect, Reply, Request
from splitbrain.actors.election import Role, RoleChanged
from splitbrain.actors.fault_model import Bound
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.settings import MS, DurationNs, MutantName, Settings
from splitbrain.actors.state.key_value import KeyValue

SERIES = 1_000_000
"""The rounds in a series; a power of ten, so that the series can be read off a round's number."""


class Alive(Message, frozen=True):
    """A heartbeat."""


class Elect(Message, frozen=True):
    """An election has begun in this round; sent to all higher nodes."""

    round: int


class Answer(Message, frozen=True):
    """A higher node is alive, and takes the election over."""

    round: int


class Coordinator(Message, frozen=True):
    """The sender leads from this round on."""

    round: int


class Copy(Message, frozen=True):
    """The leader has carried out this command."""

    command: Command


class BullySettings(Settings, frozen=True):
    """Time-outs of the election."""

    heartbeat_ns: DurationNs = 50 * MS
    timeout_ns: DurationNs = 300 * MS
    """How long a node may be silent before it counts as dead; also the wait for responses."""
    mutant: MutantName | None = None

    _alternatives: ClassVar[Alternatives] = (
        Alternative({"timeout_ns": HALF, "heartbeat_ns": HALF}, ("failed", "no_leader")),
    )

    def problems(self) -> list[tuple[str, str]]:
        problems = []
        if self.heartbeat_ns <= 0:
            problems.append(("heartbeat_ns", "a heartbeat must be above 0"))
        if self.timeout_ns <= self.heartbeat_ns:
            problems.append(("timeout_ns", "the timeout must be longer than the heartbeat"))
        return problems


class Bully(Actor):
    """One server. When the set of reachable nodes changes, it starts an election in the next round."""

    client_choice = "leader"
    settings_type = BullySettings
    leader_names = ("coordinator",)
    beyond_model: ClassVar = (
        *Actor.beyond_model, "partition", "half_open", "flapping", "swizzle_clog", "region_cut", "bursty_loss", "pause",
        "bandwidth", "slow_cpu", "bounded_inbox", "loss", "corrupt",  # a lost answer makes two leaders of one round
    )  # fmt: skip
    volatile: ClassVar = {
        "role": Role,
        "leader": NodeId | None,
        "round": int,
        "heard_ns": dict[NodeId, int],
        "group": tuple[NodeId, ...] | None,
        "machine": KeyValue,
        "started_ns": int,
        "knows_last": bool,
    }

    @classmethod
    def bounds(cls, settings: BullySettings) -> tuple[Bound, ...]:
        """Bound message delays. The paper's network is never lossy or late; here a heartbeat or two may be.

        A request and its answer share the time-out, with the network's normal delays and a second such fault.
        """
        slack_ns, why = (settings.timeout_ns - settings.heartbeat_ns) / 4, "a silent node counts as a dead one"
        return tuple(Bound(fault, "time_ns", slack_ns, why) for fault in ("delay", "jitter", "reorder", "slow_fsync"))

    def __init__(self, node: Node, settings: BullySettings) -> None:
        super().__init__(node, settings)
        self.settings = settings
        self.others = tuple(peer for peer in node.peers if peer != node.id)
        self.role: Role = "follower"
        self.leader: NodeId | None = None
        self.round = 0
        self.heard_ns: dict[NodeId, int] = {}
        self.group: tuple[NodeId, ...] | None = None  # the reachable nodes at the end of the last election
        self.machine = KeyValue()
        self.started_ns = 0
        self.knows_last = node.incarnation == 0  # whether it was up when the last round was won

    def start(self) -> None:
        """Wait one time-out for heartbeats, then start an election, in a later round than all known ones."""
        self.round = self.node.load().facts.get("round", 0)
        self.started_ns = self.node.monotonic_ns()
        self.node.emit(RoleChanged("follower", self.round))
        self.on_heartbeat()

    # reachable nodes

    def reached(self) -> tuple[NodeId, ...]:
        """The peers with a heartbeat within the last time-out."""
        since = self.node.monotonic_ns() - self.settings.timeout_ns
        return tuple(peer for peer in self.others if self.heard_ns.get(peer, -1) >= since)

    def on_heartbeat(self) -> None:
        """Send heartbeats; start an election if the set of reachable nodes has changed since the last one."""
        self.node.set_timer("heartbeat", self.settings.heartbeat_ns)
        for peer in self.others:
            self.node.send(peer, Alive())
        if not self.is_listening() and self.role != "candidate" and self.reached() != self.group:
            self.become_candidate(self.next_round())

    def is_listening(self) -> bool:
        """Whether it started so recently that messages sent before its start may still arrive."""
        return self.node.monotonic_ns() - self.started_ns < self.settings.timeout_ns

    def may_have_missed(self) -> bool:
        """Whether a later round may have been won while this server was down, though it hears of an earlier one now."""
        return self.node.incarnation > 0 and self.is_listening()

    def on_alive(self, peer: NodeId, _: Alive) -> None:
        self.heard_ns[peer] = self.node.monotonic_ns()

    # the election

    def next_round(self) -> int:
        """The round of an election that this server begins."""
        return self.round + 1 if self.knows_last else self.new_series(self.round)

    def new_series(self, known: int) -> int:
        """The first round of a series that only this server begins, and only once, since it saves its round."""
        servers = len(self.others) + 1
        rank = sum(peer < self.node.id for peer in self.others)
        return ((known // SERIES // servers + 1) * servers + rank) * SERIES

    def become_candidate(self, election: int) -> None:
        """Challenge all higher nodes; if none answers in time, this node leads."""
        self.enter_round(election)
        self.knows_last = True
        self.role, self.leader = "candidate", None
        self.group = self.reached()
        self.node.emit(RoleChanged("candidate", self.round))
        for peer in self.others:
            if peer > self.node.id:
                self.node.send(peer, Elect(self.round))
        self.node.set_timer("answer", self.settings.timeout_ns)

    def enter_round(self, election: int) -> None:
        """Save a round before any message names it: after a power cut it must get no second leader."""
        if election != self.round:
            self.round = election
            self.node.save(round=election)

    def on_elect(self, peer: NodeId, elect: Elect) -> None:
        """Answer a lower node's election, and take it over."""
        self.node.send(peer, Answer(elect.round))
        if elect.round > self.round:
            self.become_candidate(self.new_series(elect.round) if self.may_have_missed() else elect.round)

    def on_answer_timeout(self) -> None:
        """Lead, since no higher node has answered."""
        if self.role != "candidate":
            return
        self.role, self.leader = "leader", self.node.id
        self.node.emit(RoleChanged("leader", self.round))
        for peer in self.others:
            self.node.send(peer, Coordinator(self.round))

    def on_answer(self, _: NodeId, answer: Answer) -> None:
        """Wait for the higher node to take over, else start the next election."""
        if self.role == "candidate" and answer.round == self.round:
            self.node.cancel_timer("answer")
            self.node.set_timer("takeover", 2 * self.settings.timeout_ns)

    def on_takeover_timeout(self) -> None:
        """Start the next election: the higher node has not taken over."""
        if self.role == "candidate":
            self.become_candidate(self.round + 1)

    def on_coordinator(self, leader: NodeId, news: Coordinator) -> None:
        """Follow the new leader, unless a later election is known, or this higher node won the same one."""
        if news.round < self.round or (news.round == self.round and leader < self.node.id):
            return
        self.enter_round(news.round)
        self.knows_last = not self.may_have_missed()
        self.leader, self.role = leader, "follower"
        self.group = self.reached()
        self.node.cancel_timer("answer")
        self.node.cancel_timer("takeover")
        self.node.emit(RoleChanged("follower", self.round))

    # clients

    def on_request(self, client: NodeId, request: Request) -> None:
        """Reply at once if this node believes that it leads, without waiting for any other node."""
        command = request.command
        if self.role != "leader":
            self.node.send(client, Redirect(command.process, command.serial, self.leader))
            return
        error, value = self.machine.apply(command)
        self.node.send(client, Reply(command.process, command.serial, error, value))
        if command.function != "read":
            for peer in self.others:
                self.node.send(peer, Copy(command))

    def on_copy(self, _: NodeId, copy: Copy) -> None:
        self.machine.apply(copy.command)

    def check(self) -> None:
        """The invariants of one server."""
        assert (self.role == "leader") == (self.leader == self.node.id)
        assert self.role != "candidate" or self.leader is None

    handlers: ClassVar = {
        Alive: on_alive,
        Elect: on_elect,
        Answer: on_answer,
        Coordinator: on_coordinator,
        Copy: on_copy,
        Request: on_request,
    }
    timers: ClassVar = {
        "heartbeat": on_heartbeat,
        "answer": on_answer_timeout,
        "takeover": on_takeover_timeout,
    }
    events: ClassVar = (RoleChanged,)
