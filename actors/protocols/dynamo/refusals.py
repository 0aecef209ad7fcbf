"""Refusals of ring commands that rest on the outdated view of a server that is cut off are withdrawn.

Such a refusal stands only as long as its arbiter upholds it. The arbiter is the server that can best check the reason:
the server that is reported dead or the only member, or the replacement of another. Other servers adopt such a refusal
only from the arbiter. A server that refused by itself queries the arbiter as soon as the arbiter is up, and withdraws
the refusal if the arbiter has decided otherwise.

A server that is reported dead upholds the refusal if it learns of it as it comes back. If it accepted the command while
it was running, the refusal came from a server that could not reach it.
"""

from typing import ClassVar

from splitbrain.actors.events.members import DEAD_OWNER, RefusalWithdrawn, RemovalAccepted
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.operator import ChangeMembers, CommandRefused
from splitbrain.actors.protocols.dynamo.command_gossip import CommandExchange, CommandGossip
from splitbrain.actors.protocols.dynamo.membership_gossip import Rumour
from splitbrain.actors.protocols.dynamo.ring_commands import (
    MEMBER_ALREADY,
    NO_SEAT,
    ONLY_MEMBER,
    successors_in,
)
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings

ACCEPTED = "accepted"
"""The key on disk for the numbers of the commands to remove or replace this server that it received while running."""


class Refusals(CommandGossip):
    """The layer that decides which refusals to adopt, and withdraws those that turn out to be wrong."""

    volatile: ClassVar = {**CommandGossip.volatile, "accepted": list[int], "upheld": list[CommandRefused]}
    __slots__ = ("accepted", "upheld")

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.accepted: list[int] = []
        self.upheld: list[CommandRefused] = []  # this server's refusals that their arbiters have confirmed

    def start(self) -> None:
        """Load the accepted commands first, since the layers below resume the open ones."""
        self.accepted = list(self.node.load().facts.get(ACCEPTED, ()))
        super().start()

    def obey(self, change: ChangeMembers) -> str | None:
        """Record that this server accepts its removal: from now on, a refusal that calls it dead is ignored."""
        if change.command >= 0 and self.is_unaccepted(change):
            self.accepted.append(change.command)
            self.node.save(**{ACCEPTED: tuple(self.accepted)})
            self.node.emit(RemovalAccepted(change.command))
        return super().obey(change)

    def is_unaccepted(self, change: ChangeMembers) -> bool:
        """Whether a command removes or replaces this server, which has not acted on it yet."""
        return self.node.id in change.leaving and change.command not in self.accepted

    def undecided(self) -> tuple[int, ...]:
        unaccepted = (number for number, change in self.commands.items() if self.is_unaccepted(change))
        return tuple(sorted(number for number in unaccepted if number not in self.ended))

    def arbiter(self, refusal: CommandRefused) -> NodeId | None:
        """The server that can best check a refusal's reason; None if the reason does not depend on a view."""
        change, name = self.commands[refusal.command], self.name
        arbiters = {text.format(name(node)): node for node in change.leaving for text in (DEAD_OWNER, ONLY_MEMBER)}
        for old, new in successors_in(change).items():
            arbiters |= {NO_SEAT.format(name(old)): new, MEMBER_ALREADY.format(name(new), name(old)): new}
        return arbiters.get(refusal.reason)

    def believes(self, peer: NodeId, refusal: CommandRefused) -> bool:
        me, change = self.node.id, self.commands[refusal.command]
        if refusal.reason == DEAD_OWNER.format(self.name(me)):
            return self.is_unaccepted(change)
        if refusal.reason == ONLY_MEMBER.format(self.name(peer)) and me in change.leaving:
            return not self.is_member(me)
        return self.arbiter(refusal) in (None, peer)

    def exchange_now_and_then(self) -> None:
        """Also exchange with each arbiter that has not upheld a refusal yet."""
        super().exchange_now_and_then()
        for refusal in self.refusals:
            if refusal not in self.upheld and not self.is_called_off(refusal.command):
                arbiter = self.arbiter(refusal)
                if arbiter is not None and arbiter != self.node.id and self.is_up(arbiter):
                    self.exchange_with(arbiter)

    def on_command_exchange(self, peer: NodeId, news: CommandExchange) -> None:
        """Uphold or withdraw each refusal of which the peer is the arbiter."""
        super().on_command_exchange(peer, news)
        decided = {change.command for change in news.commands}.difference(news.undecided)
        for refusal in [candidate for candidate in self.refusals if self.arbiter(candidate) == peer]:
            if refusal in news.refusals:
                self.upheld += [] if refusal in self.upheld else [refusal]
            elif refusal.command in decided and self.is_up(peer):
                self.withdraw(refusal)

    def record_changed(self, former: Rumour, rumour: Rumour) -> None:
        """Reconsider a refusal if its server has changed state since, which an earlier command must have caused."""
        super().record_changed(former, rumour)
        if self.refusals and former.place != rumour.place:
            self.reconsider(self.last_command(rumour.node))

    def reconsider(self, number: int) -> None:
        """Withdraw a refusal of a command if this server is its arbiter, unless it confirms that it was down."""
        was_down = DEAD_OWNER.format(self.name(self.node.id))
        for refusal in [
            candidate for candidate in self.refusals if candidate.command == number and candidate.reason != was_down
        ]:
            if self.arbiter(refusal) == self.node.id:
                self.withdraw(refusal)

    def withdraw(self, refusal: CommandRefused) -> None:
        """Reopen a refused command."""
        self.refusals.remove(refusal)
        self.upheld = [other for other in self.upheld if other != refusal]
        self.reopen(refusal.command)
        self.node.emit(RefusalWithdrawn(refusal.command))

    handlers: ClassVar = {**CommandGossip.handlers, CommandExchange: on_command_exchange}
    events: ClassVar[tuple[type[Event], ...]] = (*CommandGossip.events, RemovalAccepted, RefusalWithdrawn)
