"""Random updates of conflict-free replicated data types (CRDTs), drawn to suit the type of the keys."""

import random
from collections.abc import Callable, Iterable, Mapping
from typing import ClassVar

from splitbrain.actors.draws import one_of
from splitbrain.actors.message import Value
from splitbrain.actors.replicated_types import TypeName
from splitbrain.actors.settling import SettlingWorkload
from splitbrain.actors.workload import Call

ELEMENTS = ("apple", "bread", "cheese", "dates")
LETTERS = "abcdefgh"


class Changes(SettlingWorkload, frozen=True):
    """Changes keys that hold a replicated data type, and reads them."""

    functions: ClassVar = ("change", "read")
    model: ClassVar = "changes"
    _follows_key_zipf: ClassVar = True

    type: TypeName = "add-wins-set"  # the type of the keys, as set in the service
    keys: int = 4  # number of keys; fewer give more conflicts

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        key = f"k{self._draw_key_index(rng, self.keys) + 1}"
        if rng.random() < 0.2:
            return Call("read", key, None)
        return Call("change", key, DRAWN[self.type](rng, unique))

    def settled_call(self, number: int) -> Call:
        return Call("read", f"k{number % self.keys + 1}", None)

    def final_calls(self) -> Iterable[Call]:
        return map(self.settled_call, range(self.keys))

    def problems(self) -> list[tuple[str, str]]:
        return super().problems() + ([("keys", "at least 1 key is needed")] if self.keys < 1 else [])


def in_set(rng: random.Random, _: int) -> tuple[str, str]:
    """Add or remove an element."""
    return one_of(rng, ("add", "remove")), one_of(rng, ELEMENTS)


def in_map(rng: random.Random, unique: int) -> Value:
    """Change a set or a register in a map, or remove one."""
    name = one_of(rng, ELEMENTS)
    if rng.random() < 0.2:
        return "remove", name
    inner = ("register", "write", unique) if rng.random() < 0.5 else ("set", *in_set(rng, unique))
    return "change", (name, *inner)


def in_text(rng: random.Random, _: int) -> Value:
    """Insert a few characters, or remove one."""
    index = rng.randrange(20)
    if rng.random() < 0.3:
        return "remove", index
    return "insert", (index, "".join(one_of(rng, LETTERS) for _ in range(3)))


DRAWN: dict[str, Callable[[random.Random, int], Value]] = {
    "counter": lambda rng, _: ("add", rng.randint(-5, 10)),
    "add-wins-set": in_set,
    "remove-wins-set": in_set,
    "map": in_map,
    "last-writer": lambda _, unique: ("write", unique),
    "multi-value": lambda _, unique: ("write", unique),
    "text": in_text,
}
"""For each data type, a function that draws (operation, value)."""
