"""The suspects: the real mistake among similar ones, so that only the evidence can decide.

A mutant of the zoo is listed with others that break the same kind of property. For a user-defined class, the
question is which method of the correct code it overrides.
"""

import inspect
import re
from typing import NamedTuple

from splitbrain.actors.node import Actor
from splitbrain.actors.service import Service
from splitbrain.chaos.zoo import FACTS, MUTANTS
from splitbrain.cluster.streams import stream
from splitbrain.cluster.user_class import written_at
from splitbrain.experiments.tools.search.hunt.properties import judges_of


class Suspects(NamedTuple):
    """The suspects (name -> one-sentence description), and which of them are guilty."""

    named: dict[str, str]
    guilty: tuple[str, ...]  # any of them is a right answer


def mutants_like(system: str, mutant: str, *, count: int, seed: int) -> Suspects:
    """A mutant of the zoo and other mutants, preferably those that the same checkers catch."""
    judges = judges_of(system, mutant)
    others = [name for name in FACTS[system] if name != mutant]
    stream(seed, "suspects").shuffle(others)
    others.sort(key=lambda name: not judges & judges_of(system, name))
    named = {name: _mistake(MUTANTS[system][name]) for name in sorted([mutant, *others[: count - 1]])}
    return Suspects(named, (mutant,))


def _mistake(kind: type) -> str:
    """The first sentence of a mutant's docstring, without the consequence that follows a colon or is in brackets."""
    return re.split(r": | \(", sentence(kind.__doc__ or ""))[0].rstrip(".") + "."


def methods_like(wrong: type[Actor], right: type[Actor], *, count: int, seed: int) -> Suspects:
    """The methods that the wrong class overrides, and other methods of the correct class."""
    methods, correct_bases = _methods(right), {written_at(kind) for kind in right.__mro__}
    replaced = {name for kind in wrong.__mro__ if written_at(kind) not in correct_bases for name in vars(kind)}
    guilty = tuple(name for name in methods if name in replaced)
    others = [name for name in methods if name not in guilty]
    stream(seed, "suspects").shuffle(others)
    chosen = {*guilty, *others[: max(0, count - len(guilty))]}
    return Suspects({name: text for name, text in methods.items() if name in chosen}, guilty)


def _methods(kind: type[Actor]) -> dict[str, str]:
    """Method -> first sentence of its docstring, for a class and its bases, except `Service` and its bases."""
    bases = [base for base in kind.__mro__ if base not in Service.__mro__]
    methods: dict[str, str] = {}
    for base in reversed(bases):
        for name, value in vars(base).items():
            if inspect.isfunction(value):
                methods[name] = sentence(value.__doc__ or "") or methods.get(name, "")
    return methods


def sentence(text: str) -> str:
    """The first sentence of a docstring; that of a mutant may begin with its number in the zoo's list."""
    line = re.sub(r"^Zoo \d+[^.]*\. ", "", " ".join(text.split("\n\n")[0].split()))
    return re.split(r"(?<=\.) (?=[A-Z])", line)[0]
