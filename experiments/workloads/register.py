"""Single registers, many keys: read, write, compare-and-set. Every written value is unique in the run."""

import random
from collections.abc import Iterable, Mapping
from typing import Annotated, ClassVar

import msgspec

from splitbrain.actors.draws import between
from splitbrain.actors.message import Value
from splitbrain.actors.settings import Unit
from splitbrain.actors.workload import Call, Workload


class Register(Workload, frozen=True):
    """Read, write and compare-and-set registers; a compare expects the value that this pool saw last."""

    functions: ClassVar = ("read", "write", "cas")

    keys: int = 8
    mix: Annotated[dict[str, float], Unit.MIX] = msgspec.field(default_factory=lambda: {"read": 0.5, "write": 0.5})

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        key = f"k{between(rng, 1, self.keys)}"
        function = pick(self.mix, rng)
        value: Value = None if function == "read" else unique
        if function == "cas":
            value = (seen.get(key), unique)  # type: ignore[assignment]
        return Call(function, key, value)

    def final_calls(self) -> Iterable[Call]:
        return (Call("read", f"k{number + 1}", None) for number in range(self.keys))

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.keys < 1:
            problems.append(("keys", "at least 1 key is needed"))
        return problems


def pick(mix: Mapping[str, float], rng: random.Random) -> str:
    """Draw a function from `mix`, with a probability proportional to its share."""
    draw = rng.random() * sum(mix.values())
    for function, share in mix.items():
        draw -= share
        if draw < 0:
            return function
    return function
