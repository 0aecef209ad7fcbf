"""The search space of a hunt: one variant of a file with its kinds of faults, and how a fault is drawn."""

import copy
import math
from operator import attrgetter
from random import Random
from typing import Any, NamedTuple

from splitbrain.experiments.hunt import strength


class Kind(NamedTuple):
    """A step of the file that serves as a template for drawn faults."""

    step: dict[str, Any]  # without its times
    fault: str
    weight: float  # relative frequency
    lasts_ns: int | None  # on average; None: to the end of the safety phase


UNSAFE = ("force_quorum",)
"""Steps that are unsafe at most times. Only an adversary uses them, and it chooses a safe moment."""


class SearchSpace(NamedTuple):
    """What documents are drawn from: one variant of the file, at one cell of its matrix."""

    base: dict[str, Any]  # the document without chaos
    system: str
    kinds: tuple[Kind, ...]
    outside: tuple[dict[str, Any], ...]
    vary: dict[str, list[Any]]
    duration_ns: int
    calm_ns: int
    sometimes: tuple[str, ...]
    elects: bool  # whether the system elects leaders, which faults can target
    checkers: tuple[str, ...] = ()
    answers: tuple[str, ...] = ()  # conditions that adversaries may react to
    own: tuple[dict[str, Any], ...] = ()  # steps with user-defined faults, without their times
    is_bounded: bool = True  # whether faults are no stronger than the system claims to survive
    themes: tuple[tuple[str, ...], ...] = ()  # names of adversaries, if the file chooses them
    restricts_faults: bool = False  # whether a system declares faults that it does not support
    variant: str | None = None
    fixed: tuple[str, ...] = ()  # for a program: the paths whose values `programs.draw_load` must keep
    is_real: bool = False  # whether its servers are real, and so run in real time
    requests: tuple[dict[str, Any], ...] = ()  # the file's `request` steps, which every run has as they are written

    @property
    def safe(self) -> tuple[Kind, ...]:
        """The kinds that may be injected at any time."""
        return tuple(kind for kind in self.kinds if kind.fault not in UNSAFE)

    @property
    def has_unsafe(self) -> bool:
        """Whether some kinds are unsafe at most times."""
        return not set(UNSAFE).isdisjoint(map(attrgetter("fault"), self.kinds))


def log_uniform(rng: Random, least: float, most: float) -> float:
    """A random number whose logarithm is uniformly distributed."""
    return math.exp(rng.uniform(math.log(least), math.log(most)))


def drawn(kind: Kind, aims: tuple[str, ...], rng: Random) -> dict[str, Any]:
    """A step of this kind with newly drawn strength and targets."""
    step = copy.deepcopy(kind.step)
    step[kind.fault] = strength.drawn(kind.fault, step[kind.fault] or {}, rng, aims=aims)
    return step
