"""What a machine answers for a process that was killed, or that drains: refusals and resets.

They pass the link like a kernel's RST packets: faults delay and drop them, nothing retransmits them, and a duplicate or
a corrupted one is discarded. Real servers need none of this, since they have a kernel.
"""

from typing import TYPE_CHECKING

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.real.container import ServerDied
from splitbrain.actors.refusals import ConnectionRefused, ConnectionReset, GoAway
from splitbrain.actors.router import ClientProbe
from splitbrain.actors.service_caller import is_process_of
from splitbrain.cluster.journal import NOBODY

if TYPE_CHECKING:
    from splitbrain.cluster.engine.loop import Loop


class Refuser:
    """Sends the refusals and resets of a loop's nodes."""

    def __init__(self, loop: Loop) -> None:
        self._loop = loop
        self._topology = loop.setup.topology
        self._killed: set[NodeId] = set()
        self.duplicated: dict[int, int] = {}  # process -> its last serial that a link from this loop has duplicated

    def on_kill(self, server: NodeId, *, is_drained: bool) -> None:
        self._killed.add(server)
        if not is_drained:
            self._notify_callers(server, ConnectionReset())

    def on_death(self, server: NodeId) -> None:
        """Notify the clients of a real server. The notice is no packet, so no fault of a link delays or drops it."""
        loop = self._loop
        for client in self._topology.clients:
            if server in self._topology.peers(client) and ServerDied in loop.setup.actors[client].kind.handlers:
                loop.sent += 1
                loop.forward_all((loop.now_ns,), server, client, ServerDied())

    def on_start(self, server: NodeId) -> None:
        """Over TCP, the requests that are under way belong to connections that the new process doesn't know."""
        if server in self._killed and self._loop.tcp is not None:
            self._notify_callers(server, ConnectionReset())
        self._killed.discard(server)

    def on_drain(self, server: NodeId) -> None:
        self._notify_callers(server, GoAway())

    def on_message_while_down(self, server: NodeId, sender: NodeId, message: Message) -> None:
        """Refuse a request to a killed server. A client's message that names no command resets its connection."""
        if server not in self._killed or sender == NOBODY or isinstance(message, ClientProbe):
            return
        if (command := _command_in(message)) is not None:
            self._refuse(server, sender, command)
        elif sender in self._topology.clients and not getattr(message, "is_of_service", False):
            self._send(server, sender, ConnectionReset())

    def turns_away(self, server: NodeId, sender: NodeId, message: Message) -> bool:
        """Whether a draining server keeps a message from its actor: a probe, or a request from outside its service."""
        if isinstance(message, ClientProbe):
            return True
        command = _command_in(message)
        if command is None or sender == NOBODY or sender in self._topology.peers(server):
            return False
        if sender not in self._topology.clients and not is_process_of(command[0], sender, len(self._topology.regions)):
            return False  # it forwards the request, and would ignore the refusal
        self._refuse(server, sender, command)
        return True

    def on_duplicate(self, message: Message) -> None:
        if (command := _command_in(message)) is not None:
            process, serial = command
            self.duplicated[process] = max(serial, self.duplicated.get(process, serial))

    def checked(self, message: Message) -> Message:
        """A refusal as its receiver gets it. Only the receiver's loop knows whether the request was duplicated."""
        if isinstance(message, ConnectionRefused) and self.duplicated.get(message.process) == message.serial:
            return ConnectionRefused(message.process, message.serial, is_only_copy=False)
        return message

    def _refuse(self, server: NodeId, sender: NodeId, command: tuple[int, int]) -> None:
        self._send(server, sender, self.checked(ConnectionRefused(*command)))

    def _notify_callers(self, server: NodeId, message: Message) -> None:
        topology = self._topology
        for node in range(len(topology.regions)):
            if node != server and (node not in topology.clients or server in topology.peers(node)):
                self._send(server, node, message)

    def _send(self, server: NodeId, target: NodeId, message: Message) -> None:
        loop = self._loop
        is_handled = type(message) in loop.setup.actors[target].kind.handlers
        if not is_handled or not loop.sends_refusals() or loop.is_silent(server):
            return
        link = loop.network.link(server, target)
        dues_ns = link.pass_(loop.now_ns, message)[:1]
        is_corrupted, link.spoils = link.spoils is not None, None
        loop.sent += 1
        loop.forward_all(() if is_corrupted else dues_ns, server, target, message)


def _command_in(message: Message) -> tuple[int, int] | None:
    """The process and serial that a message or its `command` names. A preparatory request negates the serial."""
    carrier = getattr(message, "command", message)
    process, serial = getattr(carrier, "process", None), getattr(carrier, "serial", None)
    return (process, abs(serial)) if type(process) is int and type(serial) is int and process >= 0 else None
