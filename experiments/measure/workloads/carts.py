"""Shopping carts that many people fill at the same time. Each item is added once in a run."""

import random
from collections.abc import Iterable, Mapping
from typing import ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.settings import Share
from splitbrain.actors.settling import SettlingWorkload
from splitbrain.actors.workload import Call, PreloadFunctions


class Carts(SettlingWorkload, frozen=True):
    """Adds an item to a cart, removes the last item that this pool added, or reads the cart."""

    functions: ClassVar = ("add", "remove", "read")
    model: ClassVar = "carts"
    _follows_key_zipf: ClassVar = True
    _preload_functions: ClassVar = PreloadFunctions(write="add", read="read")

    keys: int = 20  # number of carts; fewer give more conflicts
    removes: Share = 0.1  # the percentage of operations that remove an item
    reads: Share = 0.4  # the percentage of operations that read

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        key, drawn = f"k{self._draw_key_index(rng, self.keys) + 1}", rng.random()
        if drawn < self.reads:
            return Call("read", key, None)
        last = seen.get(key)
        if drawn < self.reads + self.removes and type(last) is int:
            return Call("remove", key, last)
        return Call("add", key, unique)

    def settled_call(self, number: int) -> Call:
        return Call("read", f"k{number % self.keys + 1}", None)

    def final_calls(self) -> Iterable[Call]:
        return map(self.settled_call, range(self.keys))

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.keys < 1:
            problems.append(("keys", "at least 1 cart is needed"))
        if self.reads + self.removes > 1:
            problems.append(("removes", "with `reads` that is more than all operations"))
        return problems
