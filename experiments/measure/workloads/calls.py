"""Calls to arbitrary functions of a service, with random keys. Every value is unique in the run."""

# A field replaces a class variable, and the comment on its line is its description.
# mypy: disable-error-code="misc"

import random
from collections.abc import Mapping
from typing import Annotated, ClassVar

import msgspec

from splitbrain.actors.message import Value
from splitbrain.actors.settings import Unit
from splitbrain.actors.workload import Call, Workload
from splitbrain.experiments.measure.workloads.register import pick


class _KeywordSettings(Workload, frozen=True, kw_only=True):
    """Keyword-only, so that a subclass's fields keep their positions."""

    read_only_functions: tuple[str, ...] = ("read",)  # the functions that clients may resend after a connection reset


class Calls(_KeywordSettings, frozen=True):
    """Call functions of a service by name, each with a key and a unique number."""

    model = ""  # the meaning of these functions is unknown, so checkers of operations need a model to be named
    _follows_key_zipf: ClassVar = True

    mix: Annotated[dict[str, float], Unit.MIX] = msgspec.field(default_factory=dict)
    keys: int = 8

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        key = f"k{self._draw_key_index(rng, self.keys) + 1}"
        return Call(pick(self.mix, rng), key, unique)

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if not self.mix:
            problems.append(("mix", "name the functions that are called, such as mix: {order: 100%}"))
        if self.keys < 1:
            problems.append(("keys", "at least 1 key is needed"))
        return problems
