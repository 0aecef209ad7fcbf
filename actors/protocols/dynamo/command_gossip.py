"""Operators' commands and their outcomes spread by gossip, so that no server acts on an outdated command for long.

They travel in one message with the membership records. So a server that was away has the later commands as soon as it
has the current ring, and a server that learns that a command is done also learns of the changes that it made.
"""

from typing import ClassVar

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.operator import ChangeMembers, CommandRefused
from splitbrain.actors.protocols.dynamo.membership_gossip import Exchange
from splitbrain.actors.protocols.dynamo.ring_commands import RingCommands, names_of

UNSOLICITED = -1  # the request number of an exchange that nobody requested


class CommandExchange(Message, frozen=True):
    """An `Exchange`, plus the last command that the sender knows for each server, with their outcomes."""

    exchange: Exchange
    commands: tuple[ChangeMembers, ...]
    done: tuple[int, ...]
    refusals: tuple[CommandRefused, ...]
    undecided: tuple[int, ...] = ()  # see `CommandGossip.undecided`


class CommandGossip(RingCommands):
    """The layer that gossips commands, and updates a peer that repeats a command which has already ended."""

    def send_exchange(self, peer: NodeId, exchange: Exchange) -> None:
        """Attach the last command for each server; earlier commands are superseded, and left out."""
        if not self.commands:
            super().send_exchange(peer, exchange)
            return
        last = sorted({self.last_command(node) for node in self.node.peers} - {-1})
        done = tuple(number for number in last if number in self.done)
        refusals = tuple(refusal for refusal in self.refusals if refusal.command in last)
        commands = tuple(self.commands[number] for number in last)
        self.node.send(peer, CommandExchange(exchange, commands, done, refusals, self.undecided()))

    def undecided(self) -> tuple[int, ...]:
        """The commands for its own removal that this server has neither accepted nor ended; see `refusals`."""
        return ()

    def on_command_exchange(self, peer: NodeId, news: CommandExchange) -> None:
        """Merge commands, records and outcomes; advance the open commands if any was new or this server was away."""
        was_away = self.away
        commands = {change.command: change for change in news.commands if change.command not in self.commands}
        done = [number for number in news.done if number not in self.done]
        if commands or done:
            self.commands |= commands
            self.done += done
            self.remember_commands()
        self.on_exchange(peer, news.exchange)
        for refusal in news.refusals:
            if self.believes(peer, refusal):
                self.adopt(refusal)
        if commands or done or was_away:
            self.go_on()

    def believes(self, peer: NodeId, refusal: CommandRefused) -> bool:
        """Whether to trust a refusal that a peer sends; `Refusals` overrides it."""
        return True

    def adopt(self, refusal: CommandRefused) -> None:
        """End an open command that another server has refused, unless one of its nodes is joining or leaving."""
        number = refusal.command
        is_under_way = not names_of(self.commands[number]).isdisjoint(self.changers())
        if number not in self.ended and not is_under_way:
            self.end(refusal)

    def on_change_members(self, sender: NodeId, change: ChangeMembers) -> None:
        """If a peer repeats a command that has ended, it has missed the outcome: send it an exchange."""
        super().on_change_members(sender, change)
        if sender in self.others and change.command in self.ended:
            self.exchange_with(sender, answer=False, question=UNSOLICITED)

    handlers: ClassVar = {
        **RingCommands.handlers,
        ChangeMembers: on_change_members,
        CommandExchange: on_command_exchange,
    }
