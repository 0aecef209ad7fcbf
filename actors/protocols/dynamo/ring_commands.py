"""Operators' commands to add, remove or replace members of the ring. Each ends as done or refused.

All servers get each command, perhaps more than once, and keep it on disk. A node that the command names begins its part
as soon as no other node is joining or leaving. Of two commands for one node the later one counts. A dead node can't
leave by itself: the first live server announces its leave, as `nodetool removenode` does in Cassandra. Dead members are
removed first, several at once, because other changes may wait for them to fetch their share.

A server may report a command as done before it learns that an earlier command has changed a node's state. It then
reopens the command. A server that was away acts only once it has the current ring, and with it the later commands
(`command_gossip`).

A command that a later one cancels may have been carried out already: a member that is kept just as its replacement
takes over joins again, beside the replacement. A command for a node also cancels its `join_after` and `leave_after`.
"""

from typing import ClassVar

import msgspec

from splitbrain.actors.events.members import DEAD_OWNER
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.operator import ChangeMembers, CommandDone, CommandRefused
from splitbrain.actors.protocols.dynamo.lost_partitions import LostPartitions
from splitbrain.actors.protocols.dynamo.membership_gossip import DEAD, JOINING, LEAVING, LEFT, NORMAL, OUT, Rumour
from splitbrain.actors.protocols.dynamo.ring import seat_of
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.settings import MS

RETRY_EVERY_NS = 500 * MS
COMMANDS = "commands"
"""The key on disk for all commands received, and the outcomes of those that have ended."""

# The reasons that depend on a server's view of the ring, see `refusals`.
ONLY_MEMBER = "{} is the only member"
NO_SEAT = "{} is no member, whose place it could take"
MEMBER_ALREADY = "{} is a member, and can't take the place of {}"


class SavedCommands(msgspec.Struct, frozen=True):
    """The commands as they are on disk."""

    commands: tuple[ChangeMembers, ...]
    ended: tuple[int, ...]
    refusals: tuple[CommandRefused, ...] = ()
    done: tuple[int, ...] = ()


class RingCommands(LostPartitions):
    """The layer that carries out operators' commands on the ring."""

    volatile: ClassVar = {
        **LostPartitions.volatile,
        "commands": dict[int, ChangeMembers],
        "ended": list[int],
        "refusals": list[CommandRefused],
        "done": list[int],
        "repeats_soon": bool,
    }

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.commands: dict[int, ChangeMembers] = {}  # all commands received, by their numbers in the run
        self.ended: list[int] = []  # commands that are done or refused, as far as this node knows
        self.refusals: list[CommandRefused] = []
        self.done: list[int] = []  # commands that some server has reported as done, even if they are open here
        self.repeats_soon = False

    def start(self) -> None:
        """Resume the commands that are on disk."""
        super().start()
        fact = self.node.load().facts.get(COMMANDS)
        if fact is not None:
            saved = msgspec.convert(fact, SavedCommands)
            self.commands, self.ended = {change.command: change for change in saved.commands}, list(saved.ended)
            self.refusals, self.done = list(saved.refusals), list(saved.done)
            self.report_ends()
            self.go_on()

    def report_ends(self) -> None:
        """Emit the outcomes again after a restart: the node may have crashed between the save and the event."""
        refusals = {refusal.command: refusal for refusal in self.refusals}
        for number in self.ended:
            self.node.emit(refusals.get(number) or CommandDone(number))

    def on_change_members(self, _: NodeId, change: ChangeMembers) -> None:
        """Accept an operator's command. A command without a number is tried once, and not saved."""
        if change.command < 0:
            self.obey(change)
            return
        if change.command not in self.commands:
            self.commands[change.command] = change
            self.remember_commands()
        self.go_on()

    def remember_commands(self) -> None:
        saved = SavedCommands(tuple(self.commands.values()), tuple(self.ended), tuple(self.refusals), tuple(self.done))
        self.node.save(**{COMMANDS: saved})

    def record_changed(self, former: Rumour, rumour: Rumour) -> None:
        """Reopen the last command for a node if a change of its state has undone it."""
        super().record_changed(former, rumour)
        if rumour.node != self.node.id:
            self.remind_if_undone(rumour.node)
        elif former.place != rumour.place:
            self.reopen_if_undone()

    def last_command(self, node: NodeId) -> int:
        """The number of the last command that names a node; -1 if there is none."""
        if not self.commands:  # the usual case, which needs no generator
            return -1
        return max((number for number, change in self.commands.items() if node in names_of(change)), default=-1)

    def follows_settings(self, place: int) -> bool:
        """A command for this node overrides the settings."""
        return super().follows_settings(place) and self.last_command(self.node.id) < 0

    def seat_to_replace(self) -> NodeId | None:
        """A command for the server to be replaced overrides the setting."""
        seat = super().seat_to_replace()
        return seat if seat is not None and self.last_command(seat) < 0 else None

    def undone_by(self, node: NodeId) -> int | None:
        """The last command for a node, if it was done and the node's state has since changed the other way."""
        number = self.last_command(node)
        if number not in self.ended or any(refusal.command == number for refusal in self.refusals):
            return None
        stays = self.record_of(node).place in (JOINING, NORMAL)
        return None if stays == (node in self.commands[number].coming) else number

    def reopen_if_undone(self) -> None:
        """Carry out the last command for this node again."""
        self.reopen(self.undone_by(self.node.id))

    def remind_if_undone(self, node: NodeId) -> None:
        """Reopen a node's undone command, so that it is resent: the node may have missed it, or be dead."""
        self.reopen(self.undone_by(node))

    def reopen(self, number: int | None) -> None:
        if number is not None:
            self.ended.remove(number)
            self.remember_commands()
            self.node.set_timer("commands", 0)

    def go_on(self) -> None:
        """Take the next possible step of each open command."""
        if self.knows_ring():
            self.let_dead_go_first()
            for number, change in sorted(self.commands.items()):
                if number not in self.ended and (outcome := self.end_of(number, change)) is not None:
                    self.end(outcome)
        if len(self.ended) < len(self.commands) and not self.repeats_soon:
            self.repeats_soon = True  # or a stream of duplicates would postpone the timer for ever
            self.node.set_timer("commands", RETRY_EVERY_NS)

    def end(self, outcome: CommandDone | CommandRefused) -> None:
        """Save the outcome of a command, and report it."""
        self.ended.append(outcome.command)
        if isinstance(outcome, CommandRefused):
            self.refusals.append(outcome)
        elif outcome.command not in self.done:
            self.done.append(outcome.command)
        self.remember_commands()
        self.node.emit(outcome)

    def on_commands_due(self) -> None:
        """Advance the open commands, and resend them to their executors, which may have been down at first."""
        self.repeats_soon = False
        self.go_on()
        for number, change in sorted(self.commands.items()):
            for node in sorted(self.executors(change) - {self.node.id}) if number not in self.ended else ():
                self.node.send(node, change)

    def executors(self, change: ChangeMembers) -> set[NodeId]:
        """The servers that need a command: those that it names, and the one that acts for dead ones."""
        return names_of(change) | {self.deputy()}

    def end_of(self, number: int, change: ChangeMembers) -> CommandDone | CommandRefused | None:
        """The outcome of a command, if it ends now."""
        if self.is_called_off(number):
            return CommandRefused(number, "a later command says otherwise")
        have_joined = all(self.record_of(node).place == NORMAL and not self.heirs(node) for node in change.coming)
        if have_joined and not any(map(self.is_member, change.leaving)):
            return CommandDone(number)
        reason = self.obey(change)
        return None if reason is None else CommandRefused(number, reason)

    def is_called_off(self, number: int) -> bool:
        """Whether a later command for one of its nodes supersedes this one, of which duplicates may still arrive."""
        named = names_of(self.commands[number])
        return any(named & names_of(other) for other_number, other in self.commands.items() if other_number > number)

    def is_member(self, node: NodeId) -> bool:
        """Whether a node is a member of the ring, or is joining it."""
        return self.record_of(node).place in (JOINING, NORMAL, LEAVING)

    def heirs(self, node: NodeId) -> list[NodeId]:
        """The nodes that are joining to replace this member."""
        member = self.record_of(node)
        joining = (record for record in map(self.record_of, self.changers()) if record.place == JOINING)
        return [record.node for record in joining if member.place == NORMAL and seat_of(record) == seat_of(member)]

    def successors(self, change: ChangeMembers) -> dict[NodeId, NodeId]:
        """Each replaced node's replacement. Omits a pair of a done command if only a join or a leave must be redone."""
        pairs = successors_in(change)
        if change.command not in self.done:
            return pairs
        free = (OUT, JOINING, LEFT)
        return {old: new for old, new in pairs.items() if self.is_member(old) and self.record_of(new).place in free}

    def let_dead_go_first(self) -> None:
        """Cancel a change that waits for a dead member to fetch its share, if that member is to be removed."""
        dead = self.dead_to_go()
        if not dead or not dead.keys() & self.awaited():
            return
        if self.record_of(self.node.id).place in (JOINING, LEAVING):
            self.give_way()
        elif self.deputy() == self.node.id:
            for node in filter(self.is_dead_leaver, self.changers()):
                self.move_dead(self.record_of(node), NORMAL)

    def dead_to_go(self) -> dict[NodeId, NodeId | None]:
        """The dead members that open commands remove or replace, each with None or its replacement, if that is up."""
        dead: dict[NodeId, NodeId | None] = {}
        for number, change in self.commands.items():
            successors = self.successors(change)
            for node in change.leaving if number not in self.ended else ():
                successor = successors.get(node)
                if self.is_dead_member(node) and (successor is None or self.is_up(successor)):
                    dead[node] = successor
        return dead

    def is_given_up(self, node: NodeId) -> bool:
        """Also true of a dead member whose removal waits for the current change."""
        return super().is_given_up(node) or node in self.dead_to_go()

    def is_dead_member(self, node: NodeId) -> bool:
        record = self.record_of(node)
        return (record.health, record.place) == (DEAD, NORMAL)

    def must_wait(self) -> bool:
        """Whether another change must finish before this node's."""
        return self.others_change() or bool(self.dead_to_go())

    def obey(self, change: ChangeMembers) -> str | None:
        """Begin this node's part of a command, or a dead node's, if possible now. Returns any reason to refuse."""
        if self.settings.detector == "none":
            return "with detector: none no server hears of a change of the ring"
        if (last := next((node for node in change.leaving if self.is_last_owner(node, change)), None)) is not None:
            return DEAD_OWNER.format(self.name(last))
        me, successors, reason = self.node.id, self.successors(change), None
        if me in change.coming:
            reason = self.come(next((node for node in successors if successors[node] == me), None))
        elif me in change.leaving:
            reason = self.go(replaced=me in successors)
        elif any(me in self.heirs(node) for node in change.coming):
            self.step_back()  # the node that this node was replacing is to stay
        if self.deputy() == me:
            self.let_dead_go(change)
        return reason

    def let_dead_go(self, change: ChangeMembers) -> None:
        """Act for the dead nodes that are to leave, except a last owner, whose replacement may have just cancelled."""
        for node in change.leaving:
            if not self.is_last_owner(node, change):
                self.let_go(node, replaced=node in self.successors(change))

    def is_last_owner(self, node: NodeId, change: ChangeMembers) -> bool:
        """Whether a dead member has a partition whose owners are all dead and being removed: none can send it."""
        if not self.is_dead_member(node) or self.heirs(node):
            return False
        gone = {*filter(self.is_dead_member, change.leaving), *filter(self.is_dead_leaver, self.changers())}
        return any(gone.issuperset(self.ring.owners(partition)) for partition in self.ring.owned_by(node))

    def let_go(self, node: NodeId, *, replaced: bool) -> None:
        """If a node is dead, announce that it leaves: the others fetch its partitions from each other."""
        record = self.record_of(node)
        if record.health != DEAD:
            return
        if record.place == JOINING:
            self.move_dead(record, OUT)
        elif record.place == NORMAL and not replaced and self.dead_may_leave():
            self.move_dead(record, LEAVING)

    def dead_may_leave(self) -> bool:
        """Whether a dead node may leave now: several may at once, but replacements of dead nodes come first."""
        are_replaced = any(successor is not None for successor in self.dead_to_go().values())
        return not are_replaced and all(map(self.is_dead_leaver, self.changers()))

    def come(self, predecessor: NodeId | None) -> str | None:
        """Begin to join, with new token ranges or the predecessor's. Returns any reason to refuse."""
        place, me = self.record_of(self.node.id).place, self.name(self.node.id)
        if place == LEAVING:
            self.step_back()
        elif place == NORMAL and predecessor is not None and self.record_of(predecessor).place == NORMAL:
            return MEMBER_ALREADY.format(me, self.name(predecessor))
        elif place in (OUT, LEFT) and predecessor is None and not self.must_wait():
            self.describe_self(place=JOINING, seat=self.free_seat())
        elif place in (OUT, LEFT) and predecessor is not None:
            return self.succeed(predecessor)
        return None

    def succeed(self, predecessor: NodeId) -> str | None:
        """Begin to replace a member, which may be dead. Returns any reason to refuse."""
        if self.others_change() if self.is_dead_member(predecessor) else self.must_wait():
            return None
        if not self.is_member(predecessor):
            return NO_SEAT.format(self.name(predecessor))
        self.describe_self(place=JOINING, seat=seat_of(self.record_of(predecessor)))
        return None

    def go(self, *, replaced: bool) -> str | None:
        """Begin to leave; a replaced node just waits for its replacement. Returns any reason to refuse."""
        place = self.record_of(self.node.id).place
        if place == JOINING:
            self.step_back()
        elif place == NORMAL and not replaced and not self.must_wait():
            if len(self.ring.members) == 1:
                return ONLY_MEMBER.format(self.name(self.node.id))
            self.describe_self(place=LEAVING)
        return None

    def name(self, node: NodeId) -> str:
        """The name of a server of this ring, which may be one service among others."""
        service = next(service for service, nodes in self.node.services.items() if node in nodes)
        return name(node - self.node.peers[0], service)

    handlers: ClassVar = {**LostPartitions.handlers, ChangeMembers: on_change_members}
    timers: ClassVar = {**LostPartitions.timers, "commands": on_commands_due}
    events: ClassVar[tuple[type[Event], ...]] = (*LostPartitions.events, CommandDone, CommandRefused)


def successors_in(change: ChangeMembers) -> dict[NodeId, NodeId]:
    """Each replaced node's replacement; empty for a command that only adds or removes."""
    if len(change.coming) != len(change.leaving):
        return {}
    return dict(zip(change.leaving, change.coming, strict=True))


def names_of(change: ChangeMembers) -> set[NodeId]:
    """All nodes that a command names."""
    return {*change.coming, *change.leaving}


def name(node: NodeId, service: str = "n") -> str:
    """A server's name in experiment files, from its index in its service."""
    return f"{service}{node + 1}"
