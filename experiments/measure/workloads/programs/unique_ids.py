"""Ask a program for identifiers, which must all differ."""

import random
from collections.abc import Mapping
from typing import Any, ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.programs.lines import Body
from splitbrain.actors.programs.services import canonical_json
from splitbrain.actors.programs.workload import ProgramWorkload
from splitbrain.actors.request import Command
from splitbrain.actors.workload import Call

AS_TEXT = "json:"


class UniqueIds(ProgramWorkload, frozen=True):
    """Request identifiers from a program, which may be any JSON values.

    The history has strings and 64-bit integers as they are, and other values as text: `json:["n0",7]`.
    """

    functions: ClassVar = ("generate",)
    model: ClassVar = "unique-ids"
    answers: ClassVar = {"generate": {"id": Any}}

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        return Call("generate", "", None)

    def result(self, command: Command, answer: Body) -> Value:
        given = answer["id"]
        if (type(given) is int and given.bit_length() < 64) or (type(given) is str and not given.startswith(AS_TEXT)):
            return given
        return AS_TEXT + canonical_json(given).decode()
