"""Numbers that every server must learn."""

import random
from collections.abc import Iterable, Mapping
from typing import ClassVar

import msgspec

from splitbrain.actors.message import Value
from splitbrain.actors.programs.lines import Body
from splitbrain.actors.programs.topologies import Shape, neighbours
from splitbrain.actors.programs.workload import ProgramWorkload
from splitbrain.actors.request import Command
from splitbrain.actors.workload import Call


class Broadcast(ProgramWorkload, frozen=True):
    """Broadcast unique numbers through a program, and read which ones each server has."""

    functions: ClassVar = ("broadcast", "read")
    model: ClassVar = "linearizable-set"

    topology: Shape = "grid"  # the neighbours that each server is given

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        return Call("broadcast", "", unique) if rng.random() < 0.5 else Call("read", "", None)

    def final_calls(self) -> Iterable[Call]:
        return (Call("read", "", None),)

    def handshake(self, servers: list[str]) -> list[Body]:
        return [{"type": "topology", "topology": neighbours(self.topology, servers)}]

    def request(self, command: Command) -> Body:
        return {"type": "read"} if command.function == "read" else {"type": "broadcast", "message": command.value}

    def result(self, command: Command, answer: Body) -> Value:
        if command.function != "read":
            return None
        return msgspec.convert(answer["messages"] or [], tuple[int | float, ...])  # Go prints an empty list as null
