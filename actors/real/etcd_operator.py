"""An operator's commands to real etcd. Every server gets them, and the leader executes them in its container."""

from collections.abc import Sequence
from typing import Any, ClassVar

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.member_news import NEWS_TIMER, MemberNews, MemberRecord, announce
from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.node import Node
from splitbrain.actors.operator import TEMPORARY_SUFFIX, ChangeMembers, CommandDone, CommandRefused
from splitbrain.actors.protocols.raft.messages import TransferLeadership
from splitbrain.actors.real.addresses import address_of
from splitbrain.actors.real.agent_messages import Answered, Invocation, Probed
from splitbrain.actors.real.etcd_layout import FUNCTIONS
from splitbrain.actors.real.server import RealServer
from splitbrain.actors.refusals import GoAway
from splitbrain.actors.request import Command
from splitbrain.actors.settings import MS, SECOND

JOIN_EVERY_NS = 250 * MS  # how often a server that is not a member checks whether it has been added
JOIN, TRANSFER, CHANGE = range(3)  # the kinds of calls; a call's process is its kind, and its serial the command
NOT_LEADER = "it is not the leader"


class EtcdOperator(RealServer):
    """Passes commands to `EtcdMember`, and reports their outcomes. That connection answers every call."""

    supported_faults: ClassVar = (*RealServer.supported_faults, "add_node", "remove_node", "replace_node", "transfer")
    events: ClassVar = (*RealServer.events, CommandDone, CommandRefused)

    @classmethod
    def _first_spares(cls, settings: Any, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
        return tuple(servers[settings.voters :]) if settings.voters else ()

    @classmethod
    def _announced_spares(cls, settings: Any, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
        return cls._first_spares(settings, servers) if settings.announce_members else ()

    def __init__(self, node: Node, settings: Any) -> None:
        super().__init__(node, settings)
        self.is_leader = False
        self.is_member = True
        self._has_role = False  # like `is_member`, but false until a probe has shown it
        self.open: set[int] = set()  # the kinds of which a call is open; there is one join or change at a time
        self.latest: dict[NodeId, int] = {}  # the last command that names each server
        self.reported: set[CommandDone | CommandRefused] = set()
        self._changes: dict[int, ChangeMembers] = {}  # by command

    def on_probed(self, probed: Probed) -> None:
        """A server without a role is not a member."""
        super().on_probed(probed)
        was_member, self.is_member = self._has_role, probed.role is not None
        self._has_role = self.is_member
        if self.is_member and not was_member:
            self._announce_members()
        if self.is_leader and not self.is_member:
            self.node.emit(RoleChanged("follower", self.term))
        self.is_leader = probed.role is not None and probed.role[0] == "leader"
        self.on_join()

    def drain_before_stop(self) -> bool:
        """On SIGTERM, etcd sends gRPC clients a GOAWAY. Ours use its JSON gateway, so they get it from here."""
        if not self._is_terminated:
            for client in range(sum(map(len, self.node.services.values())), len(self.node.regions)):
                self.node.send(client, GoAway())
        return super().drain_before_stop()

    def on_join(self) -> None:
        """Start etcd if the cluster has added this server."""
        if not self.is_member and JOIN not in self.open:
            others = tuple(address_of(peer) for peer in self.node.peers if peer != self.node.id)
            self._call(JOIN, 0, others)

    def on_transfer_leadership(self, _: NodeId, request: TransferLeadership) -> None:
        if self.is_leader:
            self._call(TRANSFER, request.command, address_of(request.to))
        else:
            self._report(CommandRefused(request.command, NOT_LEADER))

    def on_change_members(self, _: NodeId, change: ChangeMembers) -> None:
        """Execute one copy of the command. If it fails, the next copy continues from the member list as it is then."""
        self._changes[change.command] = change
        named = (*change.coming, *change.leaving)
        self.latest |= {node: max(change.command, self.latest.get(node, -1)) for node in named}
        if CommandDone(change.command) in self.reported:
            return
        if any(self.latest[node] > change.command for node in named):
            self._report(CommandRefused(change.command, "a later command names the same server"))
        elif not self.is_leader:
            self._report(CommandRefused(change.command, NOT_LEADER + TEMPORARY_SUFFIX))
        elif CHANGE not in self.open:
            coming, leaving = (",".join(map(address_of, nodes)) for nodes in (change.coming, change.leaving))
            self._call(CHANGE, change.command, (coming, leaving))

    def on_answered(self, answer: Answered) -> None:
        kind, command = answer.process, answer.serial
        self.open.discard(kind)
        if kind == JOIN:
            self.node.set_timer("join", JOIN_EVERY_NS)
        elif answer.error is None:
            self._report(CommandDone(command))
            self._announce_members()
        else:
            reason = answer.error.partition(": ")[2]
            self.node.emit(CommandRefused(command, reason + (TEMPORARY_SUFFIX if kind == CHANGE else "")))

    def _announce_members(self) -> None:
        """Announce the servers that this one has removed, and itself once it has been added and runs etcd."""
        if not self.settings.announce_members:
            return
        me, spares = self.node.id, self._announced_spares(self.settings, self.node.peers)
        records = []
        if self._has_role and me in spares:  # it may have been down during the command
            records.append(MemberRecord(me, (), is_member=True))
        for command, change in self._changes.items():
            if self._has_role and me in change.coming:
                records.append(MemberRecord(me, (command,), is_member=True))
            if CommandDone(command) in self.reported:
                records += [MemberRecord(server, (command,), is_member=False) for server in change.leaving]
        announce(self.node, MemberNews(spares, tuple(records)))

    def _call(self, kind: int, command: int, value: Value) -> None:
        self.open.add(kind)
        timeout_s = 1 + 2 * self.settings.election_timeout_ns / SECOND  # etcd aborts a transfer before then
        self.container.invoke(
            Invocation(kind, self.node.id, Command(kind, command, FUNCTIONS[kind], "", value), timeout_s)
        )

    def _report(self, outcome: CommandDone | CommandRefused) -> None:
        """Emit an outcome once, however many copies of its command arrive."""
        if outcome not in self.reported:
            self.reported.add(outcome)
            self.node.emit(outcome)

    handlers: ClassVar = {
        **RealServer.handlers,
        TransferLeadership: on_transfer_leadership,
        ChangeMembers: on_change_members,
    }
    timers: ClassVar = {**RealServer.timers, "join": on_join, NEWS_TIMER: _announce_members}
    reports: ClassVar = {**RealServer.reports, Probed: on_probed, Answered: on_answered}
