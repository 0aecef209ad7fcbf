"""Orders whose events must reach another service."""

import random
from collections.abc import Iterable, Mapping
from typing import ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.settling import SettlingWorkload
from splitbrain.actors.workload import Call


class Orders(SettlingWorkload, frozen=True):
    """Adds orders. In the end it reads which orders exist, and which ones the other service knows."""

    functions: ClassVar = ("add", "read")
    model: ClassVar = "orders"

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        return Call("add", "", unique)

    def settled_call(self, number: int) -> Call:
        return Call("read", "", None)

    def final_calls(self) -> Iterable[Call]:
        return [self.settled_call(0)]
