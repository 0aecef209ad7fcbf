"""Clients that carry stamps, so that a process's next write is ordered after all that it has read or written."""

from typing import Any, ClassVar

import msgspec

from splitbrain.actors.client import Client
from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.request import Reply, Request

FUNCTIONS = {"read": "get", "write": "put"}
"""The names of these functions in a store with stamps."""


class StampedClient(Client):
    """A pool of processes. One that ends with an unknown outcome loses its stamp, like a client that restarts."""

    functions: ClassVar = tuple(FUNCTIONS)
    volatile: ClassVar = {**Client.volatile, "stamps": dict[int, Stamp]}

    def __init__(self, node: Node, settings: Any) -> None:
        super().__init__(node, settings)
        self.stamps: dict[int, Stamp] = {}  # process -> the latest stamp that it has received

    def request_for(self, slot: Any, now_ns: int) -> Message:
        """See `Caller.request_for`; a value goes with the stamp of its process."""
        request = super().request_for(slot, now_ns)
        assert isinstance(request, Request)
        command = request.command
        value: Any = (self.stamps.get(slot.process, Stamp(0)), command.value)
        function = FUNCTIONS.get(command.function, command.function)
        command = msgspec.structs.replace(command, function=function, value=value)
        return msgspec.structs.replace(request, command=command)

    def on_reply(self, server: NodeId, reply: Reply) -> None:
        """See `Client.on_reply`; an answer comes with the stamp of its value."""
        if reply.error is None:
            answer: Any = reply.value
            stamp, value = answer
            if self.slot_of(reply.process, reply.serial) is not None:
                self.stamps[reply.process] = max(Stamp(*stamp), self.stamps.get(reply.process, Stamp(0)))
            reply = msgspec.structs.replace(reply, value=value)
        super().on_reply(server, reply)

    handlers: ClassVar = {**Client.handlers, Reply: on_reply}
