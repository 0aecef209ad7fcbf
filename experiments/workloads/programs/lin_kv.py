"""Registers that a program must keep linearizable. Every written value is unique in the run.

A read that gets error 20 has found no value. A compare that gets error 20 or 22 had no effect, and is not checked.
"""

import random
from collections.abc import Iterable, Mapping
from typing import Annotated, Any, ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.programs.lines import Body
from splitbrain.actors.programs.services import KEY_DOES_NOT_EXIST, PRECONDITION_FAILED
from splitbrain.actors.request import Command
from splitbrain.actors.settings import SECOND, DurationNs, Most
from splitbrain.actors.workload import Call
from splitbrain.experiments.workloads.programs.keys import MAX_KEYS, KeyedWorkload, Scalar, converted

NEVER_WRITTEN = 0


class LinKv(KeyedWorkload, frozen=True):
    """Read, write and compare-and-set the keys of a program; a compare expects the value that this pool saw last."""

    functions: ClassVar = ("read", "write", "cas")
    model: ClassVar = "cas-register"
    answers: ClassVar = {"read": {"value": Any}, "write": {}, "cas": {}}

    timeout_ns: DurationNs = SECOND
    key_count: Annotated[int, Most(MAX_KEYS)] = 2  # keys in use at a time, each twice as likely as the next
    max_writes_per_key: int = 64  # the writes that a key gets on average until a new one replaces it

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        key, draw = str(self.key(rng, unique / 2)), rng.random()
        if draw < 0.5:
            return Call("read", key, None)
        if draw < 0.75:
            return Call("write", key, unique)
        expected = seen.get(key)
        return Call("cas", key, (expected if isinstance(expected, int) else NEVER_WRITTEN, unique))

    def final_calls(self) -> Iterable[Call]:
        return (Call("read", str(key), None) for key in range(self.key_count))

    def request(self, command: Command) -> Body:
        value: Any = command.value
        body = {"type": command.function, "key": int(command.key) if command.key.isdecimal() else command.key}
        if command.function == "cas":
            return {**body, "from": value[0], "to": value[1]}
        return {**body, "value": value} if command.function == "write" else body

    def result(self, command: Command, answer: Body) -> Value:
        """The key's value after the operation."""
        value: Any = command.value
        result: Value = value[1] if command.function == "cas" else value
        if command.function == "read":
            result = converted(answer["value"], Scalar, "its value must be a number that was written")
            if result == NEVER_WRITTEN:
                raise ValueError(f"no client writes {result}; a read of a missing key must get error 20")
        return result

    def error(self, command: Command, code: int) -> tuple[str | None, Value]:
        if command.function == "read" and code == KEY_DOES_NOT_EXIST:
            return None, None
        if command.function == "cas" and code in (KEY_DOES_NOT_EXIST, PRECONDITION_FAILED):
            return f"refused: error {code}", None  # `compare-failed` would say which value it found
        return super().error(command, code)
