"""Operators' commands: each ends as done or refused, even if the leader that accepted it fails.

All servers get a command; followers forward it to the leader, which reports its outcome. If a later term begins first,
each server that got the command decides from the committed log: once an entry of the new leader is committed, so is
everything that earlier leaders had committed.

A server emits `CommandSaved` once a command is on its disk; from then on the command ends even if all servers crash. A
server that restarts reports the outcomes again, because the crash may have suppressed their events.
"""

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.operator import TEMPORARY_SUFFIX, ChangeMembers, CommandDone, CommandRefused, CommandSaved
from splitbrain.actors.protocols.raft.base import RaftBase
from splitbrain.actors.protocols.raft.messages import (
    CommandEnded,
    CommandOpen,
    ForceQuorum,
    LeaveJoint,
    OperatorsCommand,
    PassedOn,
    Reconfigure,
    TransferLeadership,
)
from splitbrain.actors.protocols.raft.pending import Order
from splitbrain.actors.state.configuration import Configuration

REPLACED = "a later command took its place"
LEADER_GONE = f"its leader was replaced before it was done{TEMPORARY_SUFFIX}"
REMOVED = "only a server that was removed had got it; give a new command"
NOT_FORCED = "the committed members are others: the leader missed this command, or had a later one"


class Commands(RaftBase):
    """Tracks operators' commands until they end. A command without a number is carried out, but not tracked."""

    def takes(self, request: OperatorsCommand) -> bool:
        """Record a command, and return whether to carry it out here: on a leader, once. A follower forwards it."""
        number, order = request.command, self.order_of(request.command)
        if order is not None and (order.request is None or (self.role == "leader" and order.term == self.term)):
            return False  # a duplicate
        if self.role != "leader" and self.leader is None:
            if order is None:
                self.refuse(number, f"it knows of no leader{TEMPORARY_SUFFIX}")
            return False
        self.watch(request)
        if self.role != "leader":
            self.pass_on(request)
        return self.role == "leader"

    def order_of(self, number: int) -> Order | None:
        """The state of a command; None if this server never got it, or its refusal allows a retry."""
        order = self.orders.get(number)
        is_void = order is not None and isinstance(order.end, CommandRefused) and not order.end.is_final
        return None if is_void else order

    def pass_on(self, request: OperatorsCommand) -> None:
        if self.leader is not None and self.leader != self.node.id:
            self.node.send(self.leader, PassedOn(self.term, request))

    def on_passed_on(self, sender: NodeId, passed: PassedOn) -> None:
        """Handle a forwarded command, if this server still leads in that term. Otherwise the sender will refuse it."""
        if self.role == "leader" and self.term == passed.term:
            self.handlers[type(passed.request)](self, sender, passed.request)

    def watch(self, request: OperatorsCommand) -> None:
        if request.command >= 0:
            self.note(request.command, Order(request, self.term))
            self.node.emit(CommandSaved(request.command))

    def note(self, number: int, order: Order | None) -> None:
        """Save the state of a command: all servers that got it may restart before it has ended."""
        if order is None:
            del self.orders[number]
        else:
            self.orders[number] = order
        self.node.save(orders=msgspec.json.encode(self.orders).decode())

    def end(self, number: int, refused: str = "") -> None:
        """Mark a command as done, or as refused for the reason `refused`. Only a temporary refusal allows a retry."""
        if number < 0:
            return
        self.report(CommandRefused(number, refused) if refused else CommandDone(number))
        if self.role == "leader":
            ended = CommandEnded(number, self.term if refused.endswith(TEMPORARY_SUFFIX) else -1)
            for peer in self.node.peers:
                if peer != self.node.id:
                    self.node.send(peer, ended)

    def report(self, end: CommandDone | CommandRefused) -> None:
        """Emit and save the outcome of a command."""
        self.node.emit(end)
        self.note(end.command, Order(None, self.term, end))

    def report_ends(self) -> None:
        """Emit the outcomes again after a restart: the server may have crashed between the save and the event."""
        for order in self.orders.values():
            if order.end is not None:
                self.node.emit(order.end)

    def refuse(self, number: int, reason: str) -> None:
        if number >= 0:
            self.node.emit(CommandRefused(number, reason))

    def on_command_ended(self, _: NodeId, ended: CommandEnded) -> None:
        """Record that the leader has ended a command."""
        order = self.order_of(ended.command)
        if ended.term < 0:
            self.note(ended.command, Order(None, self.term))
        elif order is not None and order.request is not None and order.term == ended.term:
            self.note(ended.command, None)

    def judge_commands(self, reason: str = REPLACED) -> None:
        """End the commands that are done, and refuse those that no leader carries out any more.

        Args:
            reason: why this leader has just given up a command.
        """
        if self.log.term_at(self.commit) != self.term:
            return  # earlier leaders' commits are known only after a commit in this term (thesis §6.4)
        for number, order in tuple(self.orders.items()):
            is_lost = order.term < self.term
            if order.request is None or not (is_lost or self.role == "leader"):
                continue
            if self.holds(order.request):
                self.end(number)
            elif isinstance(order.request, ForceQuorum):
                self.judge_forced(order.request)
            elif self.is_under_way(order.request):
                continue
            elif is_lost:
                self.report(CommandRefused(number, LEADER_GONE))  # if it is sent again, it may be carried out
            else:
                self.end(number, reason)

    def judge_forced(self, request: ForceQuorum) -> None:
        """Refuse a forced quorum that is not committed in this term, unless the leader has appended it.

        It stays open while this server uses it: a leader may append it yet, and then it is done.
        """
        if not self.is_under_way(request):
            self.end(request.command, NOT_FORCED)
        elif self.configuration != self.configurations[-1][1]:
            self.refuse(request.command, NOT_FORCED)

    def ask_about_commands(self) -> None:
        """Query all servers about open commands: this server may have been removed, and then no leader contacts it."""
        for order in self.orders.values():
            if order.request is not None:
                for peer in self.node.peers:
                    if peer != self.node.id:
                        self.node.send(peer, CommandOpen(order.term, order.request))

    def on_command_open(self, sender: NodeId, asked: CommandOpen) -> None:
        """End a command that only a removed server has. A member decides by itself, once it hears from this leader."""
        knows_commits = self.role == "leader" and self.log.term_at(self.commit) == self.term >= asked.term
        if not knows_commits or sender in self.configuration.members:
            return
        request = asked.request
        if (order := self.order_of(request.command)) is not None:
            if order.request is None:
                self.node.send(sender, CommandEnded(request.command))
        elif self.holds(request):
            self.end(request.command)
        elif not self.is_under_way(request):
            self.refuse_for_removed(sender, asked)

    def refuse_for_removed(self, sender: NodeId, asked: CommandOpen) -> None:
        """Refuse a removed server's command. One of an earlier term may be carried out if it is sent again."""
        number = asked.request.command
        if asked.term == self.term:
            self.end(number, REMOVED)  # the copy that it forwarded may still arrive
        else:
            self.refuse(number, LEADER_GONE)
            self.node.send(sender, CommandEnded(number, asked.term))

    def holds(self, request: OperatorsCommand) -> bool:
        """Whether a command is done, by the entries that this server knows to be committed."""
        committed = self.configuration_at(self.commit)
        match request:
            case TransferLeadership():
                return self.leader == request.to
            case ForceQuorum():
                return not committed.is_joint and set(committed.voters) == set(request.nodes)
            case LeaveJoint():
                return not (committed.is_joint or self.configuration.is_joint)
            case Reconfigure(leave=False):
                return has_requested_members(committed, request)
            case _:
                return not committed.is_joint and has_requested_members(committed, request)

    def is_under_way(self, request: OperatorsCommand) -> bool:
        """Whether a command that isn't done yet is still being carried out."""
        match request:
            case TransferLeadership():
                return self.transferee == request.to
            case ForceQuorum():
                return not self.configuration.is_joint and set(self.configuration.voters) == set(request.nodes)
            case LeaveJoint():
                return self.leaving or not self.configuration.is_joint
            case _:
                aims = (None if self.stays_joint_against(request) else self.configuration, self.goal)
                return any(aim is not None and has_requested_members(aim, request) for aim in aims)

    def stays_joint_against(self, request: Reconfigure | ChangeMembers) -> bool:
        """Whether a change needs the joint configuration to be left, which no leader will do without a command."""
        stays = self.configuration.is_joint and not (self.configuration.leave or self.leaving)
        return stays and (isinstance(request, ChangeMembers) or request.leave)


def has_requested_members(members: Configuration | Reconfigure, request: Reconfigure | ChangeMembers) -> bool:
    """Whether a configuration has the requested members; the outgoing voters of a joint one are ignored."""
    voters, learners = set(members.voters), set(members.learners)
    if isinstance(request, ChangeMembers):
        return voters >= set(request.coming) and not (voters | learners) & set(request.leaving)
    witnesses = set(members.witnesses) & (voters | learners)
    return (voters, learners, witnesses) == (set(request.voters), set(request.learners), set(request.witnesses))
