"""Single registers, many keys: read, write, compare-and-set. Every written value is unique in the run.

A file may also call it `kv`.
"""

import random
from collections.abc import Iterable, Mapping
from typing import Annotated, ClassVar

import msgspec

from splitbrain.actors.message import Value
from splitbrain.actors.settings import Unit
from splitbrain.actors.workload import Call, PreloadFunctions, Workload


class Register(Workload, frozen=True):
    """Read, write and compare-and-set registers; most compares expect the value that this pool saw last."""

    functions: ClassVar = ("read", "write", "cas")
    _follows_key_zipf: ClassVar = True
    _preload_functions: ClassVar = PreloadFunctions(write="write", read="read")

    keys: int = 8
    mix: Annotated[dict[str, float], Unit.MIX] = msgspec.field(default_factory=lambda: {"read": 0.5, "write": 0.5})
    wrong_compares: bool = True
    """Whether 3 in 7 compare-and-sets expect a wrong value: none, an older one or a newer one."""

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        key = f"k{self._draw_key_index(rng, self.keys) + 1}"
        function = pick(self.mix, rng)
        value: Value = None if function == "read" else unique
        if function == "cas":
            value = (self._expected(seen.get(key), unique), unique)  # type: ignore[assignment]
        return Call(function, key, value)

    def _expected(self, last: Value, unique: int) -> Value:
        """What a compare expects. It draws nothing, so `wrong_compares` changes no other operation."""
        wrong = {2: None, 4: unique // 2, 6: unique + 1} if self.wrong_compares else {}
        return wrong.get(unique % 7, last)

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
