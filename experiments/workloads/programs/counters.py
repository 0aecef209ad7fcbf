"""Counters that a program replicates."""

import random
from collections.abc import Iterable, Mapping
from typing import ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.programs.lines import Body
from splitbrain.actors.programs.workload import Int64, ProgramWorkload
from splitbrain.actors.request import Command
from splitbrain.actors.workload import Call

READ = Call("read", "", None)


class PnCounter(ProgramWorkload, frozen=True):
    """Add amounts from -5 to 4 to a counter that a program replicates, and read it at each server."""

    functions: ClassVar = ("add", "read")
    model: ClassVar = "pn-counter"
    answers: ClassVar = {"add": {}, "read": {"value": Int64}}
    deltas: ClassVar[range] = range(-5, 5)
    add_share: ClassVar[float] = 1 / 2

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        return Call("add", "", rng.choice(self.deltas)) if rng.random() < self.add_share else READ

    def final_calls(self) -> Iterable[Call]:
        return (READ,)

    def request(self, command: Command) -> Body:
        return {"type": "read"} if command.function == "read" else {"type": "add", "delta": command.value}

    def result(self, command: Command, answer: Body) -> Value:
        return answer.get("value")


class GCounter(PnCounter, frozen=True):
    """Add amounts from 0 to 4 to a counter that a program replicates, and read it at each server."""

    model: ClassVar = "g-counter"
    deltas: ClassVar = range(5)
    add_share: ClassVar = 1 / 3  # as in Maelstrom, which leaves out the subtractions of pn-counter
