"""Requests of callers without contexts, such as other services: read, get, write and delete.

The server keeps the context for them: a write reads first, and replaces the values that it found. Two concurrent writes
may both stay, as siblings; a read then returns the largest, a get all of them.
"""

from typing import ClassVar

import msgspec

from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo.last_member import LastMember
from splitbrain.actors.protocols.dynamo.messages import Answer, Get, Put
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.request import Command, Reply, Request

FUNCTIONS = ("read", "get", "write", "delete")


class PendingRequest(msgspec.Struct):
    """An open request on this server."""

    client: NodeId
    command: Command
    puts: bool = False  # whether the read is done and the write has begun


class PlainRequests(LastMember):
    """The layer that turns a plain request into a get and a put to this same node, as a client with contexts would."""

    volatile: ClassVar = {**LastMember.volatile, "asked": dict[int, PendingRequest]}

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.asked: dict[int, PendingRequest] = {}  # by process, which has one command open

    def on_request(self, client: NodeId, request: Request) -> None:
        """Start a request with a get, which yields the context."""
        command = request.command
        if command.function not in FUNCTIONS:
            self.node.send(client, Reply(command.process, command.serial, "no-such-function", FUNCTIONS))
            return
        pending = self.asked.get(command.process)
        if pending is not None and pending.command.serial >= command.serial:
            return  # a duplicate
        self.asked[command.process] = PendingRequest(client, command)
        self.node.send(self.node.id, Get(command.process, command.serial, command.key))

    def on_answer(self, _: NodeId, answer: Answer) -> None:
        """Follow the get with the put, or send the caller the outcome."""
        pending = self.asked.get(answer.process)
        if pending is None or pending.command.serial != answer.serial:
            return
        command = pending.command
        deletes = command.function == "delete"
        if answer.error is None and not pending.puts and (deletes or command.function == "write"):
            pending.puts = True
            put = Put(command.process, command.serial, command.key, command.value, deletes, answer.context)
            self.node.send(self.node.id, put)
            return
        del self.asked[answer.process]
        value: Value = None
        if command.function == "get":
            value = answer.siblings  # type: ignore[assignment]
        elif command.function == "read":
            value = max(answer.siblings, key=msgspec.msgpack.encode, default=None)
        self.node.send(pending.client, Reply(command.process, command.serial, answer.error, value))

    handlers: ClassVar = {**LastMember.handlers, Request: on_request, Answer: on_answer}
