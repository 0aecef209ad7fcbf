"""Replicates a service that is written for one server: its servers form a Raft group, whose leader runs the service.

The Raft log replaces the disk: each record that the service appends to one of its logs becomes a Raft entry. A message
of the service leaves only when all records appended before it are committed. So a leader that was deposed without
knowing it can't acknowledge anything that will be lost. When it steps down, its service stops and loses its memory, and
waiting callers get an indefinite error.

The next leader restarts the service from the committed records as soon as an entry of its own term is committed, since
only then does it know which earlier entries are. The service's incarnation is the Raft term.
"""

from collections import deque
from collections.abc import Mapping, Sequence
from functools import cache, partial
from random import Random
from typing import Any, ClassVar

import msgspec

from splitbrain.actors.caller import CONNECTION_HANDLERS, Slot
from splitbrain.actors.errors import LOST
from splitbrain.actors.fault_model import Bound
from splitbrain.actors.history import CallEnded
from splitbrain.actors.inner_node import NO_TIMER_VALUES, InnerNode
from splitbrain.actors.invariant_results import call_invariant, check_invariant, refuse_in_invariant
from splitbrain.actors.member_news import MemberNews
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Actor, Growing, Node, Stored, hook_of
from splitbrain.actors.operator import CommandRefused
from splitbrain.actors.protocols.raft.messages import OperatorsCommand
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.request import Command, IncarnationRequest, Redirect, Reply, Request, TimedRequest
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.service_caller import Asked
from splitbrain.actors.settings import Int64
from splitbrain.actors.state.log import Entry
from splitbrain.actors.state.machine import Answer, StateMachine


class GroupSettings(RaftSettings, frozen=True):
    """Raft's settings, except that the log is compacted by default."""

    snapshot_every: Int64 | None = 10_000


@cache
def _decoder(kind: Any) -> msgspec.json.Decoder[Any]:
    """The decoder for a record type. Cached: building one for a nested type takes far longer than decoding."""
    return msgspec.json.Decoder(kind)


class Records(StateMachine):
    """The state built from the records that a service appends to its logs. An entry is one record, as JSON."""

    kinds: ClassVar[Mapping[str, Any]] = {}  # the type of the records of each log

    def apply(self, command: Command, at: int = 0) -> Answer:
        """Apply a committed record. Needs no deduplication, since the leader appends each record once."""
        self.add(_decoder(self.kinds[command.function]).decode(str(command.value)))
        return None, None

    def add(self, record: Any) -> None:
        """Apply one committed record."""
        raise NotImplementedError

    def stored(self) -> Stored:
        """The state that the service loads when it starts, as if from its disk."""
        raise NotImplementedError

    def read(self, command: Command) -> Answer | None:
        """Answer a stale read (`reads: stale`) from this server's committed state; None: only the leader can answer."""
        return None


class ReplicatedSettings(ServiceSettings, frozen=True):
    """The settings of every replicated service."""

    raft: GroupSettings = GroupSettings()  # Raft's settings, used with several servers

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.raft.mutant is not None:
            problems.append(("raft", "Raft's mutants work only in the system raft; leave it out"))
        if self.raft.like_etcd is True:
            problems.append(("raft", "only the system raft has like_etcd; leave it out"))
        if self.raft.reads not in ("log", "stale") or self.raft.staleness_ns is not None:
            problems.append(("raft", "reads: log asks the leader, reads: stale any server, without a bound"))
        return problems

    def misfits(self, servers: int) -> list[tuple[str, str]]:
        return [("raft", message) for _, message in self.raft.misfits(servers)] if servers > 1 else []


class ReplicatedService(Service):
    """A service that may have several servers. Then each is a `Replica`; a single server runs the service directly.

    The base of built-in services. A direct subclass lacks their `records_type`, so it can have only one server.
    """

    settings_type = ReplicatedSettings
    records_type: ClassVar[type[Records]]
    replica_type: ClassVar[type[Replica]]
    is_shared = False  # whether there are several servers

    @classmethod
    def made_for(cls, node: Node, settings: Any) -> Actor:
        return cls(node, settings) if len(node.peers) == 1 else cls.replica_type(node, settings, cls)

    @classmethod
    def deciders(cls, settings: ReplicatedSettings, servers: int) -> tuple[NodeId, ...]:
        return Raft.deciders(settings.raft, servers)

    @classmethod
    def _first_spares(cls, settings: ReplicatedSettings, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
        return Raft._first_spares(settings.raft, servers)

    @classmethod
    def _announced_spares(cls, settings: ReplicatedSettings, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
        return Raft._announced_spares(settings.raft, servers)

    @classmethod
    def bounds(cls, settings: ReplicatedSettings) -> tuple[Bound, ...]:
        return Raft.bounds(settings.raft)

    def unanswered(self) -> list[Asked]:
        """The requests that are running or queued."""
        return self._engine.unanswered()

    def _has_open_sessions(self) -> bool:
        """Whether a caller is between two requests that must reach the same leader. A failback waits for it."""
        return False

    def _continues_session(self, command: Command) -> bool:
        """Whether a request belongs to such a session, so that it is served while a failback waits."""
        return False

    def refuse(self, _: NodeId, command: OperatorsCommand) -> None:
        """Refuse an operator's command: a single server has no membership to change and no leadership to transfer."""
        self.node.emit(CommandRefused(command.command, "there is one server"))

    handlers: ClassVar = dict.fromkeys(Raft.handlers, refuse)
    events: ClassVar[tuple[type[Event], ...]] = Raft.events


class LeadersNode(InnerNode):
    """The `Node` that the service sees on a Raft leader: appends go to the Raft log, and sends wait for the commit."""

    def __init__(self, node: Node, raft: Raft, records: Records) -> None:
        super().__init__(node)
        self.raft = raft
        self.records = records
        self.peers = (node.id,)
        self.incarnation = raft.term
        self.held: deque[tuple[int, NodeId, Message]] = deque()  # (index that must be committed, receiver, message)
        self.over = False  # the leader has stepped down, and calls have no effect

    def random(self, name: str) -> Random:
        return self.node.random(name)

    def emit(self, event: Event) -> None:
        if not self.over:
            self.node.emit(event)

    def set_timer(self, name: str, after_ns: int, value: object = None) -> None:
        if value is not None:
            raise TypeError(NO_TIMER_VALUES)
        if not self.over:
            self.node.set_timer(name, after_ns)

    def cancel_timer(self, name: str, value: object = None) -> None:
        if value is not None:
            raise TypeError(NO_TIMER_VALUES)
        self.node.cancel_timer(name)

    def load(self) -> Stored:
        return self.records.stored()

    def append(self, log: str, items: Sequence[Any]) -> None:
        """Append each item as a Raft entry, whose command is identified by this leader's id and the entry's index."""
        if self.over:
            return
        for item in items:
            record = msgspec.json.encode(item).decode()
            command = Command(self.id, self.raft.log.last_index + 1, log, "", record)
            self.raft.add(Entry(self.raft.term, command))

    def snapshot(self, state: Any, *, log: str, drop: int) -> None:
        """Do nothing: Raft compacts the log."""

    def save(self, **facts: Any) -> None:
        raise NotImplementedError("a service on several servers appends to its logs")

    def cut(self, log: str, length: int) -> None:
        raise NotImplementedError("what is committed can't be taken back")

    def send(self, to: NodeId, message: Message) -> None:
        """Send a message once everything appended before it is committed."""
        refuse_in_invariant("send")
        if self.over:
            return
        self.held.append((self.raft.log.last_index, to, message))
        self.release()

    def send_unsaved(self, to: NodeId, message: Message) -> None:
        self.node.send_unsaved(to, message)

    def release(self) -> None:
        """Send the held messages whose entries are committed. Safe only on a leader, whose log is never truncated."""
        while self.held and self.held[0][0] <= self.raft.commit:
            _, to, message = self.held.popleft()
            self.raft.post(to, message)


def _raft_timer(name: str, replica: Replica) -> None:
    """Fire a timer of Raft."""
    replica.raft.timers[name](replica.raft)
    replica.look()


def _service_timer(name: str, replica: Replica) -> None:
    """Fire a timer of the service, if it still runs here."""
    if replica.service is not None:
        replica.service.timers[name](replica.service)


class Replica(Actor):
    """One server of the Raft group. It runs the service while it is the leader."""

    node_type: ClassVar = LeadersNode

    def __init__(self, node: Node, settings: ReplicatedSettings, kind: type[ReplicatedService]) -> None:
        super().__init__(node, settings)
        self.settings = settings
        self.kind = kind
        self.records = kind.records_type()
        self.raft = Raft(node, settings.raft, self.records)
        self.raft.is_service_busy = self.is_busy
        self.service: ReplicatedService | None = None  # as long as this server leads
        self.leads: LeadersNode | None = None
        self._member_news: dict[NodeId, MemberNews] = {}  # the last of each sender, for the next start of the service

    def start(self) -> None:
        self.raft.start()

    def crashed(self) -> None:
        if self.service is not None:
            hook_of(self.service, "crashed")()

    # Raft

    def on_raft(self, sender: NodeId, message: Message) -> None:
        """Pass a Raft message or an operator's command to Raft."""
        self.raft.handlers[type(message)](self.raft, sender, message)
        self.look()

    def look(self) -> None:
        """After a Raft handler: start or end the service if the role has changed, and release held messages."""
        raft, leads = self.raft, self.leads
        if leads is not None and (raft.role != "leader" or raft.term != leads.incarnation):
            self.end()
            leads = None
        if leads is not None:
            leads.release()
        elif self.may_begin():
            self.begin()

    def may_begin(self) -> bool:
        """Whether this server leads and has committed an entry of its term, so that it knows all committed entries."""
        return self.raft.role == "leader" and self.raft.log.term_at(self.raft.commit) == self.raft.term

    def begin(self) -> None:
        """Start the service on this server, from the committed records."""
        self.leads = self.node_type(self.node, self.raft, self.records)
        self.service = self.kind(self.leads, self.settings)
        self.service.is_shared = True
        if self.raft.log.start == 0 and self.raft.log.term_at(1) == self.raft.term:
            self.service._engine.incarnation = 0  # the group's first leader, whose term callers need not learn
        for server, news in self._member_news.items():
            self.on_answer(server, news)
        self.service.start()

    def end(self) -> None:
        """Stop the service. Its memory is lost, and perhaps its uncommitted records. Callers get `leadership-lost`."""
        service, leads = self.service, self.leads
        assert service is not None
        assert leads is not None
        self.service = self.leads = None
        leads.over = True
        for _, to, message in leads.held:
            if isinstance(message, Reply):
                self.node.send(to, Reply(message.process, message.serial, LOST, None))
        for request in service.unanswered():
            self.node.send(request.client, Reply(request.command.process, request.command.serial, LOST, None))
        for call in service._engine.slots:  # else the record shows them as unanswered until the run ends
            if call.open is not None and call.attempts:
                self.node.emit(CallEnded(call.process, "info", None, "caller-crashed"))
        for timer in Service.timers:
            self.node.cancel_timer(timer)
        hook_of(service, "crashed")()

    # the service

    def on_request(self, client: NodeId, request: Request) -> None:
        """Pass a request to the service, answer a stale read directly, or redirect the client to the leader."""
        command = request.command
        if self.settings.raft.reads == "stale" and self.raft.may_answer():
            answer = self.records.read(command)
            if answer is not None:
                self.node.send(client, Reply(command.process, command.serial, *answer))
                return
        is_closing = self.raft.failback is not None and self.raft.failback.successor is not None
        if self.service is not None and (not is_closing or self.service._continues_session(command)):
            self.service.handlers[type(request)](self.service, client, request)
            return
        leader = self.raft.leader if self.raft.leader != self.node.id else None  # leading, but not serving
        self.node.send(client, Redirect(command.process, command.serial, leader))

    def is_busy(self) -> bool:
        """Whether a caller would lose work if the service stopped now."""
        return self.service is not None and (bool(self.service.unanswered()) or self.service._has_open_sessions())

    def on_answer(self, server: NodeId, answer: Message) -> None:
        """Pass the answer to a call on to the service, if it still runs here."""
        if self.service is not None:
            self.service.handlers[type(answer)](self.service, server, answer)

    def _on_member_news(self, server: NodeId, news: MemberNews) -> None:
        self._member_news[server] = news
        self.on_answer(server, news)

    # planned restarts

    def drain_before_stop(self) -> bool:
        """Let the service finish, and its replies be committed. Then hand over."""
        service, leads = self.service, self.leads
        if service is not None and leads is not None:
            is_done = service.drain_before_stop() and not service.unanswered()
            if not is_done or any(isinstance(message, Reply) for _, _, message in leads.held):
                return False
        return self.raft.drain_before_stop()

    def is_ready_after_restart(self) -> bool:
        return self.raft.is_ready_after_restart()

    def _caller_slots(self) -> Sequence[Slot]:
        return () if self.service is None else self.service._caller_slots()

    # for checks and inspection

    def check(self) -> None:
        """Check Raft's invariants, and the service's while it runs here."""
        self.raft.check()
        if self.service is not None:
            check_invariant("check", hook_of(self.service, "check"))

    def grows(self) -> Mapping[Growing, int]:
        """Raft's monotonic values, and the service's per term, since each leader restarts the service."""
        of_service = {} if self.service is None else call_invariant("grows", hook_of(self.service, "grows"))
        return {
            **self.raft.grows(),
            **{(f"{name} in term", self.raft.term): value for name, value in of_service.items()},
        }

    def state(self) -> dict[str, Any]:
        return {
            "raft": self.raft.state(),
            "service": None if self.service is None else hook_of(self.service, "state")(),
        }

    handlers: ClassVar = {
        **dict.fromkeys(Raft.handlers, on_raft),
        Request: on_request,
        TimedRequest: on_request,
        IncarnationRequest: on_request,
        Reply: on_answer,
        Redirect: on_answer,
        **dict.fromkeys(CONNECTION_HANDLERS, on_answer),
        MemberNews: _on_member_news,
    }
    timers: ClassVar = {
        **{name: partial(_raft_timer, name) for name in Raft.timers},
        **{name: partial(_service_timer, name) for name in Service.timers},
    }


ReplicatedService.replica_type = Replica
