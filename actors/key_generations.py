"""The clients' part of replacing keys whose values only grow. `chaos/key_rotation.py` decides when.

A generation is the keys that are in use at one time: first k1 and k2, then k1.1 and k2.1, and so on.
"""

from collections.abc import Iterable, Mapping
from typing import Literal, cast

from splitbrain.actors.message import Message, Value
from splitbrain.actors.workload import Call, Workload

# A pool keeps its generation under this entry of `seen`, the only state that `Workload.call` receives.
GENERATION = "<generation>"


class UseGeneration(Message, frozen=True):
    """Makes a client pool send its next operations to the keys of this generation."""

    generation: int


class RotatingWorkload(Workload, frozen=True, kw_only=True):
    """A workload whose keys can be replaced during a run. Its field is keyword-only, so others keep their positions."""

    rotate_after: int | Literal["auto", "never"] = "auto"
    """The average number of writes to a key before a new key replaces it."""

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if isinstance(self.rotate_after, int) and self.rotate_after < 1:
            problems.append(("rotate_after", "at least 1 write is needed; to keep the keys, write never"))
        return problems


def current_key(key: str, seen: Mapping[str, Value]) -> str:
    """The key that now stands for one of the first generation."""
    return _key_in(key, _generation(seen))


def in_each_generation(calls: Iterable[Call], seen: Mapping[str, Value]) -> list[Call]:
    """Calls on the first generation's keys, repeated for each generation up to the current one."""
    generations = range(_generation(seen) + 1)
    return [Call(function, _key_in(key, number), value) for function, key, value in calls for number in generations]


def _generation(seen: Mapping[str, Value]) -> int:
    return cast(int, seen.get(GENERATION, 0))


def _key_in(key: str, generation: int) -> str:
    return f"{key}.{generation}" if generation else key
