"""Send strings to a program, which must return them unchanged."""

import random
from collections.abc import Mapping
from typing import Any, ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.programs.lines import Body
from splitbrain.actors.programs.workload import ProgramWorkload
from splitbrain.actors.request import Command
from splitbrain.actors.workload import Call


class Echo(ProgramWorkload, frozen=True):
    """Send a program texts that it must return. A wrong or missing echo fails the check `servers-up`."""

    functions: ClassVar = ("echo",)
    model: ClassVar = "echo"
    answers: ClassVar = {"echo": {"echo": Any}}

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        return Call("echo", "", f"Please echo {rng.randrange(128)}")

    def request(self, command: Command) -> Body:
        return {"type": "echo", "echo": command.value}

    def result(self, command: Command, answer: Body) -> Value:
        if answer["echo"] != command.value:
            raise ValueError("its field 'echo' must be the request's")
        return command.value
