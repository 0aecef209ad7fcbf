"""Keys whose first letters are as frequent as in English, for stores split by key range: get, put, and scan."""

import random
from collections.abc import Iterable, Mapping
from itertools import accumulate
from typing import Annotated, ClassVar

import msgspec

from splitbrain.actors.message import Value
from splitbrain.actors.protocols.dynamo.client import ContextWorkload
from splitbrain.actors.settings import Most, Unit
from splitbrain.actors.workload import Call
from splitbrain.experiments.measure.workloads.register import pick

# Per mille of the words of running English text that begin with a to z; a table found in many texts on cryptography.
_SHARES = (117, 44, 52, 32, 28, 40, 16, 42, 73, 5, 5, 24, 38, 23, 76, 43, 2, 28, 67, 160, 12, 8, 55, 1, 8, 1)
FIRST_LETTERS = dict(zip("abcdefghijklmnopqrstuvwxyz", _SHARES, strict=True))
_BOUNDS = tuple(accumulate(FIRST_LETTERS.values()))
_MAX_VALUE_BYTES = 100_000


class Words(ContextWorkload, frozen=True):
    """Reads and writes of words drawn by their first letter; a scan counts the words of one letter."""

    functions: ClassVar = ("get", "put", "scan")
    _follows_key_zipf: ClassVar = True

    keys: int = 1000
    value_bytes: Annotated[int, Most(_MAX_VALUE_BYTES)] = 16
    mix: Annotated[dict[str, float], Unit.MIX] = msgspec.field(
        default_factory=lambda: {"get": 0.4, "put": 0.5, "scan": 0.1}
    )

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        function = pick(self.mix, rng)
        letter = first_letter(rng)
        if function == "scan":
            return Call("scan", letter, chr(ord(letter) + 1))
        most = self._count(letter)
        key = f"{letter}{self._draw_key_index(rng, most)}"
        return Call(function, key, f"{unique:0{self.value_bytes}}" if function == "put" else None)

    def settled_call(self, number: int) -> Call:
        letter = list(FIRST_LETTERS)[number % len(FIRST_LETTERS)]
        most = self._count(letter)
        return Call("get", f"{letter}{number // len(FIRST_LETTERS) % most}", None)

    def final_calls(self) -> Iterable[Call]:
        return (
            Call("get", f"{letter}{number}", None) for letter in FIRST_LETTERS for number in range(self._count(letter))
        )

    def _count(self, letter: str) -> int:
        """How many keys begin with a letter."""
        return max(1, self.keys * FIRST_LETTERS[letter] // _BOUNDS[-1])

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.keys < 1:
            problems.append(("keys", "at least 1 key is needed"))
        if not 1 <= self.value_bytes <= _MAX_VALUE_BYTES:
            problems.append(("value_bytes", f"from 1 to {_MAX_VALUE_BYTES:,}"))
        return problems


def first_letter(rng: random.Random) -> str:
    """A letter, drawn by how many words begin with it."""
    draw = rng.randrange(_BOUNDS[-1])
    return next(letter for letter, bound in zip(FIRST_LETTERS, _BOUNDS, strict=True) if draw < bound)
