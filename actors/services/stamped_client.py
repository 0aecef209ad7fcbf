"""Clients that carry stamps, so that a process's next write is ordered after all that it has read or written."""

from typing import Any, ClassVar

import msgspec

from splitbrain.actors.client import Client
from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.request import Reply, Request

FUNCTIONS = {"read": "get", "write": "put"}
"""Client operation -> its variant that carries stamps."""


class StampedClient(Client):
    """A pool of client processes. A process whose outcome is unknown loses its stamp, like a client that restarts."""

    functions: ClassVar = tuple(FUNCTIONS)
    volatile: ClassVar = {**Client.volatile, "stamps": dict[int, Stamp]}

    def __init__(self, node: Node, settings: Any) -> None:
        super().__init__(node, settings)
        self.stamps: dict[int, Stamp] = {}  # process -> the latest stamp that it has received

    def request_for(self, slot: Any, now_ns: int) -> Message:
        """Build the request, with the process's latest stamp attached to the value."""
        request = super().request_for(slot, now_ns)
        assert isinstance(request, Request)
        command = request.command
        value: Any = (self.stamps.get(slot.process, Stamp(0)), command.value)
        function = FUNCTIONS.get(command.function, command.function)
        command = msgspec.structs.replace(command, function=function, value=value)
        return msgspec.structs.replace(request, command=command)

    def on_reply(self, server: NodeId, reply: Reply) -> None:
        """Take the stamp off a reply and remember it for the process."""
        if reply.error is None:
            answer: Any = reply.value
            stamp, value = answer
            if self.slot_of(reply.process, reply.serial) is not None:
                self.stamps[reply.process] = max(Stamp(*stamp), self.stamps.get(reply.process, Stamp(0)))
            reply = msgspec.structs.replace(reply, value=value)
        super().on_reply(server, reply)

    handlers: ClassVar = {**Client.handlers, Reply: on_reply}
