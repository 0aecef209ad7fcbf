"""Numbers that every server must learn."""

import random
from collections.abc import Iterable, Mapping
from typing import ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.programs.lines import Body
from splitbrain.actors.programs.topologies import Shape, neighbours
from splitbrain.actors.programs.workload import Int64, ProgramWorkload
from splitbrain.actors.request import Command
from splitbrain.actors.workload import Call

READ = Call("read", "", None)
ELEMENTS = list[Int64] | None  # Go prints an empty list as null


class GrowOnlySet(ProgramWorkload, frozen=True):
    """Add unique numbers to a set that a program replicates, and read which ones each server has."""

    functions: ClassVar[tuple[str, ...]] = ("add", "read")
    model: ClassVar = "linearizable-set"
    answers: ClassVar = {"add": {}, "read": {"value": ELEMENTS}}
    element_field: ClassVar[str] = "element"
    elements_field: ClassVar[str] = "value"

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        # The first element is always 0, which programs tend to take for a missing value.
        return Call(self.functions[0], "", unique - 1) if unique == 1 or rng.random() < 0.5 else READ

    def final_calls(self) -> Iterable[Call]:
        return (READ,)

    def request(self, command: Command) -> Body:
        if command.function == "read":
            return {"type": "read"}
        return {"type": command.function, self.element_field: command.value}

    def result(self, command: Command, answer: Body) -> Value:
        return tuple(answer[self.elements_field] or ()) if command.function == "read" else None


class Broadcast(GrowOnlySet, frozen=True):
    """Broadcast unique numbers through a program, and read which ones each server has."""

    functions: ClassVar = ("broadcast", "read")
    answers: ClassVar = {"broadcast": {}, "read": {"messages": ELEMENTS}}
    element_field: ClassVar = "message"
    elements_field: ClassVar = "messages"

    topology: Shape = "grid"  # the graph that gives each server its neighbours; tree means tree2

    def handshake(self, servers: list[str]) -> list[Body]:
        return [{"type": "topology", "topology": neighbours(self.topology, servers)}]
