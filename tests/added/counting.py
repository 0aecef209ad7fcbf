"""Counters that go up: add and read."""

import random
from collections.abc import Mapping
from typing import ClassVar

from splitbrain.nodes import Call, Value, Workload


class Counting(Workload, frozen=True):
    """Add to counters, and read them."""

    functions: ClassVar = ("add", "read")
    model: ClassVar = "linearizable-counter"

    most: int = 3  # the greatest number to add

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        return Call("read", "k1", None) if rng.random() < 0.5 else Call("add", "k1", rng.randint(1, self.most))
